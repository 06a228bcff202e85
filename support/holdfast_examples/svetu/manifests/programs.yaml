# The monolith, the listings service and the copier.
apiVersion: v1
kind: Service
metadata:
  name: monolith
  labels: {app: monolith}
spec:
  selector: {app.kubernetes.io/name: monolith}
  ports: [{name: http, port: 3000, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: monolith
  labels: {app: monolith, runs: service, owns: database}
spec:
  replicas: 1
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app.kubernetes.io/name: monolith}}
  template:
    metadata:
      labels: {app: monolith, app.kubernetes.io/name: monolith}
    spec:
      initContainers:
        - name: migrate
          args: [svetu.migrate, monolith]
          env:
            - {name: DATABASE_PASSWORD, valueFrom: {secretKeyRef: {name: svetu-postgres-credentials, key: app-password}}}
      containers:
        - name: service
          args: [svetu.monolith]
          ports: [{name: http, containerPort: 3000}]
          env:
            - {name: DATABASE_PASSWORD, valueFrom: {secretKeyRef: {name: svetu-postgres-credentials, key: app-password}}}
            - {name: JWT_PUBLIC_KEY, valueFrom: {secretKeyRef: {name: svetu-jwt, key: public.pem}}}
            - {name: COVERAGE_FILE, value: /run/service/.coverage}
          envFrom:
            - configMapRef: {name: svetu-common}
            - configMapRef: {name: svetu-rollout}
            - configMapRef: {name: svetu-monolith}
---
apiVersion: v1
kind: Service
metadata:
  name: listings
  labels: {app: listings}
spec:
  selector: {app.kubernetes.io/name: listings}
  ports:
    - {name: grpc, port: 50051, targetPort: grpc}
    - {name: http, port: 8086, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: opensearch                   # with DOCUMENTED_ONLY, the listings service stands in for OpenSearch
  labels: {app: listings}
spec:
  selector: {app.kubernetes.io/name: listings}
  ports: [{name: http, port: 9200}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: listings
  labels: {app: listings, runs: service, owns: database}
spec:
  replicas: 1
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app.kubernetes.io/name: listings}}
  template:
    metadata:
      labels: {app: listings, app.kubernetes.io/name: listings}
    spec:
      initContainers:
        - name: migrate
          args: [svetu.migrate, listings]
          env:
            - {name: DATABASE_PASSWORD, valueFrom: {secretKeyRef: {name: listings-postgres-credentials, key: app-password}}}
      containers:
        - name: service
          args: [svetu.listings]
          ports: [{name: grpc, containerPort: 50051}, {name: http, containerPort: 8086}]
          env:
            - {name: DATABASE_PASSWORD, valueFrom: {secretKeyRef: {name: listings-postgres-credentials, key: app-password}}}
            - {name: JWT_PUBLIC_KEY, valueFrom: {secretKeyRef: {name: svetu-jwt, key: public.pem}}}
          envFrom:
            - configMapRef: {name: svetu-common}
            - configMapRef: {name: svetu-listings}
---
apiVersion: v1
kind: Service
metadata:
  name: listings-sync
  labels: {app: listings-sync}
spec:
  selector: {app.kubernetes.io/name: listings-sync}
  ports: [{name: http, port: 9105, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: listings-sync
  labels: {app: listings-sync, runs: service}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: listings-sync}}
  template:
    metadata:
      labels: {app: listings-sync, app.kubernetes.io/name: listings-sync}
    spec:
      containers:
        - name: service
          args: [svetu.sync]
          ports: [{name: http, containerPort: 9105}]
          env:
            - {name: MONOLITH_PASSWORD, valueFrom: {secretKeyRef: {name: svetu-postgres-credentials, key: sync-password}}}
            - {name: LISTINGS_PASSWORD, valueFrom: {secretKeyRef: {name: listings-postgres-credentials, key: sync-password}}}
          envFrom:
            - configMapRef: {name: svetu-common}
            - configMapRef: {name: svetu-rollout}
