# A shop whose checkout calls a workload of its own, another team's Service, and a payment API outside the cluster.
promises: [web]
cluster: {namespace: storefront}
observer: {image: "localhost/holdfast/observer:2"}
workloads:
  server: {deployment: shop, replicas: 2, port: 8080, health: /healthz}
  prices: {deployment: prices, port: 8080}
web:
  shop:
    url: http://shop
    contains: Welcome
    workloads: [server]
    uses: [prices, "stock.inventory:80", "http://payments.outside.test:8080"]
    actions:
      opens the checkout: {get: /checkout, expect: {contains: Ready to pay}}
    journey: {again: opens the checkout}
allow: {node_agent: Only tests run on these nodes., cordon: Only tests run on these nodes.}
