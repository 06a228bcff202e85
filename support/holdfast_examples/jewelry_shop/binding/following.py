"""Do the running instances follow a new leader by themselves? Each is asked for a write of its own.

Uses holdfast's internal modules to read the record of a PostgreSQL failover.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast import ComplaintMatcher, Unknown, World, without_complaints
from holdfast.stores.postgres.failover import PostgresFailover
from holdfast_examples.jewelry_shop.binding.customers import INSTANCES, store_of
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of

_FIRST = "SELECT min(at) AS at FROM {table} WHERE ledger_id = %s AND timeline > %s"
_JOBS = """
SELECT worker, min(extract(epoch FROM finished_at - %s::timestamptz))::float AS seconds FROM jobs
WHERE tenant_id = %s AND finished_at >= %s::timestamptz GROUP BY worker
"""


@dataclass(frozen=True, slots=True)
class Follow:
    """One instance of before: whether it is still the same, and when it first wrote through the new leader."""

    name: str
    same_life: bool
    seconds: float | None  # after the new leader's first confirmed write; None: not at all
    told: str = ""  # what the instance said instead


@dataclass(frozen=True, slots=True)
class Followed:
    """All instances of before."""

    follows: Sequence[Follow]

    def __str__(self) -> str:
        return ", ".join(
            f"{one.name} {'never' if one.seconds is None else f'{one.seconds:.1f} s'}" for one in self.follows
        )


def failover_of(world: World) -> PostgresFailover:
    """Return the scenario's failover of the database. Raises Unknown if its fault was another one."""
    return PostgresFailover.of(world)


def read(world: World, story: PostgresFailover) -> Followed:
    """When each instance of the application sold, and each worker finished a job, through the new leader.

    Raises Unknown when the new leader has confirmed nothing at all: then there is nobody to follow.
    """
    system = shop_of(world)
    later = story.taken_over()
    if not later:
        raise Unknown("no member has confirmed a write on a later timeline: there is no new leader to follow")
    now = {pod.name: pod for part in ("application", "background worker") for pod in system.parts.pods(part)}
    jobs = _seconds_of_workers(system, story) if system.own.jobs else {}
    if not system.own.jobs:
        world.remarks.append(f"The background workers were not checked: that {system.profile.lacking('own.jobs')}.")
    follows = []
    parts = ("application", "background worker") if system.own.jobs else ("application",)
    before = {pod.name: pod for part in parts for pod in story.instances[part]}
    for name, pod in before.items():
        same = name in now and (now[name].uid, now[name].restarts) == (pod.uid, pod.restarts)
        if name in story.traffic.running_probes.addressed_pods:
            follows.append(_application(story, name, same, later[0].end, named=system.own.confirmed_by_header))
        else:
            follows.append(Follow(name, same, jobs.get(name), "finished no job"))
    return Followed(follows)


def all_follow_within(limit: float) -> ComplaintMatcher[Followed]:
    """Matches when every instance of before wrote in time and is the same as before."""

    def complaints(followed: Followed) -> list[str]:
        if not followed.follows:
            return ["no instance was there before the fault"]
        silent = [one for one in followed.follows if one.seconds is None]
        found = []
        if silent:
            names = ", ".join(f"{one.name} ({one.told})" for one in silent)
            found.append(f"pods confirm no write although the leader does: {names}")
        found += [
            f"{one.name} wrote {one.seconds:.1f} s after the new leader"
            for one in followed.follows
            if one.seconds is not None and one.seconds > limit
        ]
        return found + [f"{one.name} was restarted" for one in followed.follows if not one.same_life]

    return without_complaints(f"a write by every instance within {limit:g} s, without a restart", complaints)


def _application(story: PostgresFailover, name: str, same: bool, first: float, *, named: bool = True) -> Follow:
    """Where sales do not name their timeline, those count that began after the fault and ended after the takeover."""
    place, number = (
        story.traffic.running_probes.addressed_pods.index(name),
        len(story.traffic.running_probes.addressed_pods),
    )
    own = [one for one in story.traffic.attempts(INSTANCES) if one.seq % number == place]
    own += [one for one in story.traffic.attempts(story.traffic.leading) if one.instance == name]
    before = story.before.timeline
    if named:
        wrote = [one.end for one in own if one.ok and int(one.timeline or "0", 16) > before]
    else:
        wrote = [one.end for one in own if one.ok and one.start >= story.in_effect and one.end >= first]
    told = next((one.error for one in reversed(own) if not one.ok and one.end >= first), "no answer")
    return Follow(name, same, max(0.0, min(wrote) - first) if wrote else None, told)


def _seconds_of_workers(system: Shop, story: PostgresFailover) -> dict[str, float]:
    traffic = story.traffic
    rows = system.truth.ask(
        _FIRST.format(table=system.database.table), [traffic.ledger, f"{story.before.timeline:08X}"]
    )
    if not rows or rows[0]["at"] is None:
        raise Unknown("no direct write is stored on a later timeline")
    first = str(rows[0]["at"])
    jobs = system.truth.ask(_JOBS, [first, store_of(traffic).shop.tenant_id, first])
    return {str(row["worker"]): float(row["seconds"]) for row in jobs}
