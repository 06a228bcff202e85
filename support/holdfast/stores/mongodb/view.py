"""What the members of a MongoDB say of themselves at one moment, and what follows from that. No I/O."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.plugin.store import Finding, Leadership, Pod
from holdfast.stores.mongodb import rules

Json = Mapping[str, Any]
_BEHIND_S = 12  # seconds; an idle primary writes every ten, so a secondary may seem that late for a moment


@dataclass(frozen=True, slots=True)
class Member:
    """A pod's replies to `hello`, `replSetGetStatus` and `replSetGetConfig`; the last two may be empty."""

    pod: Pod
    hello: Json
    status: Json
    config: Json
    locked: bool = False  # by `fsyncLock`, as for a backup

    @property
    def host(self) -> str:
        """Its name and port in the replica set; empty when it is in none."""
        return str(self.hello.get("me", ""))

    @property
    def leads(self) -> bool:
        """Also true of a server without a replica set."""
        return bool(self.hello.get("isWritablePrimary"))

    @property
    def applied(self) -> tuple[int, int, int]:
        """Term, second and number of its latest write."""
        latest = self.hello.get("lastWrite", {}).get("opTime", {"t": 0, "ts": (0, 0)})
        return (latest["t"], *latest["ts"])

    @property
    def own(self) -> Json:
        """Its entry in the configuration."""
        return next((one for one in self.config.get("members", ()) if one["host"] == self.host), {})

    @property
    def keeps_up(self) -> bool:
        """Whether it is meant to have every write at once."""
        return not (self.hello.get("arbiterOnly") or delay_of(self.own))

    @property
    def set_id(self) -> str:
        """Two sets that were founded apart differ in this, even under one name."""
        return str(self.config.get("settings", {}).get("replicaSetId", ""))


def process_of(hello: Json) -> str:
    """What tells a server's process from every other, also from its own successor."""
    return str(hello.get("topologyVersion", {}).get("processId", ""))


def delay_of(entry: Json) -> int:
    """The seconds by which a member of the configuration stays behind on purpose."""
    return int(entry.get("secondaryDelaySecs") or entry.get("slaveDelay") or 0)


@dataclass(frozen=True, slots=True)
class View:
    """The pods that have answered, and why the others have not."""

    members: Sequence[Member]
    silent: Mapping[str, str]

    @property
    def primary(self) -> Member | None:
        """The only one that says so."""
        claims = [one for one in self.members if one.leads]
        return claims[0] if len(claims) == 1 else None

    @property
    def speaker(self) -> Member | None:
        """The one whose settings count: the primary, or else any that has a configuration."""
        return self.primary or next((one for one in self.members if one.config), None)

    def second_set(self) -> list[str]:
        """A finding if the pods are not all of one replica set."""
        sets: dict[str, list[str]] = {}
        for one in (one for one in self.members if one.set_id or one.leads):
            title = f"the replica set {one.hello.get('setName')} ({one.set_id})" if one.set_id else "no replica set"
            sets.setdefault(title, []).append(one.pod.name)
        told = "; ".join(f"{', '.join(names)} in {title}" for title, names in sets.items())
        seen = f"the members have formed a second replica set, with data of its own: {told}"
        return [rules.SECOND_SET.found(seen, "DB-101, DB-104")] if len(sets) > 1 else []

    def chains(self) -> list[str]:
        """A finding for each voter that copies another secondary: when that one hangs, neither confirms."""
        primary, names = self.primary, {one.host: one.pod.name for one in self.members}
        sources = {one.pod.name: one.status.get("syncSourceHost") for one in self.members if one.own.get("votes")}
        chained = {name: to for name, to in sources.items() if primary and to in names and to != primary.host}
        seen = (f"{name} copies the secondary {names[to]}, and stalls when that hangs" for name, to in chained.items())
        return [rules.CHAINED.found(one, "DB-107") for one in seen]

    def voters_without_pod(self) -> list[Finding]:
        """Return a finding for each unreachable voter that is none of the store's pods."""
        if self.speaker is None or self.silent:  # a pod that does not answer may be that voter
            return []
        pod_hosts = {member.host for member in self.members}
        voters = {entry["host"] for entry in self.speaker.config.get("members", ()) if entry.get("votes", 1)}
        findings = []
        for entry in self.speaker.status.get("members", ()):
            host = entry["name"]
            if host in voters and host not in pod_hosts and entry.get("health") == 0:
                message = f"{host} has one of {len(voters)} votes, but is unreachable and none of the running pods"
                findings.append(rules.VOTER_WITHOUT_POD.found(message, "DB-101, DB-102, DB-103", passing=True))
        return findings

    def strangers(self) -> list[str]:
        """The members with data that the set sees at work, and that are none of these pods."""
        known, entries = {one.host for one in self.members}, self.speaker.status if self.speaker else {}
        working = (one["name"] for one in entries.get("members", ()) if one["stateStr"] in ("PRIMARY", "SECONDARY"))
        return [] if self.silent or "" in known else [name for name in working if name not in known]

    def leadership(self, least: int) -> Leadership:
        """One primary whom all others name, and whom they follow closely."""
        silences = [f"{name} does not answer: {why}" for name, why in self.silent.items()]
        seen = "; ".join([*map(self._told, self.members), *silences])
        copies, primary = len(self.members) + len(self.silent) - 1, self.primary
        if (second := self.second_set()) or primary is None:
            count = "more than one member" if any(one.leads for one in self.members) else "no member"
            return Leadership(seen, second or [f"{count} is the primary: {seen}"], copies, [], silent=[*self.silent])
        others = [one for one in self.members if one.hello.get("primary", primary.host) != primary.host]
        disputes = [f"{one.pod.name} takes {one.hello['primary']} for the primary" for one in others]
        gaps = [*silences, *self._gaps(primary)]
        gaps += [f"{copies + 1} members instead of {least}"] if copies + 1 < least else []
        return Leadership(seen, disputes, copies, gaps, primary.pod, primary.status.get("term", 0), "", [*self.silent])

    def _gaps(self, primary: Member) -> Iterator[str]:
        names = {one.host: one.pod.name for one in self.members}
        yield from (f"{one.pod.name} is locked by fsyncLock, and takes no write" for one in self.members if one.locked)
        for entry in primary.status.get("members", ()):  # also arbiters and members that are no pods of the profile
            if entry["stateStr"] not in ("PRIMARY", "SECONDARY", "ARBITER"):
                yield f"the primary sees {names.get(entry['name'], entry['name'])} as {entry['stateStr']}"
        for one in (one for one in self.members if one is not primary and not one.hello.get("arbiterOnly")):
            (term, second, _), (own_term, own_second, _) = primary.applied, one.applied
            if not one.hello.get("secondary") or "primary" not in one.hello:
                yield f"{one.pod.name} follows no primary: it is {_state(one)}"
            elif one.keeps_up and (own_term < term or second - own_second > _BEHIND_S):
                yield f"{one.pod.name} is behind, by {second - own_second} s"
            elif one.own.get("priority", 0) > primary.own.get("priority", 0):
                yield f"{one.pod.name} has a higher priority than the primary, and has yet to take over"

    @staticmethod
    def _told(one: Member) -> str:
        term = f" in term {one.status['term']}" if "term" in one.status else ""
        return f"{one.pod.name} is {_state(one)}{term}"


def _state(one: Member) -> str:
    own = (entry["stateStr"] for entry in one.status.get("members", ()) if entry.get("self"))
    return next(own, "ARBITER" if one.hello.get("arbiterOnly") else "alone" if one.leads else "in no replica set yet")
