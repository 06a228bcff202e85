namespace: orders
kustomization: manifests
module:                            # the operator, as its makers ship it: module.yaml of the kustomization
  program: cnpg
  name: github.com/cloudnative-pg/cloudnative-pg
  manifests: releases/cnpg-1.30.2.yaml
wait_for: [Deployment/cnpg-controller-manager, Pod/orders-1, Pod/orders-2, Pod/orders-3]
