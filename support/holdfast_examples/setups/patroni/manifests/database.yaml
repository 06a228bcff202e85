apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels: {holdfast.dev/faults: allowed}   # allows holdfast to inject faults in this namespace
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: orders-db
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: orders-db
rules:
  - {apiGroups: [""], resources: [configmaps], verbs: [create, get, list, patch, update, watch]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list, patch, update, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: orders-db
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: orders-db}
subjects:
  - {kind: ServiceAccount, name: orders-db, namespace: default}   # kustomize sets the real namespace
---
apiVersion: v1
kind: Service
metadata:
  name: orders-db                  # for writes; selects the pod that Patroni labels as primary
spec:
  selector: {application: patroni, cluster-name: orders-db, role: primary}
  ports: [{name: postgresql, port: 5432, targetPort: postgresql}]
---
apiVersion: v1
kind: Service
metadata:
  name: orders-db-members
spec:
  clusterIP: None
  selector: {application: patroni, cluster-name: orders-db}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders-db
spec:
  serviceName: orders-db-members
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {application: patroni, cluster-name: orders-db}}
  template:
    metadata:
      labels: {application: patroni, cluster-name: orders-db}
    spec:
      serviceAccountName: orders-db
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule   # still schedules on a single node; lost nodes are not counted
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {application: patroni, cluster-name: orders-db}}
      containers:
        - name: postgres
          image: localhost/holdfast/postgres:1
          resources:
            requests: {cpu: 30m, memory: 128Mi}
            limits: {memory: 512Mi}
  volumeClaimTemplates:
    - metadata: {name: pgdata}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
