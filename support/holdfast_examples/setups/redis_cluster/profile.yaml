# Redis in Cluster mode: three shards, each with one replica.
promises: [redis]
cluster: {namespace: shards}
redis:
  sessions: {statefulset: cache, replicas: 6, password: cache/password, cluster: true, recovered_by: its start script}
allow: {cordon: "Only tests run on these nodes."}
