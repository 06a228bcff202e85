namespace: notes
kustomization: manifests
wait_for: [StatefulSet/postgres, Deployment/notes]
switches:                          # where sabotages change settings, and who reads them at start
  configmap: notes-urls
  read_by: [Deployment/notes]
