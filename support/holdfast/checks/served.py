"""Checks of the traffic during a fault or change: errors, latency, refusals, and pods in service."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import ceil, inf

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Complaint, Explanation
from holdfast.checks.workloads import fault_window, rollout
from holdfast.checks.workloads.replacement import Deletion, SampleStart, await_all_replicas
from holdfast.profiles.stores import CACHE
from holdfast.scenario.incident import Incident
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import INSTANCES, Traffic, Writers
from holdfast.scenario.world import AboutTraffic, World
from holdfast.stores.common.failover import Failover
from holdfast.verdicts.attempts import Attempt, Journal
from holdfast.verdicts.downtime import format_downtime
from holdfast.verdicts.evidence import MIN_BASELINE, may_be_chance
from holdfast.verdicts.gaps import SuccessGap
from holdfast.verdicts.own_load import (
    OVERLOAD_REMEDY,
    find_self_inflicted_failures,
    has_certain_failure,
    latency_at_lowest_rate,
)
from holdfast.verdicts.unobserved import UnobservedPeriod, require_observed
from holdfast.verdicts.verdict import compute_service_statistics, describe_own_failures
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.checks import sample
lazy from holdfast.checks.autoscaler.latency import read_latency
lazy from holdfast.checks.autoscaler.peak_record import LoadPeak
lazy from holdfast.checks.web.causes import causes_of_errors
lazy from holdfast.scenario.judging.outages import longest_gaps

_MIN_REQUESTS_FOR_MEDIAN = 20
_MIN_REQUESTS_IN_LOAD_SPIKE = 1000  # so that 0.1 % is one request
_SLACK_S = 0.5  # how much later than the limit the observer may receive a response
_UNAVAILABLE = 503
_MAX_ERRORS_SHOWN = 3
SERVED = "served"  # in place of a group's name: every request that succeeded
_KNOWN_PERCENTILE = 95  # the only one that the observer computes itself


@dataclass(frozen=True, slots=True)
class RequestStatistics(AboutTraffic):
    """Statistics of the requests since a fault or change. Times are in seconds."""

    requests: int
    failed: int
    errors: Sequence[str]
    p95: float  # of the successes' latency
    needed: int  # with fewer requests, the result is inconclusive
    causes: Sequence[Complaint] = ()  # what was wrong meanwhile
    masked_problems: Sequence[str] = ()  # what breaks the promise although a retry on another pod has hidden it
    gap: float = 0.0  # the upper bound of the longest time without a success, on the worst endpoint
    pause: float = 0.0  # the longest time without a request
    latencies: Sequence[float] = ()  # the sorted latencies of the successes; empty if only `p95` is known
    groups: Mapping[str, RequestStatistics] = field(default_factory=dict)  # customer groups that are judged separately
    effect: fault_window.FaultWindow | None = None  # the requests while pods came and went
    with_dense: RequestStatistics | None = None  # including the dense requests, which an error rate leaves out
    unsent: tuple[float, float] = (0.0, 0.0)  # the failures and successes that slow phases have left out
    # Without the failures that came and went with the observer's request rate. None if there were no such failures.
    without_self_inflicted: RequestStatistics | None = None
    self_inflicted: Collection[tuple[str, int]] = ()  # probe and sequence number of those failures
    low_rate_latency: float = inf  # the usual latency at the lowest rate, if trouble returned when the observer sped up
    unserved: Mapping[str, SuccessGap] = field(default_factory=dict)  # both bounds of `gap`, by endpoint
    unobserved: Sequence[UnobservedPeriod] = ()
    missed: int = 0  # the requests that were due while nothing was measured

    @property
    def all_requests(self) -> RequestStatistics:
        """The statistics of all requests, including the extra ("dense") ones sent around a fault."""
        return self.with_dense or self

    @property
    def percent_failed(self) -> float:
        """The error rate in percent, corrected for the periods in which the observer lowered its request rate."""
        unsent_failures, _ = self.unsent
        return 100 * (self.failed + unsent_failures) / max(1.0, self.requests + sum(self.unsent))

    @property
    def worst_case(self) -> RequestStatistics:
        """The statistics if every request that was due while nothing was measured had failed or hung."""
        if not self.missed:
            return self
        latencies = [*self.latencies, *[inf] * self.missed]
        return replace(
            self, requests=self.requests + self.missed, failed=self.failed + self.missed, latencies=latencies
        )

    def latency_percentile(self, percent: float) -> float:
        """Return this percentile of the successes' latency. Raise Unknown if it was not measured."""
        if self.latencies:
            return self.latencies[min(len(self.latencies) - 1, int(len(self.latencies) * percent / 100))]
        if percent != _KNOWN_PERCENTILE:
            raise Unknown(
                f"only the {_KNOWN_PERCENTILE}th percentile of latency was measured, not percentile {percent:g}"
            )
        return self.p95

    def __str__(self) -> str:
        return f"{self.failed} of {self.requests} failed, 95 % within {self.p95:.2f} s"


