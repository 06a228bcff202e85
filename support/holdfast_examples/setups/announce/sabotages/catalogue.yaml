# Same format as jewelry_shop/sabotages/catalogue.yaml.
- id: RD-S-02
  suffix: announce
  kind: live
  change: "the Sentinel quorum is four, but there are only three Sentinels"
  must_fail: [RD-111]
  named_cause: "4 must agree, but too few Sentinels are reachable"
  origin: general
  steps:
    - run: {in: Pod/cache-0, container: sentinel, command: env -u REDISCLI_AUTH redis-cli -e -p 26379 SENTINEL SET sessions quorum 4}
    - run: {in: Pod/cache-1, container: sentinel, command: env -u REDISCLI_AUTH redis-cli -e -p 26379 SENTINEL SET sessions quorum 4}
    - run: {in: Pod/cache-2, container: sentinel, command: env -u REDISCLI_AUTH redis-cli -e -p 26379 SENTINEL SET sessions quorum 4}
- id: RD-S-08
  kind: live
  change: "ConfigMap settings WHEN_ALONE=lead: a server that finds no running Sentinel starts as a master"
  must_fail: [RD-109]
  named_cause: "3 servers claim to be the master"
  origin: bitnami/charts issue 17047
  spoils_data: true
  steps: [{patch: {kind: configmap, name: settings, body: {data: {WHEN_ALONE: lead}}}}]
- id: RD-S-09
  kind: live
  change: "min-replicas-to-write 0 on every server"
  must_fail: [RD-110]
  named_cause: "the master confirms writes without any replica"
  origin: default of Redis
  steps:
    - run: {in: Pod/cache-0, container: redis, command: redis-cli -e CONFIG SET min-replicas-to-write 0}
    - run: {in: Pod/cache-1, container: redis, command: redis-cli -e CONFIG SET min-replicas-to-write 0}
    - run: {in: Pod/cache-2, container: redis, command: redis-cli -e CONFIG SET min-replicas-to-write 0}
