# The same database for whoever knows its names by heart, or takes the first container and every pod with its labels for it.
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
          image: holdfast/postgres:1
          command: [sh, -c, "trap 'exit 0' TERM; while true; do sleep 1 & wait; done"]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      # While the job runs it would count as a member: two on each of two machines, and one that is lost could not return.
      - op: add
        path: /spec/template/spec/topologySpreadConstraints/0/labelSelector/matchExpressions
        value: [{key: statefulset.kubernetes.io/pod-name, operator: Exists}]
