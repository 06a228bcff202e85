# The whole platform. Its namespace is set only here.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: bud-e2e
resources:
  - settings.yaml
  - dapr.yaml
  - stores.yaml
  - public.yaml
  - internal.yaml
  - fault-proxy.yaml
components:
  - ../../common/manifests/service
  - ../../common/manifests/fault-proxy
configMapGenerator:
  - name: bud-sql
    files: [databases.sql]
generatorOptions: {disableNameSuffixHash: true}   # it is read once: a change must not restart the database
labels:
  - pairs: {app.kubernetes.io/part-of: bud-stack}
    includeTemplates: true
patches:
  - path: ../../common/manifests/postgres/server.yaml
    target: {kind: StatefulSet, name: postgresql}
  - path: program.yaml
    target: {kind: Deployment, labelSelector: runs=service}
  - path: migration.yaml
    target: {kind: Deployment, labelSelector: owns=database}
  - target: {kind: Deployment, name: budcluster}   # it runs DBOS, and a thread for each job
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources
        value: {requests: {cpu: 40m, memory: 160Mi}, limits: {memory: 384Mi}}
  - path: sidecar.yaml
    target: {kind: Deployment, name: budapp|budcluster}
