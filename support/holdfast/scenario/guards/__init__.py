"""Decides whether a scenario may inject a fault. Start with `preconditions`, then read `safety`.

- `preconditions`, `cordons`: before the first fault, is the system healthy?
- `safety`, `pod_data`, `failover_managers`, `outage_recovery`: before each fault, could it lose data or keep a store
  down for good? They know the fault by its `Effects`.
- `decisions`: which findings forbid a fault with these effects? `holdfast profile check` asks this too.
- `stop_conditions`: during a fault, have the team's own metrics crossed a limit?

The checks that need no scenario, such as permissions and blast radius, are in `holdfast.faults.guards`.
"""
