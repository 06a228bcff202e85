"""Roles moved on purpose: the database's leader and the cache's master, by the systems' own commands."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

from hamcrest import equal_to, not_

from holdfast.base.waiting import Deadline
from holdfast.faults.base import LeavesNothing
from holdfast.faults.processes import InOneContainer, Place
from holdfast.faults.proof import FaultFailed, seen
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission
from holdfast.observer.observer import RedisAnswerError

_COMMAND_S = 30.0  # seconds; Patroni answers a handover when it is done
# The password is in the container's environment and stays there.
_SWITCHOVER = (
    'curl --silent --show-error --fail-with-body --user "$PATRONI_RESTAPI_USERNAME:$PATRONI_RESTAPI_PASSWORD" '
    '--request POST --data "$1" http://localhost:{port}/switchover'
)
_LEADER = "curl --silent --max-time 3 http://localhost:{port}/cluster"
_HTTP_ERROR = 22  # how curl ends when the answer is a refusal
_SUITABLE_S = 45.0  # seconds; a watcher asks a follower how it is every 10 s, and after a restart some answers are old


class _Refused(FaultFailed):
    """The answer was no."""


@dataclass(slots=True)
class DatabaseSwitchover(InOneContainer, LeavesNothing):
    """A planned handover of the leader role, asked for in `place`, to `candidate` or to whom the supervisor chooses."""

    place: Place
    leader: str
    candidate: str = ""
    port: int = 8008  # of the supervisor's API
    kind: str = field(default="database-switchover", init=False)
    seconds: float = field(default=0.0, init=False)
    why: str = field(default="every member may lead", init=False)

    @property
    def target(self) -> str:
        """From whom, to whom."""
        return f"leader {self.leader}{' to ' + self.candidate if self.candidate else ''}"

    def precheck(self, cluster: Cluster) -> str:
        """The leader is who is said to be."""
        found = self._leader(cluster)
        if found != self.leader:
            raise FaultFailed(f"{found or 'nobody'} leads, not {self.leader}")
        return f"{found} leads"

    def inject(self, cluster: Cluster) -> None:
        """Asks for the handover and waits for the answer."""
        wish = {"leader": self.leader} | ({"candidate": self.candidate} if self.candidate else {})
        _sh(cluster, self.place, _SWITCHOVER.format(port=self.port), json.dumps(wish))

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Another member leads."""

        def look(_: Deadline) -> str:
            return self._leader(cluster) or self.leader  # nobody leads for a moment: not handed over yet

        wanted = equal_to(self.candidate) if self.candidate else not_(equal_to(self.leader))
        found = seen(look, wanted, within, "Another database member must lead")
        return f"{found} leads instead of {self.leader}"

    def _leader(self, cluster: Cluster) -> str:
        members = json.loads(_sh(cluster, self.place, _LEADER.format(port=self.port), "")).get("members", [])
        return next((str(one["name"]) for one in members if one.get("role") in ("leader", "master")), "")


@dataclass(slots=True)
class HandoverAsked(DatabaseSwitchover):
    """A planned handover that is asked for and no more: whether it came about is for the promise to say."""

    answer: str = field(default="", init=False)  # what the supervisor said, in its own words

    def inject(self, cluster: Cluster) -> None:
        """Asks for the handover; a refusal is an answer. Raises FaultFailed when none came."""
        try:
            DatabaseSwitchover.inject(self, cluster)
            self.answer = "accepted"
        except _Refused as refused:
            self.answer = str(refused)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """The supervisor has answered."""
        del cluster, within
        return f"the supervisor of {self.leader} was asked: {self.answer}"


@dataclass(slots=True)
class OperatorAsked(LeavesNothing):
    """A planned handover of the leader role that CloudNativePG is asked for, as its own command does it.

    Where it is not `awaited`, whether it comes about is for the promise to say.
    """

    namespace: str
    database: str  # its object of the kind Cluster
    leader: str
    candidate: str
    awaited: bool
    kind: str = field(default="database-switchover", init=False)
    seconds: float = field(default=0.0, init=False)
    why: str = field(default="every member may lead", init=False)

    @property
    def target(self) -> str:
        """From whom, to whom."""
        return f"leader {self.leader} to {self.candidate}"

    def rights(self) -> Sequence[Permission]:
        """Changing what the operator has noted."""
        return [
            Permission("get", "clusters", self.namespace),
            Permission("patch", "clusters", self.namespace, "status"),
        ]

    def precheck(self, cluster: Cluster) -> str:
        """The leader is who is said to be, and there is somebody to hand over to."""
        found = self._leader(cluster)
        if found != self.leader or not self.candidate:
            wish = f"{self.leader} cannot hand over to {self.candidate or 'nobody'}"
            raise FaultFailed(f"{found or 'nobody'} leads, and {wish}")
        return f"{found} leads"

    def inject(self, cluster: Cluster) -> None:
        """Asks for the handover."""
        now = cluster.now().isoformat(timespec="microseconds")  # the operator wants them
        wish = {"targetPrimary": self.candidate, "targetPrimaryTimestamp": now}
        cluster.patch("clusters", self.database, {"status": wish}, self.namespace, subresource="status")

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """The candidate leads, if that is awaited."""
        if not self.awaited:
            return f"the operator was asked to replace {self.leader} by {self.candidate}"

        def look(_: Deadline) -> str:
            return self._leader(cluster)

        found = seen(look, equal_to(self.candidate), within, "Another database member must lead")
        return f"{found} leads instead of {self.leader}"

    def _leader(self, cluster: Cluster) -> str:
        body = cluster.get("clusters", self.database, self.namespace)
        return str(body.get("status", {}).get("currentPrimary", ""))


@dataclass(slots=True)
class CacheMasterMove(LeavesNothing):
    """The watcher in `place` is asked to give the master's role to another cache server."""

    place: Place
    master: str  # the name that watchers know it by
    ask: Callable[[Sequence[str]], Any]  # a command to this watcher; raises RedisAnswerError when it refuses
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
        except RedisAnswerError as refused:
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


def _sh(cluster: Cluster, place: Place, script: str, argument: str) -> str:
    command = ["sh", "-c", script, "sh", argument]
    answer = cluster.exec(place.namespace, place.pod, command, container=place.container, within=_COMMAND_S)
    told = f"{place}: {' '.join((answer.stderr + answer.stdout).split())}"
    # Who is not known is not refused: nothing was decided.
    if answer.code == _HTTP_ERROR and "error: 401" not in answer.stderr:
        raise _Refused(told)
    if answer.code:
        raise FaultFailed(told)
    return answer.stdout
