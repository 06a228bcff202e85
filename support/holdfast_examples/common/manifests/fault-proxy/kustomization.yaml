# Stands in front of services and carries out planned faults. The system brings two objects called `fault-proxy`:
# - a ConfigMap whose ROUTES has a line for each service: name, `http` or `grpc`, port, target;
# - a Service with these ports, 8404 (health, metrics) and 9999 (where faults are planned).
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - deployment.yaml
