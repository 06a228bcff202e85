"""The hits of a step, from its definition and arguments and from the profile. No cluster is asked."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from behave.step_registry import registry

from holdfast.base.paths import shipped_dir
from holdfast.base.waiting import Unknown
from holdfast.checks import nodes
from holdfast.checks.completeness import WEBSITE
from holdfast.checks.workloads import replacement, rollout
from holdfast.profiles.stores import DATABASE
from holdfast.profiles.systems import resolved, systems_in
from holdfast.runner import vocabulary
from holdfast.runner.fault_plan import victims
from holdfast.runner.grammar import is_disruptive
from holdfast.scenario.hits import Announced, Hit, Means, Whom
from holdfast.scenario.installation import Installation
from holdfast.scenario.victim import IN_THE_NETWORK, Victim
from holdfast.scenario.world import World

Hits = Sequence[Hit] | None  # None: not known

BREAKING = frozenset({"disruptive", "destructive"})  # the tags of scenarios that may inject faults


def announced(step: Any, world: World) -> Announced:
    """What a step that is about to run may hit."""
    if not BREAKING & (world.tags or set()):  # every fault is refused there, with its own remedy
        return Announced()
    try:
        return Announced(step.name, hits_of(registry.find_match(step), world))
    except Unknown:  # the step will say so itself
        return Announced(step.name, [])


def hits_of(match: Any, world: World) -> Hits:
    """None for a team's or a system's own step or words. Raises Unknown when the step cannot be done."""
    if match is None or match.arguments is None or not _is_general(match.location.filename):
        return None
    if not is_disruptive(match.func):
        has_system = not world.subject and systems_in(world.suite.profile.promises)
        return None if has_system else []  # a system's words may stand for anything
    if match.func.__name__ not in _STEPS:
        return None
    try:
        return _STEPS[match.func.__name__](world, **{one.name: one.value for one in match.arguments})
    except ValueError as lacking:  # as a profile says that it has no website or autoscaler
        raise Unknown(str(lacking)) from lacking


def _is_general(file: str) -> bool:
    return vocabulary.owners_of(file) == [] and Path(file).resolve().parent == (shipped_dir() / "steps").resolve()


def _of_victim(world: World, victim: Victim, loss: str = "", trouble: str = "", span: float = 0.0) -> Hits:
    if _is_a_systems(victim):
        return None
    if why := victim.impossible(loss, trouble):
        raise Unknown(why)
    return victims.hits_of(world, victim, loss or trouble, float(span))


def _of_packets(verb: str, world: World, victim: Victim, span: float, **_: object) -> Hits:
    if _is_a_systems(victim):
        return None
    if why := victim.impossible(trouble=IN_THE_NETWORK):
        raise Unknown(why)
    return victims.hits_of(world, victim, verb, float(span))


def _is_a_systems(victim: Victim) -> bool:
    return any(victim is own for one in vocabulary.registered().systems for own in resolved(one.victims))


def _of_crashed_store(world: World, name: str, **_: object) -> Hits:
    return [Hit(Means.CRASH, Whom.PRIMARY, tuple(victims.used(world.installation, name)))]


def _of_silent_store(world: World, span: float, **_: object) -> Hits:
    return [victims.silenced(world.installation, float(span))]


def _of_load(world: World, load: object) -> Hits:
    """What is moved so that one node carries it. For a node whose pods are only cut off, mostly nothing is."""
    system, words = world.installation, next((words for words, one in nodes.LOADS.items() if one is load), "")
    world.things.put(victims.Carrying(words))

    def switchover(only: str) -> Hit:
        return Hit(Means.SWITCHOVER, Whom.PRIMARY, (system.database.name,), only=only)

    def moves(names: Sequence[str]) -> Hit:
        return Hit(Means.DELETE, Whom.IN_TURN, tuple(names), only="the chosen node has none")

    if words == f"the leading {DATABASE}":
        return [switchover("it is on a control plane node")] if world.suite.platform.node_faults else []
    if words == f"an instance of the {WEBSITE}":
        return [moves(system.serving)] if world.suite.platform.node_faults else []
    if words == "an instance of every part":
        return [switchover("it is on the chosen node"), moves(nodes.spread(system))]
    return None


def _of_release(world: World, release: Callable[..., object]) -> Hits:
    function, part = (release.func, release.keywords.get("part")) if isinstance(release, partial) else (release, "")
    if function not in (rollout.release, rollout.release_defect):
        return None
    system = world.installation
    names = rollout.released_by(system, part or "") if function is rollout.release else [system.application]
    defect = "".join(release.args) if isinstance(release, partial) else ""
    return [Hit(Means.RELEASE, Whom.ALL, tuple(names), rollout.ROLLBACK_S, defect=defect)]


def _of_evictions(world: World) -> Hits:
    return [Hit(Means.EVICT, Whom.TWO, tuple(replacement.maintained(world.installation)))]


def _of_late_calls(_: World, service: str, span: float, **__: object) -> Hits:
    return [Hit(Means.PROXY, Whom.CALLS, (service,), float(span))]


def _of_detour(world: World, **_: object) -> Hits:
    """Only a system's own way of leading calls through the proxy changes anything."""
    return [] if type(world.installation).lead_through_proxy is Installation.lead_through_proxy else None


def _of_rush(_: World, span: float) -> Hits:
    return [Hit(Means.LOAD, Whom.CALLS, (), float(span))]


# By the name of the step's function; each gets the step's arguments.
_STEPS: Mapping[str, Callable[..., Hits]] = {
    "victim_is_lost": _of_victim,
    "victim_is_in_trouble": _of_victim,
    "victim_is_in_trouble_until_judged": _of_victim,
    "victim_loses_packets": partial(_of_packets, victims.DROPPING),
    "victim_is_late": partial(_of_packets, victims.DELAYING),
    "used_store_crashes": _of_crashed_store,
    "used_store_is_silent": _of_silent_store,
    "machine_carries_load": _of_load,
    "version_is_released": _of_release,
    "maintenance_tries": _of_evictions,
    "service_answers_late": _of_late_calls,
    "service_answers_late_until_judged": _of_late_calls,
    "calls_can_be_disturbed": _of_detour,
    "customers_rush": _of_rush,
}