def collect_statistics(world: World, *, only_none_failed: bool = False) -> RequestStatistics:
    """Stop the traffic and return its statistics. Raise Unknown if the observer did not keep its schedule.

    With `only_none_failed`, the caller computes no error rate, so dense requests count towards the sample too.
    """
    statistics = world.things.find(RequestStatistics)
    if statistics is None:
        statistics = _collect(world, dense_count=only_none_failed)
        world.things.put(statistics)  # the traffic has stopped, so later steps judge the same requests
    return statistics


def _collect(world: World, *, dense_count: bool) -> RequestStatistics:
    """Collect the sample that suits the scenario: that of a load spike, of a fault, or of replaced pods."""
    if world.things.find(LoadPeak):
        return _load_spike_statistics(world)
    incident = world.find_incident(Incident)
    if incident and (world.things.find(SampleStart) is None or incident.traffic.running_probes.stopped):
        return _fault_statistics(incident)
    return _pod_replacement_statistics(world, world.things.get(SampleStart), dense_count=dense_count)


def _load_spike_statistics(world: World) -> RequestStatistics:
    latency = read_latency(world)
    errors = [str(failure) for failure in latency.failures[:_MAX_ERRORS_SHOWN]]
    # A proxy that retries on the next pod hides it until all are busy.
    masked_problems = [f"{name} was an endpoint before its port was open" for name in latency.not_listening]
    return RequestStatistics(
        latency.requests,
        len(latency.failures),
        errors,
        latency.p95,
        _MIN_REQUESTS_IN_LOAD_SPIKE,
        latency.problems,
        masked_problems,
    )


def _fault_statistics(incident: Incident) -> RequestStatistics:
    """Return the request statistics from the fault until shortly after its end, or until the traffic was stopped."""
    traffic = incident.traffic
    needed = traffic.specification.min_requests_since_fault
    if not traffic.running_probes.stopped:
        incident.await_end()
        if traffic.specification.continues_after_verdict:
            sample.await_requests(incident.world, SampleStart(incident.fault_started_at, needed), dense_count=False)
    journal = traffic.stop()
    attempts = _attempts_of_all_groups(traffic, journal) or journal.attempts(traffic.leading)
    if isinstance(traffic, Writers):  # a pooler may fail while the Service works
        attempts = traffic.attempts(*traffic.endpoint_probes)
    if journal.interrupted:
        raise Unknown(f"the test traffic was interrupted: {journal.end_reason}")
    causes: Sequence[Complaint] = ()
    if isinstance(incident, Failover) and incident.noun == CACHE and _has_application(incident):
        causes = find_pods_out_of_service(incident).complaints()
    since = incident.requests_count_from
    if any(attempt.failed and attempt.end >= since for attempt in attempts):
        causes = [*causes, *incident.blame_known_causes()]
    steady = [attempt for attempt in attempts if attempt.extra != "dense"]
    statistics = statistics_of(traffic, steady, since, needed, causes)
    has_dense = len(steady) < len(attempts)
    with_dense = statistics_of(traffic, attempts, since, needed, causes) if has_dense else statistics
    return replace(with_gaps(statistics, traffic, since), with_dense=with_dense)


def _has_application(incident: Incident) -> bool:
    profile = incident.system.profile
    return bool(profile.web and profile.site.workloads)


