# The same cloud with other object names, to detect hard-coded ones. The names in certificates stay the same.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
labels:
  - pairs: {side: b}
    includeSelectors: true
patches:
  - target: {kind: Deployment|StatefulSet}
    patch: |
      - {op: replace, path: /metadata/labels/app, value: b-cloud}
      - {op: replace, path: /spec/template/metadata/labels/app, value: b-cloud}
  # kustomize does not rewrite names inside the values of settings.
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: persys-cloud-settings}
      data:
        COREDNS_ADDR: b-coredns:53
        ETCD_ENDPOINTS: b-etcd:2379
        PROW_SCHEDULER_ADDR: b-prow-scheduler:8085
        CENTRAL_URL: http://b-prow-scheduler:8084
        GITHUB_URL: http://b-github-stub:8090
        PUBLIC_URL: http://b-api-gateway:8585
        NODE_LABELS: '{"b-persys-agent-0": {"region": "north"}, "b-persys-agent-1": {"region": "south"}, "*": {}}'
  - target: {kind: Deployment, name: coredns}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/env/1/value, value: "b-etcd:2379"}
