# The jewelry shop's PostgreSQL, with the opt-ins for cutting it off from the Kubernetes API.
promises: [postgres]
also_promises: [PG-118]
cluster: {namespace: jewelry-shop}
postgres:
  sales:
    statefulset: jewelry-shop-db
    replicas: 3
    service: jewelry-shop-db
    account: {secret: postgres-secrets/superuser-password, user: postgres, database: postgres}
    patroni: {role_label: spilo-role, leader: master}
allow: {node_agent: "Only tests run on these nodes."}
