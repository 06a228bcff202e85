# Like profile.yaml, but the topic has only one replica, and faults are allowed anyway.
promises: [queue]
cluster: {namespace: kafka}
kafka:
  events:
    statefulset: kafka
    replicas: 3
    service: kafka
    user: app
    password: kafka/password
    topics: [clicks]
allow:
  data_loss: {events: "Only tests use this broker."}
  node_agent: "Only tests run on these nodes."
  cordon: "Only tests run on these nodes."
