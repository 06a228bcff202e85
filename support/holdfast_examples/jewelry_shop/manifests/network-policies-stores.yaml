# The NetworkPolicies for PostgreSQL, Redis and Sentinel.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-to-postgresql
spec:
  podSelector: {matchLabels: {application: spilo, cluster-name: jewelry-shop-db}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 5432}]
      from:
        - podSelector:
            matchLabels: {app: jewelry-shop}
            matchExpressions:
              - {key: component, operator: In, values: [django, celery-worker, celery-beat, django-migrate]}
    - ports: [{port: 5432}, {port: 8008}]
      from:
        - podSelector: {matchLabels: {application: spilo, cluster-name: jewelry-shop-db}}
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: holdfast}}
          podSelector: {matchLabels: {holdfast.dev/role: observer}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-postgresql-egress
spec:
  podSelector: {matchLabels: {application: spilo, cluster-name: jewelry-shop-db}}
  policyTypes: [Egress]
  egress:
    - ports: [{port: 5432}, {port: 8008}]
      to: [{podSelector: {matchLabels: {application: spilo, cluster-name: jewelry-shop-db}}}]
    - ports: [{port: 443}, {port: 6443}]   # the Kubernetes API, wherever it is
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-to-redis
spec:
  podSelector: {matchLabels: {app: redis, component: server}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 6379}]
      from:
        - podSelector:
            matchLabels: {app: jewelry-shop}
            matchExpressions: [{key: component, operator: In, values: [django, celery-worker, celery-beat]}]
        - podSelector: {matchLabels: {app: redis}}
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: holdfast}}
          podSelector: {matchLabels: {holdfast.dev/role: observer}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-redis-egress
spec:
  podSelector: {matchLabels: {app: redis, component: server}}
  policyTypes: [Egress]
  egress:
    - ports: [{port: 6379}]
      to: [{podSelector: {matchLabels: {app: redis, component: server}}}]
    - ports: [{port: 26379}]
      to: [{podSelector: {matchLabels: {app: redis, component: sentinel}}}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-to-sentinel
spec:
  podSelector: {matchLabels: {app: redis, component: sentinel}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 26379}]
      from:
        - podSelector:
            matchLabels: {app: jewelry-shop}
            matchExpressions: [{key: component, operator: In, values: [django, celery-worker, celery-beat]}]
        - podSelector: {matchLabels: {app: redis, component: server}}
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: holdfast}}
          podSelector: {matchLabels: {holdfast.dev/role: observer}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-sentinel-egress
spec:
  podSelector: {matchLabels: {app: redis, component: sentinel}}
  policyTypes: [Egress]
  egress:
    - ports: [{port: 6379}]
      to: [{podSelector: {matchLabels: {app: redis, component: server}}}]
---
# A separate policy for both directions. Sentinels that cannot reach each other never agree on a new primary.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-sentinel-to-sentinel
spec:
  podSelector: {matchLabels: {app: redis, component: sentinel}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 26379}]
      from: [{podSelector: {matchLabels: {app: redis, component: sentinel}}}]
  egress:
    - ports: [{port: 26379}]
      to: [{podSelector: {matchLabels: {app: redis, component: sentinel}}}]
