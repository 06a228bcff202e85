# The entrance of the online store as a stranger would describe it: its customers ask a Service. Every promise of
# features/web is kept that needs neither an autoscaler nor something that is written.
promises: [web]
cluster: {namespace: hello-dd}
workloads: {gateway: {deployment: api-gateway, replicas: {at_least: 2}, port: 8000, health: /readyz}}
web:
  store: {url: "http://api-gateway:8000", page: /health, contains: api-gateway, workloads: [gateway]}
