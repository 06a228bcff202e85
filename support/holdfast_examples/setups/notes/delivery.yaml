namespace: notes
kustomization: manifests
wait_for: [StatefulSet/postgres, Deployment/notes]
switches:                          # the ConfigMap that sabotages change, and the workloads that read it at startup
  configmap: notes-urls
  read_by: [Deployment/notes]
