# Changes that break no promise: everything stays green. Same form as catalogue.yaml.
- id: PG-H-01
  kind: fresh
  change: "other names, one copy more, a helper first in each pod, a finished job with the database's labels"
  must_fail: []
