# Keeps the latest traces in memory. Services send them to http://trace-store:4318. The query API is on port 16686.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - trace-store.yaml
