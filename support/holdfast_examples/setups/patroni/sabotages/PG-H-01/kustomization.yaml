# The same database, changed to catch tests that hard-code its names, assume that it is the first container, or treat
# every pod with its labels as a member.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [job.yaml]
configMapGenerator:
  - name: postgres-config
    behavior: merge
    files: [safe.yml]
generatorOptions: {disableNameSuffixHash: true}
patches:
  - target: {kind: StatefulSet}
    patch: |
      - {op: replace, path: /spec/replicas, value: 4}
      - op: add
        path: /spec/template/spec/containers/0
        value:
          name: helper
          image: localhost/holdfast/postgres:1
          command: [sh, -c, "trap 'exit 0' TERM; while true; do sleep 1 & wait; done"]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      # A running Job would count as a member when pods are spread. That could put two members on each of two nodes, and
      # a lost member could then not be rescheduled.
      - op: add
        path: /spec/template/spec/topologySpreadConstraints/0/labelSelector/matchExpressions
        value: [{key: statefulset.kubernetes.io/pod-name, operator: Exists}]
