namespace: persys-cloud
kustomization: manifests
wait_for:
  - StatefulSet/etcd
  - Deployment/coredns
  - Deployment/github-stub
  - Deployment/prow-scheduler
  - StatefulSet/persys-agent
  - Deployment/api-gateway
switches:                          # for sabotages: the ConfigMap with SABOTAGE, and the workloads that read it at startup
  configmap: persys-cloud-settings
  read_by: [Deployment/prow-scheduler, StatefulSet/persys-agent, Deployment/api-gateway]
# The embedded cluster skips these promises if its host has less CPU to spare.
needs_spare_cores: {PC-703: 1.2, PC-710: 1.3}
