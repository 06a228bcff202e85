# Changes that break no promise, so every scenario must still pass. The format is that of catalogue.yaml.
- id: SV-H-01
  kind: fresh
  change: "names: another namespace, all objects with the prefix b-, other labels, and a matching profile"
  must_fail: []
- id: SV-H-02
  kind: live
  change: "replicas: two of the monolith and two of the listings service"
  must_fail: []
  steps:
    - patch: {kind: deployment, name: monolith, body: {spec: {replicas: 2}}}
    - patch: {kind: deployment, name: listings, body: {spec: {replicas: 2}}}
  restart: [Deployment/listings, Deployment/monolith]
- id: SV-H-03
  kind: live
  change: "slow node: each response takes 20 ms longer, and each startup 5 s longer"
  must_fail: []
  steps:
    - patch: {kind: configmap, name: svetu-common, body: {data: {RESPONSE_DELAY_MS: "20", START_DELAY_S: "5"}}}
  restart: [Deployment/listings, Deployment/monolith, Deployment/listings-sync]
- id: SV-H-04
  kind: live
  change: "verbose: each JSON object starts with an unexpected field, and the log level is DEBUG"
  must_fail: []
  steps:
    - patch: {kind: configmap, name: svetu-common, body: {data: {EXTRA_FIELDS: "on", LOG_LEVEL: DEBUG}}}
  restart: [Deployment/listings, Deployment/monolith, Deployment/listings-sync]
- id: SV-H-05
  kind: live
  change: "DOCUMENTED_ONLY: no header, error code or metric that the real marketplace lacks, and the profile says so"
  must_fail: []
  profile: support/holdfast_examples/svetu/profiles/published.yaml
  steps:
    - patch: {kind: configmap, name: svetu-common, body: {data: {DOCUMENTED_ONLY: "true"}}}
  restart: [Deployment/listings, Deployment/monolith, Deployment/listings-sync]
