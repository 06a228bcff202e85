# Like profile.yaml, but allows faults on a server even if acknowledged writes may be lost.
promises: [database]
cluster: {namespace: mariadb}
mysql:
  orders:
    statefulset: mariadb
    service: mariadb
    account: {secret: mariadb/password, user: app, database: shop}
allow:
  data_loss: {orders: "Only tests use this database."}
  node_agent: "Only tests run on these nodes."
  cordon: "Only tests run on these nodes."
