namespace: notes
kustomization: manifests
wait_for: [StatefulSet/postgres, Deployment/notes]
