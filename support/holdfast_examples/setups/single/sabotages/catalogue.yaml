# Same format as jewelry_shop/sabotages/catalogue.yaml.
- id: PG-S-07
  suffix: single
  kind: live
  change: "StatefulSet postgres: the data is in an emptyDir instead of the PVC"
  must_fail: [PG-109, PG-111]
  named_cause: "database data is not on a persistent volume"
  origin: general
  spoils_data: true
  steps:
    - patch:
        kind: statefulset
        name: postgres
        type: strategic
        body:
          spec:
            template:
              spec:
                volumes: [{name: fleeting, emptyDir: {}}]
                containers: [{name: postgres, volumeMounts: [{name: fleeting, mountPath: /var/lib/postgresql/data}]}]
  restart: [StatefulSet/postgres]
- id: PG-S-10
  kind: live
  change: "an inactive replication slot, and no limit on the WAL that it keeps"
  must_fail: [PG-112]
  named_cause: "the slot keeps WAL without limit"
  origin: zalando/postgres-operator issue 2012
  spoils_data: true
  steps: [{run: {in: Pod/postgres-0, container: postgres, command: psql -U postgres -h /run/postgresql, script: PG-S-10.sql}}]
- id: RD-S-04
  suffix: single
  kind: live
  change: "StatefulSet valkey: neither append-only file nor snapshots"
  must_fail: [RD-108]
  named_cause: "keeps nothing on disk"
  origin: general
  spoils_data: true
  steps:
    - patch:
        kind: statefulset
        name: valkey
        type: json
        body:
          - op: replace
            path: /spec/template/spec/containers/0/args/2
            value: >-
              exec valkey-server /etc/valkey/valkey.conf --appendonly no --save "" -
              < <(echo "user $VALKEY_USER on >$VALKEY_PASSWORD ~app:* +@all")
  restart: [StatefulSet/valkey]
- id: RD-S-07
  kind: live
  change: "StatefulSet valkey: snapshots only"
  must_fail: [RD-108]
  named_cause: "a crash loses every write since the last one"
  origin: default of Redis
  spoils_data: true
  steps:
    - patch:
        kind: statefulset
        name: valkey
        type: json
        body:
          - op: replace
            path: /spec/template/spec/containers/0/args/2
            value: >-
              exec valkey-server /etc/valkey/valkey.conf --appendonly no --save 900 1 -
              < <(echo "user $VALKEY_USER on >$VALKEY_PASSWORD ~app:* +@all")
  restart: [StatefulSet/valkey]
- id: PG-S-12
  kind: live
  change: "a database whose commits do not wait for the disk"
  must_fail: [PG-111]
  named_cause: "synchronous_commit is off for the database template1"
  origin: general
  spoils_data: true
  steps: [{run: {in: Pod/postgres-0, container: postgres, command: psql -U postgres -h /run/postgresql, script: PG-S-12.sql}}]
- id: PG-S-12
  suffix: dump
  kind: live
  change: "CronJob dump: pg_dump fails, and gzip turns its empty output into a 20-byte file"
  must_fail: [PG-116]
  named_cause: "(20 bytes) is empty"
  origin: distillium/remnawave-backup-restore issue 39
  steps:
    - patch:
        kind: cronjob
        name: dump
        type: json
        body:
          - op: replace
            path: /spec/jobTemplate/spec/template/spec/containers/0/args/2
            value: pg_dump --dbname=renamed | gzip > "/dumps/orders-$(date +%Y%m%d-%H%M%S).sql.gz"
