# One MariaDB server, without failover. Needs the Python extra `mysql`.
promises: [database]
cluster: {namespace: mariadb}
mysql:
  orders:
    statefulset: mariadb
    service: mariadb
    account: {secret: mariadb/password, user: app, database: shop}
