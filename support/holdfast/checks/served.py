"""Checks of the traffic during a fault or change: errors, latency, refusals, and pods in service."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import inf

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.checks import sample
from holdfast.checks.autoscaler.latency import read_latency
from holdfast.checks.autoscaler.peak_record import LoadPeak
from holdfast.checks.web.causes import causes_of_errors
from holdfast.checks.workloads import fault_window, rollout
from holdfast.checks.workloads.replacement import Deletion, Taken, await_full_number
from holdfast.failover.failover import Failover
from holdfast.profiles.stores import CACHE
from holdfast.scenario.incident import Incident
from holdfast.scenario.judging.outages import longest_gaps
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import INSTANCES, Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt, Journal
from holdfast.verdicts.downtime import in_words
from holdfast.verdicts.gaps import Unserved
from holdfast.verdicts.own_load import REMEDY, has_certain_failure, latency_at_lowest_rate, own_failures
from holdfast.verdicts.verdict import describe_own_failures, service

# Requests without which nothing is said.
_FOR_A_MEDIAN = 20
_DURING_GROWTH = 1000  # a tenth of a percent of them is one
_SLACK_S = 0.5  # seconds by which the observer may see an answer later than the promise counts it
_UNAVAILABLE = 503
_SHOWN = 3  # different answers that show the pattern
USUAL_PERCENT = 1.0  # of failures, for a step that names none: a later one may judge the same sample
SERVED = "served"  # in place of a group's name: every request that succeeded
_KNOWN_PERCENTILE = 95  # the only one that the observer computes itself


@dataclass(frozen=True, slots=True)
class Served:
    """Statistics of the requests since a fault or change. Times are in seconds."""

    requests: int
    failed: int
    told: Sequence[str]  # the errors of the failed requests
    p95: float  # of the successes' latency
    needed: int  # with fewer requests, the result is inconclusive
    causes: Sequence[str] = ()  # what was wrong meanwhile
    hidden: Sequence[str] = ()  # what breaks the promise although a retry on another pod has hidden it
    gap: float = 0.0  # the upper bound of the longest time without a success, on the worst endpoint
    pause: float = 0.0  # the longest time without a request
    waited: Sequence[float] = ()  # the sorted latencies of the successes; empty if only `p95` is known
    groups: Mapping[str, Served] = field(default_factory=dict)  # the statistics of each group that is judged alone
    effect: fault_window.FaultWindow | None = None  # the requests while pods came and went
    with_dense: Served | None = None  # including the dense requests, which an error rate leaves out
    unsent: tuple[float, float] = (0.0, 0.0)  # the failures and successes that slow phases have left out
    without_own: Served | None = None  # without the failures that came and went with the observer's rate, if any did
    own: Collection[tuple[str, int]] = ()  # probe and sequence number of those failures
    when_spared: float = inf  # the usual latency at the lowest rate, if trouble returned when the observer sped up
    unserved: Mapping[str, Unserved] = field(default_factory=dict)  # both bounds of `gap`, by endpoint
    # Counts the same requests again, for when writes have turned out to be lost.
    recount: Callable[[], Served] | None = field(default=None, compare=False, repr=False)

    @property
    def everybody(self) -> Served:
        """The statistics of all requests, including the dense ones."""
        return self.with_dense or self

    @property
    def percent_failed(self) -> float:
        """The error rate as it would have been without slow phases."""
        return 100 * (self.failed + self.unsent[0]) / max(1.0, self.requests + sum(self.unsent))

    def within(self, percent: float) -> float:
        """Return this percentile of the successes' latency. Raise Unknown if it was not measured."""
        if self.waited:
            return self.waited[min(len(self.waited) - 1, int(len(self.waited) * percent / 100))]
        if percent != _KNOWN_PERCENTILE:
            raise Unknown(f"the time is known in which {_KNOWN_PERCENTILE} % were served, not {percent:g} %")
        return self.p95

    def __str__(self) -> str:
        return f"{self.failed} of {self.requests} failed, 95 % within {self.p95:.2f} s"


def served(world: World, *, only_none_failed: bool = False, percent: float = USUAL_PERCENT) -> Served:
    """Stop the traffic and return its statistics. Raise Unknown if the observer did not keep its schedule.

    The sample is made large enough to judge an error rate of `percent`. With `only_none_failed`, the caller computes no
    error rate, so dense requests count towards the sample too.
    """
    statistics = world.things.find(Served)
    if statistics is None:
        statistics = _collect(world, percent, dense_count=only_none_failed)
        world.things.put(statistics)  # the traffic has stopped, so later steps judge the same requests
    if statistics.recount and world.traffic.step_results.lost_writes:
        return statistics.recount()
    return statistics


