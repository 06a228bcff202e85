"""Checks during and after a member's outage: the synchronous replica, rejoining, diverged rows and split brain."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from holdfast.plugin.faults import ScenarioFaults
from holdfast.plugin.store import (
    MEMBER_QUERY_TIMEOUT_S,
    SYSTEM_CLOCK,
    ComplaintMatcher,
    Deadline,
    Failover,
    SqlError,
    Unknown,
    World,
    throughout,
    without_complaints,
)
from holdfast.stores.postgres.cluster import Postgres, postgres_of
from holdfast.stores.postgres.view import ClusterView, PostgresMember, agrees_on_one_primary

_COUNT = "SELECT count(*) AS number FROM {table} WHERE ledger_id = %s"
_POLL_INTERVAL_S = 1.0


@dataclass(frozen=True, slots=True)
class SyncReplicaState:
    """The synchronous replica while another is frozen, according to the manager's record and to the primary."""

    remaining_replica: str
    per_manager: str
    per_primary: str
    frozen: bool  # whether the other replica was still frozen when this was read

    def __str__(self) -> str:
        return (
            f"the synchronous replica is {self.per_manager or 'none'} according to the failover manager, "
            f"and {self.per_primary or 'none'} according to the primary"
        )


def read_sync_replica_state(incident: Failover, deadline: Deadline) -> SyncReplicaState:
    """Read which replica is synchronous while another is frozen. Raise Unknown if the fault hit no replica."""
    if incident.remaining is None:
        raise Unknown("no replica was lost")
    view = postgres_of(incident.system).view(deadline)
    synchronous_names = [str(row["name"]) for row in view.replication if row["sync_state"] in ("sync", "quorum")]
    fault_ends_at = incident.traffic.run.to_suite_time(incident.injected_at) + incident.injection.fault.seconds
    frozen = incident.injection in ScenarioFaults(incident.world).active() and SYSTEM_CLOCK.now() < fault_ends_at
    return SyncReplicaState(incident.remaining.name, view.synchronous_replicas, ", ".join(synchronous_names), frozen)


def remaining_replica_is_synchronous() -> ComplaintMatcher[SyncReplicaState]:
    """Return a matcher that requires the remaining replica to have become synchronous.

    It raises Unknown if the frozen replica may already have resumed.
    """

    def complaints(state: SyncReplicaState) -> list[str]:
        if not state.frozen:
            raise Unknown("the frozen replica resumed before holdfast could read which replica was synchronous")
        if state.per_manager == state.per_primary == state.remaining_replica:
            return []
        return [f"{state.remaining_replica} is not the synchronous replica: {state}"]

    return without_complaints("the remaining replica is synchronous", complaints)


@dataclass(frozen=True, slots=True)
class Divergence:
    """Rows that only the former primary has."""

    former_primary: str
    ledger: str
    rows: int


@dataclass(frozen=True, slots=True)
class RejoinState:
    """A snapshot of the cluster, with how many of the former primary's diverged rows each member has."""

    view: ClusterView
    former_primary: str
    replica_label: str
    rows: Mapping[str, int | None]  # by member name; None if the member did not respond

    @property
    def member(self) -> PostgresMember | None:
        """The former primary's state, or None if its pod is missing."""
        return next((member for member in self.view.members if member.name == self.former_primary), None)

    def __str__(self) -> str:
        counts = ", ".join(f"{name} {count}" for name, count in self.rows.items() if count)
        return f"{self.view}; diverged rows: {counts or 'none'}"


def read_rejoin_state(world: World, deadline: Deadline) -> RejoinState:
    """Read the cluster's state, and count the former primary's diverged rows on each member."""
    divergence, system = world.things.get(Divergence), world.installation
    view = postgres_of(system).view(deadline)
    count_sql = _COUNT.format(table=postgres_of(system).table)
    rows: dict[str, int | None] = {}
    for member in view.members:
        try:
            rows[member.name] = int(system.sql.value(member.pod.ip, count_sql, [divergence.ledger]))
        except SqlError:
            rows[member.name] = None
    return RejoinState(view, divergence.former_primary, postgres_of(system).roles[2], rows)


