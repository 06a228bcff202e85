"""Instances that are taken away, by accident or by maintenance, and what takes their place."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, Unknown
from holdfast.faults.pods import PodsEvicted
from holdfast.kube.selectors import selects
from holdfast.report.attach import attach_table
from holdfast.scenario.fault_injection import injector, warm_up
from holdfast.scenario.incident import let_happen
from holdfast.scenario.installation import Installation
from holdfast.scenario.traffic import IN_RELEASE
from holdfast.scenario.workloads import PartState, Pod, Workload
from holdfast.scenario.world import World
from holdfast.stores.postgres.cluster import Postgres

_REPLACED_S = 90.0  # seconds until one deleted instance is replaced, before the next one is taken
_WHOLE_S = 90.0  # seconds until a store has all its followers again


@dataclass(frozen=True, slots=True)
class Deletion:
    """An instance that was deleted."""

    part: str
    pod: Pod
    others: frozenset[str]  # identities of the instances of the part before
    at: float  # on the suite's clock
    latest_work: str  # the system's mark when the instance was seen to be gone
    gently: bool = False  # whether it was given its grace period


@dataclass(frozen=True, slots=True)
class Busy:
    """The instance that works on what the scenario is about: it is the one to be lost."""

    name: str


@dataclass(frozen=True, slots=True)
class Taken:
    """Instances that were taken away while customers were looking."""

    since: float  # on the customers' clock
    needed: int = IN_RELEASE  # requests without which nothing is said
    by_fault: bool = False  # False: customers are only watched


def lose_instance(world: World, part: str, loss: str) -> Deletion:
    """Takes one ready instance away, as soon as the one before it is replaced, and waits until it is gone.

    Raises Unknown when there is none.
    """
    workload, earlier = world.the(Workload, part), world.things.find(Deletion)
    if earlier:
        await_full_number(world, earlier.part)
    begin_to_count(world)
    busy = world.things.find(Busy)
    pods = sorted(workload.ready_pods(), key=lambda pod: busy is None or pod.name != busy.name)
    at = SYSTEM_CLOCK.now()
    if not pods:
        raise Unknown(f"no instance of {part} is ready that could be taken away")
    lost = let_happen(world, workload.lost(pods[0], loss), [pods[0]], alongside=earlier is not None)
    injector(world).end(lost)
    others = frozenset(pod.uid for pod in pods)
    return Deletion(part, pods[0], others, at, world.installation.latest_work(), loss == "deleted gently")


def stop_all(world: World, part: str, seconds: float) -> None:
    """Stops every instance of a part for so long. Raises Unknown when there is none."""
    workload = world.the(Workload, part)
    pods = workload.pods()
    if not pods:
        raise Unknown(f"no instance of {part} is there that could be stopped")
    let_happen(world, workload.stopped(pods, seconds), pods)


def stop_one(world: World, part: str, seconds: float) -> None:
    """Stops one instance of a part for so long. Raises Unknown where nobody knows which one goes, or none stays."""
    workload = world.the(Workload, part)
    numbers = {int(pod.name.rpartition("-")[2]): pod for pod in workload.ready_pods() if workload.entry.statefulset}
    if len(numbers) < 2:
        raise Unknown(f"the {part} is no StatefulSet with two ready instances: none of them can be stopped for a while")
    last = numbers[max(numbers)]  # that one goes first when there are to be fewer
    let_happen(world, workload.stopped([last], seconds, len(numbers) - 1), [last])


def begin_to_count(world: World) -> None:
    """What customers get, if there are any, counts from the first instance on that is taken away or replaced."""
    traffic = world.find_traffic()
    if traffic and world.things.find(Taken) is None:
        warm_up(world)
        traffic.thicken(world.suite.limits.warm_up)
        world.things.put(Taken(traffic.run.mark("taken"), traffic.needed_in_release, by_fault=True))


@dataclass(frozen=True, slots=True)
class Replacement:
    """The instances of a part that were not there before the deletion, and what is wrong with them."""

    new: Sequence[Pod]
    wrong: Sequence[str]

    def __str__(self) -> str:
        return (
            f"{', '.join(map(str, self.new)) or 'no new instance'}{': ' if self.wrong else ''}{'; '.join(self.wrong)}"
        )


def demand_replacement(world: World, part: str, limit: float) -> None:
    """Raises Broken unless a new instance is ready and does its own work `limit` s after the deletion."""
    deletion, system = world.things.get(Deletion), world.installation

    def look(_: Deadline) -> Replacement:
        new = [pod for pod in system.parts.pods(part) if pod.uid not in deletion.others and not pod.leaving]
        wrong = [f"replacement pod {pod.trouble}" for pod in new if pod.trouble]
        working = [pod for pod in new if pod.ready and not system.is_idle(part, pod, deletion.latest_work)]
        return Replacement(new, [] if working else wrong or ["no new instance does its work yet"])

    matcher: ComplaintMatcher[Replacement] = without_complaints(
        "a new instance that is ready and works", lambda seen: list(seen.wrong)
    )
    left = max(0.0, limit - (SYSTEM_CLOCK.now() - deletion.at))
    world.eventually(look, matcher, left, f"A deleted instance of {part} was not replaced within {limit:g} s")


def demand_full_number(world: World, part: str) -> None:
    """Raises Broken unless the part has its desired number and the deleted instance does not exist any more."""
    deletion, system = world.things.get(Deletion), world.installation

    def complaints(state: PartState) -> list[str]:
        gone = all(pod.uid != deletion.pod.uid for pod in state.pods)
        return [*state.complaints(), *([] if gone else [f"the deleted {deletion.pod.name} still exists"])]

    matcher: ComplaintMatcher[PartState] = without_complaints("the desired number, without the deleted one", complaints)
    within = world.suite.limits.at_rest
    world.eventually(lambda _: system.parts.state(part), matcher, within, f"{part} does not have its full number")


def await_full_number(world: World, part: str, within: float = _REPLACED_S) -> None:
    """Raises Broken unless the part has its full number again within the time that one replacement takes."""

    def complaints(state: PartState) -> list[str]:
        found = state.complaints()
        alone = found and state.desired == 1 < state.wanted
        return [f"there is only one instance of the {part}: nobody has asked for another", *found] if alone else found

    matcher: ComplaintMatcher[PartState] = without_complaints("the full number", complaints)
    reason = f"{part} does not have its full number again"
    world.eventually(lambda _: world.installation.parts.state(part), matcher, within, reason)


@dataclass(frozen=True, slots=True)
class AskedFor:
    """What was said to the two requests for instances of one part."""

    part: str
    first: str
    second: str
    first_refused: str  # why, empty: granted
    second_refused: str
    budgets: int  # disruption budgets that cover the part
    second_delayed: bool = False  # whether the API server throttled the second request before it decided

    def doubt(self) -> str:
        """Why the answers say nothing about a disruption budget; empty when they do."""
        if (refused := self.first_refused or self.second_refused) and not self.budgets:
            return f"an eviction of the {self.part} was refused although no disruption budget covers it: {refused}"
        if self.second_delayed and self.budgets and not (self.first_refused or self.second_refused):
            return (
                f"the API server throttled the eviction of {self.second}, and {self.first} may have been replaced "
                "before it was granted: run it again when the API server is less busy"
            )
        return ""

    def wrong(self) -> list[str]:
        """What was not as promised."""
        found = [f"{self.part}: the first instance was refused: {self.first_refused}"] if self.first_refused else []
        if not self.second_refused:
            cause = "two instances were evicted at once"
            cause = cause if self.budgets else f"no disruption budget: {cause}"
            found.append(f"{cause} ({self.part}: {self.first} and {self.second})")
        return found


@dataclass(frozen=True, slots=True)
class Maintenance:
    """All parts in their order; it ends with the first that did not do as promised."""

    asked: Sequence[AskedFor]
    parts: Sequence[str]  # all that have a second instance to ask for


def ask_for_two_of_each(world: World) -> Maintenance:
    """Asks every part for two instances, one straight after the other; the next part when all is whole again.

    Where the scenario speaks of a website, its parts are the workloads that serve it.
    """
    begin_to_count(world)
    asked: list[AskedFor] = []
    if world.subject in world.installation.profile.web:
        workloads = [world.the(Workload, name) for name in world.installation.serving]
    else:
        workloads = [one for one in world.installation.workloads if one.entry.least > 1]
    for one in workloads:
        asked.append(_ask(world, one, alongside=bool(asked)))
        if asked[-1].wrong():
            break  # broken already; further parts would only be harmed
        _await_whole(world, one.name)
    rows = [
        (one.part, f"{one.first} {one.first_refused or 'given'}", f"{one.second} {one.second_refused or 'given'}")
        for one in asked
    ]
    attach_table("What maintenance was told", ["part", "first", "second"], rows)
    return Maintenance(asked, [one.name for one in workloads])


def _ask(world: World, workload: Workload, *, alongside: bool) -> AskedFor:
    system, pods = world.installation, _candidates(workload)
    if len(pods) < 2:  # a second one is to be asked for
        raise Unknown(f"{workload.name} has not two instances that maintenance could ask for")
    first, second = pods[0], pods[1]
    fault = PodsEvicted(system.namespace, [first.name, second.name])
    injector(world).once(fault, [first, second], [world.traffic.run], alongside=alongside)
    refused, budgets = [fault.refused.get(pod.name, "") for pod in pods[:2]], _budgets(system, first)
    return AskedFor(
        workload.name, first.name, second.name, refused[0], refused[1], budgets, second.name in fault.delayed
    )


def _candidates(workload: Workload) -> list[Pod]:
    """Instances to ask for. Of a database only followers, the one that nobody waits for first.

    Moving the leader costs seconds without sales, which is another promise (JS-507), not this one.
    """
    if not isinstance(workload, Postgres):
        return workload.ready_pods()
    waited_for = workload.sync_follower()
    return sorted(workload.followers(), key=lambda pod: pod.name in waited_for)


def _budgets(system: Installation, pod: Pod) -> int:
    """An empty selector covers every pod, a missing one none."""
    selectors = [body["spec"].get("selector") for body in system.cluster.list("poddisruptionbudgets", system.namespace)]
    return sum(one is not None and selects(one, pod.labels) for one in selectors)


def _await_whole(world: World, part: str) -> None:
    """Also the stores: a member that is back must follow again before the next one is asked for."""
    await_full_number(world, part)
    settled: ComplaintMatcher[list[str]] = without_complaints("everybody following again", lambda seen: seen)
    for one in world.components:
        world.eventually(one.unsettled, settled, _WHOLE_S, f'"{one.name}" is not whole again')


def one_at_a_time() -> ComplaintMatcher[Maintenance]:
    """Matches when every part gave its first instance and its budget refused the second.

    Raises Unknown when one was not asked, or when throttling has decided instead of a budget.
    """

    def complaints(seen: Maintenance) -> list[str]:
        if doubts := [one.doubt() for one in seen.asked if one.doubt()]:
            raise Unknown("; ".join(doubts))
        found = [text for one in seen.asked for text in one.wrong()]
        if not seen.parts:
            raise Unknown("nothing has two instances, so maintenance could not ask for the second one")
        missing = set(seen.parts) - {one.part for one in seen.asked}
        if not found and missing:
            raise Unknown(f"{', '.join(sorted(missing))} were not asked")
        return found

    return without_complaints("one instance of each part at a time", complaints)
