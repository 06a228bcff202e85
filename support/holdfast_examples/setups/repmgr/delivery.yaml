namespace: repmgr
kustomization: manifests
wait_for: [StatefulSet/orders-db, Deployment/haproxy]
