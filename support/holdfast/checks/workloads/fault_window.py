"""The window in which a lost pod or a rollout can fail requests, and whether enough requests fell into it.

It lasts until the last old pod is gone and every proxy can know it. A release may be over in two seconds, and the
requests of the minute after it say nothing about it.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise
from math import inf

from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.checks.workloads import rollout
from holdfast.facts.attach import attach_table
from holdfast.scenario.incident import wait_until
from holdfast.scenario.platform.workloads import all_pods
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import downtime
from holdfast.verdicts.evidence import failure_rate_range
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.scenario.injection.injector import injector

_PROXY_UPDATE_S = 2.0  # seconds until proxies have dropped a pod that is gone: kube-proxy takes up to 1, Traefik 2
_ROLLOUT_TIMEOUT_S = 300.0  # seconds for a rollout and the grace periods of its pods: the longest that is promised
_MAX_PAUSE_S = 0.25  # a gap between requests in which an outage can pass unseen
_MAX_UNOBSERVED_SHARE = 0.01  # of the time, as for the whole observation


@dataclass(frozen=True, slots=True)
class FaultWindow:
    """The requests that began while a fault was in effect."""

    requests: int
    seconds: float
    unobserved_s: float  # seconds of it that lay in pauses long enough to hide an outage
    needed: int
    throttled: Sequence[str] = ()  # what a rate limit has done, with its remedy

    def require_enough_requests(self) -> None:
        """Raise Unknown if the requests were too few, or too far apart, to detect an outage."""
        when = f"in the {self.seconds:.1f} s in which the fault was in effect"
        remedy = "run it again on a host that is less busy, with a lower HOLDFAST_PATIENCE if that is set"
        remedy = next(iter(self.throttled), remedy)
        if self.requests < self.needed:
            raise Unknown(f"only {self.requests} of {self.needed} requests were made {when}: {remedy}")
        if self.unobserved_s > _MAX_UNOBSERVED_SHARE * self.seconds:
            raise Unknown(f"the observer made no request for {self.unobserved_s:.2f} s {when}: {remedy}")


def measure_window(traffic: Traffic, attempts: Sequence[Attempt], since: float, until: float) -> FaultWindow:
    """Count the attempts that began between `since` and `until` (or the last attempt), and attach the figures."""
    all_starts = [attempt.start for attempt in attempts]
    until = min(until, max([since, *all_starts]))
    starts = sorted(start for start in all_starts if since <= start <= until)
    pauses = [later - earlier for earlier, later in pairwise([since, *starts, until])]
    probe_names = {attempt.probe for attempt in attempts}
    rates = [rate for name, rate in traffic.run.journal.lowest_rates.items() if name in probe_names]
    planned_pause = 1 / max(rates, default=inf)
    unobserved_s = sum(pause for pause in pauses if pause > planned_pause + _MAX_PAUSE_S)
    needed = traffic.specification.min_requests_during_fault
    rows = [
        ("in effect for", f"{until - since:.1f} s"),
        ("requests meanwhile", f"{len(starts)}, of {needed} that are needed"),
        ("longest pause between two", f"{max(pauses) * 1000:.0f} ms"),
    ]
    if steady := [attempt for attempt in attempts if not attempt.extra and since <= attempt.start <= until]:
        rows.append(("steady requests that failed meanwhile", _describe_failure_rate(steady)))
    attach_table("While the fault was in effect", ["figure", "value"], rows)
    return FaultWindow(len(starts), until - since, unobserved_s, needed, traffic.rate_limit())


def _describe_failure_rate(attempts: Sequence[Attempt]) -> str:
    failed = sum(not attempt.ok for attempt in attempts)
    lowest, highest = failure_rate_range(failed, len(attempts))
    return (
        f"{failed} of {len(attempts)}, or {100 * failed / len(attempts):.1f} % "
        f"({100 * lowest:.1f} to {100 * highest:.1f} % with 95 % confidence)"
    )


def await_end(world: World) -> float:
    """Wait until all rollouts are complete and the old pods are gone. Return that time on the observer's clock.

    Raise Unknown on timeout.
    """

    def unfinished(_: Deadline) -> list[str]:
        leaving = [f"{pod.name} is terminating" for pod in all_pods(world.installation) if pod.leaving]
        return [*rollout.unfinished_rollouts(world), *leaving]

    over: ComplaintMatcher[list[str]] = without_complaints("no rollout under way and no pod terminating", list)
    try:
        world.eventually(
            unfinished, over, _ROLLOUT_TIMEOUT_S, "A rollout or pod shutdown did not finish in time", must_take_it=True
        )
    except Broken as broken:
        raise Unknown(explanation_of(broken)) from broken
    wait_until(world, SYSTEM_CLOCK.now() + _PROXY_UPDATE_S, "The wait for proxies to drop the old pods timed out")
    world.traffic.lower_rate()
    return world.traffic.run.mark("over")


def roll_back(world: World, *, dense: bool = True) -> float:
    """Roll a website's releases back under traffic, since a rollback is a rollout like any other.

    Return its start time on the observer's clock, or infinity if there is nothing to roll back. With `dense`, the
    request rate is raised during the rollback.
    """
    releases = rollout.open_releases(world) if world.installation.is_website else []
    if not releases or world.traffic.running_probes.stopped:
        return inf
    begun = world.traffic.run.mark("rollback")
    for injection in releases:
        if dense and not rollout.is_stuck(world):  # if it is stuck, the old pods are still there
            world.traffic.raise_rate_for_fault()
        injector(world).end(injection)
        await_end(world)
    return begun


def describe_rollback_failures(attempts: Sequence[Attempt], since: float) -> list[str]:
    """Return a message if requests failed during holdfast's own rollback, which began at `since`."""
    later = [attempt for attempt in attempts if attempt.start >= since]
    failed = sum(not attempt.ok for attempt in later)
    if not failed:
        return []
    downtime_s = downtime(later, since).lower
    return [f"{failed} requests failed within {downtime_s:.1f} s while holdfast itself rolled the release back"]
