# Cache servers keep nothing on disk.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: ConfigMap, name: redis-config}
    patch: |
      - op: replace
        path: /data/REDIS_PERSISTENCE
        value: "no"
