"""Deletes, stops and evicts pods, and checks their replacement and PodDisruptionBudgets."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.checks.budgets import covering
from holdfast.checks.web.reach.proof import has_website_traffic, pods_with_traffic
from holdfast.faults.pods import PodsEvicted
from holdfast.findings import rules
from holdfast.report.attach import attach_table
from holdfast.scenario.guards.pod_data.guard import data_at_risk
from holdfast.scenario.incident import let_happen
from holdfast.scenario.injection.injector import injector, warm_up
from holdfast.scenario.judging.blame import blamed
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import PartState, Pod, PodLoss, Workload
from holdfast.scenario.traffic.spec import IN_RELEASE
from holdfast.scenario.world import World

_REPLACED_S = 90.0  # seconds until one deleted pod is replaced, before the next one is taken
_WHOLE_S = 90.0  # until a store has all its replicas again


@dataclass(frozen=True, slots=True)
class Deletion:
    """A pod that was deleted."""

    part: str
    pod: Pod
    others: frozenset[str]  # UIDs of the workload's pods before the deletion
    at: float  # on the suite's clock
    latest_work: str  # the system's mark when the pod was seen to be gone
    gently: bool = False  # whether it was given its grace period


@dataclass(frozen=True, slots=True)
class Busy:
    """The pod that is doing the scenario's work, and so is the one to delete."""

    name: str


@dataclass(frozen=True, slots=True)
class Taken:
    """Marks the moment from which requests count, such as the first pod deletion."""

    since: float  # on the observer's clock
    needed: int = IN_RELEASE  # requests that a verdict needs
    by_fault: bool = False  # False: traffic without a fault


def lose_instance(world: World, part: str, loss: PodLoss) -> Deletion:
    """Take down one ready pod as soon as the previous one is replaced, and wait until it is gone.

    Raise Unknown if no pod is ready.
    """
    workload = world.the(Workload, part)
    earlier = world.things.find(Deletion)
    if earlier:
        await_full_number(world, earlier.part)
    data_at_risk(world, part)  # assess now, so that the guard takes none of the measured time
    busy = world.things.find(Busy)
    # Before the count begins, because requests during a measurement would dilute the share of failures.
    with_traffic = pods_with_traffic(world, workload) if has_website_traffic(world) and not busy else []
    begin_to_count(world)
    pods = workload.ready_pods()
    candidates = with_traffic or sorted(pods, key=lambda pod: busy is None or pod.name != busy.name)
    lost_at = SYSTEM_CLOCK.now()
    if not candidates:
        raise Unknown(f"{part} has no ready pod to delete")
    target = candidates[0]
    injection = let_happen(world, workload.lost(target, loss), [target], alongside=earlier is not None)
    injector(world).end(injection)
    uids_before = frozenset(pod.uid for pod in pods)
    latest_work = world.installation.latest_work()
    return Deletion(part, target, uids_before, lost_at, latest_work, gently=loss == PodLoss.SHUTDOWN)


def stop_all(world: World, part: str, seconds: float) -> None:
    """Stops every pod of a workload for so long. Raises Unknown when there is none."""
    workload = world.the(Workload, part)
    pods = workload.pods()
    if not pods:
        raise Unknown(f"{part} has no pod to stop")
    let_happen(world, workload.stopped(pods, seconds), pods)


def stop_one(world: World, part: str, seconds: float) -> None:
    """Stop one pod of a workload for `seconds`."""
    workload = world.the(Workload, part)
    fault, pod = workload.one_stopped(seconds)
    if has_website_traffic(world) and pod.name not in [served.name for served in pods_with_traffic(world, workload)]:
        raise Unknown(
            Explanation(
                f"only {pod.name} can be stopped for a while, and it receives none of the test requests",
                remedies=['Use "is shut down" or "stops answering", which choose a pod that does.'],
            )
        )
    let_happen(world, fault, [pod])


