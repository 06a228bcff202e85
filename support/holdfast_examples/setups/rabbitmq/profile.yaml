# Three RabbitMQ nodes, and a quorum queue with a replica on each.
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
    queues: [orders]
