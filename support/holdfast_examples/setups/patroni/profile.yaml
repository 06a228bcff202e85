# A PostgreSQL under Patroni with its default settings. No copy has a write before it is confirmed, so that it can be lost
# with the leader (PG-104, PG-108). A silent leader is replaced after 20 to 40 s, and 30 are promised (PG-103).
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
  data_loss: "Only tests use this database."
  node_agent: "Only tests run on these nodes."
  cordon: "Only tests run on these nodes."
