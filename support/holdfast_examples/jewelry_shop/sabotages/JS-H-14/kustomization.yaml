# Responses do not name the pod that served them.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: ConfigMap, name: app-config}
    patch: |
      - {op: replace, path: /data/SHOP_SERVED_BY, value: "off"}
