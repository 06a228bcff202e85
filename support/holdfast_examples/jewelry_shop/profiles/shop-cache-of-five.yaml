# Like shop-cache.yaml, with two more servers.
promises: [redis]
cluster: {namespace: jewelry-shop}
redis:
  sessions:
    statefulset: redis
    replicas: 5
    password: redis-secrets/password
    sentinel: {statefulset: redis-sentinel, replicas: 3}
