# The same platform under other names, to catch steps that hard-code a name.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
labels:
  - pairs: {side: b}
    includeSelectors: true
patches:
  - target: {kind: Deployment|StatefulSet, name: bud.*|postgresql|redis}
    patch: |
      - {op: replace, path: /metadata/labels/app, value: b-models}
      - {op: replace, path: /spec/template/metadata/labels/app, value: b-models}
  # kustomize does not rewrite names inside the values of settings.
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: bud-settings}
      data:
        POSTGRES_HOST: b-postgresql
        REDIS_HOST: b-redis
        BUDSIM_URL: http://b-fault-proxy:3002
        BUDCLUSTER_URL: http://b-fault-proxy:3003
        BUDMODEL_URL: http://b-fault-proxy:3004
        BUDMETRICS_URL: http://b-fault-proxy:3005
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: fault-proxy}
      data:
        ROUTES: |
          budsim http 3002 b-budsim:3002
          budcluster http 3003 b-budcluster:3003
          budmodel http 3004 b-budmodel:3004
          budmetrics http 3005 b-budmetrics:3005
