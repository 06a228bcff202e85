"""Runs a load peak, and checks that the application scales up, serves, and scales down again."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from statistics import median

from holdfast.base.errors import Broken, Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.progress import Steps
from holdfast.base.waiting import SYSTEM_CLOCK, steadily
from holdfast.checks.autoscaler import growth_picture
from holdfast.checks.autoscaler.autoscaler import SLACK, must_have, needed, requested_cores
from holdfast.checks.autoscaler.load_calibration import asked_for, first_rate, is_failing, missing
from holdfast.checks.autoscaler.peak_record import LoadPeak
from holdfast.checks.autoscaler.samples import (
    Sampler,
    ScalingSample,
    is_calm,
    rises_after_a_fall,
    troubles,
)
from holdfast.checks.autoscaler.scaling import read_settings
from holdfast.checks.quota.quota import forbids_pods, read_quota
from holdfast.clusters import load_generator
from holdfast.faults.load import Rush
from holdfast.observer.load import Generator, LoadPlan, LoadRun, together
from holdfast.report.attach import attach_figures
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.traffic.response_times import NORMAL, answers_of
from holdfast.scenario.traffic.watch import FULL_STRENGTH_S
from holdfast.scenario.world import World

_EVERY_S = 2.0  # between two samples: sampling takes CPU from the system under test
_LONGEST_PAUSE_S = 15.0  # without a sample: the HPA acts every 15 s, so no replica count is missed
_PLATEAU_S = 40.0  # at the end of the peak, when load and replicas have settled: two scrapes, two HPA cycles
_STARTING_S = 60.0  # seconds for a generator to start and to end beside the load peak itself
_SCALE_UP_S = 50.0  # from the last step until a new pod serves: metrics 25, HPA 15, start 10
_HOLDS_S = 30.0  # for which minReplicas must hold: two HPA cycles
_LAG_MARGIN_S = 6.0  # beyond the metrics lag, after which every sample in use reflects the current rate


def prepare(world: World) -> None:
    """Installs the load generator, and waits until the application is idle at minReplicas.

    Raises Broken when it does not scale down by itself.
    """
    system, smallest = world.installation, world.installation.profile.autoscaler.min
    _ = system.observer  # on a new cluster this creates holdfast's namespace, which the generator needs
    world.things.put(load_generator.provide(system.cluster, system.profile.observer, Steps()))
    sampler = Sampler(system, requested_cores(system))
    matcher = is_of_size(smallest)
    reason = "The application does not have its smallest size before the rush"
    world.eventually(lambda _: sampler.look(), matcher, FULL_STRENGTH_S, reason)
    # Stale metrics, such as those of starting pods, must not trigger a scale-up during the peak.
    late = read_settings(system).metrics_lag
    _sample(world, sampler, lambda _: is_calm(sampler.samples, late), FULL_STRENGTH_S, "The pod metrics do not settle")


def is_of_size(size: int) -> ComplaintMatcher[ScalingSample]:
    def complaints(seen: ScalingSample) -> list[str]:
        if (seen.desired, len(seen.living), len(seen.ready)) == (size, size, size):
            return []
        if seen.desired < size:
            return [f"only {seen.desired} replicas are desired, the agreed minimum is {size}"]
        counts = f"{seen.desired} are desired, {len(seen.living)} alive, {len(seen.ready)} ready"
        # Without metrics the HPA does not scale down, so that cause is listed first.
        return [*seen.trouble, f"the extra replicas were not removed: {counts}, the agreed minimum is {size}"]

    return without_complaints(f"{size} replicas, all ready", complaints)


def begin_peak(world: World, seconds: float) -> LoadPeak:
    """Applies load for `seconds` while sampling the replicas; returns when the load has ended."""
    system, traffic = world.installation, world.traffic
    traffic.warm_up(world.suite.limits.warm_up)
    traffic.run.keep_rate()  # the rush is the load, and this traffic only watches it
    request = requested_cores(system)
    sampler = Sampler(system, request)
    story = LoadPeak(system, traffic, read_settings(system), request, sampler, frozenset(sampler.look().living))
    world.clean_ups.add("draw the load peak", lambda: growth_picture.attach(story))
    ready = injector(world)  # before the clock starts: it waits for a steady state
    story.began = SYSTEM_CLOCK.now()
    _add_load(world, story, first_rate(system.profile.autoscaler), seconds)
    _rise(world, story, seconds)
    left = story.began + seconds + _STARTING_S - SYSTEM_CLOCK.now()
    _sample(world, sampler, lambda _: all(one.over() for one in story.loads), left, "The load does not end")
    story.ended = SYSTEM_CLOCK.now()
    story.result = together([one.read() for one in story.loads])
    answers_of("customers in a rush", NORMAL, story.result.attempts).attach()
    ready.end_all()
    return story


def _rise(world: World, story: LoadPeak, seconds: float) -> None:
    """Raises the load step by step, waiting for each step's metrics, until one more replica is due or most fail."""
    latest = story.began + seconds - _PLATEAU_S - _SCALE_UP_S
    wait = _LAG_MARGIN_S + story.settings.metrics_lag
    agreed = story.system.profile.autoscaler
    while not asked_for(story.samples, agreed) and (told := SYSTEM_CLOCK.now() + wait) <= latest:
        _sample(world, story.sampler, partial(_is_told, story, told), wait + _LONGEST_PAUSE_S, "No pod metrics arrived")
        if is_failing(story.traffic, story.samples[-1].at):
            return
        rate = sum(load.plan.rate for load in story.loads)
        if more := missing(story.samples, story.traffic, rate, story.request, agreed):
            _add_load(world, story, more, story.began + seconds - SYSTEM_CLOCK.now())


