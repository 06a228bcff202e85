# Like shop-database.yaml, but it allows data loss, to test what happens when replicas lag.
promises: [postgres]
cluster: {namespace: jewelry-shop}
postgres:
  sales:
    statefulset: jewelry-shop-db
    replicas: 3
    service: jewelry-shop-db
    account: {secret: postgres-secrets/superuser-password, user: postgres, database: postgres}
    patroni: {role_label: spilo-role, leader: master}
allow: {data_loss: {sales: "Only tests use this shop."}}
