# The same shop, with only its payment API under test.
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
    uses: ["http://payments.outside.test:8080"]
    actions:
      opens the checkout: {get: /checkout, expect: {contains: Ready to pay}}
    journey: {again: opens the checkout}
allow: {node_agent: Only tests run on these nodes.}
