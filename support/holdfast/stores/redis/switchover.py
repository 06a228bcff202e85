"""A planned switchover by SENTINEL FAILOVER."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from hamcrest import equal_to, not_

from holdfast.plugin.faults import (
    BaseFault,
    Cluster,
    ContainerRef,
    FaultFailed,
    NothingToRevert,
    means,
    wait_for_evidence,
)
from holdfast.plugin.store import Deadline, RespError

_PROMOTABLE_TIMEOUT_S = 45.0  # a Sentinel polls each replica every 10 s, and after a restart some replies are stale


@dataclass(slots=True)
class SentinelFailover(BaseFault, NothingToRevert):
    """A fault that asks the Sentinel at `place` to promote a replica."""

    spec = replace(means.SWITCHOVER_SPEC, kind="cache-master-move")

    place: ContainerRef
    master: str  # the name under which the Sentinels monitor the master
    send_command: Callable[[Sequence[str]], Any]  # to this Sentinel; raises RespError for an error reply
    why: str = field(default="a switchover is not reverted, because any server may be the master", init=False)
    _old_master: str = field(default="", init=False)

    @property
    def target(self) -> str:
        """A description of what the fault hits, for records and messages."""
        return f"cache master of {self.master}"

    @property
    def namespace(self) -> str:
        return self.place.namespace

    def precheck(self, cluster: Cluster) -> str:
        """Wait until the Sentinel knows a replica that it can promote. Record and describe the current master."""
        del cluster

        def has_promotable_replica(_: Deadline) -> bool:
            return any(map(_is_promotable, self.send_command(["SENTINEL", "REPLICAS", self.master])))

        wait_for_evidence(
            has_promotable_replica,
            equal_to(True),
            _PROMOTABLE_TIMEOUT_S,
            f"The Sentinel {self.place} must know a replica that it could promote",
        )
        self._old_master = self._query_master_host()
        return f"{self._old_master} is master"

    def inject(self, cluster: Cluster) -> None:
        """Send SENTINEL FAILOVER. Raise FaultFailed if the Sentinel rejects it."""
        del cluster
        try:
            self.send_command(["SENTINEL", "FAILOVER", self.master])
        except RespError as error:
            raise FaultFailed(f"the Sentinel rejected the request for a failover: {error}") from error

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the Sentinel reports a new master, and return a description of the change."""
        del cluster
        has_changed = not_(equal_to(self._old_master))
        new_master = wait_for_evidence(
            lambda _: self._query_master_host(), has_changed, within, "Another cache server must be master"
        )
        return f"{new_master} is master instead of {self._old_master}"

    def _query_master_host(self) -> str:
        """Return the host that the Sentinel currently reports as the master."""
        return str(self.send_command(["SENTINEL", "GET-MASTER-ADDR-BY-NAME", self.master])[0])


def _is_promotable(replica_entry: Sequence[str]) -> bool:
    """Return whether an entry of SENTINEL REPLICAS can be promoted: the replica is up and linked to its master."""
    fields = dict(zip(replica_entry[::2], replica_entry[1::2], strict=False))
    return (fields.get("flags"), fields.get("master-link-status")) == ("slave", "ok")
