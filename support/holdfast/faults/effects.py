"""What a fault can do to the pods that it hits. Each fault names one of these constants in its `FaultSpec`.

The guards know a fault only by its effects. If two constants could fit, choose the one with more of them.
"""

from __future__ import annotations

from dataclasses import dataclass, replace


@dataclass(frozen=True, slots=True, kw_only=True)
class Effects:
    """The facts about a fault that the guards ask for. With the defaults, a fault may restart a container."""

    harms_pod: bool = True
    spares_other_containers: bool = False
    may_trigger_autoscaler: bool = False  # which adds pods, and may remove any pod afterwards

    # The server keeps running, but does not respond. Only a liveness probe restarts it.
    silences_server: bool = False
    freezes_processes: bool = False  # so it fails every kind of probe
    isolates_node: bool = False

    # The server ends.
    stops_server: bool = False
    replaces_pod: bool = False  # so its ephemeral volumes are erased
    deletes_pod: bool = False  # through the API, so its finalizers run
    sends_sigterm: bool = False
    keeps_quorum: bool = False  # members leave their group in good order, so that the others go on


# No pod is harmed: a switchover, or a fault in a proxy.
NONE = Effects(harms_pod=False)
ADDS_LOAD = replace(NONE, may_trigger_autoscaler=True)

# The pod stays.
DISTURBS_NETWORK = Effects(silences_server=True)
FREEZES_CONTAINER = Effects(silences_server=True, freezes_processes=True, spares_other_containers=True)
STARVES_CPU = replace(FREEZES_CONTAINER, may_trigger_autoscaler=True)
MAY_CRASH_CONTAINER = Effects()  # it gets errors, such as those of a full disk, and may exit
CRASHES_CONTAINER = Effects(stops_server=True, spares_other_containers=True)
STOPS_CONTAINER = replace(CRASHES_CONTAINER, sends_sigterm=True)
EXHAUSTS_MEMORY = Effects(stops_server=True, may_trigger_autoscaler=True)

# The pod is replaced.
KILLS_POD = Effects(stops_server=True, replaces_pod=True, deletes_pod=True)  # the server gets no SIGTERM
DELETES_POD = replace(KILLS_POD, sends_sigterm=True)  # any deletion of a pod whose server still runs
EVICTS_POD = replace(DELETES_POD, keeps_quorum=True)  # also a rollout or a scale-down
RESIZES_WORKLOAD = Effects(replaces_pod=True)

# Kubernetes evicts the pods of a node that stays unreachable.
STOPS_NODE = Effects(stops_server=True, replaces_pod=True)
ISOLATES_NODE = Effects(silences_server=True, isolates_node=True, replaces_pod=True)

# What the guards assume of a plugin's fault that has no `FaultSpec`.
UNDECLARED = DELETES_POD
