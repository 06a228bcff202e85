# The Sentinels accept only IP addresses, while the servers announce host names.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: ConfigMap, name: redis-config}
    patch: |
      - op: replace
        path: /data/SENTINEL_RESOLVE_HOSTNAMES
        value: "no"
