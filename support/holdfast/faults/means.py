"""The mechanisms that a step can declare in its `Hit`, such as a crash or a drain.

Each `Means` lists the kinds of `Fault` that the step may then inject, and the opt-in that it needs in the profile.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from holdfast.faults.drain import why_no_drain
from holdfast.faults.guards import LOAD_FAULT_KIND
from holdfast.faults.node_agent.fault import why_no_agent
from holdfast.profiles import Profile


@dataclass(frozen=True, slots=True)
class Consent:
    """An opt-in: a key of the profile without which a mechanism is not used."""

    key: str
    skipped: str  # what `holdfast profile check` prints without the opt-in
    # Returns which opt-in is missing, or an empty string.
    why_lacking: Callable[[Profile], str]


NODE_AGENT = Consent("allow.node_agent", "skipped: no node agent", why_no_agent)
CORDON = Consent("allow.cordon", "skipped: no cordon is allowed", why_no_drain)


@dataclass(frozen=True, slots=True)
class Means:
    """A mechanism of faults. A team or plugin that adds a kind of `Fault` defines a `Means` for it."""

    mechanism: str  # what `holdfast profile check` prints, unless inspecting a pod gives a more exact answer
    kinds: tuple[str, ...] = ()  # the values of `Fault.kind` that it covers
    consent: Consent | None = None
    otherwise: str = ""  # the fallback without the opt-in; if there is none, the scenario is skipped


# Lost pods
CRASH = Means("exec or ephemeral container (SIGKILL)", ("processes-killed",))
KILL = Means("exec or ephemeral container (SIGKILL), API (delete)", ("pods-killed",))
DELETE = Means("API (graceful delete)", ("pod-deleted", "pods-deleted"))
EVICT = Means("API (eviction)", ("pods-evicted",))

# Frozen processes
FREEZE = Means("exec (SIGSTOP), or node agent if allowed", ("processes-frozen", "containers-frozen", "clients-held"))
FREEZE_PROCESS = Means("exec (SIGSTOP)", ("processes-frozen",))  # the container's other processes keep running
FREEZE_MANAGER = Means("exec (SIGSTOP, failover manager)", ("processes-frozen",))

# CPU and memory
STARVE = Means("node agent (uses up the CPU limit)", ("cpu-starved",), NODE_AGENT)
EXHAUST = Means("node agent (fills the memory limit)", ("memory-exhausted",), NODE_AGENT)

# Disks and data
FILL = Means("node agent (fills the volume)", ("volume-full",), NODE_AGENT, otherwise="exec (fills the volume)")
WRITE = Means("exec (rows in holdfast's table)", ("database-diverged",))

# Networks
DROP = Means("node agent (nftables)", ("packets-dropped",), NODE_AGENT)
DELAY = Means("node agent (netem)", ("packets-delayed",), NODE_AGENT)
DEPENDENCY = Means("node agent (nftables, only calls to the dependency)", ("dependency-disturbed",), NODE_AGENT)
PARTITION = Means(
    DROP.mechanism, (*DROP.kinds, "parts-cut-off"), NODE_AGENT, otherwise="API (NetworkPolicy), exec in the database"
)

# Workloads
SCALE_DOWN = Means("API (scale down)", ("instances-stopped",))
STOP_ONE = Means(
    "API (scale down by one) or exec (SIGSTOP)", ("instances-stopped", "processes-frozen", "containers-frozen")
)
RESIZE = Means("API (replicas)", ("size-set",))
RELEASE = Means("API (rollout)", ("released",))

# Planned failovers
SWITCHOVER = Means("store command (switchover)", ("database-switchover", "cache-master-move"))
PROVIDER = Means("the profile's command (fail_over)", ("provider-failover",))

# Nodes
DRAIN = Means("API (cordon, eviction)", ("node-drained",), CORDON)
POWER = Means("platform (power off)", ("machine-power-off", "cluster-power-off"))
CUT_NODE = Means("platform (network cut)", ("machine-cut-off",))

# Mechanisms that hit no pod
PROXY = Means("fault proxy", ("calls-disturbed",))
RESTORE = Means("API (a fenced copy in a namespace of its own)", ("copy-restored",))
LOAD = Means("load generator (Job)", (LOAD_FAULT_KIND,))

BY_PLATFORM = (POWER, CUT_NODE)  # the cluster's provider takes down a node with all its pods


def _kinds_in_this_module() -> frozenset[str]:
    """Return the fault kinds of all the built-in mechanisms."""
    kinds: set[str] = set()
    for value in globals().values():
        if isinstance(value, Means):
            kinds.update(value.kinds)
    return frozenset(kinds)


# A fault of any other kind is a plugin's version of one of these mechanisms, so only its blast radius is checked.
KNOWN_KINDS = _kinds_in_this_module()
