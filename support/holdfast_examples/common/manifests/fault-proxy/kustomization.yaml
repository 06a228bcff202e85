# A proxy that injects faults into calls to services. The example provides two objects named `fault-proxy`:
# - a ConfigMap whose ROUTES has a line for each service: name, `http` or `grpc`, port, target;
# - a Service with these ports, 8404 (health, metrics) and 9999 (the control socket that sets faults).
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - deployment.yaml