def _collect(world: World, percent: float, *, dense_count: bool) -> Served:
    """Collect the sample that suits the scenario: that of a load spike, of a fault, or of replaced pods."""
    if world.things.find(LoadPeak):
        return _during_growth(world)
    incident = world.find_incident(Incident)
    if incident and (world.things.find(Taken) is None or incident.traffic.running_probes.stopped):
        return _during(incident)
    return _since_taken(world, world.things.get(Taken), percent, dense_count=dense_count)


def _during_growth(world: World) -> Served:
    seen = read_latency(world)
    told = [str(one) for one in seen.failures[:_SHOWN]]
    # A proxy that retries on the next pod hides it until all are busy.
    hidden = [f"{name} was an endpoint before its port was open" for name in seen.absent]
    return Served(seen.requests, len(seen.failures), told, seen.p95, _DURING_GROWTH, seen.troubles, hidden)


def _during(incident: Incident) -> Served:
    """Count from the fault until some seconds after its end, or until an earlier verdict stopped the traffic."""
    traffic = incident.traffic
    needed = traffic.specification.min_requests_since_fault
    if not traffic.running_probes.stopped:
        incident.await_end()
        if traffic.specification.continues_after_verdict:
            sample.await_requests(incident.world, Taken(incident.fault, needed), dense_count=False)
    journal = traffic.stop()
    attempts = _of_groups(traffic, journal) or journal.attempts(traffic.leading)
    if journal.interrupted:
        raise Unknown(f"the customers were interrupted: {journal.end_reason}")
    causes: Sequence[str] = ()
    if isinstance(incident, Failover) and incident.noun == CACHE:
        causes = taken_out(incident).complaints()
    steady = [attempt for attempt in attempts if attempt.extra != "dense"]

    def count() -> Served:
        statistics = statistics_of(traffic, steady, incident.fault, needed, causes)
        with_dense = statistics_of(traffic, attempts, incident.fault, needed, causes)
        return replace(with_gaps(statistics, traffic, incident.fault), with_dense=with_dense, recount=count)

    return count()


def _since_taken(world: World, taken: Taken, percent: float, *, dense_count: bool) -> Served:
    """Count from the first pod's deletion until the last one is replaced and enough requests were made."""
    traffic = world.traffic
    deletion = world.things.find(Deletion)
    if deletion:
        await_full_number(world, deletion.part)
    fault_ended = fault_window.await_end(world) if taken.by_fault and not rollout.is_stuck(world) else inf
    is_release = bool(rollout.open_releases(world))
    already_broken = False

    def is_release_broken() -> bool:
        """Return whether the last step, which allows no failure, has its verdict on a release."""
        nonlocal already_broken
        if dense_count and is_release and not already_broken:
            already_broken = has_certain_failure(traffic.run.read(), taken.since)
        return already_broken

    rollback = None
    if traffic.run.journal.is_slow:  # its sample may take longer than a release may last
        rollback = fault_window.roll_back(world, dense=not is_release_broken())
    if not is_release_broken():
        sample.await_requests(world, taken, dense_count=dense_count, unless=is_release_broken)
    if already_broken:
        taken = replace(taken, needed=0)
        traffic.lower_rate()
    if rollback is None:
        rollback = fault_window.roll_back(world, dense=not already_broken)
    if taken.by_fault:
        sample.enlarge(world, taken, percent)
    journal = traffic.stop()
    attempts = _of_groups(traffic, journal) or journal.attempts()
    pause = sample.longest_pause(traffic)
    steady = [attempt for attempt in attempts if attempt.extra != "dense"]
    failures = [attempt for attempt in attempts if attempt.start >= taken.since and not attempt.ok]
    errors = {f"status {attempt.status}: {attempt.error}" for attempt in failures}
    failed_at = [traffic.run.to_suite_time(attempt.end) for attempt in failures]
    causes = [*causes_of_errors(world, errors, failed_at), *fault_window.of_rollback(attempts, rollback)]
    effect = None
    if taken.by_fault:
        effect = fault_window.count(traffic, attempts, taken.since, min(fault_ended, rollback))

    def count() -> Served:
        statistics = statistics_of(traffic, steady, taken.since, taken.needed, causes, pause)
        with_dense = None
        if taken.by_fault and len(steady) < len(attempts):
            with_dense = statistics_of(traffic, attempts, taken.since, taken.needed, causes, pause)
        return replace(with_gaps(statistics, traffic, taken.since), effect=effect, with_dense=with_dense, recount=count)

    return count()


