# As shop-cache.yaml, with two servers more.
promises: [redis]
cluster: {namespace: jewelry-shop}
redis:
  sessions:
    statefulset: redis
    replicas: 5
    password: redis-secrets/password
    sentinel: {statefulset: redis-sentinel, replicas: 3}
