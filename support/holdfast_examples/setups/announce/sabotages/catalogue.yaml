# Same form as jewelry_shop/sabotages/catalogue.yaml.
- id: RD-S-08
  kind: live
  change: "ConfigMap settings START_AS=master: every server starts as a master"
  must_fail: [RD-109]
  named_cause: "3 servers take themselves for the master"
  origin: bitnami/charts issue 17047
  spoils_data: true
  steps: [{patch: {kind: configmap, name: settings, body: {data: {START_AS: master}}}}]
