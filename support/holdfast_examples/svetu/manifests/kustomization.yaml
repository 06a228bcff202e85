# The whole marketplace. No other manifest names its namespace.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: svetu
resources:
  - settings.yaml
  - databases.yaml
  - programs.yaml
  - fault-proxy.yaml
components:
  - ../../common/manifests/service
  - ../../common/manifests/fault-proxy
configMapGenerator:
  - name: svetu-sql
    files: [database.sql]
generatorOptions: {disableNameSuffixHash: true}   # it is read once: a change must not restart the databases
labels:
  - pairs: {app.kubernetes.io/part-of: svetu}
    includeTemplates: true
patches:
  - path: ../../common/manifests/postgres/server.yaml
    target: {kind: StatefulSet, labelSelector: runs=database}
  - path: database.yaml
    target: {kind: StatefulSet, labelSelector: runs=database}
  - path: owner.yaml
    target: {kind: Deployment, labelSelector: owns=database}
  - target: {kind: Deployment, labelSelector: runs=service}
    patch: |-
      - op: add
        path: /spec/template/spec/containers/0/image
        value: localhost/holdfast/svetu:1
  # A call times out after 500 ms. With the default request of 10m, these pods waited up to 430 ms for CPU on a shared node.
  - target: {kind: Deployment, labelSelector: owns=database}
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources/requests/cpu
        value: 80m
  # The monolith uses this much at the promised 50 requests per second, and a starting pod must not starve it of CPU.
  - target: {kind: Deployment, name: monolith}
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources/requests/cpu
        value: 250m
