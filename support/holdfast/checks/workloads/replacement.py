"""Deletes, stops and evicts pods, and checks their replacement and PodDisruptionBudgets."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.base.explanation import Complaint, Explanation
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.facts.attach import attach_table
from holdfast.faults.pods import PodsEvicted
from holdfast.scenario.incident import inject
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod, PodLoss, Workload, WorkloadState
from holdfast.scenario.traffic.spec import MIN_REQUESTS_IN_RELEASE
from holdfast.scenario.world import AboutTraffic, World
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.checks.budgets import budgets_selecting
lazy from holdfast.checks.web.reach.proof import has_website_traffic, pods_with_traffic
lazy from holdfast.findings import rules
lazy from holdfast.scenario.guards.pod_data.guard import data_at_risk
lazy from holdfast.scenario.injection.injector import injector, warm_up
lazy from holdfast.scenario.judging.blame import record_causes

_REPLACEMENT_TIMEOUT_S = 90.0  # seconds until one deleted pod is replaced, before the next one is taken
_STORE_RECOVERY_TIMEOUT_S = 90.0  # until a store has all its replicas again


@dataclass(frozen=True, slots=True)
class Deletion:
    """A pod that was deleted."""

    part: str
    pod: Pod
    uids_before: frozenset[str]  # the `life` of each of the workload's pods before the deletion
    at: float  # on holdfast's clock
    latest_work: str  # identifies the last job done when the pod was gone, so that newer work can be recognised
    graceful: bool = False  # whether it was given its grace period


@dataclass(frozen=True, slots=True)
class BusyPod:
    """The pod that is doing the scenario's work, and so is the one to delete."""

    name: str


@dataclass(frozen=True, slots=True)
class SampleStart(AboutTraffic):
    """Marks the moment from which requests count, such as the first pod deletion."""

    since: float  # on the observer's clock
    needed: int = MIN_REQUESTS_IN_RELEASE  # requests that a verdict needs
    by_fault: bool = False  # False: traffic without a fault


def take_down_pod(world: World, workload_name: str, loss: PodLoss) -> Deletion:
    """Take down one ready pod as soon as the previous one is replaced, and wait until it is gone.

    Raise Unknown if no pod is ready.
    """
    workload = world.the(Workload, workload_name)
    earlier = world.things.find(Deletion)
    if earlier:
        await_all_replicas(world, earlier.part)
    data_at_risk(world, workload_name)  # assess now, so that the guard takes none of the measured time
    busy = world.things.find(BusyPod)
    # Before the count begins, because requests during a measurement would dilute the share of failures.
    with_traffic = pods_with_traffic(world, workload) if has_website_traffic(world) and not busy else []
    start_counting_requests(world)
    pods = workload.ready_pods()
    candidates = with_traffic or sorted(pods, key=lambda pod: busy is None or pod.name != busy.name)
    lost_at = SYSTEM_CLOCK.now()
    if not candidates:
        raise Unknown(f"{workload_name} has no ready pod to delete")
    target = candidates[0]
    injection = inject(world, workload.lost(target, loss), [target], alongside=earlier is not None)
    injector(world).end(injection)
    uids_before = frozenset(pod.life for pod in pods)
    latest_work = world.installation.latest_work()
    return Deletion(workload_name, target, uids_before, lost_at, latest_work, graceful=loss == PodLoss.SHUTDOWN)


def stop_all(world: World, workload_name: str, seconds: float) -> None:
    """Stop every pod of a workload for `seconds`. Raise Unknown if it has none."""
    workload = world.the(Workload, workload_name)
    pods = workload.pods()
    if not pods:
        raise Unknown(f"{workload_name} has no pod to stop")
    inject(world, workload.scale_down_fault(pods, seconds), pods)


def stop_one(world: World, workload_name: str, seconds: float) -> None:
    """Stop one pod of a workload for `seconds`."""
    workload = world.the(Workload, workload_name)
    fault, pod = workload.scale_down_by_one_fault(seconds)
    if has_website_traffic(world) and pod.name not in [served.name for served in pods_with_traffic(world, workload)]:
        raise Unknown(
            Explanation(
                f"only {pod.name} can be stopped for a while, and it receives none of the test requests",
                remedies=['Use "is shut down" or "hangs", which choose a pod that does.'],
            )
        )
    inject(world, fault, [pod])


