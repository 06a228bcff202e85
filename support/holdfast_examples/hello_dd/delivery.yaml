namespace: hello-dd
kustomization: manifests
wait_for:
  - StatefulSet/postgres
  - Deployment/trace-store
  - Deployment/fault-proxy
  - Deployment/inventory-service
  - Deployment/pricing-service
  - Deployment/api-gateway
  - Deployment/gateway-worker
switches:                          # of sabotages: words in the setting SABOTAGE, and who reads it at start
  configmap: hello-dd-settings
  read_by: [Deployment/api-gateway, Deployment/inventory-service, Deployment/pricing-service, Deployment/gateway-worker]