def has_rejoined(replica_count: int) -> ComplaintMatcher[RejoinState]:
    """Return a matcher that requires the former primary to be a healthy replica, with its diverged rows gone."""
    healthy_cluster = agrees_on_one_primary(replica_count)

    def complaints(state: RejoinState) -> list[str]:
        member = state.member
        if member is None:
            return [f"the former primary {state.former_primary} is missing"]
        problems = _check_timeline_divergence(state, member)
        if member.label != state.replica_label and any(other.label for other in state.view.members):
            problems.append(f"{member.name} has the role {member.label or '(none)'} instead of {state.replica_label}")
        problems += [text for text in healthy_cluster.complaints(state.view) if text not in problems]
        problems += _describe_diverged_rows(state)
        problems += [f"the rows on {name} could not be read" for name, count in state.rows.items() if count is None]
        return problems

    return without_complaints(
        f"the former primary among {replica_count} streaming replicas, one synchronous, and no diverged rows",
        complaints,
    )


def _describe_diverged_rows(state: RejoinState) -> list[str]:
    """Return a message for each member that still has rows which were written only to the former primary."""
    return [f"{name} still has {count} diverged rows" for name, count in state.rows.items() if count]


def _check_timeline_divergence(state: RejoinState, member: PostgresMember) -> list[str]:
    """Return a message if the former primary is running but cannot stream because its timeline has diverged."""
    if member is state.view.primary or not state.rows.get(member.name) or member.receiver == "streaming":
        return []
    timelines = f"{member.name} on {member.timeline or 'an unknown one'}, the primary on {state.view.timeline}"
    return [f"former primary cannot rejoin: timelines diverged ({timelines})"]


def has_no_diverged_rows() -> ComplaintMatcher[RejoinState]:
    """Return a matcher that requires the former primary's diverged rows to be gone from every member.

    It raises Unknown if it finds none but a member did not respond.
    """

    def complaints(state: RejoinState) -> list[str]:
        unresponsive = [name for name, count in state.rows.items() if count is None]
        problems = _describe_diverged_rows(state)
        if not problems and (unresponsive or not state.rows):
            raise Unknown(f"the rows on {', '.join(unresponsive) or 'the members'} could not be read")
        return problems

    return without_complaints("none of the rows that were written only to the former primary", complaints)


def require_rejoin(world: World, within: float) -> None:
    """Wait for the fault to end. Raise Broken unless the former primary rejoins in time without its diverged rows."""
    world.incident.await_end()
    matcher = has_rejoined(world.installation.database.entry.min_pods - 1)
    reason = "The former primary has not rejoined as a replica"
    world.eventually(lambda deadline: read_rejoin_state(world, deadline), matcher, within, reason)


def has_one_primary(name: str) -> ComplaintMatcher[ClusterView]:
    """Return a matcher that requires `name` to be the only primary. It raises Unknown if a member did not respond."""

    def complaints(view: ClusterView) -> list[str]:
        unresponsive = [member.name for member in view.members if member.in_recovery is None]
        accepting = [member.name for member in view.members if member.in_recovery is False]
        labelled = [member.name for member in view.members if member.label == view.primary_label]
        problems = _check_only_primary(name, accepting, "accepts writes")
        if any(member.label for member in view.members):
            problems += _check_only_primary(name, labelled, "has the primary's label")
        if view.recorded_primary != name:
            problems.append(f"the leader record names {view.recorded_primary or 'nobody'} instead of {name}")
        if unresponsive and not problems:
            raise Unknown(f"the role of {', '.join(unresponsive)} could not be read")
        return problems

    return without_complaints(f"{name} is the only primary", complaints)


def _check_only_primary(primary: str, members: Sequence[str], trait: str) -> list[str]:
    """Return messages unless `members`, which have a trait such as "accepts writes", are exactly the primary."""
    problems = [f"{member} {trait}, too" for member in members if member != primary]
    if primary not in members:
        problems.append(f"{primary} no longer {trait}")
    return problems


def require_no_second_primary(database: Postgres, seconds: float) -> None:
    """Poll the database for `seconds`, and raise Broken if a second member ever acts as the primary."""
    primary = database.view(Deadline(MEMBER_QUERY_TIMEOUT_S)).primary
    if primary is None:
        raise Unknown("the database has no primary, so holdfast cannot check for a second one")
    throughout(
        database.view, has_one_primary(primary.name), seconds, "A second primary has appeared", every=_POLL_INTERVAL_S
    )
