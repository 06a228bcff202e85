"""The faults of a Compose project. None removes or recreates a container, so its own file system survives them all.

- What can happen to a container: `lifecycle` (crash, restart, stop), `disturbances` (hang, network), `proxy`.
- `builder` chooses among them, and `guards` and `sharing` decide whether one may run. `plan` predicts both.
- `helper` starts the container that carries a fault out, and `program` runs in it.
- Reverting after a run has died: `lease`, `records`, `janitor`, `reverting`, `halt`. `session` sets them up.
"""
