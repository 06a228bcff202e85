# Redis and its Sentinels with default settings. Both require a password.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: caches
resources: [cache.yaml]
configMapGenerator:
  - name: redis-scripts
    files: [redis.sh]
generatorOptions: {disableNameSuffixHash: true}   # a change must not restart all servers at once
patches:
  - path: pod.yaml
    target: {kind: StatefulSet}
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: StatefulSet}
