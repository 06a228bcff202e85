# Describes only the jewelry shop's PostgreSQL, to test the promises that apply to any database.
promises: [postgres]
cluster: {namespace: jewelry-shop}
postgres:
  sales:
    statefulset: jewelry-shop-db
    replicas: 3
    service: jewelry-shop-db
    account: {secret: postgres-secrets/superuser-password, user: postgres, database: postgres}
    patroni: {role_label: spilo-role, leader: master}
