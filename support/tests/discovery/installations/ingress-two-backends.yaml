# Modelled on: Harbor's Ingress: /api/ goes to one Deployment, / to another.
# Expected: two pages to request: / for portal, and a page below /api/ for core.
apiVersion: apps/v1
kind: Deployment
metadata: {name: core}
spec:
  replicas: 2
  selector:
    matchLabels: {app: core}
  template:
    metadata:
      labels: {app: core}
    spec:
      containers:
      - name: core
        image: example/core
        ports:
        - {containerPort: 8080}
        readinessProbe:
          httpGet: {path: /healthz, port: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: core}
spec:
  selector: {app: core}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: core}
spec:
  selector:
    matchLabels: {app: core}
  maxUnavailable: 1
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: portal}
spec:
  replicas: 2
  selector:
    matchLabels: {app: portal}
  template:
    metadata:
      labels: {app: portal}
    spec:
      containers:
      - name: portal
        image: example/portal
        ports:
        - {containerPort: 8080}
        readinessProbe:
          httpGet: {path: /healthz, port: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: portal}
spec:
  selector: {app: portal}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: portal}
spec:
  selector:
    matchLabels: {app: portal}
  maxUnavailable: 1
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: hub}
spec:
  tls:
  - hosts: [hub.example.org]
  rules:
  - host: hub.example.org
    http:
      paths:
      - path: /api/
        pathType: Prefix
        backend:
          service:
            name: core
            port: {number: 80}
      - path: /
        pathType: Prefix
        backend:
          service:
            name: portal
            port: {number: 80}
