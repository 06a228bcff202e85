# Three PostgreSQL members under Patroni, which elects the primary through the Kubernetes API.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: jewelry-shop-db
---
# The shop's only RBAC permissions. They exclude writing Services: Patroni tries to create jewelry-shop-db-config, but
# tolerates the denial, and that Service is defined below.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: jewelry-shop-db
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [jewelry-shop-db-0, jewelry-shop-db-1, jewelry-shop-db-2]
    verbs: [patch]
  - apiGroups: [""]
    resources: [endpoints]
    verbs: [list, watch, create]   # RBAC cannot restrict these by resource name
  - apiGroups: [""]
    resources: [endpoints]
    resourceNames: [jewelry-shop-db, jewelry-shop-db-config, jewelry-shop-db-sync, jewelry-shop-db-failover]
    verbs: [get, patch, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: jewelry-shop-db
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: jewelry-shop-db}
subjects:
  - {kind: ServiceAccount, name: jewelry-shop-db, namespace: default}   # kustomize sets the real namespace
---
# The primary's Service. It has no selector: Patroni writes the lock and the address to its Endpoints in one update, so
# a frozen former primary stops getting traffic as soon as another member takes over.
apiVersion: v1
kind: Service
metadata:
  name: jewelry-shop-db
  labels: {application: spilo, cluster-name: jewelry-shop-db, spilo-role: master}
spec:
  ports: [{name: postgresql, port: 5432, targetPort: 5432}]
---
apiVersion: v1
kind: Service
metadata:
  name: jewelry-shop-db-repl
  labels: {application: spilo, cluster-name: jewelry-shop-db, spilo-role: replica}
spec:
  selector: {application: spilo, cluster-name: jewelry-shop-db, spilo-role: replica}
  ports: [{name: postgresql, port: 5432, targetPort: 5432}]
---
# Keeps Patroni's settings object (the Endpoints of this name) alive: Kubernetes removes Endpoints without a Service.
apiVersion: v1
kind: Service
metadata:
  name: jewelry-shop-db-config
  labels: {application: spilo, cluster-name: jewelry-shop-db}
spec:
  clusterIP: None
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: jewelry-shop-db-pdb
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {application: spilo, cluster-name: jewelry-shop-db}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: jewelry-shop-db
  labels: {application: spilo, cluster-name: jewelry-shop-db}
spec:
  serviceName: jewelry-shop-db-config
  replicas: 3
  podManagementPolicy: Parallel
  updateStrategy: {type: OnDelete}   # whoever updates the members chooses the order (replicas first)
  selector: {matchLabels: {application: spilo, cluster-name: jewelry-shop-db}}
  template:
    metadata:
      labels:
        application: spilo
        cluster-name: jewelry-shop-db
        app.kubernetes.io/version: "15"
    spec:
      serviceAccountName: jewelry-shop-db
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule   # works on a single node too; lost nodes are ignored
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {application: spilo, cluster-name: jewelry-shop-db}}
      containers:
        - name: postgres
          image: localhost/holdfast/postgres:1
          resources:
            requests: {cpu: 80m, memory: 192Mi}
            limits: {cpu: "1", memory: 384Mi}
  volumeClaimTemplates:
    - metadata:
        name: pgdata
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
