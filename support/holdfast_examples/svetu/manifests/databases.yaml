# Each backend has its own PostgreSQL server. Their shared settings are in database.yaml.
apiVersion: v1
kind: Service
metadata:
  name: svetu-postgres
  labels: {app: svetu-postgres}
spec:
  selector: {app.kubernetes.io/name: svetu-postgres}
  ports: [{name: postgresql, port: 5432, targetPort: postgresql}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: svetu-postgres
  labels: {app: svetu-postgres, runs: database}
spec:
  serviceName: svetu-postgres
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: svetu-postgres}}
  template:
    metadata:
      labels: {app: svetu-postgres, app.kubernetes.io/name: svetu-postgres}
    spec:
      containers:
        - name: postgres
          env: [{name: DATABASE, value: svetubd}, {name: OWNER, value: svetu_app}]
          envFrom: [{secretRef: {name: svetu-postgres-credentials}}]
---
apiVersion: v1
kind: Service
metadata:
  name: listings-postgres
  labels: {app: listings-postgres}
spec:
  selector: {app.kubernetes.io/name: listings-postgres}
  ports: [{name: postgresql, port: 5433, targetPort: postgresql}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: listings-postgres
  labels: {app: listings-postgres, runs: database}
spec:
  serviceName: listings-postgres
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: listings-postgres}}
  template:
    metadata:
      labels: {app: listings-postgres, app.kubernetes.io/name: listings-postgres}
    spec:
      containers:
        - name: postgres
          env: [{name: DATABASE, value: listings}, {name: OWNER, value: listings_app}]
          envFrom: [{secretRef: {name: listings-postgres-credentials}}]
