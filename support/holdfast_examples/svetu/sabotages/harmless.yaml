# Changes that break no promise: the whole suite stays green. Same form as catalogue.yaml.
- id: SV-H-01
  kind: fresh
  change: "names: another namespace, all objects with the prefix b-, other labels; a profile beside it"
  must_fail: []
- id: SV-H-02
  kind: live
  change: "instances: two of the monolith and two of the listings service"
  must_fail: []
  steps:
    - patch: {kind: deployment, name: monolith, body: {spec: {replicas: 2}}}
    - patch: {kind: deployment, name: listings, body: {spec: {replicas: 2}}}
  restart: [Deployment/listings, Deployment/monolith]
- id: SV-H-03
  kind: live
  change: "slow machine: each answer 20 ms later, each start 5 s later"
  must_fail: []
  steps:
    - patch: {kind: configmap, name: svetu-common, body: {data: {RESPONSE_DELAY_MS: "20", START_DELAY_S: "5"}}}
  restart: [Deployment/listings, Deployment/monolith, Deployment/listings-sync]
- id: SV-H-04
  kind: live
  change: "talkative: each JSON object begins with a field that nobody asked for, and the log has every detail"
  must_fail: []
  steps:
    - patch: {kind: configmap, name: svetu-common, body: {data: {EXTRA_FIELDS: "on", LOG_LEVEL: DEBUG}}}
  restart: [Deployment/listings, Deployment/monolith, Deployment/listings-sync]
