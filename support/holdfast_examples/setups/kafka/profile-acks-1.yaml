# Like profile.yaml, but with acks=1 and a topic that allows unclean leader election.
promises: [queue]
cluster: {namespace: kafka}
kafka:
  events:
    statefulset: kafka
    replicas: 3
    service: kafka
    user: app
    password: kafka/password
    topics: [prices]
    acks: 1
allow:
  data_loss: {events: "Only tests use this broker."}
  node_agent: "Only tests run on these nodes."
  cordon: "Only tests run on these nodes."
