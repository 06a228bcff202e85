# The ServiceAccount of the Job that starts before a drain, and uncordons the node if the run does not.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: uncordon
  namespace: holdfast
  labels: {app.kubernetes.io/managed-by: holdfast}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: holdfast-uncordon
  labels: {app.kubernetes.io/managed-by: holdfast}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: holdfast-uncordon
  labels: {app.kubernetes.io/managed-by: holdfast}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: holdfast-uncordon}
subjects: [{kind: ServiceAccount, name: uncordon, namespace: holdfast}]
