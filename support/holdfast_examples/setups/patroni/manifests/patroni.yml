# Only the required settings. The rest are Patroni's defaults: a 30 s leader lease that is checked every 10 s, state in
# ConfigMaps, the label role=primary on the primary, and asynchronous replication.
scope: orders-db
restapi: {listen: "0.0.0.0:8008"}
kubernetes: {labels: {application: patroni}}
postgresql:
  listen: 0.0.0.0:5432
  data_dir: /var/lib/postgresql/data/pgroot
  pgpass: /run/postgresql/pgpass
  basebackup: [{checkpoint: fast}]           # otherwise the first replicas wait minutes for a checkpoint
  pg_hba:
    - local all postgres peer
    - host replication standby all scram-sha-256
    - host all all all scram-sha-256
bootstrap:
  dcs: {postgresql: {use_pg_rewind: true}}   # as in Patroni's own example for Kubernetes
  initdb: [{encoding: UTF8}, {locale: C.UTF-8}]
