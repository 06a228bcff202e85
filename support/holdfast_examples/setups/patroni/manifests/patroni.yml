# What Patroni cannot know by itself. Everything else is as its makers have set it: a lease of 30 s that is looked at every
# 10 s, ConfigMaps as records, the label role=primary at the leader, and no write waits for a copy.
scope: orders-db
restapi: {listen: "0.0.0.0:8008"}
kubernetes: {labels: {application: patroni}}
postgresql:
  listen: 0.0.0.0:5432
  data_dir: /var/lib/postgresql/data/pgroot
  pgpass: /run/postgresql/pgpass
  basebackup: [{checkpoint: fast}]           # the first copies need not wait for minutes
  pg_hba:
    - local all postgres peer
    - host replication standby all scram-sha-256
    - host all all all scram-sha-256
bootstrap:
  dcs: {postgresql: {use_pg_rewind: true}}   # as in Patroni's own example for Kubernetes
  initdb: [{encoding: UTF8}, {locale: C.UTF-8}]
