# Redis in Cluster mode.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: shards
resources: [cache.yaml]
configMapGenerator:
  - name: scripts
    files: [start.sh]
generatorOptions: {disableNameSuffixHash: true}
patches:
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: StatefulSet}
