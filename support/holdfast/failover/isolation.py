"""A member that is cut off, and a client that still reaches it: how long that one has its writes confirmed."""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Broken, Deadline, Unknown
from holdfast.failover.base import any_store_of
from holdfast.failover.connections import connections_for_further_writer
from holdfast.failover.failover import Failover
from holdfast.failover.store import store_of
from holdfast.observer.writer_limits import limit_writers
from holdfast.profiles.stores import member_of
from holdfast.report.attach import attach_table
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.incident import incident_of, wait_until
from holdfast.scenario.judging.blame import about, blamed
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import Moment

_SHOW_IT_WORKS = 10  # writes before the fault, and tried after the limit
_DEFECT = "defect of the observer"  # how an attempt ends whose probe has raised
_WATCHED_S = 5.0  # seconds beyond the limit


@dataclass(frozen=True, slots=True)
class Beside:
    """The writer on the node of the primary, or of the member that stands in its place where none leads."""

    probe: str
    leader: str
    causes: Sequence[str]  # the settings by which the primary would confirm writes alone


@dataclass(frozen=True, slots=True)
class Confirmations:
    """That writer's attempts while the primary was cut off, which it was at the moment `cut`."""

    attempts: Sequence[Attempt]
    cut: Moment
    causes: Sequence[str]
    whose: str = "leader"

    @property
    def last(self) -> Attempt | None:
        return max((one for one in self.attempts if one.ok), key=lambda one: one.end, default=None)

    def __str__(self) -> str:
        count = sum(one.ok for one in self.attempts)
        last = f", the last {self.last.end - self.cut.after:.1f} s after the cut" if self.last else ""
        return f"{count} of {len(self.attempts)} writes confirmed{last}"


def keep_connection(world: World, noun: str) -> None:
    """Starts a writer on the primary's node that uses its connections for as long as they work, as a pool does."""
    _connect(world, noun, store_of(world.installation, noun).leading_pod())


def keep_connection_to_one(world: World, noun: str) -> None:
    """The same for the member that a fault hits where a sentence names no role."""
    _connect(world, noun, any_store_of(world.installation, noun).member_to_lose())


def _connect(world: World, noun: str, pod: Pod) -> None:
    store, traffic = any_store_of(world.installation, noun), world.traffic
    with limit_writers(connections=connections_for_further_writer(store.connection_limits)):
        probe = store.write_beside(traffic, pod)
    traffic.others[-1].wait_confirmed(_SHOW_IT_WORKS, probe, world.suite.limits.warm_up)
    world.things.put(Beside(probe, pod.name, about(store.name, store.confirms_alone(pod))))


def demand_stopped(world: World, noun: str, limit: float) -> None:
    """Raises Broken when that member confirms a write later than `limit` seconds after it was cut off."""
    incident, beside = incident_of(world), world.things.get(Beside)
    traffic, needed = incident.traffic, limit + _WATCHED_S
    hit = [pod.name for pod in incident.hit or filter(None, [incident.leader])]
    if hit != [beside.leader] or (isinstance(incident, Failover) and incident.noun != noun):
        raise Unknown(f"the fault has hit {', '.join(hit) or 'no pod'}, and the connection leads to {beside.leader}")
    over = min(incident.cut_short, incident.fault + incident.injection.fault.seconds)
    if over < incident.in_effect + needed:
        raise Unknown(f"the cut must last longer than {needed:g} s for this: give it more time, and ask this first")
    wait_until(world, traffic.run.to_suite_time(incident.in_effect + needed), "The cut must last")

    def during(_: Deadline | None = None) -> list[Attempt]:
        return [one for one in traffic.attempts(beside.probe) if incident.in_effect <= one.start and one.end < over]

    def too_few(found: Sequence[Attempt]) -> list[str]:
        ended = sum(one.start > incident.in_effect + limit for one in found)
        return [] if ended >= _SHOW_IT_WORKS else [f"{ended} have ended"]

    with contextlib.suppress(Broken):  # each attempt may hang for seconds; the verdict says when they are too few
        enough = without_complaints("finished writes after the limit", too_few)
        world.eventually(during, enough, incident.left(over - incident.fault), "Writes must be tried")
    attempts = during()
    whose = "leader" if incident.leader and incident.leader.name == beside.leader else "member"
    seen = Confirmations(attempts, Moment(incident.fault, incident.in_effect), blamed(world, beside.causes), whose)
    told = Counter(one.error for one in attempts if one.error and one.start > incident.in_effect + limit)
    rows = [(beside.leader, str(seen)), *(("mostly told after the limit", text) for text, _ in told.most_common(1))]
    attach_table(f"On the side of the cut-off {whose}", ["figure", "value"], rows)
    late = f"{seen.last.end - incident.fault:.1f}" if seen.last else "0"
    reason = f"The {member_of(noun)} that was cut off still confirmed data {late} s later, promised {limit:g} s"
    expect(seen, end_within(limit), reason)
    if seen.last and beside.probe not in traffic.writers:  # else the ledger tells what has become of them
        count, last = sum(one.ok for one in attempts), seen.last.end - incident.fault
        alone = f"The {member_of(noun)} that was cut off confirmed {count} more writes, the last after {last:.1f} s."
        attach_caveat(f"{alone} They are lost if another one has taken over.")


def end_within(limit: float) -> ComplaintMatcher[Confirmations]:
    """Broken only by the lower bound, kept only by the upper one."""

    def complaints(seen: Confirmations) -> list[str]:
        later = [one for one in seen.attempts if one.start > seen.cut.before + limit]
        if any(one.ok for one in later):
            return [*seen.causes, f"the cut-off {seen.whose} goes on confirming writes: {seen}"]
        if seen.last and seen.last.end > seen.cut.after + limit:
            raise Unknown(f"too close to the limit to tell: {seen}")
        if defect := next((one.error for one in later if one.error.startswith(_DEFECT)), ""):
            raise Unknown(f"the writer beside the cut-off {seen.whose} did not work: {defect}")
        if len(later) < _SHOW_IT_WORKS:
            raise Unknown(f"only {len(later)} of {_SHOW_IT_WORKS} writes were tried after the limit")
        return []

    return without_complaints(f"no confirmation later than {limit:g} s after the cut", complaints)
