# A store that has only what its team's documents describe: copy this file and put in your names.
# The example's README.md says which scenarios run. Enable each key of `own` that your store supports.
promises: [hello-dd]
cluster: {namespace: hello-dd}
workloads:
  gateway:       {deployment: api-gateway, replicas: {at_least: 2}, service: api-gateway, port: 8000, health: /health}
  stock service: {deployment: inventory-service, replicas: {at_least: 2}, service: inventory-service, port: 8001, health: /health}
  price service: {deployment: pricing-service, replicas: {at_least: 1}, service: pricing-service, port: 8002, health: /health}
web:
  store: {url: "http://api-gateway:8000", workloads: [gateway]}
# With the example's proxy between the gateway and the two services:
# fault_proxy: {routes: {stock service: 8001, price service: 8002}}
# On Kubernetes, the scenarios that delay or cut the gateway's calls need a privileged pod:
# allow: {node_agent: "<why this is acceptable here>"}
own:
  products: [123, 456, 789, 101, 202, 303, 404, 505]   # each run permanently uses up a few pieces
  failure_token: null                                  # anybody may simulate a failure
  new_products: false
  store_tables: false
  order_look_up: false
  order_keys: false
  stock_release: false
  report_worker: false
  store_telemetry: false
