# The public services: the application and the gateway.
apiVersion: v1
kind: Service
metadata:
  name: budapp
  labels: {app: budapp}
spec:
  selector: {app.kubernetes.io/name: budapp}
  ports: [{name: http, port: 9082, targetPort: http}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: budapp
  labels: {app: budapp}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: budapp}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: budapp
  labels: {app: budapp, runs: service, owns: database}
spec:
  replicas: 2
  progressDeadlineSeconds: 45   # a rollout that makes no progress for this long is reported as stuck
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app.kubernetes.io/name: budapp}}
  template:
    metadata:
      labels: {app: budapp, app.kubernetes.io/name: budapp}
      annotations: {bud.dev/messages-port: "9082"}
    spec:
      initContainers:
        - name: migrate
          args: [bud_stack.migrate, budapp]
          env:
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: bud-postgres, key: BUDAPP_PASSWORD}}}
            - {name: OPERATOR_PASSWORD, valueFrom: {secretKeyRef: {name: bud-admin, key: PASSWORD}}}
      containers:
        - name: service
          args: [bud_stack.app]
          ports: [{name: http, containerPort: 9082}]
          env:
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: bud-postgres, key: BUDAPP_PASSWORD}}}
            - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: bud-redis, key: REDIS_PASSWORD}}}
            - {name: APP_API_TOKEN, valueFrom: {secretKeyRef: {name: bud-app-api-token, key: APP_API_TOKEN}}}
            - {name: FERNET_KEY, valueFrom: {secretKeyRef: {name: bud-cluster-crypto, key: FERNET_KEY}}}
            - {name: JWT_PRIVATE_KEY, valueFrom: {secretKeyRef: {name: bud-tokens, key: private.pem}}}
            - {name: ENTRANCE_TOKEN, valueFrom: {secretKeyRef: {name: bud-entrance, key: TOKEN}}}
---
apiVersion: v1
kind: Service
metadata:
  name: budgateway
  labels: {app: budgateway}
spec:
  selector: {app.kubernetes.io/name: budgateway}
  ports: [{name: http, port: 3000, targetPort: http}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: budgateway
  labels: {app: budgateway}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: budgateway}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: budgateway
  labels: {app: budgateway, runs: service}
spec:
  replicas: 2
  progressDeadlineSeconds: 45   # a rollout that makes no progress for this long is reported as stuck
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app.kubernetes.io/name: budgateway}}
  template:
    metadata:
      labels: {app: budgateway, app.kubernetes.io/name: budgateway}
    spec:
      containers:
        - name: service
          args: [bud_stack.gateway]
          ports: [{name: http, containerPort: 3000}]
          env:
            - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: bud-redis, key: REDIS_PASSWORD}}}