def begin_to_count(world: World) -> None:
    """Starts counting requests, if there is traffic, at the first pod that is deleted or replaced."""
    traffic = world.find_traffic()
    if traffic and world.things.find(Taken) is None:
        warm_up(world)
        traffic.raise_rate_for_fault()
        world.things.put(Taken(traffic.run.mark("taken"), traffic.specification.min_requests_in_release, by_fault=True))


@dataclass(frozen=True, slots=True)
class Replacement:
    """The pods of a workload that were not there before the deletion, and what is wrong with them."""

    new: Sequence[Pod]
    wrong: Sequence[str]

    def __str__(self) -> str:
        return f"{', '.join(map(str, self.new)) or 'no new pod'}{': ' if self.wrong else ''}{'; '.join(self.wrong)}"


def demand_replacement(world: World, part: str, limit: float) -> None:
    """Raises Broken unless a new pod is ready and does its own work `limit` s after the deletion."""
    deletion, system = world.things.get(Deletion), world.installation

    def look(_: Deadline) -> Replacement:
        new = [pod for pod in system.parts.pods(part) if pod.uid not in deletion.others and not pod.leaving]
        wrong = [f"replacement pod {pod.trouble}" for pod in new if pod.trouble]
        working = [pod for pod in new if pod.ready and not system.is_idle(part, pod, deletion.latest_work)]
        return Replacement(new, [] if working else wrong or ["no new pod does its work yet"])

    matcher: ComplaintMatcher[Replacement] = without_complaints(
        "a new pod that is ready and works", lambda seen: list(seen.wrong)
    )
    left = max(0.0, limit - (SYSTEM_CLOCK.now() - deletion.at))
    world.eventually(look, matcher, left, f"A deleted instance of {part} was not replaced within {limit:g} s")


def demand_full_number(world: World, part: str) -> None:
    """Raises Broken unless the workload has its desired number and the deleted pod does not exist any more."""
    deletion, system = world.things.get(Deletion), world.installation

    def complaints(state: PartState) -> list[str]:
        gone = all(pod.uid != deletion.pod.uid for pod in state.pods)
        return [*state.complaints(), *([] if gone else [f"the deleted {deletion.pod.name} still exists"])]

    matcher: ComplaintMatcher[PartState] = without_complaints("the desired number, without the deleted one", complaints)
    within = world.suite.limits.at_rest
    world.eventually(lambda _: system.parts.state(part), matcher, within, f"{part} does not have its full number")


def await_full_number(world: World, part: str, within: float = _REPLACED_S) -> None:
    """Raises Broken unless the workload has its full number again within the time that one replacement takes."""

    def complaints(state: PartState) -> list[str]:
        found = state.complaints()
        alone = found and state.desired == 1 < state.wanted
        return [f"there is only one replica of {the(part)}: spec.replicas is 1", *found] if alone else found

    matcher: ComplaintMatcher[PartState] = without_complaints("the full number", complaints)
    reason = f"{part} does not have its full number again"
    world.eventually(lambda _: world.installation.parts.state(part), matcher, within, reason)


@dataclass(frozen=True, slots=True)
class Evictions:
    """The API server's responses to two consecutive evictions in one workload."""

    part: str
    first: str
    second: str
    first_refused: str  # why, empty: granted
    second_refused: str
    budgets: int  # PodDisruptionBudgets that select the pods
    second_delayed: bool = False  # whether the API server throttled the second request before it decided

    def doubt(self) -> str:
        """Why the answers say nothing about a PodDisruptionBudget; empty when they do."""
        if (refused := self.first_refused or self.second_refused) and not self.budgets:
            return f"an eviction of the {self.part} was refused although no PodDisruptionBudget covers it: {refused}"
        if self.second_delayed and self.budgets and not (self.first_refused or self.second_refused):
            return (
                f"the API server throttled the eviction of {self.second}, and {self.first} may have been replaced "
                "before it was granted: run it again when the API server is less busy"
            )
        return ""

    def wrong(self) -> list[str]:
        found = [f"{self.part}: the first eviction was refused: {self.first_refused}"] if self.first_refused else []
        if not self.second_refused:
            cause = "two pods were evicted at once"
            cause = cause if self.budgets else f"no PodDisruptionBudget: {cause}"
            found.append(f"{cause} ({self.part}: {self.first} and {self.second})")
        return found


