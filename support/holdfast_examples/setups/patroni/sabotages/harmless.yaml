# Changes that must not fail any test. Same format as catalogue.yaml.
- id: PG-H-01
  kind: fresh
  change: "different names, an extra replica, a sidecar as first container, and a finished Job with the database's labels"
  must_fail: []
