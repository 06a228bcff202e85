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
switches:                          # where sabotages set SABOTAGE, and the workloads that read it at startup
  configmap: hello-dd-settings
  read_by: [Deployment/api-gateway, Deployment/inventory-service, Deployment/pricing-service, Deployment/gateway-worker]
# The embedded cluster skips these promises if its host has less CPU to spare.
needs_spare_cores: {HD-243: 1.0, HD-321: 1.2, HD-363: 1.1}