def _is_told(story: LoadPeak, since: float, last: ScalingSample) -> bool:
    """Whether metrics of the present rate are there, or no longer needed."""
    return last.at >= since or last.desired > story.system.profile.autoscaler.min


def _add_load(world: World, story: LoadPeak, rate: int, seconds: float) -> None:
    """Starts another load generator that ends together with the earlier ones."""
    url, headers = story.traffic.request()
    plan = LoadPlan(url, rate, round(seconds), headers)
    load = LoadRun(story.system.cluster, plan, world.things.get(Generator), story.system.run)
    injection = injector(world).inject(Rush(story.system.namespace, load), [story.traffic.run], [])
    story.loads.append(load)
    story.injection = story.injection or injection


def _sample(
    world: World, sampler: Sampler, enough: Callable[[ScalingSample], bool], within: float, reason: str
) -> ScalingSample:
    """Samples until `enough` holds. Raises Unknown on timeout."""
    over: ComplaintMatcher[ScalingSample] = without_complaints("the end", lambda one: [] if enough(one) else [str(one)])
    try:
        return world.eventually(
            lambda _: sampler.look(), over, within, reason, pause=steadily(_EVERY_S), must_take_it=True
        )
    except AssertionError as late:
        raise Unknown(str(late)) from late


@dataclass(frozen=True, slots=True)
class Growth:
    """How the application scaled up under the load peak."""

    story: LoadPeak
    due: int  # replicas that usage and target required at the end of the peak; 0 without metrics
    grown_after: float | None  # seconds from the demand for them until so many were ready; None when they never were
    idle: list[str]  # new pods that were ready and served no request
    forbidden: list[str] = field(default_factory=list)  # why the ResourceQuota would not admit maxReplicas

    def __str__(self) -> str:
        when = "never" if self.grown_after is None else f"after {self.grown_after:.0f} s"
        return f"{self.story.peak} desired at most, {self.due} due, ready {when}"


def growth(world: World) -> Growth:
    """Evaluates the load peak and attaches its measurements."""
    story = world.things.get(LoadPeak)
    due = _due(story)
    size = max(due, story.peak)
    full = next((one for one in story.during if due and len(one.ready) >= size), None)
    after = _waited(story, size, full.at) if full else None
    room = forbids_pods(read_quota(story.system), story.system.profile.autoscaler.max - len(story.samples[-1].living))
    seen = Growth(story, due, after, _idle(story), room)
    _attach_growth(seen)
    return seen


