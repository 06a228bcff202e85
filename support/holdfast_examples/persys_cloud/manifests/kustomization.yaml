# The whole cloud. Its namespace is said here only; no other file names it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: persys-cloud
resources:
  - settings.yaml
  - discovery.yaml
  - gateway.yaml
  - scheduler.yaml
  - servers.yaml
  - github.yaml
components:
  - ../../common/manifests/service
labels:
  - pairs: {app.kubernetes.io/part-of: persys-cloud}
    includeTemplates: true
patches:
  - target: {kind: Deployment, name: prow-scheduler}   # it uses 40m at rest, and four times that under load
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources/requests/cpu
        value: 100m
  - target: {kind: Deployment, name: api-gateway}   # on a busy node its TLS handshakes must not come last
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources/requests/cpu
        value: 80m
