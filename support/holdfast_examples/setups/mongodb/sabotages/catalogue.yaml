# Same format as jewelry_shop/sabotages/catalogue.yaml.
- id: DB-S-11
  kind: live
  change: "a default write concern of 1"
  must_fail: [DB-104, DB-108]
  named_cause: "confirmed writes were rolled back"
  origin: "Jepsen, MongoDB 4.2.6"
  profile: support/holdfast_examples/setups/mongodb/profile-at-risk.yaml
  spoils_data: true
  steps: [{run: {in: Pod/mongodb-0, container: mongodb, command: python3 - 1, script: default_write_concern.py}}]
- id: DB-S-13
  kind: fresh
  change: "two members and an arbiter, and a default write concern of majority"
  must_fail: [DB-103, DB-107]   # not DB-102: a killed member restarts within that promise's 30 s
  named_cause: "writes stop when one data-bearing member is lost"
  origin: michaelklishin/quartz-mongodb issue 185
  steps: [{run: {in: Pod/mongodb-0, container: mongodb, command: python3 - majority, script: default_write_concern.py}}]
