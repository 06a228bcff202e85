# Changes that break no promise: the whole suite stays green. Same form as catalogue.yaml.
- id: BS-H-01
  kind: fresh
  change: "names: another namespace, all objects with the prefix b-, other labels; a profile beside it"
  must_fail: []
- id: BS-H-02
  kind: live
  change: "instances: three of budapp and of budgateway, two of budsim, budmodel and budmetrics"
  must_fail: []
  steps:
    - patch: {kind: deployment, name: budapp, body: {spec: {replicas: 3}}}
    - patch: {kind: deployment, name: budgateway, body: {spec: {replicas: 3}}}
    - patch: {kind: deployment, name: budsim, body: {spec: {replicas: 2}}}
    - patch: {kind: deployment, name: budmodel, body: {spec: {replicas: 2}}}
    - patch: {kind: deployment, name: budmetrics, body: {spec: {replicas: 2}}}
  restart: [Deployment/budmodel, Deployment/budsim, Deployment/budmetrics, Deployment/budgateway, Deployment/budapp]
- id: BS-H-03
  kind: live
  change: "slow machine: each answer 20 ms later, each start 5 s later"
  must_fail: []
  steps: [{settings: {RESPONSE_DELAY_MS: "20", START_DELAY_S: "5"}}]
  restart: [Deployment/budmodel, Deployment/budsim, Deployment/budmetrics, Deployment/budcluster, Deployment/budgateway, Deployment/budapp]
- id: BS-H-04
  kind: live
  change: "talkative: each JSON object begins with a field that nobody asked for, and the log has every detail"
  must_fail: []
  steps: [{settings: {EXTRA_FIELDS: "on", LOG_LEVEL: DEBUG}}]
  restart: [Deployment/budmodel, Deployment/budsim, Deployment/budmetrics, Deployment/budcluster, Deployment/budgateway, Deployment/budapp]
