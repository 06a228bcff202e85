"""The pods that a hit would take now, by name."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod

_FEW, _MANY = 4, 24  # names in the line of a fault, and in the lists above the faults


class Targets:
    """Names the pods that the hits of one store or website may take. `primaries`: store -> the pod that leads."""

    def __init__(self, system: Installation, primaries: Mapping[str, str], *, full: bool) -> None:
        self._system, self._primaries, self.full = system, primaries, full

    def some(self, names: Sequence[str], joint: str = ", ") -> str:
        """The first few, and how many more there are."""
        if self.full or len(names) <= _FEW + 1:
            return joint.join(names)
        return f"{joint.join(names[:_FEW])} and {len(names) - _FEW} more"

    def many(self, names: Sequence[str]) -> str:
        """The same, with more of them."""
        if self.full or len(names) <= _MANY + 1:
            return ", ".join(names)
        return f"{', '.join(names[:_MANY])} and {len(names) - _MANY} more (--full names them)"

    def pods(self, name: str) -> list[Pod]:
        """Those of a workload that are not terminating, by name."""
        return sorted((pod for pod in self._system.parts.pods(name) if not pod.leaving), key=lambda pod: pod.name)

    def primary(self, name: str) -> Pod | None:
        """None when a store with several pods was not asked."""
        pods = self.pods(name)
        return next((pod for pod in pods if pod.name == self._primaries.get(name) or len(pods) == 1), None)

    def with_nodes(self, name: str) -> str:
        """A line with the pods of a workload."""
        return f"pods of {self._title(name)}: {self.many([*map(_placed, self.pods(name))]) or 'none at present'}"

    def among(self, hit: Hit, name: str) -> str:
        """The pods of one of the hit's workloads."""
        pods, title, primary = self.pods(name), self._title(name), self.primary(name)
        others = self.some([pod.name for pod in pods if pod != primary])
        every = f"{title}: {self.some([pod.name for pod in pods])}" if pods else title
        if hit.whom is Whom.WORKLOAD:
            return f"{self._system.profile.entry(name).kind} {every}"
        if len(pods) == 1 and hit.whom not in (Whom.REPLICA, Whom.REPLICAS):
            return f"the only pod of {title}, {_placed(pods[0])}"
        if hit.whom is Whom.PRIMARY and not getattr(self._system.profile.entry(name), "has_leader", True):
            return f"{Whom.ONE.value} of {every}"
        if hit.whom is Whom.PRIMARY and primary:
            return f"the primary, now {_placed(primary)}{otherwise(others)}"
        of_replicas = hit.whom in (Whom.SUCCESSOR, Whom.REPLICA, Whom.REPLICAS) and primary and others
        comma = "," if hit.whom is Whom.SUCCESSOR else ""
        return f"{hit.whom.value}{comma} of {f'{title}, now {others}' if of_replicas else every}"

    def _title(self, name: str) -> str:
        """A workload as kubectl calls it."""
        return " + ".join(self._system.profile.entry(name).names)


def otherwise(names: str) -> str:
    """What follows the target that would be chosen now."""
    return f"; else {'one of ' if ', ' in names else ''}{names}" if names else ""


def _placed(pod: Pod) -> str:
    return f"{pod.name} on {pod.node or 'no node yet'}"
