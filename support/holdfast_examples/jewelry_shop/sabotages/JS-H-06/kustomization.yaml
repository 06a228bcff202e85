# Unrelated workloads in the same namespace: two idle pods and a finished Job.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [guests.yaml]
