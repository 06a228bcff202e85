# Redis with default Sentinel timeouts. A master is replaced only after it has been unresponsive for 30 s, which exceeds
# the promised limit (RD-102, RD-103, RD-106).
promises: [redis]
cluster: {namespace: caches}
redis:
  sessions:
    statefulset: redis
    replicas: 3
    password: redis/password
    sentinel: {statefulset: redis-sentinel, replicas: 3, password: redis/sentinel-password}
allow: {node_agent: "Only tests run on these nodes.", cordon: "Only tests run on these nodes."}
