# Like profile.yaml, but allows faults on the primary even if acknowledged writes may be lost.
promises: [postgres]
cluster: {namespace: orders}
postgres:
  orders:
    cnpg: {cluster: orders}
    replicas: 3
    service: orders-rw
    followers: orders-ro
    account: {secret: orders-app/password, user: app, database: app}
allow:
  data_loss: {orders: "Only tests use this database."}
  node_agent: "Only tests run on these nodes."
  cordon: "Only tests run on these nodes."
