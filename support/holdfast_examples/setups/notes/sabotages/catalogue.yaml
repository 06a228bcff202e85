# What breaks a promise of a website that has a certificate. Same form as jewelry_shop/sabotages/catalogue.yaml.
- id: WB-S-09
  kind: live
  change: "Ingress notes: an expired certificate of another name"
  must_fail: [WB-110]
  named_cause: "the certificate has expired"
  origin: general
  profile: support/holdfast_examples/setups/notes/profile-https.yaml
  steps:
    - patch: {kind: ingress, name: notes, body: {spec: {tls: [{hosts: [notes.example.test], secretName: expired-tls}]}}}
