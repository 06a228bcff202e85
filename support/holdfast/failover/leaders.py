"""Checks of a store's primary and replicas, and of what could be lost with the primary."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from holdfast.base.english import the
from holdfast.base.errors import Skipped
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Broken, Deadline, Unknown
from holdfast.clients.sql import QuestionFailed
from holdfast.failover.base import BaseStore
from holdfast.failover.led import Leadership, LedStore
from holdfast.findings import rules
from holdfast.findings.finding import Finding, Stops, as_findings, listing, stopped_by
from holdfast.kube import ApiError
from holdfast.observer.observer import ObserverError, RespError
from holdfast.profiles.stores import NO_PODS
from holdfast.report.attach import attach_text
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.guards import safety
from holdfast.scenario.guards.safety import LOOK_S
from holdfast.scenario.injection.injector import nothing_stopped as nothing_stopped
from holdfast.scenario.judging.blame import with_changes
from holdfast.scenario.world import World

_NEXT_LOOK_S = 0.5  # seconds; pauses that grow to two could keep step with labels that change every two


@dataclass(frozen=True, slots=True)
class Leader:
    """The store whose primary was looked up; it is queried again if the primary has just changed."""

    store: LedStore


@dataclass(frozen=True, slots=True)
class Servers:
    """The store whose members were looked up."""

    store: BaseStore


def has_one_leader() -> ComplaintMatcher[Leadership]:
    return without_complaints("one primary that every source names", lambda seen: seen.disputes)


def demand_one_leader(world: World, store: LedStore, seen: Callable[[Leadership], None] = lambda _: None) -> None:
    """Raises AssertionError unless all sources soon name one primary, and keep doing so where pod labels mark it.

    `seen` is called with each observation.
    """
    limits = world.suite.limits
    lasting = limits.steady if store.labelled else 0.0

    def pause(deadline: Deadline) -> None:
        SYSTEM_CLOCK.sleep(deadline.left(at_most=_NEXT_LOOK_S))

    def look(deadline: Deadline) -> Leadership:
        seen(leadership := store.leadership(deadline))
        return leadership

    reason = "It is not certain who leads"
    world.eventually(look, has_one_leader(), limits.at_rest, reason, lasting=lasting, pause=pause)


def demand_one_leader_under_traffic(world: World, store: LedStore) -> None:
    """The same, but raises Unknown when a member answers in time only without the scenario's traffic."""
    looks: list[Leadership] = []
    try:
        demand_one_leader(world, store, looks.append)
    except Broken as disputed:
        last = next((look for look in reversed(looks) if look.disputes), None)
        all_answered = last is not None and last.silent is not None and not last.silent
        if all_answered or not (traffic := world.find_traffic()):
            raise
        traffic.stop()
        demand_one_leader(world, store)
        raise Unknown(
            f"{the(store.name)} answers in time only without this scenario's writes, so {nothing_stopped(world)}\n"
            "Remedy:    Lower most_per_second in the profile, or raise the CPU limit of its pods."
        ) from disputed


def is_copied_by(number: int) -> ComplaintMatcher[Leadership]:
    def complaints(seen: Leadership) -> list[str]:
        return [*([] if seen.copies == number else [f"{seen.copies} replicas instead of {number}"]), *seen.gaps]

    return without_complaints(f"{number} replicas that follow the leader", complaints)


def all_follow() -> ComplaintMatcher[Sequence[str]]:
    return without_complaints("every other server a replica of the leader", lambda unsettled: unsettled)


def demand_copied(world: World, store: LedStore) -> None:
    """Raises Broken unless every other member soon follows the primary; Skipped where none can be asked."""
    if not store.entry.has_pods:
        raise Skipped(NO_PODS)
    world.eventually(store.unsettled, all_follow(), world.suite.limits.at_rest, "Not everybody copies the leader")


def demand_all_there(world: World, store: BaseStore) -> None:
    """Raises Broken unless every member is soon there, answers, and is not behind."""
    whole: ComplaintMatcher[list[str]] = without_complaints("every member ready and in step", list)
    reason = f"A server of the {store.entry.noun} is missing or behind"
    world.eventually(store.problems, whole, world.suite.limits.at_rest, reason)


def keeps_everything() -> ComplaintMatcher[Sequence[str]]:
    """Matches when no setting puts confirmed data at risk."""
    return without_complaints("nothing confirmed that would be lost with one member", lambda risks: risks)


def demand_safe_settings(world: World, store: BaseStore, whom: str = "the leader") -> None:
    """Raises Broken when confirmed data could go with the primary. All other findings are told beside the verdict."""

    def look(deadline: Deadline) -> Sequence[str]:
        return store.findings(deadline, Stops.PRIMARY)

    reason = f"Confirmed data can be lost with {whom}"
    try:
        world.eventually(look, keeps_everything(), world.suite.limits.at_rest, reason)
    except Broken as broken:
        lost = [one for one in _tell_findings(store) if one.rule.stops is Stops.PRIMARY]
        raise Broken(with_changes(str(broken), lost), broken.timeline) from None
    found = _tell_findings(store)
    for stop in stopped_by(found, data_loss=bool(world.installation.profile.allow.data_loss)):
        first = next(one for one in found if one.rule.stops is stop)
        attach_caveat(f"{the(store.name, 'The')}: {first.line}. So {stop.value}.")


def _tell_findings(store: BaseStore) -> list[Finding]:
    """All of them, which go into the report. That they cannot be read changes no verdict."""
    try:
        of_pods = store.system.parts.state(store.name).findings() if store.entry.has_pods else []
        found = [*of_pods, *store.findings(Deadline(LOOK_S))]
    except (ApiError, ObserverError, QuestionFailed, RespError, Unknown) as error:
        attach_text("Findings could not be read", str(error))
        return []
    if found:
        allowed = bool(store.system.profile.allow.data_loss)
        attach_text("Findings", "\n".join(listing({store.name: found}, data_loss=allowed)))
    return found


def refuse_loss(world: World, store: BaseStore, more: Callable[[], Sequence[str]] = tuple) -> None:
    """Raises Refusal when confirmed data could go with the primary, or for `more` reasons, unless that is allowed."""
    allowed = world.installation.profile.allow.data_loss
    found = as_findings(() if allowed else more(), rules.UNSAFE_SETTING) or safety.stopping(world, store, Stops.PRIMARY)
    if found:
        raise safety.refusal(world, store, found, nothing_stopped(world))
