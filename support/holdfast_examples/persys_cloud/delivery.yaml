namespace: persys-cloud
kustomization: manifests
wait_for:
  - StatefulSet/etcd
  - Deployment/coredns
  - Deployment/github-stub
  - Deployment/prow-scheduler
  - StatefulSet/persys-agent
  - Deployment/api-gateway
switches:                          # of sabotages: words in the setting SABOTAGE, and who reads it at start
  configmap: persys-cloud-settings
  read_by: [Deployment/prow-scheduler, StatefulSet/persys-agent, Deployment/api-gateway]
