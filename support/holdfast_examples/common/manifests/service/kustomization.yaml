# The pod settings that all services share. They apply to Deployments and StatefulSets with the label `runs: service`, a
# container named `service` and a port named `http`, and override the manifest. An example that needs other values sets
# them in the `patches` of its own kustomization, which are applied later.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: pod.yaml
    target: {kind: Deployment|StatefulSet, labelSelector: runs=service}
