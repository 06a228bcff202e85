# PostgreSQL under CloudNativePG, with synchronous replication. A hung primary keeps its role until it exits or resumes
# (PG-103).
promises: [postgres]
cluster: {namespace: orders}
postgres:
  orders:
    cnpg: {cluster: orders}
    replicas: 3
    service: orders-rw
    followers: orders-ro
    account: {secret: orders-app/password, user: app, database: app}
allow: {node_agent: "Only tests run on these nodes.", cordon: "Only tests run on these nodes."}
