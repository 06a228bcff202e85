# Changes that break no promise: the whole suite stays green. Same form as catalogue.yaml.
- id: HD-H-01
  kind: fresh
  change: "names: another namespace, all objects with the prefix b-, other labels; a profile beside it"
  must_fail: []
- id: HD-H-02
  kind: live
  change: "instances: three gateways, three stock services, two price services, two workers"
  must_fail: []
  steps:
    - patch: {kind: deployment, name: api-gateway, body: {spec: {replicas: 3}}}
    - patch: {kind: deployment, name: inventory-service, body: {spec: {replicas: 3}}}
    - patch: {kind: deployment, name: pricing-service, body: {spec: {replicas: 2}}}
    - patch: {kind: deployment, name: gateway-worker, body: {spec: {replicas: 2}}}
  restart: [Deployment/api-gateway, Deployment/inventory-service, Deployment/pricing-service, Deployment/gateway-worker]
- id: HD-H-03
  kind: live
  change: "slow machine: each answer 20 ms later, each start 5 s later"
  must_fail: []
  steps:
    - patch:
        kind: configmap
        name: hello-dd-settings
        body: {data: {RESPONSE_DELAY_MS: "20", START_DELAY_S: "5"}}
  restart: [Deployment/api-gateway, Deployment/inventory-service, Deployment/pricing-service, Deployment/gateway-worker]
- id: HD-H-04
  kind: live
  change: "talkative: each JSON object begins with a field that nobody asked for, and the log has every detail"
  must_fail: []
  steps:
    - patch: {kind: configmap, name: hello-dd-settings, body: {data: {EXTRA_FIELDS: "on", LOG_LEVEL: DEBUG}}}
  restart: [Deployment/api-gateway, Deployment/inventory-service, Deployment/pricing-service, Deployment/gateway-worker]
# Of what any website promises.
- id: WB-H-01
  kind: live
  change: "three gateways more"
  must_fail: []
  profile: support/holdfast_examples/hello_dd/profiles/store-entrance.yaml
  steps:
    - patch: {kind: deployment, name: api-gateway, body: {spec: {replicas: 5}}}
  restart: [Deployment/api-gateway]
- id: WB-H-02
  kind: live
  change: "a helper stands first in each instance of the gateway"
  must_fail: []
  profile: support/holdfast_examples/hello_dd/profiles/store-entrance.yaml
  steps:
    - patch:
        kind: deployment
        name: api-gateway
        type: json
        body:
          - op: add
            path: /spec/template/spec/containers/0
            value:
              name: helper
              image: holdfast/hello-dd:1
              imagePullPolicy: IfNotPresent
              command: [sh, -c, "trap 'exit 0' TERM; while true; do sleep 1 & wait; done"]
              securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
  restart: [Deployment/api-gateway]
- id: WB-H-03
  kind: live
  change: "another ingress class"
  must_fail: []
  profile: support/holdfast_examples/hello_dd/profiles/store-entrance.yaml
  steps: [{patch: {kind: ingress, name: store, body: {spec: {ingressClassName: public}}}}]
