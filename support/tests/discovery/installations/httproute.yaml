# Modelled on: Gateway API (podinfo's httpRoute, Istio bookinfo).
# Expected: ONE website http://shop.example.org, page /start, served by shop; 'internal' is not a website.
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
apiVersion: apps/v1
kind: Deployment
metadata: {name: internal}
spec:
  replicas: 2
  selector:
    matchLabels: {app: internal}
  template:
    metadata:
      labels: {app: internal}
    spec:
      containers:
      - name: internal
        image: example/internal
        ports:
        - {containerPort: 8080}
        readinessProbe:
          httpGet: {path: /healthz, port: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: internal}
spec:
  selector: {app: internal}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: internal}
spec:
  selector:
    matchLabels: {app: internal}
  maxUnavailable: 1
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs:
  - {name: gateway}
  hostnames: [shop.example.org]
  rules:
  - matches:
    - path: {type: PathPrefix, value: /start}
    backendRefs:
    - {name: shop, port: 80}
