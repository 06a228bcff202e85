# Like store-website.yaml, but requests go through the Ingress.
promises: [web]
cluster: {namespace: hello-dd}
workloads: {gateway: {deployment: api-gateway, replicas: {at_least: 2}, port: 8000, health: /readyz}}
web:
  store: {url: "http://hello-dd.local", page: /health, contains: api-gateway, workloads: [gateway]}
