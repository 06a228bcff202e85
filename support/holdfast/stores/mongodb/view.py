"""Interprets the state that MongoDB's members report at one moment, without I/O."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast.plugin.store import Complaint, Finding, Leadership
from holdfast.stores.mongodb import rules
from holdfast.stores.mongodb.member import MongoMember

_MAX_LAG_S = 12  # an idle primary writes every ten seconds, so a secondary may briefly seem that far behind


@dataclass(frozen=True, slots=True)
class MongoView:
    """The members that responded, and the error of each pod that did not."""

    members: Sequence[MongoMember]
    errors_by_pod: Mapping[str, str]

    @property
    def primary(self) -> MongoMember | None:
        """The member that reports itself as primary, or None unless there is exactly one."""
        claims = [member for member in self.members if member.is_primary]
        return claims[0] if len(claims) == 1 else None

    @property
    def settings_source(self) -> MongoMember | None:
        """The member to read the set's settings from: the primary, or else any member that has a configuration."""
        return self.primary or next((member for member in self.members if member.config), None)

    def second_set_findings(self) -> list[Complaint]:
        """Return a finding if the pods are not all of one replica set."""
        return list(rules.detect_second_set(self.members))

    def chained_replication_findings(self) -> list[Finding]:
        """Return a finding for each voter that replicates from another secondary."""
        return list(rules.detect_chains(self.members, self.primary)) if self.primary else []

    def voters_without_pod(self) -> list[Finding]:
        """Return a finding for each unreachable voting member that has no running pod."""
        if self.settings_source is None or self.errors_by_pod:  # a pod that does not respond may be that voter
            return []
        return list(rules.detect_voters_without_pod(self.members, self.settings_source))

    def hosts_missing_from_profile(self) -> list[str]:
        """Return the hosts of active data-bearing members that are not among the profile's pods.

        The list is empty unless the host of every pod is known.
        """
        pod_hosts = {member.host for member in self.members}
        if self.errors_by_pod or "" in pod_hosts or self.settings_source is None:
            return []
        entries = self.settings_source.status.get("members", ())
        active_hosts = [entry["name"] for entry in entries if entry["stateStr"] in ("PRIMARY", "SECONDARY")]
        return [host for host in active_hosts if host not in pod_hosts]

    def leadership(self, expected_members: int) -> Leadership:
        """Return the primary, along with any disagreement about it, and any missing or lagging members."""
        errors = [f"{name} does not respond: {error}" for name, error in self.errors_by_pod.items()]
        summary = "; ".join([*map(self._describe_member, self.members), *errors])
        member_count = len(self.members) + len(self.errors_by_pod)
        primary = self.primary
        disputes = self.second_set_findings()
        if disputes or primary is None:
            if not disputes:
                subject = "more than one member" if any(member.is_primary for member in self.members) else "no member"
                disputes.append(f"{subject} is the primary: {summary}")
            return Leadership(summary, disputes, member_count - 1, [], silent=list(self.errors_by_pod))

        for member in self.members:
            if member.hello.get("primary", primary.host) != primary.host:
                disputes.append(f"{member.pod.name} reports {member.hello['primary']} as the primary")
        gaps = [*errors, *self._replication_problems(primary)]
        if member_count < expected_members:
            gaps.append(f"{member_count} members instead of {expected_members}")
        term = primary.status.get("term", 0)
        return Leadership(summary, disputes, member_count - 1, gaps, primary.pod, term, silent=list(self.errors_by_pod))

    def _replication_problems(self, primary: MongoMember) -> Iterator[str]:
        """Yield a message for each member that is locked, unhealthy, lagging, or about to replace the primary."""
        names = {member.host: member.pod.name for member in self.members}
        for member in self.members:
            if member.locked:
                yield f"{member.pod.name} is locked by fsyncLock, and accepts no writes"
        for entry in primary.status.get("members", ()):  # includes arbiters, and members that the profile omits
            if entry["stateStr"] not in ("PRIMARY", "SECONDARY", "ARBITER"):
                yield f"the primary sees {names.get(entry['name'], entry['name'])} as {entry['stateStr']}"
        for member in self.members:
            if member is primary or member.hello.get("arbiterOnly"):
                continue
            primary_term, primary_time, _ = primary.last_optime
            member_term, member_time, _ = member.last_optime
            lag_s = primary_time - member_time
            if not member.hello.get("secondary") or "primary" not in member.hello:
                yield f"{member.pod.name} follows no primary: it is {_member_state(member)}"
            elif member.replicates_without_delay and (member_term < primary_term or lag_s > _MAX_LAG_S):
                yield f"{member.pod.name} is {lag_s} s behind the primary"
            elif member.config_entry.get("priority", 0) > primary.config_entry.get("priority", 0):
                yield f"{member.pod.name} has a higher priority than the primary, and has yet to take over"

    @staticmethod
    def _describe_member(member: MongoMember) -> str:
        """Return a phrase such as "db-0 is PRIMARY in term 3"."""
        term = f" in term {member.status['term']}" if "term" in member.status else ""
        return f"{member.pod.name} is {_member_state(member)}{term}"


def _member_state(member: MongoMember) -> str:
    """Return a member's state for messages, such as "SECONDARY" or "standalone"."""
    for entry in member.status.get("members", ()):
        if entry.get("self"):
            return str(entry["stateStr"])
    if member.hello.get("arbiterOnly"):
        return "ARBITER"
    return "standalone" if member.is_primary else "not in a replica set yet"
