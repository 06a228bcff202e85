# What breaks a promise of any database and cannot be done to the one of the jewelry shop, whose address for writes Patroni
# itself keeps. Same form as jewelry_shop/sabotages/catalogue.yaml.
- id: PG-S-01
  kind: live
  change: "Service orders-db selects every member"
  must_fail: [PG-101]
  named_cause: "the address for writes leads to a replica"
  origin: general
  steps: [{patch: {kind: service, name: orders-db, body: {spec: {selector: {role: null}}}}}]
# Patroni would tell that it no longer answers for its database. Who asks the database alone goes on sending it writes, also when
# another one leads: they are confirmed, and gone when Patroni is back.
- id: PG-S-09
  kind: live
  change: "StatefulSet orders-db is ready as soon as somebody listens, whatever Patroni says: a former leader goes on"
  must_fail: [PG-105]
  named_cause: "two members confirmed at the same time"
  origin: own
  steps:
    - patch:
        kind: statefulset
        name: orders-db
        type: json
        body:
          - {op: replace, path: /spec/template/spec/containers/0/readinessProbe, value: {tcpSocket: {port: postgresql}}}
  restart: [StatefulSet/orders-db]
- id: PG-S-11
  kind: live
  change: "a PodDisruptionBudget that allows no eviction"
  must_fail: [PG-114]
  named_cause: "a PodDisruptionBudget blocks maintenance"
  origin: general
  steps:
    - create:
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata: {name: orders-db}
        spec: {maxUnavailable: 0, selector: {matchLabels: {application: patroni, cluster-name: orders-db}}}
