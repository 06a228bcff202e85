# Database sabotages that do not work on the jewelry shop, where Patroni itself manages the write Service's endpoints.
# Same format as jewelry_shop/sabotages/catalogue.yaml.
- id: PG-S-01
  kind: live
  change: "Service orders-db selects every member"
  must_fail: [PG-101]
  named_cause: "the address for writes leads to a replica"
  origin: general
  steps: [{patch: {kind: service, name: orders-db, body: {spec: {selector: {role: null}}}}}]
# A readiness probe on Patroni fails when Patroni stops managing its database. A probe on PostgreSQL alone keeps sending
# writes there even after another member is promoted. They are acknowledged, and then lost when Patroni resumes.
- id: PG-S-09
  kind: live
  change: "StatefulSet orders-db: the readiness probe checks only the port, not Patroni, so a former primary still gets writes"
  must_fail: [PG-105]
  named_cause: "two members confirmed writes at the same time"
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
