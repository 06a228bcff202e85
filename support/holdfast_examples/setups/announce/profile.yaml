# Redis with a Sentinel in each pod. Both announce the address of a Service that selects only their pod.
promises: [redis]
cluster: {namespace: announced}
redis:
  sessions:
    statefulset: cache
    replicas: 3
    password: cache/password
    sentinel: {statefulset: cache, replicas: 3, container: sentinel, master: sessions}
allow: {node_agent: "Only tests run on these nodes.", cordon: "Only tests run on these nodes."}
