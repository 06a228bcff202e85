# The store's gateway as a generic website, reached through its Service. It keeps every promise in features/web that
# needs neither an autoscaler nor writes.
promises: [web]
cluster: {namespace: hello-dd}
workloads: {gateway: {deployment: api-gateway, replicas: {at_least: 2}, port: 8000, health: /readyz}}
web:
  store: {url: "http://api-gateway:8000", page: /health, contains: api-gateway, workloads: [gateway]}
