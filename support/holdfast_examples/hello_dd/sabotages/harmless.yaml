# Changes that break no promise, so every scenario must still pass. The format is that of catalogue.yaml.
- id: HD-H-01
  kind: fresh
  change: "names: another namespace, the prefix b- on all objects, other labels, and a matching profile"
  must_fail: []
- id: HD-H-02
  kind: live
  change: "replicas: three gateways, three stock services, two price services, two workers"
  must_fail: []
  steps:
    - patch: {kind: deployment, name: api-gateway, body: {spec: {replicas: 3}}}
    - patch: {kind: deployment, name: inventory-service, body: {spec: {replicas: 3}}}
    - patch: {kind: deployment, name: pricing-service, body: {spec: {replicas: 2}}}
    - patch: {kind: deployment, name: gateway-worker, body: {spec: {replicas: 2}}}
  restart: [Deployment/api-gateway, Deployment/inventory-service, Deployment/pricing-service, Deployment/gateway-worker]
- id: HD-H-03
  kind: live
  change: "slow node: each response takes 20 ms longer, and each start 5 s longer"
  must_fail: []
  steps:
    - patch:
        kind: configmap
        name: hello-dd-settings
        body: {data: {RESPONSE_DELAY_MS: "20", START_DELAY_S: "5"}}
  restart: [Deployment/api-gateway, Deployment/inventory-service, Deployment/pricing-service, Deployment/gateway-worker]
- id: HD-H-04
  kind: live
  change: "verbose: each JSON response begins with an unexpected field, and the log level is DEBUG"
  must_fail: []
  steps:
    - patch: {kind: configmap, name: hello-dd-settings, body: {data: {EXTRA_FIELDS: "on", LOG_LEVEL: DEBUG}}}
  restart: [Deployment/api-gateway, Deployment/inventory-service, Deployment/pricing-service, Deployment/gateway-worker]
- id: HD-H-05
  kind: live
  change: "DOCUMENTED_ONLY: no route, token or proxy that the team's document lacks, and the profile says so"
  must_fail: []
  profile: support/holdfast_examples/hello_dd/profiles/published.yaml
  steps:
    - patch:
        kind: configmap
        name: hello-dd-settings
        body:
          data:
            DOCUMENTED_ONLY: "true"
            INVENTORY_SERVICE_URL: http://inventory-service:8001
            PRICING_SERVICE_URL: http://pricing-service:8002
  restart: [Deployment/api-gateway, Deployment/inventory-service, Deployment/pricing-service, Deployment/gateway-worker]
# For the promises of any website (features/web).
- id: WB-H-01
  kind: live
  change: "three more gateway replicas"
  must_fail: []
  profile: support/holdfast_examples/hello_dd/profiles/store-entrance.yaml
  steps:
    - patch: {kind: deployment, name: api-gateway, body: {spec: {replicas: 5}}}
  restart: [Deployment/api-gateway]
- id: WB-H-02
  kind: live
  change: "a sidecar is the first container in each gateway pod"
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
              image: localhost/holdfast/hello-dd:1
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
