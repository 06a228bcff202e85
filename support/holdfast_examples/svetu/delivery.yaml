namespace: svetu
kustomization: manifests
wait_for:
  - StatefulSet/svetu-postgres
  - StatefulSet/listings-postgres
  - Deployment/fault-proxy
  - Deployment/listings
  - Deployment/monolith
  - Deployment/listings-sync
switches:                          # for sabotages: where SABOTAGE is set, and who reads it at startup
  configmap: svetu-common
  read_by: [Deployment/listings, Deployment/monolith, Deployment/listings-sync]
