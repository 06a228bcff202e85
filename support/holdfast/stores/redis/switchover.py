"""A planned switchover by SENTINEL FAILOVER."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

from hamcrest import equal_to, not_

from holdfast.base.waiting import Deadline
from holdfast.faults.base import NothingToRevert
from holdfast.faults.processes import Place
from holdfast.faults.proof import FaultFailed, seen
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission
from holdfast.observer.observer import RespError

_SUITABLE_S = 45.0  # seconds; a Sentinel sends INFO to a replica every 10 s, and after a restart some replies are stale


@dataclass(slots=True)
class SentinelFailover(NothingToRevert):
    """The Sentinel in `place` is asked to promote another server."""

    place: Place
    master: str  # the name that Sentinels know it by
    ask: Callable[[Sequence[str]], Any]  # a command to this Sentinel; raises RespError when it refuses
    kind: str = field(default="cache-master-move", init=False)
    why: str = field(default="every server may be master", init=False)
    _before: str = field(default="", init=False)

    @property
    def target(self) -> str:
        return f"cache master of {self.master}"

    @property
    def namespace(self) -> str:
        return self.place.namespace

    def rights(self) -> Sequence[Permission]:
        return []

    def precheck(self, cluster: Cluster) -> str:
        """The Sentinel names a master, and knows a replica that could be one."""
        del cluster

        def look(_: Deadline) -> bool:
            return any(map(_is_suitable, self.ask(["SENTINEL", "REPLICAS", self.master])))

        seen(look, equal_to(True), _SUITABLE_S, f"The Sentinel {self.place} must know a replica that it could promote")
        self._before = self._named()
        return f"{self._before} is master"

    def inject(self, cluster: Cluster) -> None:
        del cluster
        try:
            self.ask(["SENTINEL", "FAILOVER", self.master])
        except RespError as refused:
            raise FaultFailed(f"the Sentinel refused to move the master: {refused}") from refused

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        del cluster
        another = not_(equal_to(self._before))
        found = seen(lambda _: self._named(), another, within, "Another cache server must be master")
        return f"{found} is master instead of {self._before}"

    def _named(self) -> str:
        return str(self.ask(["SENTINEL", "GET-MASTER-ADDR-BY-NAME", self.master])[0])


def _is_suitable(told: Sequence[str]) -> bool:
    """Whether a replica is up and linked to its master, as a Sentinel requires for promotion."""
    facts = dict(zip(told[::2], told[1::2], strict=False))
    return (facts.get("flags"), facts.get("master-link-status")) == ("slave", "ok")
