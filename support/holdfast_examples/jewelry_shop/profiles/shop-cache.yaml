# The jewelry shop's own cache, as somebody describes it who knows nothing of the shop: for trying the general promises.
promises: [redis]
cluster: {namespace: jewelry-shop}
redis:
  sessions:
    statefulset: redis
    replicas: 3
    password: redis-secrets/password
    sentinel: {statefulset: redis-sentinel, replicas: 3}
