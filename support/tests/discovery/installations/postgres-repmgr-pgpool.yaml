# Modelled on: Bitnami postgresql-ha (repmgr; Pgpool is the endpoint; the password is a file mounted with subPath).
# Expected: service: store-pgpool, account.secret store/password, risks 'copies are asynchronous' and 'only one Pgpool'.
apiVersion: v1
kind: Secret
metadata: {name: store}
stringData: {password: made-up}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: store-postgresql}
spec:
  replicas: 3
  selector:
    matchLabels: {app: store, component: postgresql}
  template:
    metadata:
      labels: {app: store, component: postgresql}
    spec:
      containers:
      - name: postgresql
        image: postgresql-repmgr
        ports:
        - {containerPort: 5432}
        env:
        - {name: POSTGRES_USER, value: postgres}
        - {name: POSTGRES_PASSWORD_FILE, value: /secrets/password}
        volumeMounts:
        - {name: creds, mountPath: /secrets/password, subPath: password}
        - {name: data, mountPath: /data}
        readinessProbe:
          exec:
            command: ['true']
      volumes:
      - name: creds
        secret: {secretName: store}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 1Gi}
---
apiVersion: v1
kind: Service
metadata: {name: store-postgresql}
spec:
  selector: {app: store, component: postgresql}
  ports:
  - {name: pg, port: 5432}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: store}
spec:
  selector:
    matchLabels: {app: store, component: postgresql}
  maxUnavailable: 1
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: store-pgpool}
spec:
  replicas: 1
  selector:
    matchLabels: {app: store, component: pgpool}
  template:
    metadata:
      labels: {app: store, component: pgpool}
    spec:
      containers:
      - name: pgpool
        image: pgpool
        ports:
        - {containerPort: 5432}
        readinessProbe:
          exec:
            command: ['true']
---
apiVersion: v1
kind: Service
metadata: {name: store-pgpool}
spec:
  selector: {app: store, component: pgpool}
  ports:
  - {name: pg, port: 5432}
