# Modelled on: Bitnami postgresql with architecture=replication.
# Expected: ONE PostgreSQL: a primary with 2 asynchronous copies and no automatic failover; replication and a restart of
#   the primary can be tested.
apiVersion: v1
kind: Secret
metadata: {name: store}
stringData: {postgres-password: made-up}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: store-primary}
spec:
  replicas: 1
  selector:
    matchLabels: {app: store, component: primary}
  template:
    metadata:
      labels: {app: store, component: primary}
    spec:
      containers:
      - name: postgresql
        image: postgresql
        ports:
        - {containerPort: 5432}
        env:
        - {name: POSTGRES_REPLICATION_MODE, value: master}
        - name: POSTGRES_PASSWORD
          valueFrom:
            secretKeyRef: {name: store, key: postgres-password}
        volumeMounts:
        - {name: data, mountPath: /data}
        readinessProbe:
          exec:
            command: ['true']
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 1Gi}
---
apiVersion: v1
kind: Service
metadata: {name: store-primary}
spec:
  selector: {app: store, component: primary}
  ports:
  - {name: pg, port: 5432}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: store-read}
spec:
  replicas: 2
  selector:
    matchLabels: {app: store, component: read}
  template:
    metadata:
      labels: {app: store, component: read}
    spec:
      containers:
      - name: postgresql
        image: postgresql
        ports:
        - {containerPort: 5432}
        env:
        - {name: POSTGRES_REPLICATION_MODE, value: slave}
        - {name: POSTGRES_MASTER_HOST, value: store-primary}
        volumeMounts:
        - {name: data, mountPath: /data}
        readinessProbe:
          exec:
            command: ['true']
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 1Gi}
---
apiVersion: v1
kind: Service
metadata: {name: store-read}
spec:
  selector: {app: store, component: read}
  ports:
  - {name: pg, port: 5432}
