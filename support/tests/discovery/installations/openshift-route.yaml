# Modelled on: OpenShift's Route (not checked against its source).
# Expected: url https://shop.example.org.
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      containers:
      - name: shop
        image: example/shop
        ports:
        - {containerPort: 8080}
        readinessProbe:
          httpGet: {path: /healthz, port: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec:
  selector: {app: shop}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: shop}
spec:
  selector:
    matchLabels: {app: shop}
  maxUnavailable: 1
---
apiVersion: route.openshift.io/v1
kind: Route
metadata: {name: shop}
spec:
  host: shop.example.org
  to: {kind: Service, name: shop}
  tls: {termination: edge}
