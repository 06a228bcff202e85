# Like profile.yaml, but messages go to a classic queue, and faults are allowed anyway.
promises: [queue]
cluster: {namespace: rabbitmq}
rabbitmq:
  broker:
    statefulset: rabbitmq
    replicas: 3
    service: rabbitmq
    user: holdfast
    password: rabbitmq/password
    vhost: shop
    queues: [mails]
    persistent: true
allow:
  data_loss: {broker: "Only tests use this broker."}
  node_agent: "Only tests run on these nodes."
  cordon: "Only tests run on these nodes."