def start_counting_requests(world: World) -> None:
    """Warm up the traffic and mark the time from which requests count, unless an earlier fault has done so."""
    traffic = world.find_traffic()
    if traffic and world.things.find(SampleStart) is None:
        warm_up(world)
        traffic.raise_rate_for_fault()
        world.things.put(
            SampleStart(traffic.run.mark("taken"), traffic.specification.min_requests_in_release, by_fault=True)
        )


@dataclass(frozen=True, slots=True)
class Replacement:
    """The pods of a workload that were not there before the deletion, and what is wrong with them."""

    new: Sequence[Pod]
    problems: Sequence[str]

    def __str__(self) -> str:
        pods = ", ".join(map(str, self.new)) or "no new pod"
        return f"{pods}: {'; '.join(self.problems)}" if self.problems else pods


def assert_replaced(world: World, workload_name: str, limit: float) -> None:
    """Raise Broken unless a new pod is ready and working within `limit` seconds of the deletion."""
    deletion, system = world.things.get(Deletion), world.installation

    def poll(_: Deadline) -> Replacement:
        new = [
            pod for pod in system.parts.pods(workload_name) if pod.life not in deletion.uids_before and not pod.leaving
        ]
        problems = [f"replacement pod {pod.problem}" for pod in new if pod.problem]
        working = [pod for pod in new if pod.ready and not system.why_idle(workload_name, pod, deletion.latest_work)]
        if working:
            return Replacement(new, [])
        return Replacement(new, problems or ["no new pod is working yet"])

    matcher: ComplaintMatcher[Replacement] = without_complaints(
        "a new pod that is ready and works", lambda replacement: list(replacement.problems)
    )
    remaining_s = max(0.0, limit - (SYSTEM_CLOCK.now() - deletion.at))
    world.eventually(
        poll, matcher, remaining_s, f"A deleted pod of {workload_name} was not replaced within {limit:g} s"
    )


def assert_all_replicas(world: World, workload_name: str) -> None:
    """Raise Broken unless the workload has all its replicas, and the deleted pod is gone."""
    deletion, system = world.things.get(Deletion), world.installation

    def complaints(state: WorkloadState) -> list[Complaint]:
        problems = list(state.complaints())
        if any(pod.life == deletion.pod.life for pod in state.pods):
            problems.append(f"the deleted {deletion.pod.name} still exists")
        return problems

    matcher: ComplaintMatcher[WorkloadState] = without_complaints("all replicas, without the deleted pod", complaints)
    within = world.suite.limits.at_rest
    world.eventually(
        lambda _: system.parts.state(workload_name), matcher, within, f"{workload_name} does not have all its replicas"
    )


def await_all_replicas(world: World, workload_name: str, within: float = _REPLACEMENT_TIMEOUT_S) -> None:
    """Wait until all replicas of the workload are ready. Raise Broken after `within` seconds."""

    def complaints(state: WorkloadState) -> list[Complaint]:
        problems = state.complaints()
        scaled_to_one = problems and state.desired == 1 < state.wanted
        if scaled_to_one:
            return [f"there is only one replica of {the(workload_name)}: spec.replicas is 1", *problems]
        return list(problems)

    matcher: ComplaintMatcher[WorkloadState] = without_complaints("all replicas ready", complaints)
    reason = f"{workload_name} does not have all its replicas again"
    world.eventually(lambda _: world.installation.parts.state(workload_name), matcher, within, reason)


@dataclass(frozen=True, slots=True)
class Evictions:
    """The API server's responses to two consecutive evictions in one workload."""

    part: str
    first: str
    second: str
    first_refused: str  # the API server's reason; empty if the eviction was granted
    second_refused: str
    budgets: int  # PodDisruptionBudgets that select the pods
    second_delayed: bool = False  # whether the API server throttled the second request before it decided

    def inconclusive_reason(self) -> str:
        """Return why these responses prove nothing about a PodDisruptionBudget, or "" if they are conclusive."""
        if (refused := self.first_refused or self.second_refused) and not self.budgets:
            return f"an eviction of the {self.part} was refused although no PodDisruptionBudget covers it: {refused}"
        if self.second_delayed and self.budgets and not (self.first_refused or self.second_refused):
            return (
                f"the API server throttled the eviction of {self.second}, and {self.first} may have been replaced "
                "before it was granted: run it again when the API server is less busy"
            )
        return ""

    def problems(self) -> list[str]:
        """Return a message if the first eviction was refused, and one if the second was granted."""
        problems = [f"{self.part}: the first eviction was refused: {self.first_refused}"] if self.first_refused else []
        if not self.second_refused:
            cause = "two pods were evicted at once"
            cause = cause if self.budgets else f"no PodDisruptionBudget: {cause}"
            problems.append(f"{cause} ({self.part}: {self.first} and {self.second})")
        return problems


