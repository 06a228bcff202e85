"""Checks that a member which is cut off from its peers stops confirming writes to a client that still reaches it."""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.english import the
from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.base.expect import expect
from holdfast.base.explanation import Complaint
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.facts.attach import attach_table
from holdfast.facts.caveats import attach_caveat
from holdfast.observer.writer_limits import limit_writers
from holdfast.profiles.stores import member_of
from holdfast.scenario.guards.safety import require_test_data_allowed
from holdfast.scenario.incident import Incident, incident_of, wait_until
from holdfast.scenario.judging.blame import attribute_to, record_causes
from holdfast.scenario.platform.store_abilities import WritesToMember
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World
from holdfast.stores.common.base_store import find_any_store
from holdfast.stores.common.connections import connections_for_further_writer
from holdfast.stores.common.failover import Failover
from holdfast.stores.common.store import store_of
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import Moment

_MIN_WRITES = 10  # this many must be confirmed before the fault, and attempted after the limit
_PROBE_CRASHED = "defect of the observer"  # begins the error of an attempt whose probe has raised an exception
_WATCH_AFTER_LIMIT_S = 5.0


@dataclass(frozen=True, slots=True)
class MemberWriter:
    """The writer that runs on one member's node and stays connected to that member."""

    probe: str
    member_name: str  # usually the primary, if the store has one
    causes: Sequence[Complaint]  # the settings that would let the member confirm writes alone


def member_writer_of(world: World) -> MemberWriter:
    """Return the writer that an earlier step has connected to one member."""
    return world.things.get(MemberWriter)


@dataclass(frozen=True, slots=True)
class IsolatedWrites:
    """The writes sent to a member while it was cut off, which began at the moment `partition_start`."""

    attempts: Sequence[Attempt]
    partition_start: Moment
    causes: Sequence[Complaint]
    role: str = "primary"  # what messages call the member

    @property
    def confirmed(self) -> list[Attempt]:
        """The writes that the isolated member confirmed."""
        return [write for write in self.attempts if write.ok]

    @property
    def last(self) -> Attempt | None:
        """The write that was confirmed last, if any was."""
        return max(self.confirmed, key=lambda write: write.end, default=None)

    def __str__(self) -> str:
        text = f"{len(self.confirmed)} of {len(self.attempts)} writes confirmed"
        if self.last:
            text += f", the last {self.last.end - self.partition_start.earliest:.1f} s after the partition began"
        return text


def connect_writer_to_primary(world: World, noun: str) -> None:
    """Start a writer on the primary's node that reuses its connections for as long as they work, as a pool does."""
    _start_connected_writer(world, noun, store_of(world.installation, noun).leading_pod())


def connect_writer_to_member(world: World, noun: str) -> None:
    """Start a writer that stays connected to the member which a later single-member fault will target."""
    _start_connected_writer(world, noun, find_any_store(world.installation, noun).member_to_lose())


def _start_connected_writer(world: World, noun: str, pod: Pod) -> None:
    """Start a writer with a persistent connection to this pod, and wait for its first confirmed writes."""
    store = find_any_store(world.installation, noun)
    traffic = world.traffic
    if not isinstance(store, WritesToMember):
        raise Skipped(f"holdfast has no writer that keeps its connection to {the(store.name)}")
    require_test_data_allowed(store)
    with limit_writers(connections=connections_for_further_writer(store)):
        probe = store.write_beside(traffic, pod)
    traffic.running_probes.extra_runs[-1].wait_confirmed(_MIN_WRITES, probe, world.suite.limits.warm_up)
    world.things.put(MemberWriter(probe, pod.name, attribute_to(store.name, store.isolated_write_risks(pod))))


def require_confirmations_stop(world: World, noun: str, limit: float) -> None:
    """Raise Broken if a member that is cut off from its peers still confirms writes after `limit` seconds.

    The writes come from a test client on the member's own node, which can still reach it.
    """
    incident = incident_of(world)
    writer = member_writer_of(world)
    _require_member_was_hit(incident, writer, noun)
    attempts = _collect_writes_during_partition(world, incident, writer, limit)

    role = "primary" if incident.primary and incident.primary.name == writer.member_name else "member"
    partition_start = Moment(incident.fault_started_at, incident.injected_at)
    writes = IsolatedWrites(attempts, partition_start, record_causes(world, writer.causes), role)
    _attach_write_summary(writer, writes, limit)

    last = writes.last
    seconds = f"{last.end - incident.fault_started_at:.1f}" if last else "0"
    member = f"The {member_of(noun)} that was cut off"
    expect(
        writes,
        stop_confirming_within(limit),
        f"{member} still confirmed data {seconds} s later (the limit is {limit:g} s)",
    )
    if last and writer.probe not in incident.traffic.writers:  # otherwise the ledger checks those writes
        attach_caveat(
            f"{member} confirmed {len(writes.confirmed)} more writes, the last after {seconds} s. "
            "They are lost if another member has taken over."
        )


