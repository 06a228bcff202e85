# The backup repository must admit the restored copies that belong to this namespace.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: NetworkPolicy, name: allow-pgbackrest}
    patch: |
      - {op: replace, path: /spec/ingress/0/from/0/namespaceSelector/matchLabels/holdfast.dev~1restores, value: jewelry-shop-b}
