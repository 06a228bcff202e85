"""Runs a load peak, and checks that the application scales up, serves, and scales down again."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from statistics import median

from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.progress import ProgressReporter
from holdfast.base.waiting import SYSTEM_CLOCK, fixed_interval
from holdfast.checks.autoscaler import scaling_chart
from holdfast.checks.autoscaler.autoscaler import (
    HPA_TOLERANCE_FACTOR,
    expected_replicas,
    requested_cores,
    required_replicas,
)
from holdfast.checks.autoscaler.load_calibration import additional_rate, first_rate, has_scaled_up, is_failing
from holdfast.checks.autoscaler.peak_record import LoadPeak
from holdfast.checks.autoscaler.samples import (
    Sampler,
    ScalingSample,
    describe_flapping,
    is_stable_for,
    scaling_problems,
)
from holdfast.checks.autoscaler.scaling import read_settings
from holdfast.checks.quota.quota import pod_quota_shortfalls, read_quota
from holdfast.clusters import load_generator
from holdfast.facts.attach import attach_measurements
from holdfast.facts.metrics import NORMAL
from holdfast.faults.load import LoadSpikeFault
from holdfast.observer.load import Generator, LoadPlan, LoadRun, merge_load_results
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.traffic.response_times import summarise_response_times
from holdfast.scenario.traffic.watch import FULL_RECOVERY_S
from holdfast.scenario.world import World

_SAMPLE_INTERVAL_S = 2.0  # between two samples: sampling takes CPU from the system under test
_LONGEST_PAUSE_S = 15.0  # without a sample: the HPA acts every 15 s, so no replica count is missed
_PLATEAU_S = 40.0  # at the end of the peak, when load and replicas have settled: two scrapes, two HPA cycles
_GENERATOR_OVERHEAD_S = 60.0  # seconds for a generator to start and to end beside the load peak itself
_SCALE_UP_S = 50.0  # from the last step until a new pod serves: metrics 25, HPA 15, start 10
_FLAP_WATCH_S = 30.0  # for which minReplicas must hold: two HPA cycles
_LAG_MARGIN_S = 6.0  # beyond the metrics lag, after which every sample in use reflects the current rate


def prepare(world: World) -> None:
    """Install the load generator, and wait until the application is idle at minReplicas.

    Raise Broken if it does not scale down by itself.
    """
    system, min_replicas = world.installation, world.installation.profile.autoscaler.min
    _ = system.observer  # on a new cluster this creates holdfast's namespace, which the generator needs
    world.things.put(load_generator.install_load_generator(system.cluster, system.profile.observer, ProgressReporter()))
    sampler = Sampler(system, requested_cores(system))
    matcher = has_replica_count(min_replicas)
    reason = "The application is not at its minimum number of replicas before the load spike"
    world.eventually(lambda _: sampler.take_sample(), matcher, FULL_RECOVERY_S, reason)
    # Stale metrics, such as those of starting pods, must not trigger a scale-up during the peak.
    metrics_lag = read_settings(system).metrics_lag
    _sample_until(
        world,
        sampler,
        lambda _: is_stable_for(sampler.samples, metrics_lag),
        FULL_RECOVERY_S,
        "The pod metrics do not settle",
    )


def has_replica_count(size: int) -> ComplaintMatcher[ScalingSample]:
    """Match if exactly `size` replicas are desired, running and ready."""

    def complaints(sample: ScalingSample) -> list[str]:
        if (sample.desired, len(sample.living), len(sample.ready)) == (size, size, size):
            return []
        if sample.desired < size:
            return [f"only {sample.desired} replicas are desired, the profile's minimum is {size}"]
        counts = f"{sample.desired} are desired, {len(sample.living)} alive, {len(sample.ready)} ready"
        # Without metrics the HPA does not scale down, so that cause is listed first.
        return [*sample.obstacles, f"the extra replicas were not removed: {counts}, the profile's minimum is {size}"]

    return without_complaints(f"{size} replicas, all ready", complaints)


def run_load_peak(world: World, seconds: float) -> LoadPeak:
    """Apply load for `seconds` while sampling the replicas, and return the record when the load has ended."""
    system, traffic = world.installation, world.traffic
    traffic.warm_up(world.suite.limits.warm_up)
    traffic.run.keep_rate()  # the generator makes the load; this traffic only measures its effect
    request = requested_cores(system)
    sampler = Sampler(system, request)
    load_peak = LoadPeak(
        system, traffic, read_settings(system), request, sampler, frozenset(sampler.take_sample().living)
    )
    world.clean_ups.add(
        "record the load peak", lambda: world.things.put(scaling_chart.build_chart(load_peak), str(load_peak.began))
    )
    fault_injector = injector(world)  # before the clock starts: it waits for a steady state
    load_peak.began = SYSTEM_CLOCK.now()
    _add_load(world, load_peak, first_rate(system.profile.autoscaler), seconds)
    _raise_load_in_steps(world, load_peak, seconds)
    remaining_s = load_peak.began + seconds + _GENERATOR_OVERHEAD_S - SYSTEM_CLOCK.now()
    _sample_until(
        world,
        sampler,
        lambda _: all(load.has_finished() for load in load_peak.loads),
        remaining_s,
        "The load generator did not finish in time",
    )
    load_peak.ended = SYSTEM_CLOCK.now()
    load_peak.result = merge_load_results([load.read() for load in load_peak.loads])
    summarise_response_times("customers during a load spike", NORMAL, load_peak.result.attempts).attach()
    fault_injector.end_all()
    return load_peak


def _raise_load_in_steps(world: World, load_peak: LoadPeak, seconds: float) -> None:
    """Raise the load in steps until the HPA should add a replica, or until most requests fail.

    Each step waits for the metrics of the previous one.
    """
    latest = load_peak.began + seconds - _PLATEAU_S - _SCALE_UP_S
    wait = _LAG_MARGIN_S + load_peak.settings.metrics_lag
    bounds = load_peak.system.profile.autoscaler
    while not has_scaled_up(load_peak.samples, bounds) and (metrics_due := SYSTEM_CLOCK.now() + wait) <= latest:
        _sample_until(
            world,
            load_peak.sampler,
            partial(_has_metrics_or_scaled_up, load_peak, metrics_due),
            wait + _LONGEST_PAUSE_S,
            "No pod metrics arrived",
        )
        if is_failing(load_peak.traffic, load_peak.samples[-1].at):
            return
        rate = sum(load.plan.rate for load in load_peak.loads)
        if extra_rate := additional_rate(load_peak.samples, load_peak.traffic, rate, load_peak.cpu_request, bounds):
            _add_load(world, load_peak, extra_rate, load_peak.began + seconds - SYSTEM_CLOCK.now())


def _has_metrics_or_scaled_up(load_peak: LoadPeak, since: float, last: ScalingSample) -> bool:
    """Return whether the sample is late enough to reflect the current load, or the HPA has already scaled up."""
    return last.at >= since or last.desired > load_peak.system.profile.autoscaler.min


def _add_load(world: World, load_peak: LoadPeak, rate: int, seconds: float) -> None:
    """Start another load generator that ends together with the earlier ones."""
    url, headers = load_peak.traffic.request()
    plan = LoadPlan(url, rate, round(seconds), headers)
    load = LoadRun(load_peak.system.cluster, plan, world.things.get(Generator), load_peak.system.run)
    injection = injector(world).inject(LoadSpikeFault(load_peak.system.namespace, load), [load_peak.traffic.run], [])
    load_peak.loads.append(load)
    load_peak.injection = load_peak.injection or injection


def _sample_until(
    world: World, sampler: Sampler, is_done: Callable[[ScalingSample], bool], within: float, reason: str
) -> ScalingSample:
    """Sample the replicas until `is_done` accepts a sample, and return it. Raise Unknown after `within` seconds."""
    matcher: ComplaintMatcher[ScalingSample] = without_complaints(
        "the end of the sampling period", lambda sample: [] if is_done(sample) else [str(sample)]
    )
    try:
        return world.eventually(
            lambda _: sampler.take_sample(),
            matcher,
            within,
            reason,
            pause=fixed_interval(_SAMPLE_INTERVAL_S),
            must_take_it=True,
        )
    except AssertionError as timeout:
        raise Unknown(explanation_of(timeout)) from timeout


@dataclass(frozen=True, slots=True)
class ScaleUp:
    """How the application scaled up under the load peak."""

    load_peak: LoadPeak
    required: int  # replicas that usage and target required at the end of the peak; 0 without metrics
    grown_after: float | None  # seconds from when they were required until they were ready; None if they never were
    idle: list[str]  # new pods that were ready and served no request
    quota_problems: list[str] = field(default_factory=list)  # why the ResourceQuota would not admit maxReplicas

    def __str__(self) -> str:
        when = "never" if self.grown_after is None else f"after {self.grown_after:.0f} s"
        return f"at most {self.load_peak.max_desired} replicas desired, {self.required} required, ready {when}"


def evaluate_scale_up(world: World) -> ScaleUp:
    """Evaluate how the application scaled up during the load peak, and attach the measurements to the report."""
    load_peak = world.things.get(LoadPeak)
    required = _replicas_required_by_peak(load_peak)
    size = max(required, load_peak.max_desired)
    first_complete = next(
        (sample for sample in load_peak.samples_under_load if required and len(sample.ready) >= size), None
    )
    delay = _scale_up_delay(load_peak, size, first_complete.at) if first_complete else None
    quota = read_quota(load_peak.system)
    pods_to_maximum = load_peak.system.profile.autoscaler.max - len(load_peak.samples[-1].living)
    quota_problems = pod_quota_shortfalls(quota, pods_to_maximum)
    scale_up = ScaleUp(load_peak, required, delay, _idle_new_pods(load_peak), quota_problems)
    _attach_scale_up(scale_up)
    return scale_up


def _scale_up_delay(load_peak: LoadPeak, size: int, until: float) -> float:
    """Return the longest continuous time in seconds for which `size` replicas were required but not yet ready.

    The metrics lag is added. A single high sample, such as that of a starting pod, may pass before the HPA sees it,
    so it does not start the clock.
    """
    bounds, since, longest = load_peak.system.profile.autoscaler, until, 0.0
    for sample in load_peak.samples_under_load:
        required = sample.desired
        if sample.use:
            required = expected_replicas(sample.use, load_peak.cpu_request, bounds, sample.desired)
        since = min(since, sample.at) if required >= size else until
        longest = max(longest, min(sample.at, until) - since)
    return min(until - load_peak.began, longest + load_peak.settings.metrics_lag)


def _replicas_required_by_peak(load_peak: LoadPeak) -> int:
    """Return how many replicas the usage required at the end of the peak, or earlier if the HPA scaled up for it.

    Return 0 if there were no metrics.
    """
    plateau = [
        sample.use for sample in load_peak.samples_under_load if sample.use and sample.at > load_peak.ended - _PLATEAU_S
    ]
    if not plateau:
        return 0
    bounds = load_peak.system.profile.autoscaler
    use = {name: median(usage[name] for usage in plateau) for name in plateau[0]}
    required_at_end = required_replicas(use, load_peak.cpu_request, bounds, HPA_TOLERANCE_FACTOR)
    # Usage may fall just below the threshold after the scale-up, if the CPUs have become faster.
    # No slack here: the HPA may act before it must, and the load stops rising as soon as it has.
    usages = [sample.use for sample in load_peak.samples_under_load if sample.use]
    most_required = max((required_replicas(usage, load_peak.cpu_request, bounds) for usage in usages), default=0)
    return max(required_at_end, min(most_required, load_peak.max_desired))


def _idle_new_pods(load_peak: LoadPeak) -> list[str]:
    """Return the names of the pods that became ready during the load peak, but served no request."""
    ready: set[str] = set()
    for sample in load_peak.samples_under_load:
        ready.update(sample.ready)
    ready -= load_peak.initial_pods
    if not load_peak.system.responses_name_pod:
        return sorted(ready - load_peak.sampler.answered)
    attempts = load_peak.result.attempts if load_peak.result else ()
    served = {attempt.instance for attempt in (*attempts, *load_peak.traffic.run.attempts()) if attempt.ok}
    return sorted(ready - served)


def scaled_up_within(limit: float) -> ComplaintMatcher[ScaleUp]:
    """Match if the required replicas were ready and serving within `limit` seconds, without exceeding maxReplicas.

    Raise Unknown if the load was not as planned, or too low to require a scale-up.
    """

    def complaints(scale_up: ScaleUp) -> list[str]:
        load_peak, bounds = scale_up.load_peak, scale_up.load_peak.system.profile.autoscaler
        load_errors = _describe_load_errors(load_peak)
        problems = [load_errors] if load_errors else []
        if load_peak.max_desired > bounds.max or any(len(sample.living) > bounds.max for sample in load_peak.samples):
            largest = max([load_peak.max_desired, *(len(sample.living) for sample in load_peak.samples)])
            problems.append(f"there were {largest} replicas, the profile's maximum is {bounds.max}")
        if not scale_up.required:
            problems.append("the replicas have not followed the load: no usage was reported at the end of the peak")
        elif scale_up.required <= bounds.min:
            raise Unknown(f"the load peak required no more than {bounds.min} replicas: {_describe_peak_cpu(load_peak)}")
        elif load_peak.max_desired < scale_up.required:
            problems.append(
                f"{load_peak.max_desired} replicas were desired, usage and target require {scale_up.required}: "
                f"{_describe_peak_cpu(load_peak)}"
            )
        elif scale_up.grown_after is None:
            most = max(len(sample.ready) for sample in load_peak.samples_under_load)
            wanted = max(scale_up.required, load_peak.max_desired)
            problems.append(f"only {most} of {wanted} replicas became ready during the load peak")
        elif scale_up.grown_after > limit:
            problems.append(f"{scale_up.grown_after:.0f} s passed until {scale_up.required} replicas were ready")
        problems += [f"the new pod {name} was ready and served no request" for name in scale_up.idle]
        problems += scale_up.quota_problems
        no_hpa = [] if load_peak.settings.exists else ["there is no HPA"]
        return [*no_hpa, *scaling_problems(load_peak.samples_under_load), *problems] if problems else []

    return without_complaints(f"as many replicas as the load requires, serving within {limit:g} s", complaints)


def _describe_load_errors(load_peak: LoadPeak) -> str:
    """Describe the load generator's failed requests, or return "" if its result is acceptable.

    Raise Unknown if its result or the replica samples are too incomplete for a verdict.
    """
    require_continuous_samples(load_peak)
    if load_peak.result is None:
        raise Unknown("the load generator reported no result")
    verdict = load_peak.result.judge()
    if verdict.kind == "inconclusive":
        obstacles = "; ".join(scaling_problems(load_peak.samples_under_load))
        raise Unknown(f"the load test is not usable: {verdict}; {obstacles}".rstrip("; "))
    errors = sorted({attempt.error for attempt in load_peak.result.attempts if not attempt.ok})
    return "" if verdict.kept else f"{verdict.reason}: {'; '.join(errors[:3])}"  # three show the pattern


def require_continuous_samples(load_peak: LoadPeak) -> None:
    """Raise Unknown if a gap between samples is long enough to hide a change of replicas."""
    if load_peak.longest_sample_gap > _LONGEST_PAUSE_S:
        raise Unknown(f"the replicas could not be sampled for {load_peak.longest_sample_gap:.0f} s")


def _describe_peak_cpu(load_peak: LoadPeak) -> str:
    most = max((sample.use.get("cpu", 0.0) for sample in load_peak.samples_under_load), default=0.0)
    return f"{most * 1000:.0f}m CPU used at most"  # millicores


def _attach_scale_up(scale_up: ScaleUp) -> None:
    load_peak, budget = scale_up.load_peak, scale_up.load_peak.settings.scale_up_budget()
    when = "never" if scale_up.grown_after is None else f"{scale_up.grown_after:.0f} s"
    result = load_peak.result
    rate_steps = ", then ".join(str(load.plan.rate) for load in load_peak.loads)
    rows = [
        ("grown after", when, str(budget)),
        (
            "replicas",
            f"{len(load_peak.initial_pods)} to {load_peak.max_desired}",
            f"usage and target require {scale_up.required}; {_describe_peak_cpu(load_peak)}",
        ),
        ("load", str(result.judge()) if result else "unknown", f"{rate_steps} more requests a second"),
    ]
    if scale_up.grown_after is not None and scale_up.grown_after > budget.seconds:
        rows.append(("remark", "slower than its settings allow", str(budget)))
    attach_measurements(rows)


@dataclass(frozen=True, slots=True)
class ScaleDown:
    """How the application scaled back down to minReplicas."""

    load_peak: LoadPeak

    def __str__(self) -> str:
        return " ".join(str(sample.desired) for sample in self.load_peak.samples if sample.at >= self.load_peak.ended)


def assert_scaled_down(world: World, limit: float) -> None:
    """Raise Broken unless the application is back at minReplicas within `limit` seconds after the load peak."""
    load_peak, min_replicas = world.things.get(LoadPeak), world.installation.profile.autoscaler.min
    if load_peak.max_desired <= min_replicas:
        raise Broken("The application never scaled up, so it could not scale down")
    at_rest = has_replica_count(min_replicas)
    matcher: ComplaintMatcher[ScalingSample] = without_complaints(
        f"{min_replicas} replicas again",
        lambda sample: [*at_rest.complaints(sample), *_scale_down_blockers(load_peak, sample, min_replicas)],
    )
    remaining_s = max(0.0, limit - (SYSTEM_CLOCK.now() - load_peak.ended))
    reason = f"The application did not scale back down within {limit:g} s"
    world.eventually(
        lambda _: load_peak.sampler.take_sample(),
        matcher,
        remaining_s,
        reason,
        pause=fixed_interval(_SAMPLE_INTERVAL_S),
    )
    load_peak.scaled_down_at = SYSTEM_CLOCK.now()
    budget = load_peak.settings.scale_down_budget(load_peak.max_desired, min_replicas)
    rows = [("given back after", f"{load_peak.scaled_down_at - load_peak.ended:.0f} s", str(budget))]
    if load_peak.scaled_down_at - load_peak.ended > budget.seconds:
        rows.append(("remark", "slower than its settings allow", str(budget)))
    attach_measurements(rows)


def _scale_down_blockers(load_peak: LoadPeak, sample: ScalingSample, min_replicas: int) -> list[str]:
    """Return the HPA settings that prevent a scale-down, if the sample is still above minReplicas."""
    return load_peak.settings.scale_down_blockers() if sample.desired > min_replicas else []


def watch_for_flapping(world: World) -> ScaleDown:
    """Keep sampling the replicas for two HPA cycles, to catch an HPA that flaps."""
    load_peak = world.things.get(LoadPeak)
    until = SYSTEM_CLOCK.now() + _FLAP_WATCH_S
    _sample_until(
        world,
        load_peak.sampler,
        lambda sample: sample.at >= until,
        _FLAP_WATCH_S + _LONGEST_PAUSE_S,
        "Sampling the replica count timed out",
    )
    return ScaleDown(load_peak)


def stays_at_min_replicas() -> ComplaintMatcher[ScaleDown]:
    """Match if the replica count stayed at minReplicas, never fell below it, and never rose after a scale-down."""

    def complaints(scale_down: ScaleDown) -> list[str]:
        load_peak, min_replicas = scale_down.load_peak, scale_down.load_peak.system.profile.autoscaler.min
        if load_peak.scaled_down_at is None:
            raise Unknown("minReplicas was not reached")
        require_continuous_samples(load_peak)
        least = min(min(sample.desired, len(sample.living)) for sample in load_peak.samples)
        problems = []
        if least < min_replicas:
            problems.append(f"there were only {least} replicas, the profile's minimum is {min_replicas}")
        late = [
            sample
            for sample in load_peak.samples
            if sample.at > load_peak.scaled_down_at and sample.desired != min_replicas
        ]
        if late:
            problems.append(f"minReplicas did not hold: {late[0].desired} replicas")
        return problems + describe_flapping(load_peak.samples)

    return without_complaints("minReplicas, after one scale-up and one scale-down", complaints)
