namespace: registries
kustomization: manifests
wait_for: [StatefulSet/etcd]
