# Modelled on: Bitnami keycloak (a StatefulSet; its health page is on a management port).
# Expected: health /health/ready at port 9000; WB-104 runs on a StatefulSet.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: login}
spec:
  replicas: 2
  selector:
    matchLabels: {app: login}
  template:
    metadata:
      labels: {app: login}
    spec:
      containers:
      - name: login
        image: example/login
        ports:
        - {name: http, containerPort: 8080}
        readinessProbe:
          httpGet: {path: /health/ready, port: 9000}
---
apiVersion: v1
kind: Service
metadata: {name: login}
spec:
  selector: {app: login}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: login}
spec:
  selector:
    matchLabels: {app: login}
  maxUnavailable: 1
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: login}
spec:
  tls:
  - hosts: [login.example.org]
  rules:
  - host: login.example.org
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: login
            port: {number: 80}
