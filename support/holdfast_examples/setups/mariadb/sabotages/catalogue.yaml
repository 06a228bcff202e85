# Same format as jewelry_shop/sabotages/catalogue.yaml.
- id: DB-S-10
  suffix: mariadb
  kind: live
  change: "StatefulSet mariadb: innodb_flush_log_at_trx_commit=0"
  must_fail: [DB-110]
  named_cause: "commits are not flushed"
  origin: "Jepsen, MariaDB Galera Cluster 12.1.2"
  profile: support/holdfast_examples/setups/mariadb/profile-at-risk.yaml
  steps:
    - patch:
        kind: statefulset
        name: mariadb
        type: json
        body: [{op: add, path: /spec/template/spec/containers/0/args/-, value: --innodb-flush-log-at-trx-commit=0}]
  restart: [StatefulSet/mariadb]
