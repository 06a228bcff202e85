# Reverts the faults of dead runs. Its affinity is added to this.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: janitor  # of every version: the Roles in the profiles' namespaces name it
  namespace: holdfast
  labels: {app.kubernetes.io/managed-by: holdfast}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: THE-NAME
  namespace: holdfast
  labels: {holdfast.dev/instance: THE-NAME, app.kubernetes.io/managed-by: holdfast}
rules:
  - {apiGroups: [""], resources: [configmaps], verbs: [get, list, delete]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, delete]}
  # The probes and the load of a dead run are ended.
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [""], resources: [pods/proxy], verbs: [create]}
  - {apiGroups: [""], resources: [secrets], verbs: [get]}  # the observers' tokens
  - {apiGroups: [batch], resources: [jobs], verbs: [list, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: THE-NAME
  namespace: holdfast
  labels: {holdfast.dev/instance: THE-NAME, app.kubernetes.io/managed-by: holdfast}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: THE-NAME}
subjects: [{kind: ServiceAccount, name: janitor, namespace: holdfast}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: THE-NAME
  namespace: holdfast
  labels: &labels {holdfast.dev/role: janitor, holdfast.dev/instance: THE-NAME, app.kubernetes.io/managed-by: holdfast}
spec:
  replicas: 1
  strategy: {type: Recreate}  # two replicas would revert twice: harmless, but confusing in the logs
  selector: {matchLabels: {holdfast.dev/instance: THE-NAME}}
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: janitor
      enableServiceLinks: false
      terminationGracePeriodSeconds: 2
      nodeSelector: {kubernetes.io/os: linux}
      # Not every taint: it would return to a node that is being emptied, and block the upgrade of its node group.
      tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}]
      containers:
        - name: janitor
          image: holdfast/observer:1
          imagePullPolicy: IfNotPresent
          command: [python3, -m, janitor_agent]
          env:
            - {name: PYTHONPATH, value: "/opt/agent:/opt/agent/janitor_agent/packages.zip"}
            - {name: PYTHONDONTWRITEBYTECODE, value: "1"}
            - {name: JANITOR_NAME, value: THE-NAME}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          # Passes only while its last look at the API server has succeeded.
          readinessProbe: {httpGet: {path: /, port: 8089}, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 3}
          terminationMessagePolicy: FallbackToLogsOnError  # tells what an image lacks
          resources: {requests: {cpu: 20m, memory: 48Mi}, limits: {memory: 128Mi}}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts: [{name: agent, mountPath: /opt/agent/janitor_agent, readOnly: true}]
      volumes:
        - {name: agent, configMap: {name: THE-NAME}}
