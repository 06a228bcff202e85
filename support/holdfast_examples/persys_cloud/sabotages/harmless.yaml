# Changes that break no promise: the whole suite stays green. Same form as catalogue.yaml.
- id: PC-H-01
  kind: fresh
  change: "names: another namespace, all objects with the prefix b-, other labels; a profile beside it"
  must_fail: []
- id: PC-H-02
  kind: live
  change: "instances: three gateways, three schedulers, three servers"
  must_fail: []
  steps:
    - patch: {kind: deployment, name: api-gateway, body: {spec: {replicas: 3}}}
    - patch: {kind: deployment, name: prow-scheduler, body: {spec: {replicas: 3}}}
    - patch: {kind: statefulset, name: persys-agent, body: {spec: {replicas: 3}}}
  restart: [Deployment/prow-scheduler, StatefulSet/persys-agent, Deployment/api-gateway]
- id: PC-H-03
  kind: live
  change: "slow machine: each answer 20 ms later, each start 5 s later"
  must_fail: []
  steps: [{settings: {RESPONSE_DELAY_MS: "20", START_DELAY_S: "5"}}]
  restart: [Deployment/prow-scheduler, StatefulSet/persys-agent, Deployment/api-gateway]
- id: PC-H-04
  kind: live
  change: "talkative: each JSON object begins with a field that nobody asked for, and the log has every detail"
  must_fail: []
  steps: [{settings: {EXTRA_FIELDS: "on", LOG_LEVEL: DEBUG}}]
  restart: [Deployment/prow-scheduler, StatefulSet/persys-agent, Deployment/api-gateway]
