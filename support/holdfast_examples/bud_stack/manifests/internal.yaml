# The internal services. None has RBAC permissions: budcluster uses only the uploaded kubeconfigs.
apiVersion: v1
kind: Service
metadata:
  name: budcluster
  labels: {app: budcluster}
spec:
  selector: {app.kubernetes.io/name: budcluster}
  ports: [{name: http, port: 3003, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: budcluster
  labels: {app: budcluster, runs: service, owns: database}
spec:
  replicas: 1
  strategy: {type: Recreate}    # only one pod at a time may run the workflows
  selector: {matchLabels: {app.kubernetes.io/name: budcluster}}
  template:
    metadata:
      labels: {app: budcluster, app.kubernetes.io/name: budcluster}
    spec:
      initContainers:
        - name: migrate
          args: [bud_stack.migrate, budcluster]
          env:
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: bud-postgres, key: BUDCLUSTER_PASSWORD}}}
      containers:
        - name: service
          args: [bud_stack.cluster]
          ports: [{name: http, containerPort: 3003}]
          env:
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: bud-postgres, key: BUDCLUSTER_PASSWORD}}}
            - {name: APP_API_TOKEN, valueFrom: {secretKeyRef: {name: bud-app-api-token, key: APP_API_TOKEN}}}
            - {name: FERNET_KEY, valueFrom: {secretKeyRef: {name: bud-cluster-crypto, key: FERNET_KEY}}}
---
apiVersion: v1
kind: Service
metadata:
  name: budsim
  labels: {app: budsim}
spec:
  selector: {app.kubernetes.io/name: budsim}
  ports: [{name: http, port: 3002, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: budsim
  labels: {app: budsim, runs: service}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: budsim}}
  template:
    metadata:
      labels: {app: budsim, app.kubernetes.io/name: budsim}
    spec:
      containers:
        - name: service
          args: [bud_stack.sim]
          ports: [{name: http, containerPort: 3002}]
          env:
            - {name: APP_API_TOKEN, valueFrom: {secretKeyRef: {name: bud-app-api-token, key: APP_API_TOKEN}}}
---
apiVersion: v1
kind: Service
metadata:
  name: budmodel
  labels: {app: budmodel}
spec:
  selector: {app.kubernetes.io/name: budmodel}
  ports: [{name: http, port: 3004, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: budmodel
  labels: {app: budmodel, runs: service}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: budmodel}}
  template:
    metadata:
      labels: {app: budmodel, app.kubernetes.io/name: budmodel}
    spec:
      containers:
        - name: service
          args: [bud_stack.model]
          ports: [{name: http, containerPort: 3004}]
          env:
            - {name: APP_API_TOKEN, valueFrom: {secretKeyRef: {name: bud-app-api-token, key: APP_API_TOKEN}}}
---
apiVersion: v1
kind: Service
metadata:
  name: budmetrics
  labels: {app: budmetrics}
spec:
  selector: {app.kubernetes.io/name: budmetrics}
  ports: [{name: http, port: 3005, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: budmetrics
  labels: {app: budmetrics, runs: service, owns: database}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: budmetrics}}
  template:
    metadata:
      labels: {app: budmetrics, app.kubernetes.io/name: budmetrics}
    spec:
      initContainers:
        - name: migrate
          args: [bud_stack.migrate, budmetrics]
          env:
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: bud-postgres, key: BUDMETRICS_PASSWORD}}}
      containers:
        - name: service
          args: [bud_stack.metrics]
          ports: [{name: http, containerPort: 3005}]
          env:
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: bud-postgres, key: BUDMETRICS_PASSWORD}}}
            - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: bud-redis, key: REDIS_PASSWORD}}}
            - {name: APP_API_TOKEN, valueFrom: {secretKeyRef: {name: bud-app-api-token, key: APP_API_TOKEN}}}
