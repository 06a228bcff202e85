# Redis with a Sentinel in each pod, and a Service for each pod whose address both announce.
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
