# The listings database is one release behind the service that uses it.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: Deployment, name: listings}
    patch: |
      - op: add
        path: /spec/template/spec/initContainers/0/env/-
        value: {name: MIGRATE_UPTO, value: "003"}
