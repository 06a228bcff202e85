# A service behind the online store that confirms things, for WB-107; they stay, since it removes none.
# It has no disruption budget: WB-108 is broken, with this cause.
promises: [web]
cluster: {namespace: hello-dd}
workloads: {server: {deployment: inventory-service, replicas: {at_least: 2}, port: 8001, health: /readyz}}
web:
  stock:
    url: http://inventory-service:8001
    page: /health
    write:
      path: /api/v1/products
      body: {productId: "acc-{id}", sku: "acc-{id}", name: "acc-{id}", stockLevel: 1}
      read: "/api/v1/products/acc-{id}"
    workloads: [server]
