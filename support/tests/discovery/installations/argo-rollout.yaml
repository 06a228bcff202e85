# Modelled on: Argo Rollouts' blue-green demo; the ReplicaSet is what its controller makes.
# Expected: a website at https://shop.example.org, served by the Rollout shop (3 instances).
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: shop}
spec:
  replicas: 3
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
        - {name: http, containerPort: 8080}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: shop-1
  ownerReferences:
  - {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: shop, uid: '0', controller: true}
spec:
  replicas: 3
  selector:
    matchLabels: {app: shop, rollouts-pod-template-hash: '1'}
  template:
    metadata:
      labels: {app: shop, rollouts-pod-template-hash: '1'}
    spec:
      containers:
      - name: shop
        image: example/shop
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec:
  selector: {app: shop}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop}
spec:
  tls:
  - hosts: [shop.example.org]
  rules:
  - host: shop.example.org
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: shop
            port: {number: 80}
