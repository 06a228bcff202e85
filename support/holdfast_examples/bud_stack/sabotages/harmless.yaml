# Changes that break no promise, so every scenario must still pass. The format is that of catalogue.yaml.
- id: BS-H-01
  kind: fresh
  change: "names: another namespace, the prefix b- on all objects, other labels, and a matching profile"
  must_fail: []
- id: BS-H-02
  kind: live
  change: "replicas: three of budapp and budgateway, two of budsim, budmodel and budmetrics"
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
  change: "slow node: each response takes 20 ms longer, and each startup 5 s longer"
  must_fail: []
  steps: [{settings: {RESPONSE_DELAY_MS: "20", START_DELAY_S: "5"}}]
  restart: [Deployment/budmodel, Deployment/budsim, Deployment/budmetrics, Deployment/budcluster, Deployment/budgateway, Deployment/budapp]
- id: BS-H-04
  kind: live
  change: "verbose: each JSON object starts with an extra field, and the log level is DEBUG"
  must_fail: []
  steps: [{settings: {EXTRA_FIELDS: "on", LOG_LEVEL: DEBUG}}]
  restart: [Deployment/budmodel, Deployment/budsim, Deployment/budmetrics, Deployment/budcluster, Deployment/budgateway, Deployment/budapp]
- id: BS-H-05
  kind: live
  change: "DOCUMENTED_ONLY: errors in the published format, no fault proxy, and a profile with none of the extras"
  must_fail: []
  profile: support/holdfast_examples/bud_stack/profiles/published-on-example.yaml
  steps:
    - settings:
        DOCUMENTED_ONLY: "true"
        BUDCLUSTER_URL: http://budcluster:3003
        BUDSIM_URL: http://budsim:3002
        BUDMODEL_URL: http://budmodel:3004
        BUDMETRICS_URL: http://budmetrics:3005
  restart: [Deployment/budsim, Deployment/budcluster, Deployment/budgateway, Deployment/budapp]
