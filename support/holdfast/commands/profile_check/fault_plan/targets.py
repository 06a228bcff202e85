"""Describes the pods that a fault would hit now."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from holdfast.kube.references import reference_to
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod

_MAX_NAMES_IN_ROW = 4
_MAX_NAMES_IN_LIST = 24


class Targets:
    """Describes the pods that the faults of one store or website may hit. `primaries` maps stores to pod names."""

    def __init__(self, system: Installation, primaries: Mapping[str, str], *, full: bool) -> None:
        self._system, self._primaries, self.full = system, primaries, full

    def join_for_row(self, names: Sequence[str], separator: str = ", ") -> str:
        """Join names for a table row. Without --full, a long list ends in "and N more"."""
        if self.full or len(names) <= _MAX_NAMES_IN_ROW + 1:
            return separator.join(names)
        return f"{separator.join(names[:_MAX_NAMES_IN_ROW])} and {len(names) - _MAX_NAMES_IN_ROW} more"

    def join_for_list(self, names: Sequence[str]) -> str:
        """Join names for a list of pods, which has more room than a table row. Only --full shows them all."""
        if self.full or len(names) <= _MAX_NAMES_IN_LIST + 1:
            return ", ".join(names)
        return f"{', '.join(names[:_MAX_NAMES_IN_LIST])} and {len(names) - _MAX_NAMES_IN_LIST} more (--full names them)"

    def pods(self, name: str) -> list[Pod]:
        """Return a workload's pods that are not terminating, sorted by name."""
        return sorted((pod for pod in self._system.parts.pods(name) if not pod.leaving), key=lambda pod: pod.name)

    def primary(self, name: str) -> Pod | None:
        """Return a store's primary or only pod, or None if the primary is unknown."""
        pods = self.pods(name)
        return next((pod for pod in pods if pod.name == self._primaries.get(name) or len(pods) == 1), None)

    def pod_line(self, name: str) -> str:
        """Return a line that lists a workload's pods with their nodes."""
        pods = self.join_for_list([_pod_with_node(pod) for pod in self.pods(name)]) or "none at present"
        return f"pods of {self._workload_name(name)}: {pods}"

    def describe(self, hit: Hit, name: str) -> str:
        """Describe which pods of a workload a planned fault would hit, such as "the primary, now db-0 on n1"."""
        pods, title, primary = self.pods(name), self._workload_name(name), self.primary(name)
        others = self.join_for_row([pod.name for pod in pods if pod != primary])
        all_pods = f"{title}: {self.join_for_row([pod.name for pod in pods])}" if pods else title
        if hit.whom is Whom.WORKLOAD:
            return f"{self._system.profile.entry(name).kind} {all_pods}"
        if len(pods) == 1 and hit.whom not in (Whom.REPLICA, Whom.REPLICAS):
            return f"the only pod of {title}, {_pod_with_node(pods[0])}"
        if hit.whom is Whom.PRIMARY and not getattr(self._system.profile.entry(name), "has_leader", True):
            return f"{Whom.ONE.value} of {all_pods}"
        if hit.whom is Whom.PRIMARY and primary:
            return f"the primary, now {_pod_with_node(primary)}{alternatives_suffix(others)}"
        targets_replicas = hit.whom in (Whom.SUCCESSOR, Whom.REPLICA, Whom.REPLICAS) and primary and others
        comma = "," if hit.whom is Whom.SUCCESSOR else ""
        candidates = f"{title}, now {others}" if targets_replicas else all_pods
        return f"{hit.whom.value}{comma} of {candidates}"

    def _workload_name(self, name: str) -> str:
        """Return the Kubernetes name of a profile entry's workload. Several names are joined with " + "."""
        profile = self._system.profile
        return reference_to(profile.namespace_of(name), " + ".join(profile.entry(name).names), self._system.namespace)


def alternatives_suffix(names: str) -> str:
    """Return a suffix that lists alternative targets, such as "; else one of a, b", or "" if there are none."""
    if not names:
        return ""
    return f"; else one of {names}" if ", " in names else f"; else {names}"


def _pod_with_node(pod: Pod) -> str:
    if pod.started:  # a container, which has no node
        return pod.name
    return f"{pod.name} on {pod.node or 'no node yet'}"
