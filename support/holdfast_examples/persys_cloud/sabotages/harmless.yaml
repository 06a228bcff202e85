# Changes that break no promise, so every scenario must still pass. The format is that of catalogue.yaml.
- id: PC-H-01
  kind: fresh
  change: "names: another namespace, all objects with the prefix b-, and other labels, with a matching profile"
  must_fail: []
- id: PC-H-02
  kind: live
  change: "replicas: three gateways, three schedulers, three servers"
  must_fail: []
  steps:
    - patch: {kind: deployment, name: api-gateway, body: {spec: {replicas: 3}}}
    - patch: {kind: deployment, name: prow-scheduler, body: {spec: {replicas: 3}}}
    - patch: {kind: statefulset, name: persys-agent, body: {spec: {replicas: 3}}}
  restart: [Deployment/prow-scheduler, StatefulSet/persys-agent, Deployment/api-gateway]
- id: PC-H-03
  kind: live
  change: "slow node: each response takes 20 ms longer, and each start 5 s longer"
  must_fail: []
  steps: [{settings: {RESPONSE_DELAY_MS: "20", START_DELAY_S: "5"}}]
  restart: [Deployment/prow-scheduler, StatefulSet/persys-agent, Deployment/api-gateway]
- id: PC-H-04
  kind: live
  change: "verbose: each JSON object begins with an extra field, and the log level is DEBUG"
  must_fail: []
  steps: [{settings: {EXTRA_FIELDS: "on", LOG_LEVEL: DEBUG}}]
  restart: [Deployment/prow-scheduler, StatefulSet/persys-agent, Deployment/api-gateway]
- id: PC-H-05
  kind: live
  change: "DOCUMENTED_ONLY: no route, response field or label that the published product lacks, and the profile says so"
  must_fail: []
  profile: support/holdfast_examples/persys_cloud/profiles/published.yaml
  steps: [{settings: {DOCUMENTED_ONLY: "true"}}]
  restart: [Deployment/prow-scheduler, StatefulSet/persys-agent, Deployment/api-gateway]
