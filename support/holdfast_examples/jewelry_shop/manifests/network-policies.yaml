# All traffic is denied unless a policy in this file or in network-policies-stores.yaml allows it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: default-deny
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-dns
spec:
  podSelector: {}
  policyTypes: [Egress]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-to-nginx
spec:
  podSelector: {matchLabels: {app: jewelry-shop, component: nginx}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 8080}]
      from:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: projectcontour}}
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: holdfast}}
          podSelector: {matchLabels: {holdfast.dev/role: observer}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-nginx-egress
spec:
  podSelector: {matchLabels: {app: jewelry-shop, component: nginx}}
  policyTypes: [Egress]
  egress:
    - ports: [{port: 8000}]
      to: [{podSelector: {matchLabels: {app: jewelry-shop, component: django}}}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-to-django
spec:
  podSelector: {matchLabels: {app: jewelry-shop, component: django}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 8000}]
      from:
        - podSelector: {matchLabels: {app: jewelry-shop, component: nginx}}
        - namespaceSelector: {matchLabels: {name: monitoring}}
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: holdfast}}
          podSelector: {matchLabels: {holdfast.dev/role: observer}}
---
# All of the application's pods may reach the database. The long-running ones may also reach the cache.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-app-egress
spec:
  podSelector:
    matchLabels: {app: jewelry-shop}
    matchExpressions: [{key: component, operator: In, values: [django, celery-worker, celery-beat]}]
  policyTypes: [Egress]
  egress:
    - ports: [{port: 5432}]
      to: [{podSelector: {matchLabels: {application: spilo, cluster-name: jewelry-shop-db}}}]
    - ports: [{port: 6379}]
      to: [{podSelector: {matchLabels: {app: redis, component: server}}}]
    - ports: [{port: 26379}]
      to: [{podSelector: {matchLabels: {app: redis, component: sentinel}}}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-migrate-egress
spec:
  podSelector: {matchLabels: {app: jewelry-shop, component: django-migrate}}
  policyTypes: [Egress]
  egress:
    - ports: [{port: 5432}]
      to: [{podSelector: {matchLabels: {application: spilo, cluster-name: jewelry-shop-db}}}]
