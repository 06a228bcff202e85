apiVersion: postgresql.cnpg.io/v1
kind: ImageCatalog                 # declares the PostgreSQL version, which the image's tag does not show
metadata:
  name: postgres
spec:
  images: [{major: 15, image: "localhost/holdfast/postgres-barman:1"}]
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: orders
spec:
  instances: 3
  imageCatalogRef: {apiGroup: postgresql.cnpg.io, kind: ImageCatalog, name: postgres, major: 15}
  postgresUID: 10002               # the user in the image
  postgresGID: 10002
  storage: {size: 1Gi}
  bootstrap:
    initdb:
      database: app
      owner: app
      secret: {name: orders-app}
      postInitSQL: [GRANT pg_monitor TO app]   # so that holdfast can read the replication status
  postgresql:
    # Without synchronous replication, acknowledged writes can be lost with the primary. Without the failover quorum, a
    # replica can be promoted while the other is down and may have more data. After a restart of all members, that left
    # one replica ahead of its new primary and unable to follow it.
    synchronous: {method: any, number: 1, failoverQuorum: true}
    parameters:
      archive_timeout: 20s                     # default 5 min; bounds the data loss if all members are lost
      shared_buffers: 32MB
      max_connections: "50"
      max_wal_size: 256MB
      wal_keep_size: 128MB
      max_slot_wal_keep_size: 512MB            # otherwise the slot of a member that stays down fills the volume
      wal_retrieve_retry_interval: 500ms       # default 5 s; a new primary cannot commit until a replica connects
  backup:
    target: primary
    barmanObjectStore:
      destinationPath: s3://backups/
      endpointURL: http://archive:8333
      s3Credentials:
        accessKeyId: {name: archive-writer, key: id}
        secretAccessKey: {name: archive-writer, key: secret}
      wal: {compression: gzip}
      data: {compression: gzip, immediateCheckpoint: true}
  # A third of the default. A replica waits this long when the primary's node is lost. With 10 s, writes were down for
  # 43 to 47 s, and the limit is 45 s.
  primaryLease: {leaseDurationSeconds: 5, renewDeadlineSeconds: 4, retryPeriodSeconds: 1}
  smartShutdownTimeout: 15         # how many seconds a connected client may delay a shutdown; default 180
  resources:
    requests: {cpu: 20m, memory: 96Mi}
    limits: {memory: 448Mi}
---
apiVersion: postgresql.cnpg.io/v1
kind: Backup
metadata:
  name: first
spec:
  cluster: {name: orders}
