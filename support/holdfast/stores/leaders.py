"""Checks of a store's primary and replicas, and of what could be lost with the primary."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.matchers import ComplaintMatcher, Final, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Broken, Deadline, Unknown
from holdfast.scenario.fault_injection import Injector
from holdfast.scenario.world import World
from holdfast.stores.store import LOOK_S, Leadership, Store

_SILENT = "time is over"  # as the observer reports a timeout
_NEXT_LOOK_S = 0.5  # seconds; pauses that grow to two could keep step with labels that change every two


@dataclass(frozen=True, slots=True)
class Leader:
    """The store whose primary was looked up; it is queried again if the primary has just changed."""

    store: Store


def has_one_leader() -> ComplaintMatcher[Leadership]:
    return without_complaints("one primary that every source names", lambda seen: seen.disputes)


def demand_one_leader(world: World, store: Store) -> None:
    """Raises AssertionError unless all sources soon name one primary, and keep doing so where pod labels mark it."""
    limits = world.suite.limits
    lasting = limits.steady if store.labelled else 0.0

    def pause(deadline: Deadline) -> None:
        SYSTEM_CLOCK.sleep(deadline.left(at_most=_NEXT_LOOK_S))

    reason = "It is not certain who leads"
    world.eventually(store.leadership, has_one_leader(), limits.at_rest, reason, lasting=lasting, pause=pause)


def demand_one_leader_under_traffic(world: World, store: Store) -> None:
    """The same, but raises Unknown when a member answers in time only without the scenario's traffic."""
    try:
        demand_one_leader(world, store)
    except Broken as disputed:
        if _SILENT not in str(disputed) or not (traffic := world.find_traffic()):
            raise
        traffic.stop()
        demand_one_leader(world, store)
        raise Unknown(
            f"the {store.name} answers in time only without this scenario's writes, so {nothing_stopped(world)}\n"
            "Remedy:    Lower most_per_second in the profile, or raise the CPU limit of its pods."
        ) from disputed


def is_copied_by(number: int) -> ComplaintMatcher[Leadership]:
    def complaints(seen: Leadership) -> list[str]:
        return [*([] if seen.copies == number else [f"{seen.copies} replicas instead of {number}"]), *seen.gaps]

    return without_complaints(f"{number} replicas that follow the leader", complaints)


def all_follow() -> ComplaintMatcher[Sequence[str]]:
    return without_complaints("every other server a replica of the leader", lambda unsettled: unsettled)


def keeps_everything() -> ComplaintMatcher[Sequence[str]]:
    """Matches when no setting puts confirmed data at risk."""
    return without_complaints("nothing confirmed that the leader alone has", lambda risks: risks)


def nothing_stopped(world: World) -> str:
    """What a refusal has spared, in words that hold also after an earlier fault of the scenario."""
    made = world.things.find(Injector)
    return "nothing more was stopped after the earlier fault" if made and made.struck else "nothing was stopped"


def refuse_loss(world: World, store: Store, more: Callable[[], Sequence[str]] = tuple) -> None:
    """Raises Refusal when confirmed data could go with the primary, or for `more` reasons, unless that is allowed."""
    if world.installation.profile.allow.data_loss:
        return
    deadline = Deadline(world.suite.limits.at_rest)
    while risks := [*map(Final, more()), *store.risks(Deadline(LOOK_S))]:
        if not (deadline.over or any(isinstance(one, Final) for one in risks)):
            SYSTEM_CLOCK.sleep(deadline.left(at_most=_NEXT_LOOK_S))  # a manager may be naming a synchronous replica
            continue
        raise Refusal(
            f"Confirmed data could be lost with the leader of the {store.name}: {'; '.join(risks)}.",
            f"{nothing_stopped(world).capitalize()}. "
            'Where the data is for tests only, say so in the profile: allow: {data_loss: "..."}',
            ExitCode.UNSAFE_TARGET,
        )
