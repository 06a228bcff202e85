# The last migration of the sales app is not applied.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: Job, name: django-migrate}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: MIGRATE_TARGET, value: "sales:0002"}
