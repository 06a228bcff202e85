# PostgreSQL under repmgr, behind HAProxy.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: repmgr
resources: [database.yaml, proxy.yaml]
configMapGenerator:
  - name: scripts
    files: [member.sh]
  - name: haproxy
    files: [haproxy.cfg]
generatorOptions: {disableNameSuffixHash: true}
patches:
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: StatefulSet|Deployment}
