# PostgreSQL under Patroni, with default settings.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: databases
resources: [database.yaml]
configMapGenerator:
  - name: postgres-config
    files: [patroni.yml]
generatorOptions: {disableNameSuffixHash: true}   # a change must not restart all members at once
patches:
  - path: ../../../common/manifests/patroni/member.yaml
    target: {kind: StatefulSet}
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: StatefulSet}
