# Same format as jewelry_shop/sabotages/catalogue.yaml.
- id: DB-S-10
  suffix: galera
  kind: live
  change: "StatefulSet galera: innodb_flush_log_at_trx_commit=0"
  must_fail: [DB-104]
  named_cause: "commits are not flushed"
  origin: "Jepsen, MariaDB Galera Cluster 12.1.2"
  profile: support/holdfast_examples/setups/galera/profile-at-risk.yaml
  steps:
    - patch:
        kind: statefulset
        name: galera
        type: json
        body: [{op: add, path: /spec/template/spec/containers/0/args/-, value: --innodb-flush-log-at-trx-commit=0}]
  restart: [StatefulSet/galera]
- id: DB-S-12
  kind: live
  change: "pc.ignore_sb and pc.ignore_quorum on every member, so a partitioned member stays a primary component"
  must_fail: [DB-108]
  named_cause: "both sides confirm writes"
  origin: general
  profile: support/holdfast_examples/setups/galera/profile-at-risk.yaml
  spoils_data: true
  steps:
    - run: {in: Pod/galera-0, container: mariadb, command: bash -s, script: ignore_quorum.sh}