def _waited(story: LoadPeak, size: int, until: float) -> float:
    """The longest unbroken time for which `size` replicas were required before they were ready.

    The metrics lag is added. A single high sample, such as that of a starting pod, may pass before the HPA sees it,
    so it does not start the clock.
    """
    agreed, since, longest = story.system.profile.autoscaler, until, 0.0
    for one in story.during:
        asked = must_have(one.use, story.request, agreed, one.desired) if one.use else one.desired
        since = min(since, one.at) if asked >= size else until
        longest = max(longest, min(one.at, until) - since)
    return min(until - story.began, longest + story.settings.metrics_lag)


def _due(story: LoadPeak) -> int:
    """Replicas that usage and target require at the end of the peak, or required earlier if the HPA scaled up."""
    plateau = [one.use for one in story.during if one.use and one.at > story.ended - _PLATEAU_S]
    if not plateau:
        return 0
    agreed = story.system.profile.autoscaler
    use = {name: median(one[name] for one in plateau) for name in plateau[0]}
    least = needed(use, story.request, agreed, SLACK)
    # Usage may fall just below the threshold after the scale-up, if the CPUs have become faster.
    # No slack here: the HPA may act before it must, and the load stops rising as soon as it has.
    asked = max((needed(one.use, story.request, agreed) for one in story.during if one.use), default=0)
    return max(least, min(asked, story.peak))


def _idle(story: LoadPeak) -> list[str]:
    ready = {name for one in story.during for name in one.ready} - story.before
    if not story.system.names_instances:
        return sorted(ready - story.sampler.answered)
    attempts = story.result.attempts if story.result else ()
    served = {one.instance for one in (*attempts, *story.traffic.run.attempts()) if one.ok}
    return sorted(ready - served)


def has_grown_within(limit: float) -> ComplaintMatcher[Growth]:
    """Matches when the required replicas were ready in time and served, and maxReplicas was never exceeded.

    Raises Unknown when the load was not the one that was planned, or asked for no growth.
    """

    def complaints(seen: Growth) -> list[str]:
        story, agreed = seen.story, seen.story.system.profile.autoscaler
        verdict = _demand_evidence(story)
        found = [verdict] if verdict else []
        if story.peak > agreed.max or any(len(one.living) > agreed.max for one in story.samples):
            largest = max([story.peak, *(len(one.living) for one in story.samples)])
            found.append(f"there were {largest} replicas, the agreed maximum is {agreed.max}")
        if not seen.due:
            found.append("the replicas have not followed the load: no usage was reported at the end of the peak")
        elif seen.due <= agreed.min:
            raise Unknown(f"the load peak required no more than {agreed.min} replicas: {_use(story)}")
        elif story.peak < seen.due:
            found.append(f"{story.peak} replicas were desired, usage and target require {seen.due}: {_use(story)}")
        elif seen.grown_after is None:
            most = max(len(one.ready) for one in story.during)
            found.append(f"only {most} of {max(seen.due, story.peak)} replicas became ready during the load peak")
        elif seen.grown_after > limit:
            found.append(f"{seen.grown_after:.0f} s passed until {seen.due} replicas were ready")
        found += [f"the new pod {name} was ready and served no request" for name in seen.idle]
        found += seen.forbidden
        missing = [] if story.settings.exists else ["there is no HPA"]
        return [*missing, *troubles(story.during), *found] if found else []

    return without_complaints(f"as many replicas as the load requires, serving within {limit:g} s", complaints)


def _demand_evidence(story: LoadPeak) -> str:
    """What is wrong with the answers to the load. Raises Unknown when load or samples say nothing."""
    demand_samples(story)
    if story.result is None:
        raise Unknown("nothing is known of the load")
    verdict = story.result.judge()
    if verdict.kind not in ("kept", "broken"):
        raise Unknown(f"the load: {verdict}; {'; '.join(troubles(story.during))}".rstrip("; "))
    errors = sorted({one.error for one in story.result.attempts if not one.ok})
    return "" if verdict.kept else f"{verdict.reason}: {'; '.join(errors[:3])}"  # three show the pattern


