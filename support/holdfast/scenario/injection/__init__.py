"""Takes a When step from its words to an injected fault. Read the first three modules in this order:

- `victim`: the targets that features name, each with a table from words to actions.
- `hits`: what a step declares that it may hit. A fault that reaches further is rejected.
- `injector`: checks and injects a scenario's faults, and requires recovery afterwards.
- `disturbances`: builds network faults and full disks for any pods.
- `lost_nodes`: builds the loss of a node or zone.

The faults themselves are in `holdfast.faults`.
"""
