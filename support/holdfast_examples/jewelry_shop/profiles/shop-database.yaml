# The jewelry shop's own database, as somebody describes it who knows nothing of the shop: for trying the general promises.
promises: [postgres]
cluster: {namespace: jewelry-shop}
postgres:
  sales:
    statefulset: jewelry-shop-db
    replicas: 3
    service: jewelry-shop-db
    account: {secret: postgres-secrets/superuser-password, user: postgres, database: postgres}
    patroni: {role_label: spilo-role, leader: master}