@dataclass(frozen=True, slots=True)
class EvictionResults:
    """The evictions of each workload in order, up to the first that broke the promise."""

    evictions: Sequence[Evictions]
    parts: Sequence[str]  # all workloads with a second pod to evict


def evict_two_pods_of_each(world: World) -> EvictionResults:
    """Request two consecutive evictions in each workload, waiting for recovery before the next workload.

    If the scenario tests a website, only the workloads that serve it are used.
    """
    start_counting_requests(world)
    results: list[Evictions] = []
    workloads = [world.the(Workload, name) for name in workloads_to_evict(world.installation)]
    for workload in workloads:
        results.append(_evict_two(world, workload, alongside=bool(results)))
        if results[-1].problems():
            break  # broken already; further workloads would only be harmed
        _await_recovery(world, workload.name)
    rows = []
    for evictions in results:
        first = f"{evictions.first} {evictions.first_refused or 'evicted'}"
        second = f"{evictions.second} {evictions.second_refused or 'evicted'}"
        rows.append((evictions.part, first, second))
    attach_table("Responses to the evictions", ["workload", "first", "second"], rows)
    return EvictionResults(results, [workload.name for workload in workloads])


def workloads_to_evict(system: Installation) -> Sequence[str]:
    """Return the workloads whose evictions are tested: those of the tested website, or all with several replicas."""
    if system.subject in system.profile.web:
        return system.website_workloads
    return [workload.name for workload in system.workloads if workload.entry.min_pods > 1]


def _evict_two(world: World, workload: Workload, *, alongside: bool) -> Evictions:
    """Request the eviction of two pods in a row, and return the API server's responses.

    `alongside` says that the scenario has already injected another fault. Raise Unknown if there are fewer than two
    pods.
    """
    system, pods = workload.system, workload.evictable()
    if len(pods) < 2:  # a second one must be evicted
        problem = f"{workload.name} has fewer than two pods to evict"
        if system.parts.state(workload.name).desired == 1:
            record_causes(world, [rules.SINGLE_REPLICA.found(problem).of(workload.name)])
        raise Unknown(problem)
    if has_website_traffic(world):
        with_traffic = {pod.name for pod in pods_with_traffic(world, workload)}
        pods = sorted(pods, key=lambda pod: pod.name not in with_traffic)
    first, second = pods[0], pods[1]
    fault = PodsEvicted(system.namespace, [first.name, second.name])
    injector(world).inject_once(fault, [first, second], [world.traffic.run], alongside=alongside)
    refused = [fault.refused.get(pod.name, "") for pod in pods[:2]]
    budgets = len(budgets_selecting(system.cluster.list("poddisruptionbudgets", system.namespace), [first]))
    return Evictions(
        workload.name, first.name, second.name, refused[0], refused[1], budgets, second.name in fault.delayed
    )


def _await_recovery(world: World, workload_name: str) -> None:
    """Wait until the workload has all its replicas and every store replicates again, before the next eviction."""
    await_all_replicas(world, workload_name)
    settled: ComplaintMatcher[Sequence[Complaint]] = without_complaints(
        "every replica replicating again", lambda problems: problems
    )
    for component in world.components:
        world.eventually(
            component.unsettled,
            settled,
            _STORE_RECOVERY_TIMEOUT_S,
            f'"{component.name}" has not recovered from the eviction',
        )


def allows_one_eviction_at_a_time() -> ComplaintMatcher[EvictionResults]:
    """Match if every workload allowed the first eviction and its PodDisruptionBudget refused the second.

    Raise Unknown if a workload was not tried, or when throttling has decided instead of a budget.
    """

    def complaints(results: EvictionResults) -> list[str]:
        reasons = [evictions.inconclusive_reason() for evictions in results.evictions]
        if any(reasons):
            raise Unknown("; ".join(filter(None, reasons)))
        problems: list[str] = []
        for evictions in results.evictions:
            problems.extend(evictions.problems())
        if not results.parts:
            raise Unknown("no workload has two pods, so a second eviction could not be tried")
        missing = set(results.parts) - {evictions.part for evictions in results.evictions}
        if not problems and missing:
            raise Unknown(f"no eviction was tried for {', '.join(sorted(missing))}")
        return problems

    return without_complaints("one eviction in each workload at a time", complaints)
