"""The profile section and the store class for etcd."""

from __future__ import annotations

import base64
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from pydantic import Field

from holdfast.plugin.faults import Fault
from holdfast.plugin.store import (
    DIRECT,
    LONGEST_S,
    MINORITY,
    Access,
    Deadline,
    Installation,
    Leadership,
    Name,
    Pod,
    ProbePlan,
    ReadsMembers,
    Store,
    StoredRow,
    StoreProbe,
    StoreSection,
    SwitchesOver,
    Switchover,
    Traffic,
    Unknown,
    Writers,
    WritesToMember,
    access_denied,
    new_ledger,
    row_of_note,
    start_member_writer,
)

_ASK_S = 3.0  # seconds; a healthy member answers in milliseconds
_RATE = 20.0  # writes per second
_LEASE_S = 3600  # the keys of a run that was killed expire by themselves
_BEHIND = 1000  # Raft entries that a follower may lag while writes go on
_PLAIN = "holdfast-etcd needs a client port with plain HTTP and without authentication."
_REFUSALS = ("user name is empty", "permission denied", "HTTPS server")


class EtcdSection(StoreSection):
    """An etcd cluster."""

    by_pod = True
    recovers_from_outage = True

    port: int = Field(2379, ge=1, le=65535)
    """the client port of every member"""
    service: Name
    """the headless Service, whose name resolves to every member"""
    health: str = "/health"
    """the page that a member answers with 200 when it serves"""
    all_faults: bool = False
    """whether a member is also cut off and drained, as far as `allow` consents, or crashed where it is alone"""

    @property
    def all_promises(self) -> bool:  # type: ignore[override]
        """A key, since profiles from before those promises must not gain their faults. A new kind sets it to True."""
        return self.all_faults

    @property
    def switchover(self) -> bool:
        """Leadership can be transferred to any other member."""
        return self.least > 1