def _pod_replacement_statistics(world: World, sample_start: SampleStart, *, dense_count: bool) -> RequestStatistics:
    """Return the request statistics from the first pod deletion until all are replaced and the sample is full."""
    traffic = world.traffic
    deletion = world.things.find(Deletion)
    if deletion:
        await_all_replicas(world, deletion.part)
    fault_ended = fault_window.await_end(world) if sample_start.by_fault and not rollout.is_stuck(world) else inf
    is_release = bool(rollout.open_releases(world))
    already_broken = False

    def is_release_broken() -> bool:
        """Return whether a request has already failed during a rollout in which none may fail."""
        nonlocal already_broken
        if dense_count and is_release and not already_broken:
            already_broken = has_certain_failure(traffic.run.read(), sample_start.since)
        return already_broken

    rollback = None
    if traffic.run.journal.is_slow:  # its sample may take longer than a release may last
        if fault_ended < inf and not is_release_broken():  # so few requests may not have reached each new pod yet
            of_new_pods = SampleStart(fault_ended, traffic.specification.requests_to_each_instance, by_fault=True)
            sample.await_requests(world, of_new_pods, dense_count=True, unless=is_release_broken)
        rollback = fault_window.roll_back(world, dense=not is_release_broken())
    if not is_release_broken():
        sample.await_requests(world, sample_start, dense_count=dense_count, unless=is_release_broken)
    if already_broken:
        sample_start = replace(sample_start, needed=0)
        traffic.lower_rate()
    if rollback is None:
        rollback = fault_window.roll_back(world, dense=not already_broken)
    journal = traffic.stop()
    attempts = _attempts_of_all_groups(traffic, journal) or journal.attempts()
    pause = sample.longest_pause(traffic)
    steady = [attempt for attempt in attempts if attempt.extra != "dense"]
    failures = [attempt for attempt in attempts if attempt.start >= sample_start.since and not attempt.ok]
    errors = {f"status {attempt.status}: {attempt.error}" for attempt in failures}
    failed_at = [traffic.run.to_suite_time(attempt.end) for attempt in failures]
    causes = [*causes_of_errors(world, errors, failed_at), *fault_window.describe_rollback_failures(attempts, rollback)]
    effect = None
    if sample_start.by_fault:
        effect = fault_window.measure_window(traffic, attempts, sample_start.since, min(fault_ended, rollback))

    statistics = statistics_of(traffic, steady, sample_start.since, sample_start.needed, causes, pause)
    with_dense = None
    if sample_start.by_fault and len(steady) < len(attempts):
        with_dense = statistics_of(traffic, attempts, sample_start.since, sample_start.needed, causes, pause)
    return replace(with_gaps(statistics, traffic, sample_start.since), effect=effect, with_dense=with_dense)


def _attempts_of_all_groups(traffic: Traffic, journal: Journal) -> list[Attempt]:
    """Return the attempts of every group of customers, as the clients saw them."""
    attempts: list[Attempt] = []
    for probe in traffic.specification.groups:
        attempts.extend(traffic.as_client_sees(attempt) for attempt in journal.attempts(probe))
    return attempts


