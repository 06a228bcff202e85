# The profile for the renamed store.
cluster: {namespace: b-store}
workloads:
  gateway: {deployment: b-api-gateway, service: b-api-gateway}
  stock service: {deployment: b-inventory-service, service: b-inventory-service}
  price service: {deployment: b-pricing-service, service: b-pricing-service}
  report worker: {deployment: b-gateway-worker, service: b-gateway-worker}
postgres: {database: {statefulset: b-postgres, service: b-postgres}}
web: {store: {url: "http://b-api-gateway:8000"}}
fault_proxy: {service: b-fault-proxy}
traces: {url: "http://b-trace-store:16686"}
