# The store without Jaeger: there is no trace store, and no service exports spans.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - patch: |
      {apiVersion: apps/v1, kind: Deployment, metadata: {name: trace-store}, $patch: delete}
  - patch: |
      {apiVersion: v1, kind: Service, metadata: {name: trace-store}, $patch: delete}
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: hello-dd-settings}
      data: {OTEL_EXPORTER_OTLP_ENDPOINT: ""}