def demand_samples(story: LoadPeak) -> None:
    """Raises Unknown when a gap between samples could hide a change of replicas."""
    if story.pause > _LONGEST_PAUSE_S:
        raise Unknown(f"the replicas could not be sampled for {story.pause:.0f} s")


def _use(story: LoadPeak) -> str:
    most = max((one.use.get("cpu", 0.0) for one in story.during), default=0.0)
    return f"{most * 1000:.0f}m CPU used at most"  # millicores


def _attach_growth(seen: Growth) -> None:
    story, bar = seen.story, seen.story.settings.growth()
    when = "never" if seen.grown_after is None else f"{seen.grown_after:.0f} s"
    result = story.result
    rows = [
        ("grown after", when, str(bar)),
        ("replicas", f"{len(story.before)} to {story.peak}", f"usage and target require {seen.due}; {_use(story)}"),
        (
            "load",
            str(result.judge()) if result else "unknown",
            f"{', then '.join(f'{load.plan.rate}' for load in story.loads)} more requests a second",
        ),
    ]
    if seen.grown_after is not None and seen.grown_after > bar.seconds:
        rows.append(("remark", "slower than its settings allow", str(bar)))
    attach_figures(rows)


@dataclass(frozen=True, slots=True)
class Shrinking:
    """How the application scaled back down to minReplicas."""

    story: LoadPeak

    def __str__(self) -> str:
        return " ".join(str(one.desired) for one in self.story.samples if one.at >= self.story.ended)


def demand_shrinking(world: World, limit: float) -> None:
    """Raises Broken unless minReplicas is reached in time after the load peak; attaches the measurements."""
    story, smallest = world.things.get(LoadPeak), world.installation.profile.autoscaler.min
    if story.peak <= smallest:
        raise Broken("The size has not changed: nothing was given back, because the application had not grown")
    at_rest = is_of_size(smallest)
    matcher: ComplaintMatcher[ScalingSample] = without_complaints(
        f"{smallest} replicas again", lambda one: [*at_rest.complaints(one), *_blame(story, one, smallest)]
    )
    left = max(0.0, limit - (SYSTEM_CLOCK.now() - story.ended))
    reason = f"The extra instances were not given back within {limit:g} s"
    world.eventually(lambda _: story.sampler.look(), matcher, left, reason, pause=steadily(_EVERY_S))
    story.reached = SYSTEM_CLOCK.now()
    bar = story.settings.shrinking(story.peak, smallest)
    rows = [("given back after", f"{story.reached - story.ended:.0f} s", str(bar))]
    if story.reached - story.ended > bar.seconds:
        rows.append(("remark", "slower than its settings allow", str(bar)))
    attach_figures(rows)


def _blame(story: LoadPeak, seen: ScalingSample, smallest: int) -> list[str]:
    return story.settings.blame() if seen.desired > smallest else []


def hold(world: World) -> Shrinking:
    """Keeps sampling for a while, to catch an HPA that flaps."""
    story = world.things.get(LoadPeak)
    until = SYSTEM_CLOCK.now() + _HOLDS_S
    _sample(world, story.sampler, lambda one: one.at >= until, _HOLDS_S + _LONGEST_PAUSE_S, "The time does not pass")
    return Shrinking(story)


def stays_small() -> ComplaintMatcher[Shrinking]:
    def complaints(seen: Shrinking) -> list[str]:
        story, smallest = seen.story, seen.story.system.profile.autoscaler.min
        if story.reached is None:
            raise Unknown("minReplicas was not reached")
        demand_samples(story)
        least = min(min(one.desired, len(one.living)) for one in story.samples)
        found = [f"there were only {least} replicas, the agreed minimum is {smallest}"] if least < smallest else []
        late = [one for one in story.samples if one.at > story.reached and one.desired != smallest]
        found += [f"minReplicas did not hold: {late[0].desired} replicas"] if late else []
        return found + rises_after_a_fall(story.samples)

    return without_complaints("minReplicas, after one scale-up and one scale-down", complaints)
