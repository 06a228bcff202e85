# The stock service as a website that accepts writes, for WB-107. The test products remain, because it cannot delete
# them. It has no PodDisruptionBudget, so WB-108 fails and names that cause.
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
allow: {test_data: {inventory-service: Only tests use this stock.}}
