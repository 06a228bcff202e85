# A Redis whose Sentinels have their default times: they replace a master only when it has been silent for 30 s, which is
# longer than promised (RD-102, RD-103, RD-106).
promises: [redis]
cluster: {namespace: caches}
redis:
  sessions:
    statefulset: redis
    replicas: 3
    password: redis/password
    sentinel: {statefulset: redis-sentinel, replicas: 3, password: redis/sentinel-password}
allow: {node_agent: "Only tests run on these nodes.", cordon: "Only tests run on these nodes."}
