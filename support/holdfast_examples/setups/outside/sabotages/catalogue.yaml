# Sabotages for managed stores outside the cluster. Same format as jewelry_shop/sabotages/catalogue.yaml.
- id: PG-S-05
  suffix: outside
  kind: live
  change: "the provider's replica is asynchronous"
  must_fail: [PG-115]
  named_cause: "confirmed writes are missing after the failover"
  origin: default of most installations
  steps:
    - run: {in: Deployment/django, container: django, command: "curl -fsS -X POST http://pages.outside.test:8080/asynchronous"}
- id: RD-S-10
  kind: live
  change: "the cache's DNS name keeps pointing at the old master"
  must_fail: [RD-112]
  named_cause: "the address points to a replica"
  origin: general
  steps:
    - run: {in: Deployment/django, container: django, command: "curl -fsS -X POST http://sessions.outside.test:8080/stuck-name"}
- id: WB-S-17
  suffix: outside
  kind: switch
  change: "any-server: Django's pool keeps its connections to the demoted primary"
  must_fail: [WB-111]
  named_cause: "writes go to a read-only server"
  origin: sidorares/node-mysql2 issue 2050
  spoils_data: true   # the run cannot delete its pages
  steps: [{switch: any-server}]
