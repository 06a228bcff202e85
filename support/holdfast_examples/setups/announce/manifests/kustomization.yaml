# Redis with a Sentinel in each pod. Each pod has its own Service, whose address Redis and the Sentinel announce.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: announced
resources: [cache.yaml]
configMapGenerator:
  - name: scripts
    files: [start.sh]
  - name: settings
    literals: [WHEN_ALONE=remember]
generatorOptions: {disableNameSuffixHash: true}
patches:
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: StatefulSet}
