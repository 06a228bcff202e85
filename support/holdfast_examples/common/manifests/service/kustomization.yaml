# What all pods of services have in common: Deployments and StatefulSets with the label `runs: service`, whose container is
# called `service` and serves on a port called `http`. It wins over the manifest; a system that must differ says so in the
# `patches` of its own kustomization, which come later.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: pod.yaml
    target: {kind: Deployment|StatefulSet, labelSelector: runs=service}
