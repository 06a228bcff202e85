# The whole cloud. The namespace of its objects is set only here.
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
  - target: {kind: Deployment, name: prow-scheduler}   # uses 40m when idle, and four times that under load
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources/requests/cpu
        value: 100m
  - target: {kind: Deployment, name: api-gateway}   # its TLS handshakes need CPU even on a busy node
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/resources/requests/cpu
        value: 120m
