namespace: databases
kustomization: manifests
wait_for: [StatefulSet/orders-db]
