# PostgreSQL under Patroni, with default settings. Replication is asynchronous, so acknowledged writes can be lost with
# the primary (PG-104, PG-108). An unresponsive primary is replaced after 20 to 40 s, and the limit is 30 s (PG-103).
promises: [postgres]
cluster: {namespace: databases}
postgres:
  orders:
    statefulset: orders-db
    replicas: 3
    service: orders-db
    account: {secret: postgres-secrets/superuser-password, user: postgres, database: postgres}
    patroni: {}
allow:
  data_loss: {orders: "Only tests use this database."}
  node_agent: "Only tests run on these nodes."
  cordon: "Only tests run on these nodes."
