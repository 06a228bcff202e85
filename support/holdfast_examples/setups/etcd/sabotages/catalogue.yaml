# What breaks a promise of any database. Same form as jewelry_shop/sabotages/catalogue.yaml.
- id: DB-S-01
  kind: live
  change: "etcd confirms writes before they are on disk"
  must_fail: [DB-104]
  named_cause: "--unsafe-no-fsync"
  origin: own
  steps:
    - patch:
        kind: statefulset
        name: etcd
        type: json
        body: [{op: add, path: /spec/template/spec/containers/0/args/-, value: --unsafe-no-fsync}]
  restart: [StatefulSet/etcd]
