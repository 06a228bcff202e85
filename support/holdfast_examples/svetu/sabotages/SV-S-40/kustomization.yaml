# Nobody changes pictures once a listing is copied, so the defect must be there from the beginning.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: svetu-common}
      data: {SABOTAGE: sync-reversed-pictures}