@dataclass(frozen=True, slots=True)
class Maintenance:
    """The evictions of each workload in order, up to the first that broke the promise."""

    asked: Sequence[Evictions]
    parts: Sequence[str]  # all workloads with a second pod to evict


def ask_for_two_of_each(world: World) -> Maintenance:
    """Requests two consecutive evictions in each workload, waiting for recovery before the next workload.

    If the scenario's subject is a website, only the workloads that serve it are used.
    """
    begin_to_count(world)
    asked: list[Evictions] = []
    workloads = [world.the(Workload, name) for name in maintained(world.installation)]
    for one in workloads:
        asked.append(_evict_two(world, one, alongside=bool(asked)))
        if asked[-1].wrong():
            break  # broken already; further parts would only be harmed
        _await_recovery(world, one.name)
    rows = [
        (one.part, f"{one.first} {one.first_refused or 'given'}", f"{one.second} {one.second_refused or 'given'}")
        for one in asked
    ]
    attach_table("Responses to the evictions", ["workload", "first", "second"], rows)
    return Maintenance(asked, [one.name for one in workloads])


def maintained(system: Installation) -> Sequence[str]:
    """The workloads in which `ask_for_two_of_each` evicts."""
    if system.subject in system.profile.web:
        return system.serving
    return [one.name for one in system.workloads if one.entry.least > 1]


def _evict_two(world: World, workload: Workload, *, alongside: bool) -> Evictions:
    system, pods = world.installation, workload.evictable()
    if len(pods) < 2:  # a second one must be evicted
        seen = f"{workload.name} has fewer than two pods to evict"
        if system.parts.state(workload.name).desired == 1:
            blamed(world, [rules.SINGLE_REPLICA.found(seen).of(workload.name)])
        raise Unknown(seen)
    if has_website_traffic(world):
        with_traffic = {pod.name for pod in pods_with_traffic(world, workload)}
        pods = sorted(pods, key=lambda pod: pod.name not in with_traffic)
    first, second = pods[0], pods[1]
    fault = PodsEvicted(system.namespace, [first.name, second.name])
    injector(world).once(fault, [first, second], [world.traffic.run], alongside=alongside)
    refused = [fault.refused.get(pod.name, "") for pod in pods[:2]]
    budgets = len(covering(system.cluster.list("poddisruptionbudgets", system.namespace), [first]))
    return Evictions(
        workload.name, first.name, second.name, refused[0], refused[1], budgets, second.name in fault.delayed
    )


def _await_recovery(world: World, part: str) -> None:
    """Includes the stores: a member must replicate again before the next eviction."""
    await_full_number(world, part)
    settled: ComplaintMatcher[list[str]] = without_complaints("every replica replicating again", lambda seen: seen)
    for one in world.components:
        world.eventually(one.unsettled, settled, _WHOLE_S, f'"{one.name}" is not whole again')


def one_at_a_time() -> ComplaintMatcher[Maintenance]:
    """Matches when every workload allowed the first eviction and its PodDisruptionBudget refused the second.

    Raises Unknown when a workload was not tried, or when throttling has decided instead of a budget.
    """

    def complaints(seen: Maintenance) -> list[str]:
        if doubts := [one.doubt() for one in seen.asked if one.doubt()]:
            raise Unknown("; ".join(doubts))
        found = [text for one in seen.asked for text in one.wrong()]
        if not seen.parts:
            raise Unknown("no workload has two pods, so a second eviction could not be tried")
        missing = set(seen.parts) - {one.part for one in seen.asked}
        if not found and missing:
            raise Unknown(f"{', '.join(sorted(missing))} were not tried")
        return found

    return without_complaints("one eviction in each workload at a time", complaints)
