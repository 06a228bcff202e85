# Keeps the latest traces in memory. Programs send them to http://trace-store:4318; they are asked for at port 16686.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - trace-store.yaml
