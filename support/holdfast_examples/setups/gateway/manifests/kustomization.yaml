# A website behind the Gateway API.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: gateway
resources: [definitions.yaml, gateway.yaml, site.yaml]
configMapGenerator:
  - name: nginx
    files: [nginx.conf]
generatorOptions: {disableNameSuffixHash: true}
patches:
  - path: pod.yaml
    target: {kind: StatefulSet}
  - path: pod.yaml
    target: {kind: Deployment, name: api-.*}
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: StatefulSet|Deployment}
