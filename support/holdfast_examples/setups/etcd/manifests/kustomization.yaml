apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: registries
resources: [etcd.yaml]
patches:
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: StatefulSet}
