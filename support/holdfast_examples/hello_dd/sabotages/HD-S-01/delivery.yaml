# Wait for everything except the price service, which never becomes ready.
wait_for:
  - StatefulSet/postgres
  - Deployment/trace-store
  - Deployment/fault-proxy
  - Deployment/inventory-service
  - Deployment/api-gateway
  - Deployment/gateway-worker
