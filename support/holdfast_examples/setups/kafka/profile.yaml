# Three Kafka nodes, each both broker and controller. The topic has three replicas, and two must acknowledge a write.
promises: [queue]
cluster: {namespace: kafka}
kafka:
  events:
    statefulset: kafka
    replicas: 3
    service: kafka
    user: app
    password: kafka/password
    topics: [orders]
allow: {node_agent: "Only tests run on these nodes.", cordon: "Only tests run on these nodes."}
