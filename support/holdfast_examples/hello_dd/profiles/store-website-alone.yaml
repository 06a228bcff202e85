# Like store-website.yaml, but a single replica is acceptable.
promises: [web]
cluster: {namespace: hello-dd}
workloads: {gateway: {deployment: api-gateway, replicas: {at_least: 1}, port: 8000, health: /readyz}}
web:
  store: {url: "http://api-gateway:8000", page: /health, contains: api-gateway, workloads: [gateway]}
