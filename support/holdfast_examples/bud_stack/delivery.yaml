namespace: bud-e2e
kustomization: manifests
wait_for:
  - StatefulSet/postgresql
  - StatefulSet/redis
  - Deployment/fault-proxy
  - Deployment/budmodel
  - Deployment/budsim
  - Deployment/budmetrics
  - Deployment/budcluster
  - Deployment/budgateway
  - Deployment/budapp
switches:                          # of sabotages: words in the setting SABOTAGE, and who reads it at start
  configmap: bud-settings
  read_by: [Deployment/budsim, Deployment/budmetrics, Deployment/budcluster, Deployment/budgateway, Deployment/budapp]
