"""The faults of a Compose project. A container's own file system survives them all: only a read-only one is recreated.

- What can happen to a container: `lifecycle` (crash, restart, stop), `disturbances` (hang, network), `proxy`.
- `variables` recreates a service with other settings, through `recreating`. `load` runs the load generator.
- `builder` chooses among them, and `guards` and `sharing` decide whether one may run. `plan` predicts both.
- `helper` starts the container that carries a fault out, and `program` runs in it.
- Reverting after a run has died: `lease`, `records`, `janitor`, `reverting`, `halt`. `session` sets them up.
"""