def _of_groups(traffic: Traffic, journal: Journal) -> list[Attempt]:
    """Return the attempts of every group of customers, as the clients saw them."""
    attempts: list[Attempt] = []
    for probe in traffic.specification.groups:
        attempts.extend(traffic.noticed(attempt) for attempt in journal.attempts(probe))
    return attempts


def statistics_of(
    traffic: Traffic,
    attempts: Sequence[Attempt],
    since: float,
    needed: int,
    causes: Sequence[str],
    pause: float = 0.0,
) -> Served:
    """Compute the statistics of the attempts since a moment, in total and for each group of customers."""
    journal = traffic.run.journal
    load_failures = own_failures(journal, since)  # these came and went with the observer's rate
    slow_phases = [phase for phase in journal.slow_phases if phase.start >= since]

    def count(selected: Sequence[Attempt], min_requests: int) -> Served:
        until = max((attempt.start for attempt in selected), default=since)
        totals = service([traffic.in_the_end(attempt) for attempt in selected], since, until)
        return Served(
            requests=totals.attempts,
            failed=totals.failed,
            told=[f"{times} x {error}" for error, times in Counter(totals.errors).most_common()],
            p95=totals.p95,
            needed=min_requests,
            causes=[*causes, *traffic.explain(totals.errors)],
            pause=pause,
            waited=totals.waited,
            unsent=(totals.failed_unsent, totals.served_unsent),
        )

    def count_with_load_effects(selected: Sequence[Attempt], min_requests: int) -> Served:
        unaffected = [attempt for attempt in selected if (attempt.probe, attempt.seq) not in load_failures]
        without_own = count(unaffected, 0) if len(unaffected) < len(selected) else None
        return replace(
            count(selected, min_requests),
            without_own=without_own,
            own=load_failures,
            when_spared=latency_at_lowest_rate(selected, slow_phases),
        )

    group_by_probe = traffic.specification.groups
    group_names = sorted(set(group_by_probe.values()))
    groups = {}
    for name in group_names:
        group_attempts = [attempt for attempt in attempts if group_by_probe.get(attempt.probe) == name]
        groups[name] = count_with_load_effects(group_attempts, needed // len(group_names))
    return replace(count_with_load_effects(attempts, needed), groups=groups)


def with_gaps(seen: Served, traffic: Traffic, since: float) -> Served:
    """Add each endpoint's longest time without a success, and have the report count its gaps from `since` too."""
    gaps = longest_gaps(traffic, since)
    traffic.step_results.gaps_judged_since = since
    gaps_by_title = {traffic.all_titles.get(probe, probe): gap for probe, gap in gaps.items()}
    without_own = seen.without_own
    if without_own:
        without_own = replace(without_own, unserved=longest_gaps(traffic, since, seen.own))
    longest = max((gap.upper for gap in gaps.values()), default=inf)
    return replace(seen, gap=longest, unserved=gaps_by_title, without_own=without_own)


def turned_away_at_most(percent: float) -> ComplaintMatcher[Served]:
    """Matches when at most `percent` of the requests failed. Raises Unknown when there were too few."""

    def complaints(seen: Served) -> list[str]:
        found, counted = list(seen.hidden), seen if percent else seen.everybody
        _demand_enough(counted)
        if counted.percent_failed > percent:
            if (others := counted.without_own) and others.percent_failed <= percent and not found:
                raise Unknown(describe_own_failures(counted.failed - others.failed))
            share = f", {counted.percent_failed:.1f} % at the full rate" if counted.unsent[0] and percent else ""
            told = " | ".join(counted.told)
            found = [f"{counted.failed} of {counted.requests} requests failed{share}: {told}", *found]
        return [*counted.causes, *found] if found else []

    return _proved(f"at most {percent:g} % of the requests failed", _of_each_group(complaints))


def _proved(promise: str, judge: Callable[[Served], list[str]]) -> ComplaintMatcher[Served]:
    """A failure counts however few requests met the fault; the absence of one does not."""

    def complaints(seen: Served) -> list[str]:
        found = judge(seen)
        if seen.effect and not found:
            seen.effect.demand_enough()
        return found

    return without_complaints(promise, complaints)


def _of_each_group(judge: Callable[[Served], list[str]], whose: str = SERVED) -> Callable[[Served], list[str]]:
    """What speaks against each group of customers, or against this one: none may hide behind another."""

    def complaints(seen: Served) -> list[str]:
        if whose not in (SERVED, *seen.groups):
            raise Unknown(f"there are no {whose} customers in this scenario")
        chosen = {name: one for name, one in seen.groups.items() if whose in (SERVED, name)}
        return [f"{name} customers: {text}" for name, one in chosen.items() for text in judge(one)]

    return lambda seen: complaints(seen) if seen.groups or whose != SERVED else judge(seen)


def were_served_within(share: float, seconds: float, whose: str = SERVED) -> ComplaintMatcher[Served]:
    """Matches when `share` percent of the successes came in time.

    `whose`: the group that is meant; SERVED stands for all groups, each judged alone.
    """

    def complaints(seen: Served) -> list[str]:
        _demand_enough(seen)
        took = seen.within(share)
        if took > seconds >= seen.when_spared:
            raise Unknown(f"answers were late while holdfast asked fast, and quick when it slowed down: {REMEDY}")
        late = sum(one > seconds for one in seen.waited)
        slow = [f"{late} of {len(seen.waited)} requests took longer than {seconds * 1000:g} ms"] if late else []
        return [] if took <= seconds else [*seen.causes, *slow, f"{share:g} % of the requests took up to {took:.2f} s"]

    return _proved(f"{share:g} % within {seconds:g} s", _of_each_group(complaints, whose))


def were_never_all_refused_for(seconds: float) -> ComplaintMatcher[Served]:
    """Matches when no gap between successes exceeds `seconds`. Raises Unknown when its bounds do not decide."""

    def complaints(seen: Served) -> list[str]:
        _demand_enough(seen)
        if seen.gap <= seconds:
            return []
        if (others := seen.without_own) and all(one.lower - seen.pause <= seconds for one in others.unserved.values()):
            raise Unknown(describe_own_failures(seen.failed - others.failed))
        ways, several = seen.unserved or {"": Unserved(seen.gap, seen.gap, 0, 0)}, len(seen.unserved) > 1
        told = {
            f"{way + ': ' if several else ''}no request succeeded for {in_words(one.lower, one.upper)}": one
            for way, one in ways.items()
            if one.upper > seconds
        }
        if broken := [text for text, one in told.items() if one.lower - seen.pause > seconds]:
            return broken
        doubt = f"promised {seconds:g} s, and none was sent for {seen.pause:.2f} s"
        raise Unknown(f"{'; '.join(told)}, {doubt}: run it again, or ask at a higher rate")

    return _proved(f"a successful request at least every {seconds:g} s", complaints)


def _demand_enough(seen: Served) -> None:
    if seen.requests + seen.unsent[0] < seen.needed:
        raise Unknown(f"only {seen.requests} of {seen.needed} requests were made")


@dataclass(frozen=True, slots=True)
class Waits:
    """Median latency in seconds: without a lasting fault, and during it."""

    before: float
    meanwhile: float
    turned_away: str = ""  # how many requests failed meanwhile, when so many that the median says little

    def __str__(self) -> str:
        return f"{self.before * 1000:.0f} ms without the fault, {self.meanwhile * 1000:.0f} ms meanwhile"


def waits(incident: Incident) -> Waits:
    """Return the median latency with and without the fault. Raise Unknown if there were too few requests."""
    incident.await_end()
    journal = incident.traffic.stop()
    ends = incident.in_effect + incident.injection.fault.seconds
    attempts = journal.attempts(incident.traffic.leading)
    before = service(attempts, journal.steady_since, incident.fault)
    meanwhile = service(attempts, incident.in_effect, ends)
    if (
        min(before.attempts - before.failed, meanwhile.attempts)
        < incident.traffic.specification.min_requests_since_fault
    ):
        raise Unknown(f"too few customers came: {before.attempts} before, {meanwhile.attempts} meanwhile")
    # Before the fault holdfast raises the rate and checks the cluster, which can itself make answers slow.
    after = service(attempts, ends, inf)
    usual = min(before.p50, after.p50) if after.attempts - after.failed >= _FOR_A_MEDIAN else before.p50
    if meanwhile.failed * 2 < meanwhile.attempts:  # the median of the successes then stands for most requests
        return Waits(usual, meanwhile.p50)
    failures = f"{meanwhile.failed} of {meanwhile.attempts} customers got nothing: {next(iter(meanwhile.errors))}"
    return Waits(usual, meanwhile.p50, failures)


def grew_by(least: float, most: float) -> ComplaintMatcher[Waits]:
    def complaints(seen: Waits) -> list[str]:
        if seen.turned_away:
            return [seen.turned_away]
        return [] if least <= seen.meanwhile - seen.before <= most else [str(seen)]

    return without_complaints(f"{least:g} to {most:g} s longer", complaints)


@dataclass(frozen=True, slots=True)
class Refusals:
    """The writes that were not confirmed, with their responses."""

    attempts: Sequence[Attempt]

    def __str__(self) -> str:
        return f"{len(self.attempts)} writes not confirmed"


def refusals(incident: Incident) -> Refusals:
    """Every write from the fault on that was not confirmed. Raises Unknown when there was none: nothing was broken."""
    traffic = incident.traffic
    traffic.stop_all()
    attempts = traffic.attempts(traffic.leading, INSTANCES)
    found = [one for one in attempts if not one.ok and one.end >= incident.fault]
    if not found:
        raise Unknown("every write was confirmed: no refusal could be judged")
    return Refusals(found)


def are_clear(limit: float) -> ComplaintMatcher[Refusals]:
    def complaints(seen: Refusals) -> list[str]:
        answered = [one for one in seen.attempts if one.status]
        silent = [one for one in seen.attempts if not one.status]
        late = [one.seconds for one in answered if one.seconds > limit + _SLACK_S]
        unclear = [f"{one.status} {one.error}" for one in answered if not _clear(one)]
        found = [f"{len(silent)} customers got no answer: {silent[0].error}"] if silent else []
        found += [f"{len(late)} customers waited for up to {max(late):.1f} s"] if late else []
        shown = "; ".join(sorted(set(unclear))[:_SHOWN])
        return found + ([f"{len(unclear)} customers were refused without a reason: {shown}"] if unclear else [])

    return without_complaints(f"every refusal with its reason within {limit:g} s", complaints)


def _clear(attempt: Attempt) -> bool:
    return attempt.status == _UNAVAILABLE and '"error"' in attempt.error and '"reason"' in attempt.error


@dataclass(frozen=True, slots=True)
class OutOfService:
    """Pods of the application that did not receive requests all the time."""

    names: Sequence[str]
    of: int

    def complaints(self) -> list[str]:
        if not self.names:
            return []
        if len(self.names) == self.of:
            return ["all pods taken out of service while the cache was away"]
        return [f"{len(self.names)} of {self.of} pods taken out of service while the cache was away"]


def taken_out(incident: Incident) -> OutOfService:
    """Pods that are gone, not ready, or ready since another moment than before the fault."""
    before, now = _before_and_now(incident, incident.system.application)
    return OutOfService([pod.name for pod in before if _since(now, pod) != pod.ready_since], len(before))


def _since(now: dict[str, Pod], pod: Pod) -> str:
    return now[pod.uid].ready_since if pod.uid in now else "gone"


def never_taken_out() -> ComplaintMatcher[OutOfService]:
    """Matches when every pod was in service all the time; no pod at all proves nothing."""

    def complaints(seen: OutOfService) -> list[str]:
        return seen.complaints() if seen.of else ["there was no pod in service before the fault"]

    return without_complaints("every pod in service all the time", complaints)


@dataclass(frozen=True, slots=True)
class PodIdentities:
    """How many pods there were before the fault, and those that were restarted or replaced."""

    number: int
    changed: Sequence[str]


def lives(incident: Incident, part: str) -> PodIdentities:
    before, now = _before_and_now(incident, part)
    return PodIdentities(
        len(before), [pod.name for pod in before if pod.uid not in now or now[pod.uid].restarts != pod.restarts]
    )


def _before_and_now(incident: Incident, part: str) -> tuple[Sequence[Pod], dict[str, Pod]]:
    now = {pod.uid: pod for pod in incident.system.parts.pods(part)}
    return incident.instances.get(part, ()), now


def are_the_same() -> ComplaintMatcher[PodIdentities]:
    def complaints(seen: PodIdentities) -> list[str]:
        if not seen.number:
            raise Unknown("no instance was there before the fault")
        return [f"{name} was restarted or replaced" for name in seen.changed]

    return without_complaints("no pod restarted or replaced", complaints)
