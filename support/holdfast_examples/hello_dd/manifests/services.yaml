# The two services behind the gateway.
apiVersion: v1
kind: Service
metadata:
  name: inventory-service
  labels: {app: inventory-service}
spec:
  selector: {app.kubernetes.io/name: inventory-service}
  ports: [{name: http, port: 8001, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: inventory-service
  labels: {app: inventory-service, runs: service}
spec:
  replicas: 2
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app.kubernetes.io/name: inventory-service}}
  template:
    metadata:
      labels: {app: inventory-service, app.kubernetes.io/name: inventory-service}
    spec:
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule   # still works with one node; a lost node is not counted
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app.kubernetes.io/name: inventory-service}}
      containers:
        - name: service
          args: [hello_dd.inventory]
          ports: [{name: http, containerPort: 8001}]
          env:
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: hello-dd-postgres, key: INVENTORY_PASSWORD}}}
            - {name: FAILURE_MODE_TOKEN, valueFrom: {secretKeyRef: {name: hello-dd-failure-mode, key: TOKEN}}}
---
apiVersion: v1
kind: Service
metadata:
  name: pricing-service
  labels: {app: pricing-service}
spec:
  selector: {app.kubernetes.io/name: pricing-service}
  ports: [{name: http, port: 8002, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pricing-service
  labels: {app: pricing-service, runs: service}
spec:
  replicas: 1
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app.kubernetes.io/name: pricing-service}}
  template:
    metadata:
      labels: {app: pricing-service, app.kubernetes.io/name: pricing-service}
    spec:
      containers:
        - name: service
          args: [hello_dd.pricing]
          ports: [{name: http, containerPort: 8002}]
          env:
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: hello-dd-postgres, key: PRICING_PASSWORD}}}
