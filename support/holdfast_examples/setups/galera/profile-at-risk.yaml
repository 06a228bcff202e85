# Like profile.yaml, but allows faults on a server even if acknowledged writes may be lost.
promises: [database]
cluster: {namespace: galera}
mysql:
  orders:
    statefulset: galera
    replicas: 3
    service: galera
    galera: true
    recovered_by: its start script, member.py
    account: {secret: galera/password, user: app, database: shop}
allow:
  data_loss: {orders: "Only tests use this database."}
  node_agent: "Only tests run on these nodes."
  cordon: "Only tests run on these nodes."
