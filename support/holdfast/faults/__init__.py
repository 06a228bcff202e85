"""The faults themselves. Each is recorded in the cluster first, expires, and is reverted if its run dies.

Start with `base`, which has the `Fault` protocol and the runner. Each fault describes itself in a `FaultSpec`
(`spec`), which names its `effects`. `means` lists the mechanisms that steps can declare.

- Pods and processes: `crashes`, `pods`, `held_down`, `processes`, `volumes`.
- Workloads: `sizes`, `releases`, `load`, and `copies` for restored backups.
- Networks and nodes: `node_agent`, `policies`, `calls`, `nodes`, `drain`.
- Whether a fault may run: `guards`, `opt_ins`, `stop`.
- Reverting after a run has died: `intents`, `lease`, `janitor`, `janitor_agent`, `halt`.

This package knows nothing of steps or scenarios. `holdfast.scenario.injection` connects it to them.
"""
