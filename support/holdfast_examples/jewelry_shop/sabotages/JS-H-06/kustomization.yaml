# Others in the same namespace: two who do nothing, and one whose work is done.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [guests.yaml]
