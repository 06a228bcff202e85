# The whole store. Its namespace is said here only; no other file names it.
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
generatorOptions: {disableNameSuffixHash: true}   # it is read once: a change must not restart the database
labels:
  - pairs: {app.kubernetes.io/part-of: hello-dd}
    includeTemplates: true
patches:
  - path: ../../common/manifests/postgres/server.yaml
    target: {kind: StatefulSet, name: postgres}
  - path: environment.yaml         # what the store's four programs have in common beside the component
    target: {kind: Deployment, labelSelector: runs=service}
  - target: {kind: Deployment, name: pricing-service}   # one instance does what the stock service shares between two
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources/requests/cpu
        value: 60m
