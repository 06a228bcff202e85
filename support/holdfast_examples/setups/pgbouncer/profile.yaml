# PgBouncer in front of PostgreSQL under Patroni, with a synchronous replica. Writes go through the pooler.
promises: [postgres]
cluster: {namespace: pooled}
postgres:
  orders:
    statefulset: orders-db
    replicas: 3
    service: [pgbouncer, orders-db]
    account: {secret: postgres-secrets/superuser-password, user: postgres, database: postgres}
    patroni: {}
allow: {cordon: "Only tests run on these nodes."}
