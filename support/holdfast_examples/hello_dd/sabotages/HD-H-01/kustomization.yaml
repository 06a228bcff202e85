# The same store with other names and labels, to show that holdfast has none of them hard-coded.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
labels:
  - pairs: {side: b}
    includeSelectors: true
patches:
  - target: {kind: Deployment|StatefulSet, name: api-gateway|gateway-worker|inventory-service|pricing-service|postgres}
    patch: |
      - {op: replace, path: /metadata/labels/app, value: b-store}
      - {op: replace, path: /spec/template/metadata/labels/app, value: b-store}
  # kustomize does not rewrite names inside the values of settings.
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: hello-dd-settings}
      data:
        POSTGRES_HOST: b-postgres
        INVENTORY_SERVICE_URL: http://b-fault-proxy:8001
        PRICING_SERVICE_URL: http://b-fault-proxy:8002
        OTEL_EXPORTER_OTLP_ENDPOINT: http://b-trace-store:4318
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: fault-proxy}
      data:
        ROUTES: |
          inventory http 8001 b-inventory-service:8001
          pricing http 8002 b-pricing-service:8002
