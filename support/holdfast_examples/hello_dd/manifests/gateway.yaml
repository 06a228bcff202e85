# The Ingress, the gateway behind it, and the gateway's worker.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: store
  labels: {app: api-gateway}
  annotations:
    # Retry a failed connection on another pod. That is safe, because nothing has been sent yet.
    projectcontour.io/retry-on: connect-failure
    projectcontour.io/num-retries: "2"
    traefik.ingress.kubernetes.io/router.middlewares: retry-on-connect-failure@file
spec:
  rules:
    - host: hello-dd.local
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: {service: {name: api-gateway, port: {number: 8000}}}
---
apiVersion: v1
kind: Service
metadata:
  name: api-gateway
  labels: {app: api-gateway}
spec:
  selector: {app.kubernetes.io/name: api-gateway}
  ports: [{name: http, port: 8000, targetPort: http}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: api-gateway
  labels: {app: api-gateway}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: api-gateway}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: api-gateway
  labels: {app: api-gateway, runs: service}
spec:
  replicas: 2
  progressDeadlineSeconds: 60   # a rollout without progress for this long is reported as stuck
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app.kubernetes.io/name: api-gateway}}
  template:
    metadata:
      labels: {app: api-gateway, app.kubernetes.io/name: api-gateway}
    spec:
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule   # still works with one node; a lost node is not counted
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app.kubernetes.io/name: api-gateway}}
      containers:
        - name: service
          args: [hello_dd.gateway]
          ports: [{name: http, containerPort: 8000}]
          env:
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: hello-dd-postgres, key: ORDERS_PASSWORD}}}
            - {name: FAILURE_MODE_TOKEN, valueFrom: {secretKeyRef: {name: hello-dd-failure-mode, key: TOKEN}}}
---
apiVersion: v1
kind: Service
metadata:
  name: gateway-worker
  labels: {app: gateway-worker}
spec:
  selector: {app.kubernetes.io/name: gateway-worker}
  ports: [{name: http, port: 8003, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gateway-worker
  labels: {app: gateway-worker, runs: service}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: gateway-worker}}
  template:
    metadata:
      labels: {app: gateway-worker, app.kubernetes.io/name: gateway-worker}
    spec:
      containers:
        - name: service
          args: [hello_dd.worker]
          ports: [{name: http, containerPort: 8003}]
          env:
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: hello-dd-postgres, key: ORDERS_PASSWORD}}}
