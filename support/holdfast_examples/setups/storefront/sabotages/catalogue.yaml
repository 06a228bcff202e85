# Sabotages for a website with dependencies. Same format as jewelry_shop/sabotages/catalogue.yaml.
- id: WB-S-180
  kind: switch
  change: "no-read-timeout: the shop has a timeout for connecting, but none for the answer"
  must_fail: [WB-118]
  named_cause: "customers waited while the dependency"
  origin: general
  profile: support/holdfast_examples/setups/storefront/profile-payments.yaml
  steps: [{switch: no-read-timeout}]
- id: WB-S-181
  kind: live
  change: "Deployment shop: the readiness probe connects to the payment API"
  must_fail: [WB-118]
  named_cause: "every pod of the server became unready"
  origin: general
  profile: support/holdfast_examples/setups/storefront/profile-payments.yaml
  steps:
    - patch:
        kind: deployment
        name: shop
        type: json
        body:
          - {op: remove, path: /spec/template/spec/containers/0/readinessProbe/httpGet}
          - op: add
            path: /spec/template/spec/containers/0/readinessProbe/exec
            value: {command: [python3, -Sc, "import socket; socket.create_connection(('payments.outside.test', 8080), 1)"]}
  restart: [Deployment/shop]
