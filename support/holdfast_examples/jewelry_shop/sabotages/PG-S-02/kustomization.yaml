# Patroni gives the replicas the primary's label.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: StatefulSet, name: jewelry-shop-db}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: PATRONI_KUBERNETES_FOLLOWER_LABEL_VALUE, value: master}
  - target: {kind: StatefulSet, name: pgbackrest}   # it finds the primary by that label, so do not wait for its first backup
    patch: |
      - {op: remove, path: /spec/template/spec/containers/0/startupProbe}
