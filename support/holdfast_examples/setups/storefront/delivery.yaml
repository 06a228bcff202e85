namespace: storefront
kustomization: manifests
wait_for: [Deployment/shop, Deployment/prices, Deployment/stock]
other_namespaces: [inventory]
outside:
  payments.outside.test:
    image: redis                   # only for its Python
    addresses: [198.18.0.111, 198.18.0.112]
    command: [python3, /opt/outside/payments.py]
switches:
  configmap: shop-switches
  read_by: [Deployment/shop]
