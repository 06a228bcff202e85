# Describes only the jewelry shop's Redis, to test the promises that apply to any cache.
promises: [redis]
cluster: {namespace: jewelry-shop}
redis:
  sessions:
    statefulset: redis
    replicas: 3
    password: redis-secrets/password
    sentinel: {statefulset: redis-sentinel, replicas: 3}
