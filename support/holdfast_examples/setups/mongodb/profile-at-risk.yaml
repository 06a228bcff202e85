# Like profile.yaml, but allows faults on a server even if acknowledged writes may be lost.
promises: [database]
cluster: {namespace: mongodb}
mongodb:
  orders:
    statefulset: mongodb
    replicas: 3
    service: mongodb
    database: shop
    account: {secret: mongodb/password, user: holdfast}
allow:
  data_loss: {orders: "Only tests use this database."}
  node_agent: "Only tests run on these nodes."
  cordon: "Only tests run on these nodes."
