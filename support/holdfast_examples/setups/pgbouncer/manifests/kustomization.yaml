# The set-up `patroni` with safe settings, behind two PgBouncer pods.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: pooled
resources: [../../patroni/manifests, pooler.yaml]
configMapGenerator:
  - name: postgres-config
    behavior: merge
    files: [../../patroni/sabotages/PG-H-01/safe.yml, three.yml]
  - name: pgbouncer
    files: [pgbouncer.ini]
generatorOptions: {disableNameSuffixHash: true}
patches:
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: Deployment}
