namespace: announced
kustomization: manifests
wait_for: [StatefulSet/cache]
