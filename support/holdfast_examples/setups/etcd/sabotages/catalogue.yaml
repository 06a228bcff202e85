# Sabotages for the generic database promises. Same format as jewelry_shop/sabotages/catalogue.yaml.
- id: DB-S-01
  kind: live
  change: "etcd acknowledges writes before they are on disk"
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
