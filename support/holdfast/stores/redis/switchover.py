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

_SUITABLE_S = 45.0  # seconds; a watcher asks a follower how it is every 10 s, and after a restart some answers are old


@dataclass(slots=True)
class SentinelFailover(NothingToRevert):
    """The watcher in `place` is asked to give the master's role to another cache server."""

    place: Place
    master: str  # the name that watchers know it by
    ask: Callable[[Sequence[str]], Any]  # a command to this watcher; raises RespError when it refuses
    kind: str = field(default="cache-master-move", init=False)
    seconds: float = field(default=0.0, init=False)
    why: str = field(default="every server may be master", init=False)
    _before: str = field(default="", init=False)

    @property
    def target(self) -> str:
        """Whose role."""
        return f"cache master of {self.master}"

    @property
    def namespace(self) -> str:
        """The namespace of the watcher."""
        return self.place.namespace

    def rights(self) -> Sequence[Permission]:
        """None beyond those of every run: the watcher itself is asked."""
        return []

    def precheck(self, cluster: Cluster) -> str:
        """The watcher names a master, and knows a follower that could be one."""
        del cluster

        def look(_: Deadline) -> bool:
            return any(map(_is_suitable, self.ask(["SENTINEL", "REPLICAS", self.master])))

        seen(look, equal_to(True), _SUITABLE_S, f"The watcher {self.place} must know a follower that could be master")
        self._before = self._named()
        return f"{self._before} is master"

    def inject(self, cluster: Cluster) -> None:
        """Asks for the move."""
        del cluster
        try:
            self.ask(["SENTINEL", "FAILOVER", self.master])
        except RespError as refused:
            raise FaultFailed(f"the watcher refused to move the master: {refused}") from refused

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """The watcher names another server."""
        del cluster
        another = not_(equal_to(self._before))
        found = seen(lambda _: self._named(), another, within, "Another cache server must be master")
        return f"{found} is master instead of {self._before}"

    def _named(self) -> str:
        return str(self.ask(["SENTINEL", "GET-MASTER-ADDR-BY-NAME", self.master])[0])


def _is_suitable(told: Sequence[str]) -> bool:
    """Whether a follower is up and in touch with its master, as a watcher demands of a successor."""
    facts = dict(zip(told[::2], told[1::2], strict=False))
    return (facts.get("flags"), facts.get("master-link-status")) == ("slave", "ok")
