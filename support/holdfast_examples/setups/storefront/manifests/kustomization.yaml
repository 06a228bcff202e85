# There are two namespaces, so each object names its own.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [stock.yaml, prices.yaml, shop.yaml]
configMapGenerator:
  - {name: shop, namespace: storefront, files: [shop.py]}
  - {name: shop-switches, namespace: storefront, literals: [SABOTAGE=]}
generatorOptions: {disableNameSuffixHash: true}
patches:
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: Deployment}
