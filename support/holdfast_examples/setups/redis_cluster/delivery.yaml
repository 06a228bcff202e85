namespace: shards
kustomization: manifests
wait_for: [StatefulSet/cache]
