# CloudNativePG defaults that have caused data loss or outages. Same format as jewelry_shop/sabotages/catalogue.yaml.
# An isolated primary only fails its liveness probe. During the smart shutdown that follows, open sessions keep
# committing.
- id: PG-S-05
  suffix: cnpg
  kind: live
  change: "Cluster orders: asynchronous replicas, and smartShutdownTimeout 180"
  must_fail: [PG-113]
  named_cause: "the isolated primary keeps confirming writes"
  origin: cloudnative-pg/cloudnative-pg issue 11280
  profile: support/holdfast_examples/setups/cnpg/profile-at-risk.yaml
  spoils_data: true
  steps:
    - patch:
        kind: clusters.postgresql.cnpg.io
        name: orders
        body: {spec: {smartShutdownTimeout: 180, postgresql: {synchronous: null}}}
    - run: {in: Service/orders-rw, container: postgres, command: bash -s synchronous_standby_names, script: await_setting.sh}
# The operator keeps a replication slot for each replica, even while the replica is down.
- id: PG-S-10
  suffix: cnpg
  kind: live
  change: "Cluster orders: max_slot_wal_keep_size -1"
  must_fail: [PG-112]
  named_cause: "the slot keeps WAL without limit"
  origin: thaum-xyz/ankhmorpork pull request 1133
  steps:
    - patch:
        kind: clusters.postgresql.cnpg.io
        name: orders
        body: {spec: {postgresql: {parameters: {max_slot_wal_keep_size: "-1"}}}}
    - run: {in: Service/orders-rw, container: postgres, command: bash -s max_slot_wal_keep_size -1, script: await_setting.sh}
