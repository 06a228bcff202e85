# Three members of MariaDB with Galera behind one Service. Needs the Python extra `mysql`.
promises: [database]
cluster: {namespace: galera}
mysql:
  orders:
    statefulset: galera
    replicas: 3
    service: galera
    galera: true
    recovered_by: its start script, member.py
    account: {secret: galera/password, user: app, database: shop}
