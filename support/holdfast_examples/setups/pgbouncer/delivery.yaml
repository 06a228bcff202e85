namespace: pooled
kustomization: manifests
wait_for: [StatefulSet/orders-db, Deployment/pgbouncer]
