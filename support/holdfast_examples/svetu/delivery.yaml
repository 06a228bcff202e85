namespace: svetu
kustomization: manifests
wait_for:
  - StatefulSet/svetu-postgres
  - StatefulSet/listings-postgres
  - Deployment/fault-proxy
  - Deployment/listings
  - Deployment/monolith
  - Deployment/listings-sync
switches:                          # of sabotages: words in the setting SABOTAGE, and who reads it at start
  configmap: svetu-common
  read_by: [Deployment/listings, Deployment/monolith, Deployment/listings-sync]
