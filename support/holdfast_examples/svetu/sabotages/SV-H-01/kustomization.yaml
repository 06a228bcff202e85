# The same marketplace under other names, to catch steps that hard-code them.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
labels:
  - pairs: {side: b}
    includeSelectors: true
patches:
  - target:
      kind: Deployment|StatefulSet
      name: monolith|listings|listings-sync|svetu-postgres|listings-postgres
    patch: |
      - {op: replace, path: /metadata/labels/app, value: b-market}
      - {op: replace, path: /spec/template/metadata/labels/app, value: b-market}
  # kustomize does not add the prefix to names inside ConfigMap values.
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: svetu-rollout}
      data:
        LISTINGS_GRPC_URL: b-listings:50051
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: svetu-common}
      data:
        MONOLITH_DATABASE: postgresql://svetu_app@b-svetu-postgres:5432/svetubd
        LISTINGS_DATABASE: postgresql://listings_app@b-listings-postgres:5433/listings
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: fault-proxy}
      data:
        ROUTES: |
          listings grpc 50051 b-listings:50051
