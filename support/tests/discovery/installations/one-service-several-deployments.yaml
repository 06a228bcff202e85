# Modelled on: Istio bookinfo's reviews (also any canary beside a stable Deployment).
# Expected: one Service with 3 instances in all; no 'only one instance'; check exits 0.
apiVersion: apps/v1
kind: Deployment
metadata: {name: reviews-v1}
spec:
  replicas: 1
  selector:
    matchLabels: {app: reviews, version: v1}
  template:
    metadata:
      labels: {app: reviews, version: v1}
    spec:
      containers:
      - name: reviews
        image: example/reviews
        ports:
        - {containerPort: 9080}
        readinessProbe:
          exec:
            command: ['true']
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: reviews-v2}
spec:
  replicas: 1
  selector:
    matchLabels: {app: reviews, version: v2}
  template:
    metadata:
      labels: {app: reviews, version: v2}
    spec:
      containers:
      - name: reviews
        image: example/reviews
        ports:
        - {containerPort: 9080}
        readinessProbe:
          exec:
            command: ['true']
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: reviews-v3}
spec:
  replicas: 1
  selector:
    matchLabels: {app: reviews, version: v3}
  template:
    metadata:
      labels: {app: reviews, version: v3}
    spec:
      containers:
      - name: reviews
        image: example/reviews
        ports:
        - {containerPort: 9080}
        readinessProbe:
          exec:
            command: ['true']
---
apiVersion: v1
kind: Service
metadata: {name: reviews}
spec:
  selector: {app: reviews}
  ports:
  - {name: http, port: 9080}
