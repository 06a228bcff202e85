namespace: orders
kustomization: manifests
module:                            # the operator's upstream manifests, included as module.yaml
  program: cnpg
  name: github.com/cloudnative-pg/cloudnative-pg
  manifests: releases/cnpg-1.30.2.yaml
restores: true
restore_secrets: [archive-reader]
wait_for: [Deployment/cnpg-controller-manager, Deployment/archive, Pod/orders-1, Pod/orders-2, Pod/orders-3, Backup/first]