def _require_member_was_hit(incident: Incident, writer: MemberWriter, noun: str) -> None:
    """Raise Unknown unless the fault hit exactly the member that the writer is connected to."""
    hit_pods = [pod.name for pod in incident.affected_pods]
    if not hit_pods and incident.primary:
        hit_pods = [incident.primary.name]
    if hit_pods != [writer.member_name] or (isinstance(incident, Failover) and incident.noun != noun):
        raise Unknown(
            f"the fault hit {', '.join(hit_pods) or 'no pod'}, but the writer is connected to {writer.member_name}"
        )


def _collect_writes_during_partition(
    world: World, incident: Incident, writer: MemberWriter, limit: float
) -> list[Attempt]:
    """Return the writes that `writer` sent to the isolated member during the network partition.

    First wait until the partition has lasted over `limit` seconds, and enough writes were attempted after that.
    """
    traffic = incident.traffic
    watch_seconds = limit + _WATCH_AFTER_LIMIT_S
    cut_ends = min(incident.ended_early_at, incident.fault_started_at + incident.injection.fault.seconds)
    if cut_ends < incident.injected_at + watch_seconds:
        raise Unknown(
            f"this check needs a network partition of more than {watch_seconds:g} s: "
            "lengthen the fault, and make this the first Then step"
        )
    wait_until(
        world,
        traffic.run.to_suite_time(incident.injected_at + watch_seconds),
        "The network partition has not lasted long enough",
    )

    def writes_during_cut() -> list[Attempt]:
        writes = traffic.attempts(writer.probe)
        return [write for write in writes if incident.injected_at <= write.start and write.end < cut_ends]

    def too_few(writes: Sequence[Attempt]) -> list[str]:
        finished = sum(write.start > incident.injected_at + limit for write in writes)
        return [] if finished >= _MIN_WRITES else [f"only {finished} writes have finished"]

    enough = without_complaints(f"results for {_MIN_WRITES} writes that started after the time limit", too_few)
    seconds_left = incident.seconds_left(cut_ends - incident.fault_started_at)
    with contextlib.suppress(Broken):  # each attempt may hang for seconds; the verdict reports if there are too few
        world.eventually(lambda _: writes_during_cut(), enough, seconds_left, "Too few writes were attempted")
    return writes_during_cut()


def _attach_write_summary(writer: MemberWriter, writes: IsolatedWrites, limit: float) -> None:
    """Attach a table with the isolated member's confirmed writes and its most frequent error to the report."""
    rows = [(writer.member_name, str(writes))]
    errors = Counter(write.error for write in _writes_started_after(limit, writes) if write.error)
    for error, _ in errors.most_common(1):
        rows.append(("most frequent error after the limit", error))
    attach_table(f"Writes to the isolated {writes.role}", ["figure", "value"], rows)


def _writes_started_after(limit: float, writes: IsolatedWrites) -> list[Attempt]:
    """Return the writes that certainly began more than `limit` seconds after the network partition did."""
    return [write for write in writes.attempts if write.start > writes.partition_start.latest + limit]


def stop_confirming_within(limit: float) -> ComplaintMatcher[IsolatedWrites]:
    """Match if an isolated member stopped confirming writes within `limit` seconds of the network partition.

    The start of the partition is known only within bounds. If the verdict depends on them, it is inconclusive.
    """

    def complaints(writes: IsolatedWrites) -> list[Complaint]:
        member = f"the isolated {writes.role}"
        late_writes = _writes_started_after(limit, writes)
        if any(write.ok for write in late_writes):
            return [*writes.causes, f"{member} keeps confirming writes: {writes}"]
        if writes.last and writes.last.end > writes.partition_start.earliest + limit:
            raise Unknown(f"the last confirmed write is too close to the limit to decide: {writes}")
        for write in late_writes:
            if write.error.startswith(_PROBE_CRASHED):
                raise Unknown(f"the writer connected to {member} failed: {write.error}")
        if len(late_writes) < _MIN_WRITES:
            raise Unknown(
                f"only {len(late_writes)} of the required {_MIN_WRITES} writes were attempted after the limit"
            )
        return []

    return without_complaints(f"no confirmed write later than {limit:g} s after the partition began", complaints)
