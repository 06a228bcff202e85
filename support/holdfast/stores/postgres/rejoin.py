"""Checks of members that were away: rejoining, the synchronous replica meanwhile, and a diverged former primary."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, throughout
from holdfast.clients.sql import SqlError
from holdfast.failover.failover import Failover
from holdfast.scenario.guards.safety import LOOK_S
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.world import World
from holdfast.stores.postgres.cluster import Postgres, postgres_of
from holdfast.stores.postgres.view import ClusterView, Member, agrees_on_one_leader

_COUNT = "SELECT count(*) AS number FROM {table} WHERE ledger_id = %s"
_EVERY_S = 1.0  # seconds between two polls for a second primary


@dataclass(frozen=True, slots=True)
class Synchrony:
    """The synchronous replica while another is frozen, according to the manager's record and to the primary."""

    left: str
    record: str
    leader_says: str
    frozen: bool  # whether the other one still stood still when this was seen

    def __str__(self) -> str:
        return f"synchronous by record {self.record or 'nobody'}, by the leader {self.leader_says or 'nobody'}"


def synchrony(incident: Failover, deadline: Deadline) -> Synchrony:
    """Read while the replica is frozen. Raises Unknown when no replica was lost."""
    if incident.remaining is None:
        raise Unknown("no replica was lost")
    view = postgres_of(incident.system).view(deadline)
    says = [str(row["name"]) for row in view.replication if row["sync_state"] in ("sync", "quorum")]
    ends = incident.traffic.run.to_suite_time(incident.in_effect) + incident.injection.fault.seconds
    frozen = incident.injection in injector(incident.world).open and SYSTEM_CLOCK.now() < ends
    return Synchrony(incident.remaining.name, view.sync_follower, ", ".join(says), frozen)


def is_taken_over() -> ComplaintMatcher[Synchrony]:
    """Matches when the replica that is left is the synchronous one. Raises Unknown when the lost one may be back."""

    def complaints(seen: Synchrony) -> list[str]:
        if not seen.frozen:
            raise Unknown("the frozen replica was back before the synchronous one could be read")
        if seen.record == seen.leader_says == seen.left:
            return []
        return [f"{seen.left} is not the synchronous replica: {seen}"]

    return without_complaints("the replica that is left is the synchronous one", complaints)


@dataclass(frozen=True, slots=True)
class Divergence:
    """Rows that only the former primary has."""

    former: str
    ledger: str
    rows: int


@dataclass(frozen=True, slots=True)
class RejoinState:
    """All members at one moment, and where rows of the former primary's own are found."""

    view: ClusterView
    former: str
    follower_label: str
    rows: Mapping[str, int | None]  # by member; None: it did not answer

    @property
    def member(self) -> Member | None:
        return next((one for one in self.view.members if one.name == self.former), None)

    def __str__(self) -> str:
        left = ", ".join(f"{name} {number}" for name, number in self.rows.items() if number)
        return f"{self.view}; rows of its own: {left or 'none'}"


def look(world: World, deadline: Deadline) -> RejoinState:
    divergence, system = world.things.get(Divergence), world.installation
    view = postgres_of(system).view(deadline)
    count, rows = _COUNT.format(table=postgres_of(system).table), dict[str, int | None]()
    for member in view.members:
        try:
            rows[member.name] = int(system.sql.value(member.pod.ip, count, [divergence.ledger]))
        except SqlError:
            rows[member.name] = None
    return RejoinState(view, divergence.former, postgres_of(system).roles[2], rows)


def follows_again(followers: int) -> ComplaintMatcher[RejoinState]:
    whole = agrees_on_one_leader(followers)

    def complaints(seen: RejoinState) -> list[str]:
        member = seen.member
        if member is None:
            return [f"{seen.former} is not there"]
        found = _divergence(seen, member)
        if member.label != seen.follower_label and any(one.label for one in seen.view.members):
            found.append(f"{member.name} has the role {member.label or '(none)'} instead of {seen.follower_label}")
        found += [text for text in whole.complaints(seen.view) if text not in found]
        found += [f"rows of its own are still on {name}: {number}" for name, number in seen.rows.items() if number]
        return found + [f"it is unknown what {name} has stored" for name, count in seen.rows.items() if count is None]

    return without_complaints(
        f"the former leader among {followers} streaming replicas, one synchronous, without rows of its own", complaints
    )


def _divergence(seen: RejoinState, member: Member) -> list[str]:
    """The cause, when the former primary is up and cannot stream because its history is another one."""
    if member is seen.view.leader or not seen.rows.get(member.name) or member.receiver == "streaming":
        return []
    where = f"{member.name} on {member.timeline or 'an unknown one'}, the leader on {seen.view.timeline}"
    return [f"former leader cannot rejoin: timelines diverged ({where})"]


def has_no_rows_of_its_own() -> ComplaintMatcher[RejoinState]:
    """Matches when no member has what only the former primary had stored. Raises Unknown when one did not answer."""

    def complaints(seen: RejoinState) -> list[str]:
        silent = [name for name, count in seen.rows.items() if count is None]
        found = [f"rows of its own are still on {name}: {number}" for name, number in seen.rows.items() if number]
        if not found and (silent or not seen.rows):
            raise Unknown(f"it is unknown what {', '.join(silent) or 'any member'} has stored")
        return found

    return without_complaints("nothing that only the former leader had stored", complaints)


def demand_return(world: World, within: float) -> None:
    """Raises Broken unless the former primary follows in time after the end of the fault, without its own rows."""
    world.incident.await_end()
    matcher = follows_again(world.installation.database.entry.least - 1)
    reason = "The former leader has not come back as a follower"
    world.eventually(lambda deadline: look(world, deadline), matcher, within, reason)


def has_one_leader(name: str) -> ComplaintMatcher[ClusterView]:
    """Matches a view in which this member is the only primary. Raises Unknown when a member did not answer."""

    def complaints(view: ClusterView) -> list[str]:
        silent = [member.name for member in view.members if member.follows is None]
        accepting = [member.name for member in view.members if member.follows is False]
        labelled = [member.name for member in view.members if member.label == view.leader_label]
        found = _besides(name, accepting, "accepts writes")
        if any(member.label for member in view.members):
            found += _besides(name, labelled, "is labelled as leader")
        if view.record_leader != name:
            found.append(f"the leader record names {view.record_leader or 'nobody'} instead of {name}")
        if silent and not found:
            raise Unknown(f"{', '.join(silent)} did not say whether it leads")
        return found

    return without_complaints(f"only {name} leads", complaints)


def _besides(name: str, names: Sequence[str], what: str) -> list[str]:
    found = [f"{other} {what}, too" for other in names if other != name]
    return found if name in names else [*found, f"{name} no longer {what}"]


def demand_no_second_leader(database: Postgres, seconds: float) -> None:
    """Raises Broken when a second member acts as primary at any poll."""
    leader = database.view(Deadline(LOOK_S)).leader
    if leader is None:
        raise Unknown("the database has no primary, so a second one cannot be told")
    matcher, reason = has_one_leader(leader.name), "A second leader has appeared"
    throughout(database.view, matcher, seconds, reason, every=_EVERY_S)
