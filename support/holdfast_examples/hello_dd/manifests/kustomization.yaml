# The whole store. This is the only file that sets its namespace.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: hello-dd
resources:
  - settings.yaml
  - database.yaml
  - services.yaml
  - gateway.yaml
  - fault-proxy.yaml
components:
  - ../../common/manifests/service
  - ../../common/manifests/fault-proxy
  - ../../common/manifests/trace-store
configMapGenerator:
  - name: hello-dd-sql
    files: [store.sql]
generatorOptions: {disableNameSuffixHash: true}   # the SQL is read once, so a change must not restart the database
labels:
  - pairs: {app.kubernetes.io/part-of: hello-dd}
    includeTemplates: true
patches:
  - path: ../../common/manifests/postgres/server.yaml
    target: {kind: StatefulSet, name: postgres}
  - path: environment.yaml         # settings that the store's four services share, on top of the component
    target: {kind: Deployment, labelSelector: runs=service}
  - target: {kind: Deployment, name: pricing-service}   # its one pod handles as much as the stock service's two
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources/requests/cpu
        value: 60m
  - target: {kind: Deployment, name: api-gateway}   # in a rush, it must answer its liveness probe even on a busy node
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources/requests/cpu
        value: 100m
