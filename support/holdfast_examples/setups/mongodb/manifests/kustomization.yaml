# A replica set of three members with MongoDB's default timeouts and write concern.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: mongodb
resources: [database.yaml]
configMapGenerator:
  - name: mongodb
    files: [mongod.conf, start.sh, initiate.py]
generatorOptions: {disableNameSuffixHash: true}
patches:
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: StatefulSet}
