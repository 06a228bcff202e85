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
switches:                          # for sabotages: where the setting SABOTAGE is, and which workloads read it at startup
  configmap: bud-settings
  read_by: [Deployment/budsim, Deployment/budmetrics, Deployment/budcluster, Deployment/budgateway, Deployment/budapp]
