# Like shop-database.yaml, with its backup, and with limits that a restore test reaches within minutes.
promises: [postgres]
cluster: {namespace: jewelry-shop}
postgres:
  sales:
    statefulset: jewelry-shop-db
    replicas: 3
    service: jewelry-shop-db
    account: {secret: postgres-secrets/superuser-password, user: postgres, database: postgres}
    patroni: {role_label: spilo-role, leader: master}
    restore:
      namespace: jewelry-shop-restore
      rto_s: 300
      rpo_s: 60
      pgbackrest:
        stanza: shop
        options: {repo1-host: pgbackrest, repo1-host-type: tls, repo1-host-port: 8433}
        secrets:
          repo1-host-ca-file: pgbackrest-authority/ca.crt
          repo1-host-cert-file: pgbackrest-restore/tls.crt
          repo1-host-key-file: pgbackrest-restore/tls.key
