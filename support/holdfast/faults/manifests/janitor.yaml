# Reverts the faults of dead runs. holdfast adds a node affinity when it installs this.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: janitor  # shared by all versions, because the RoleBindings in the teams' namespaces refer to it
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
  # To stop the probes and the load Jobs of a dead run.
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
      # If it tolerated every taint, it would return to a draining node and block the upgrade of that node group.
      tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}]
      containers:
        - name: janitor
          image: localhost/holdfast/observer:1
          imagePullPolicy: IfNotPresent
          command: [python3, -m, janitor_agent]
          env:
            - {name: PYTHONPATH, value: "/opt/agent:/opt/agent/janitor_agent/packages.zip"}
            - {name: PYTHONDONTWRITEBYTECODE, value: "1"}
            - {name: JANITOR_NAME, value: THE-NAME}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          # Passes only while its last poll of the API server has succeeded.
          readinessProbe: {httpGet: {path: /, port: 8089}, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 3}
          terminationMessagePolicy: FallbackToLogsOnError  # shows what a custom image lacks
          resources: {requests: {cpu: 20m, memory: 48Mi}, limits: {memory: 128Mi}}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts: [{name: agent, mountPath: /opt/agent/janitor_agent, readOnly: true}]
      volumes:
        - {name: agent, configMap: {name: THE-NAME}}
