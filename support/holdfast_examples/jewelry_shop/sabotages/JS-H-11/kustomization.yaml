# Halves the CPU limits.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: Deployment|StatefulSet|Job, name: celery-worker|django|django-migrate|jewelry-shop-db}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/resources/limits/cpu, value: 500m}
  - target: {kind: Deployment|StatefulSet, name: celery-beat|nginx|redis}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/resources/limits/cpu, value: 150m}
  - target: {kind: StatefulSet, name: redis-sentinel}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/resources/limits/cpu, value: 100m}
