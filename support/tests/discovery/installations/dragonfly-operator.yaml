# Modelled on: dragonfly-operator, written from its source (the operator moves the label role).
# Expected: a Redis-compatible store that an operator fails over, password df/password (variable DFLY_requirepass); no
#   claim that nobody takes over; check exits 0.
apiVersion: v1
kind: Secret
metadata: {name: df}
stringData: {password: made-up}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: df}
spec:
  replicas: 3
  selector:
    matchLabels: {app: df, app.kubernetes.io/name: dragonfly}
  template:
    metadata:
      labels: {app: df, app.kubernetes.io/name: dragonfly}
      annotations: {stand/first: role=master, stand/others: role=replica}
    spec:
      containers:
      - name: dragonfly
        image: dragonflydb/dragonfly
        ports:
        - {containerPort: 6379}
        - {containerPort: 9999}
        env:
        - name: DFLY_requirepass
          valueFrom:
            secretKeyRef: {name: df, key: password}
        readinessProbe:
          exec:
            command: ['true']
---
apiVersion: v1
kind: Service
metadata: {name: df}
spec:
  selector: {app: df, app.kubernetes.io/name: dragonfly, role: master}
  ports:
  - {name: redis, port: 6379}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: df}
spec:
  selector:
    matchLabels: {app: df, app.kubernetes.io/name: dragonfly}
  maxUnavailable: 1
