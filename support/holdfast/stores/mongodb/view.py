"""What the members of a MongoDB say of themselves at one moment, and what follows from that. No I/O."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast.plugin.store import Finding, Leadership
from holdfast.stores.mongodb import rules
from holdfast.stores.mongodb.member import Member

_BEHIND_S = 12  # seconds; an idle primary writes every ten, so a secondary may seem that late for a moment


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
        """Return a finding if the pods are not all of one replica set."""
        return list(rules.detect_second_set(self.members))

    def chains(self) -> list[Finding]:
        """Return a finding for each voter that replicates from another secondary."""
        return list(rules.detect_chains(self.members, self.primary)) if self.primary else []

    def voters_without_pod(self) -> list[Finding]:
        """Return a finding for each unreachable voter that is none of the store's pods."""
        if self.speaker is None or self.silent:  # a pod that does not answer may be that voter
            return []
        return list(rules.detect_voters_without_pod(self.members, self.speaker))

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
