# Modelled on: CloudNativePG with a Pooler of one instance, written from its source.
# Expected: the database as found, and a word that applications come through pg-pooler (one instance).
apiVersion: v1
kind: Secret
metadata: {name: pg-app}
stringData: {password: made-up}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: pg}
spec: {instances: 3}
status: {currentPrimary: pg-1, targetPrimary: pg-1, writeService: pg-rw}
---
apiVersion: v1
kind: Pod
metadata:
  name: pg-1
  labels: {cnpg.io/cluster: pg, cnpg.io/podRole: instance, cnpg.io/instanceRole: primary}
  ownerReferences:
  - {apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: pg, uid: '0', controller: true}
spec:
  containers:
  - name: postgres
    image: postgresql
    ports:
    - {containerPort: 5432}
    - {containerPort: 9187}
    - {containerPort: 8000}
    volumeMounts:
    - {name: pgdata, mountPath: /var/lib/postgresql/data}
    readinessProbe:
      httpGet: {path: /readyz, port: 8000}
      timeoutSeconds: 5
      periodSeconds: 10
  volumes:
  - name: pgdata
    persistentVolumeClaim: {claimName: pg-1}
---
apiVersion: v1
kind: Pod
metadata:
  name: pg-2
  labels: {cnpg.io/cluster: pg, cnpg.io/podRole: instance, cnpg.io/instanceRole: replica}
  ownerReferences:
  - {apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: pg, uid: '0', controller: true}
spec:
  containers:
  - name: postgres
    image: postgresql
    ports:
    - {containerPort: 5432}
    - {containerPort: 9187}
    - {containerPort: 8000}
    volumeMounts:
    - {name: pgdata, mountPath: /var/lib/postgresql/data}
    readinessProbe:
      httpGet: {path: /readyz, port: 8000}
      timeoutSeconds: 5
      periodSeconds: 10
  volumes:
  - name: pgdata
    persistentVolumeClaim: {claimName: pg-2}
---
apiVersion: v1
kind: Pod
metadata:
  name: pg-3
  labels: {cnpg.io/cluster: pg, cnpg.io/podRole: instance, cnpg.io/instanceRole: replica}
  ownerReferences:
  - {apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: pg, uid: '0', controller: true}
spec:
  containers:
  - name: postgres
    image: postgresql
    ports:
    - {containerPort: 5432}
    - {containerPort: 9187}
    - {containerPort: 8000}
    volumeMounts:
    - {name: pgdata, mountPath: /var/lib/postgresql/data}
    readinessProbe:
      httpGet: {path: /readyz, port: 8000}
      timeoutSeconds: 5
      periodSeconds: 10
  volumes:
  - name: pgdata
    persistentVolumeClaim: {claimName: pg-3}
---
apiVersion: v1
kind: Service
metadata: {name: pg-rw}
spec:
  selector: {cnpg.io/cluster: pg, cnpg.io/instanceRole: primary}
  ports:
  - {name: postgres, port: 5432}
---
apiVersion: v1
kind: Service
metadata: {name: pg-ro}
spec:
  selector: {cnpg.io/cluster: pg, cnpg.io/instanceRole: replica}
  ports:
  - {name: postgres, port: 5432}
---
apiVersion: v1
kind: Service
metadata: {name: pg-r}
spec:
  selector: {cnpg.io/cluster: pg, cnpg.io/podRole: instance}
  ports:
  - {name: postgres, port: 5432}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: pg}
spec:
  selector:
    matchLabels: {cnpg.io/cluster: pg, cnpg.io/instanceRole: replica}
  minAvailable: 1
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: pg-primary}
spec:
  selector:
    matchLabels: {cnpg.io/cluster: pg, cnpg.io/instanceRole: primary}
  minAvailable: 1
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: pg-pooler}
spec:
  replicas: 1
  selector:
    matchLabels: {cnpg.io/poolerName: pg-pooler}
  template:
    metadata:
      labels: {cnpg.io/poolerName: pg-pooler, cnpg.io/cluster: pg, cnpg.io/podRole: pooler}
    spec:
      containers:
      - name: pgbouncer
        image: pgbouncer
        ports:
        - {containerPort: 5432}
        - {containerPort: 9127}
        readinessProbe:
          exec:
            command: ['true']
---
apiVersion: v1
kind: Service
metadata: {name: pg-pooler}
spec:
  selector: {cnpg.io/poolerName: pg-pooler}
  ports:
  - {name: pgbouncer, port: 5432}