class Etcd(Store, ReadsMembers, SwitchesOver, WritesToMember):
    """An etcd cluster: the required `leadership`, `risks` and `write`, then one method for each listed ability."""

    entry: EtcdSection

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        self._access = Access(self, self.entry.port, "port", _PLAIN)
        self._settings: dict[str, Any] = {}  # of the scenario's writers

    def leadership(self, deadline: Deadline) -> Leadership:
        """Check that every member names the same leader in the same term, and that none is far behind it."""
        del deadline  # each request has its own short timeout
        pods = [pod for pod in self.pods() if not pod.leaving]
        statuses: dict[str, Any] = {}
        errors: dict[str, str] = {}
        for pod in pods:
            try:
                statuses[pod.name] = self._ask(pod, "maintenance/status")
            except Silent as error:
                errors[pod.name] = str(error)
        self._access.judge(pods, errors)

        votes = _votes(statuses)
        descriptions = [f"{name} follows {vote.leader} in term {vote.term}" for name, vote in votes.items()]
        summary = "; ".join([*descriptions, *errors.values()])
        replicas = len(pods) - 1
        leader = next((pod for pod in pods if pod.name in votes and votes[pod.name].leader == pod.name), None)
        if leader is None or len(set(votes.values())) > 1:
            return Leadership(summary, [f"the members agree on no leader: {summary}"], replicas, [])

        gaps = [*errors.values(), *_unhealthy_members(statuses, leader.name)]
        if len(pods) < self.entry.least:
            gaps.append(f"{len(pods)} members instead of {self.entry.least}")
        return Leadership(summary, [], replicas, gaps, leader, votes[leader.name].term)

    def risks(self, deadline: Deadline) -> list[str]:
        """A write is confirmed when most members have it on disk, unless fsync is off or that disk does not last."""
        del deadline
        off = [pod.name for pod in self.ready_pods() if self._flag(pod, "unsafe-no-fsync") not in (None, "false")]
        return [*(f"{name} runs with --unsafe-no-fsync" for name in off), *self.not_persistent()]

    def write(self) -> Traffic:
        """Write keys below a prefix of their own, all under one lease, so that revoking it removes them."""
        ledger = new_ledger(self.system)
        lease = self._ask(self.leading_pod(), "lease/grant", TTL=_LEASE_S)["ID"]
        self.system.clean_up("remove the keys of the writers", lambda: self._revoke(lease))
        host = f"{self.entry.service}.{self.system.namespace}"
        self._settings = {"host": host, "port": self.entry.port, "prefix": _prefix(ledger), "lease": lease}
        probe = StoreProbe(f"{__package__}.probe", DIRECT, _RATE, ledger, self._settings)
        run = self.system.observer.start(ProbePlan([probe], LONGEST_S))
        return Writers(run, ledger, DIRECT, members=self)

    def stored(self, pod: Pod, traffic: Traffic) -> Iterable[StoredRow]:
        """A linearizable read: the member first catches up with the leader, then answers from its own data."""
        prefix = _prefix(traffic.ledger)
        pairs = self._ask(pod, "kv/range", key=_encoded(prefix), range_end=_encoded(f"{prefix}~")).get("kvs", [])
        for pair in pairs:
            writer, _, seq = _decoded(pair["key"]).removeprefix(prefix).partition("/")
            yield row_of_note(traffic.ledger, writer, int(seq), _decoded(pair.get("value", "")))

    def write_beside(self, traffic: Traffic, pod: Pod) -> str:
        """Start a writer that stays with this member, whoever leads."""
        settings = {**self._settings, "member": pod.ip}
        rate = self.system.capped(_RATE / 2)
        probe = StoreProbe(f"{__package__}.probe", MINORITY, rate, traffic.ledger, settings)
        return start_member_writer(self, traffic, pod, probe)

    def switchover(self, leader: Pod, candidate: str, *, awaited: bool) -> Fault:
        """Send MoveLeader, as `etcdctl move-leader` does."""
        target = next(pod for pod in self.followers() if pod.name == (candidate or pod.name))
        member = self._ask(target, "maintenance/status")["header"]["member_id"]

        def ask() -> None:
            self._ask(leader, "maintenance/transfer-leadership", targetID=member)

        return Switchover(self, leader, target, ask, awaited)

    def data_folders(self, pod: Pod) -> list[str]:
        """Return the member's --data-dir."""
        if not (folder := self._flag(pod, "data-dir")):
            raise Unknown(f"{pod.name} has neither --data-dir nor ETCD_DATA_DIR in its container's spec")
        return [folder]

    def _revoke(self, lease: str) -> None:
        self._ask(self.leading_pod(), "lease/revoke", ID=lease)

    def _flag(self, pod: Pod, name: str) -> str | None:
        """Return the value of a flag or of its variable: empty for a bare flag, and None if it is not set."""
        containers = self.system.cluster.get("pods", pod.name, self.system.namespace)["spec"]["containers"]
        etcd = next(container for container in containers if container["name"] == self.entry.container)
        words = " ".join([*etcd.get("command", []), *etcd.get("args", [])]).split()
        variables = {variable["name"]: variable.get("value") for variable in etcd.get("env", [])}
        return next(_values(words, f"--{name}"), variables.get(f"ETCD_{name.upper().replace('-', '_')}"))

    def _ask(self, pod: Pod, path: str, **body: object) -> Any:
        url = f"http://{pod.ip}:{self.entry.port}/v3/{path}"
        response = self.system.observer.ask_http(url, method="POST", json=body, within=_ASK_S)
        if any(words in response.text for words in _REFUSALS) and response.status != 200:
            raise access_denied(self.name, f"{pod.name} answers {response.text.strip()}", _PLAIN)
        if response.status != 200:
            raise Silent(f"{pod.name} does not answer: {response.error or response.text.strip()}")
        return response.json()


class Silent(Unknown):
    """A member gave no answer, or an error."""


class _Vote(NamedTuple):
    leader: str
    term: int


def _votes(statuses: Mapping[str, Any]) -> dict[str, _Vote]:
    """Return the leader that each member follows, by pod name."""
    names_by_id = {status["header"]["member_id"]: name for name, status in statuses.items()}
    votes = {}
    for name, status in statuses.items():
        votes[name] = _Vote(names_by_id.get(status.get("leader"), "no member"), int(status["raftTerm"]))
    return votes


def _unhealthy_members(statuses: Mapping[str, Any], leader: str) -> list[str]:
    """Report the members that lag behind the leader or have raised an alarm."""
    applied = {name: int(status.get("raftAppliedIndex", 0)) for name, status in statuses.items()}
    problems = [f"{name} is behind" for name in statuses if applied[leader] - applied[name] > _BEHIND]
    for name, status in statuses.items():
        problems.extend(f"{name} reports {error}" for error in status.get("errors", []))
    return problems


def _values(words: Sequence[str], flag: str) -> Iterator[str]:
    for word, following in zip(words, [*words[1:], "-"], strict=False):
        if word.partition("=")[0] == flag:
            yield word.partition("=")[2] if "=" in word or following.startswith("-") else following


def _prefix(ledger: str) -> str:
    return f"/holdfast/{ledger}/"


def _encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def _decoded(text: str) -> str:
    return base64.b64decode(text).decode()