def statistics_of(
    traffic: Traffic,
    attempts: Sequence[Attempt],
    since: float,
    needed: int,
    causes: Sequence[Complaint],
    pause: float = 0.0,
) -> RequestStatistics:
    """Compute the statistics of the attempts since a moment, in total and for each group of customers."""
    journal = traffic.run.journal
    load_failures = find_self_inflicted_failures(journal, since)  # these came and went with the observer's rate
    slow_phases = [phase for phase in journal.slow_phases if phase.start >= since]
    unobserved = [period for period in journal.unobserved if period.end > since]

    def count_missed(selected: Sequence[Attempt]) -> int:
        probes = {attempt.probe for attempt in selected}
        rate = sum(journal.planned_rates.get(probe, 0.0) for probe in probes)
        return sum(ceil(period.seconds * rate) for period in unobserved)

    def count(selected: Sequence[Attempt], min_requests: int) -> RequestStatistics:
        until = max((attempt.start for attempt in selected), default=since)
        totals = compute_service_statistics(selected, since, until)
        return RequestStatistics(
            requests=totals.attempts,
            failed=totals.failed,
            errors=[f"{times} x {error}" for error, times in Counter(totals.errors).most_common()],
            p95=totals.p95,
            needed=min_requests,
            causes=[*causes, *traffic.explain(totals.errors)],
            pause=pause,
            latencies=totals.latencies,
            unsent=(totals.failed_unsent, totals.served_unsent),
            unobserved=unobserved,
            missed=count_missed(selected),
        )

    def count_with_load_effects(selected: Sequence[Attempt], min_requests: int) -> RequestStatistics:
        unaffected = [attempt for attempt in selected if (attempt.probe, attempt.seq) not in load_failures]
        without_self_inflicted = count(unaffected, 0) if len(unaffected) < len(selected) else None
        return replace(
            count(selected, min_requests),
            without_self_inflicted=without_self_inflicted,
            self_inflicted=load_failures,
            low_rate_latency=latency_at_lowest_rate(selected, slow_phases),
        )

    group_by_probe = traffic.specification.groups
    group_names = sorted(set(group_by_probe.values()))
    groups = {}
    for name in group_names:
        group_attempts = [attempt for attempt in attempts if group_by_probe.get(attempt.probe) == name]
        groups[name] = count_with_load_effects(group_attempts, needed // len(group_names))
    return replace(count_with_load_effects(attempts, needed), groups=groups)


def with_gaps(statistics: RequestStatistics, traffic: Traffic, since: float) -> RequestStatistics:
    """Add each endpoint's longest time without a success, and have the report count its gaps from `since` too."""
    gaps = longest_gaps(traffic, since)
    traffic.step_results.gaps_judged_since = since
    gaps_by_title = {traffic.all_titles.get(probe, probe): gap for probe, gap in gaps.items()}
    without_self_inflicted = statistics.without_self_inflicted
    if without_self_inflicted:
        without_self_inflicted = replace(
            without_self_inflicted, unserved=longest_gaps(traffic, since, statistics.self_inflicted)
        )
    longest = max((gap.upper for gap in gaps.values()), default=inf)
    return replace(statistics, gap=longest, unserved=gaps_by_title, without_self_inflicted=without_self_inflicted)


def has_error_rate_at_most(percent: float) -> ComplaintMatcher[RequestStatistics]:
    """Match if at most `percent` of the requests failed. Raise Unknown if there were too few requests."""

    def complaints(statistics: RequestStatistics) -> Sequence[Complaint]:
        problems = list(statistics.masked_problems)
        counted = statistics if percent else statistics.all_requests
        _require_enough_requests(counted)
        if counted.percent_failed > percent:
            if (others := counted.without_self_inflicted) and others.percent_failed <= percent and not problems:
                raise Unknown(describe_own_failures(counted.failed - others.failed))
            unsent_failures, _ = counted.unsent
            if may_be_chance(counted.failed, counted.requests, percent / 100) and not (problems or unsent_failures):
                raise Unknown(_explain_small_sample(counted, percent))
            share = f", {counted.percent_failed:.1f} % at the full rate" if unsent_failures and percent else ""
            errors = " | ".join(counted.errors)
            problems = [f"{counted.failed} of {counted.requests} requests failed{share}: {errors}", *problems]
        return [*counted.causes, *problems] if problems else []

    def is_safe(statistics: RequestStatistics) -> bool:
        return statistics.worst_case.percent_failed <= percent

    judge = _allowing_for_gaps(_check_each_group(complaints), is_safe)
    return _matcher_with_evidence(f"at most {percent:g} % of the requests failed", judge)


def _explain_small_sample(statistics: RequestStatistics, percent: float) -> Explanation:
    headline = (
        f"{statistics.failed} of {statistics.requests} requests failed. That is too few requests to tell whether more "
        f"than {percent:g} % fail."
    )
    remedy = "Allow more requests, with more capacity or a higher `most_per_second`, or limit the downtime instead."
    return Explanation(headline, observations=statistics.errors[:_MAX_ERRORS_SHOWN], remedies=[remedy])


def _allowing_for_gaps(
    judge: Callable[[RequestStatistics], Sequence[Complaint]], is_safe: Callable[[RequestStatistics], bool]
) -> Callable[[RequestStatistics], Sequence[Complaint]]:
    """Wrap `judge` so that a gap in the measurement turns a pass into Unknown, unless every group `is_safe` anyway."""

    def complaints(statistics: RequestStatistics) -> Sequence[Complaint]:
        problems = judge(statistics)
        if statistics.unobserved and not problems and not all(map(is_safe, [statistics, *statistics.groups.values()])):
            require_observed(statistics.unobserved)
        return problems

    return complaints


def _matcher_with_evidence(
    promise: str, judge: Callable[[RequestStatistics], Sequence[Complaint]]
) -> ComplaintMatcher[RequestStatistics]:
    """Make a matcher from `judge` that passes only if enough requests were sent during the fault.

    A problem that `judge` returns fails the match, however few requests there were.
    """

    def complaints(statistics: RequestStatistics) -> Sequence[Complaint]:
        problems = judge(statistics)
        if statistics.effect and not problems:
            statistics.effect.require_enough_requests()
        return problems

    return without_complaints(promise, complaints)


def _check_each_group(
    judge: Callable[[RequestStatistics], Sequence[Complaint]], group: str = SERVED
) -> Callable[[RequestStatistics], Sequence[Complaint]]:
    """Wrap `judge` so that it checks each group of customers separately, or only the named group.

    In the total, one group's successes could hide another's failures.
    """

    def complaints(statistics: RequestStatistics) -> Sequence[Complaint]:
        if group == SERVED and not statistics.groups:
            return judge(statistics)
        if group not in (SERVED, *statistics.groups):
            raise Unknown(f"there are no {group} customers in this scenario")
        problems: list[str] = []
        undecided: Unknown | None = None
        for name, group_statistics in statistics.groups.items():
            try:
                if group in (SERVED, name):
                    problems.extend(f"{name} customers: {problem}" for problem in judge(group_statistics))
            except Unknown as unknown:  # another group may still break the promise
                undecided = undecided or unknown
        if undecided and not problems:
            raise undecided
        return problems

    return complaints


def were_served_within(share: float, seconds: float, group: str = SERVED) -> ComplaintMatcher[RequestStatistics]:
    """Match if `share` percent of the successful requests took at most `seconds`.

    `group` names one group of customers. By default, every group is judged separately.
    """

    def complaints(statistics: RequestStatistics) -> Sequence[Complaint]:
        _require_enough_requests(statistics)
        took = statistics.latency_percentile(share)
        if took > seconds >= statistics.low_rate_latency:
            raise Unknown(
                f"responses were slow at holdfast's full request rate, and fast when it slowed down: {OVERLOAD_REMEDY}"
            )
        if took <= seconds:
            return []
        problems = list(statistics.causes)
        if late := sum(latency > seconds for latency in statistics.latencies):
            problems.append(f"{late} of {len(statistics.latencies)} requests took longer than {seconds * 1000:g} ms")
        problems.append(f"{share:g} % of the requests took up to {took:.2f} s")
        return problems

    def is_safe(statistics: RequestStatistics) -> bool:
        return statistics.worst_case.latency_percentile(share) <= seconds

    judge = _allowing_for_gaps(_check_each_group(complaints, group), is_safe)
    return _matcher_with_evidence(f"{share:g} % within {seconds:g} s", judge)


def has_no_gap_longer_than(seconds: float) -> ComplaintMatcher[RequestStatistics]:
    """Match if no gap between successful requests exceeds `seconds`. Raise Unknown if it is too close to tell."""

    def complaints(statistics: RequestStatistics) -> Sequence[Complaint]:
        _require_enough_requests(statistics)
        if statistics.gap <= seconds:
            return []
        others = statistics.without_self_inflicted
        if others and all(gap.lower - statistics.pause <= seconds for gap in others.unserved.values()):
            raise Unknown(describe_own_failures(statistics.failed - others.failed))
        gaps = statistics.unserved or {"": SuccessGap(statistics.gap, statistics.gap, 0, 0)}
        long_gaps = {}
        for endpoint, gap in gaps.items():
            if gap.upper > seconds:
                prefix = f"{endpoint}: " if len(gaps) > 1 else ""
                long_gaps[f"{prefix}no request succeeded for {format_downtime(gap.lower, gap.upper)}"] = gap
        if broken := [message for message, gap in long_gaps.items() if gap.lower - statistics.pause > seconds]:
            return [*broken, *statistics.causes]
        require_observed(statistics.unobserved)
        raise Unknown(
            f"{'; '.join(long_gaps)}. That is too close to the limit of {seconds:g} s to tell, as no request was sent "
            f"for {statistics.pause:.2f} s: run it again, or raise the request rate"
        )

    return _matcher_with_evidence(f"a successful request at least every {seconds:g} s", complaints)


def _require_enough_requests(statistics: RequestStatistics) -> None:
    unsent_failures, _ = statistics.unsent
    if statistics.requests + unsent_failures < statistics.needed:
        require_observed(statistics.unobserved)
        raise Unknown(f"only {statistics.requests} of {statistics.needed} requests needed for a verdict were made")


@dataclass(frozen=True, slots=True)
class MedianLatencies:
    """Median latency in seconds: without a lasting fault, and during it."""

    before: float
    during_fault: float
    failure_summary: str = ""  # describes the failures, if there were so many that the median means little

    def __str__(self) -> str:
        return f"{self.before * 1000:.0f} ms without the fault, {self.during_fault * 1000:.0f} ms during it"


def measure_median_latencies(incident: Incident) -> MedianLatencies:
    """Return the median latency with and without the fault. Raise Unknown if there were too few requests."""
    incident.await_end()
    journal = incident.traffic.stop()
    ends = incident.injected_at + incident.injection.fault.seconds
    attempts = journal.attempts(incident.traffic.leading)
    before = compute_service_statistics(attempts, journal.warm_up_ended_at, incident.fault_started_at)
    during = compute_service_statistics(attempts, incident.injected_at, ends)
    successes_before = before.attempts - before.failed
    if successes_before < MIN_BASELINE or during.attempts < incident.traffic.specification.min_requests_since_fault:
        raise Unknown(
            f"too few requests to compare latency: {successes_before} succeeded before the fault, "
            f"and {during.attempts} were sent during it"
        )
    # Before the fault holdfast raises the rate and checks the cluster, which can itself make responses slow.
    after = compute_service_statistics(attempts, ends, inf)
    usual = min(before.p50, after.p50) if after.attempts - after.failed >= _MIN_REQUESTS_FOR_MEDIAN else before.p50
    if during.failed * 2 < during.attempts:  # the median of the successes then stands for most requests
        return MedianLatencies(usual, during.p50)
    failures = f"{during.failed} of {during.attempts} requests failed: {next(iter(during.errors))}"
    return MedianLatencies(usual, during.p50, failures)


def latency_grew_by(min_s: float, max_s: float) -> ComplaintMatcher[MedianLatencies]:
    """Match if the fault raised the median latency by `min_s` to `max_s` seconds, and most requests succeeded."""

    def complaints(latencies: MedianLatencies) -> list[str]:
        if latencies.failure_summary:
            return [latencies.failure_summary]
        return [] if min_s <= latencies.during_fault - latencies.before <= max_s else [str(latencies)]

    return without_complaints(f"{min_s:g} to {max_s:g} s longer", complaints)


@dataclass(frozen=True, slots=True)
class FailedWrites:
    """The writes that were not confirmed, with their responses."""

    attempts: Sequence[Attempt]

    def __str__(self) -> str:
        return f"{len(self.attempts)} writes not confirmed"


def collect_failed_writes(incident: Incident) -> FailedWrites:
    """Stop the traffic, and return the writes that failed since the fault. Raise Unknown if none failed."""
    traffic = incident.traffic
    traffic.stop_all()
    attempts = traffic.attempts(traffic.leading, INSTANCES)
    failed = [attempt for attempt in attempts if not attempt.ok and attempt.end >= incident.fault_started_at]
    if not failed:
        raise Unknown("every write was confirmed, so there is no error response to check")
    return FailedWrites(failed)


def have_clear_errors(limit: float) -> ComplaintMatcher[FailedWrites]:
    """Match if every failed write got an HTTP 503 with a reason within `limit` seconds."""

    def complaints(writes: FailedWrites) -> list[str]:
        answered = [attempt for attempt in writes.attempts if attempt.status]
        silent = [attempt for attempt in writes.attempts if not attempt.status]
        late = [attempt.seconds for attempt in answered if attempt.seconds > limit + _SLACK_S]
        unclear = [f"{attempt.status} {attempt.error}" for attempt in answered if not _has_clear_error(attempt)]
        problems = []
        if silent:
            problems.append(f"{len(silent)} customers got no response: {silent[0].error}")
        if late:
            problems.append(f"{len(late)} customers waited for up to {max(late):.1f} s")
        if unclear:
            examples = "; ".join(sorted(set(unclear))[:_MAX_ERRORS_SHOWN])
            problems.append(f"{len(unclear)} customers were refused without a reason: {examples}")
        return problems

    return without_complaints(f"every refusal with its reason within {limit:g} s", complaints)


def _has_clear_error(attempt: Attempt) -> bool:
    """Return whether the response is an HTTP 503 whose body contains the quoted words "error" and "reason"."""
    return attempt.status == _UNAVAILABLE and '"error"' in attempt.error and '"reason"' in attempt.error


@dataclass(frozen=True, slots=True)
class OutOfService:
    """Pods of the application that did not receive requests all the time."""

    names: Sequence[str]
    total: int

    def complaints(self) -> list[str]:
        """Return a message that says how many pods were out of service, or an empty list if none was."""
        if not self.names:
            return []
        if len(self.names) == self.total:
            return ["all pods taken out of service while the cache was down"]
        return [f"{len(self.names)} of {self.total} pods taken out of service while the cache was down"]


def find_pods_out_of_service(incident: Incident) -> OutOfService:
    """Return the application's pods that have been deleted or unready at any time since the fault."""
    before, now = _pods_before_and_now(incident, incident.system.application)
    return OutOfService([pod.name for pod in before if _ready_since(now, pod) != pod.ready_since], len(before))


def _ready_since(current_pods: dict[str, Pod], pod: Pod) -> str:
    """Return when the pod last became ready, or "gone" if it is not among the current pods, which are keyed by uid."""
    return current_pods[pod.uid].ready_since if pod.uid in current_pods else "gone"


def stayed_in_service() -> ComplaintMatcher[OutOfService]:
    """Match if there were pods before the fault, and all of them stayed ready."""

    def complaints(pods: OutOfService) -> list[str]:
        return pods.complaints() if pods.total else ["there was no pod in service before the fault"]

    return without_complaints("every pod in service all the time", complaints)


@dataclass(frozen=True, slots=True)
class PodChanges:
    """How many pods there were before the fault, and those that were restarted or replaced."""

    number: int
    changed: Sequence[str]


def find_restarted_pods(incident: Incident, workload: str) -> PodChanges:
    """Return which of the workload's pods have been restarted or replaced since the fault."""
    before, now = _pods_before_and_now(incident, workload)
    return PodChanges(
        len(before), [pod.name for pod in before if pod.uid not in now or _has_restarted(pod, now[pod.uid])]
    )


def _has_restarted(before: Pod, now: Pod) -> bool:
    return (now.life, now.restarts) != (before.life, before.restarts)


def _pods_before_and_now(incident: Incident, workload: str) -> tuple[Sequence[Pod], dict[str, Pod]]:
    """Return the workload's pods from before the fault, and its current pods by uid."""
    now = {pod.uid: pod for pod in incident.system.parts.pods(workload)}
    return incident.ready_pods_before.get(workload, ()), now


def were_not_restarted() -> ComplaintMatcher[PodChanges]:
    """Match if no pod was restarted or replaced. Raise Unknown if there were no pods."""

    def complaints(pods: PodChanges) -> list[str]:
        if not pods.number:
            raise Unknown("there were no pods before the fault, so restarts cannot be checked")
        return [f"{name} was restarted or replaced" for name in pods.changed]

    return without_complaints("no pod restarted or replaced", complaints)
