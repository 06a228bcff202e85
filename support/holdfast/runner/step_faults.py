"""The hits of a step, from its definition and arguments and from the profile. No cluster is asked."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import Any

from behave.step_registry import StepRegistry

from holdfast.base.errors import Unknown
from holdfast.profiles.systems import systems_in
from holdfast.runner import vocabulary
from holdfast.runner.grammar import is_disruptive
from holdfast.runner.own_steps import registry
from holdfast.scenario.injection.hits import Announced, Hit, Hits, hits_of, is_described
from holdfast.scenario.injection.victim import hits_of_words
from holdfast.scenario.world import World

BREAKING = frozenset({"disruptive", "destructive"})  # the tags of scenarios that may inject faults


def announced(step: Any, world: World) -> Announced:
    """What a step that is about to run may hit."""
    if not BREAKING & (world.tags or set()):  # every fault is refused there, with its own remedy
        return Announced()
    try:
        return Announced(step.name, located(registry.find_match(step), world))
    except Unknown:  # the step will say so itself
        return Announced(step.name, [])


def located(match: Any, world: World) -> Hits:
    """The hits of a step on this platform; None where a team has not described them.

    Raises Unknown when the step cannot be done.
    """
    if match is None or match.arguments is None:
        return None
    hits: Hits
    if is_described(match.func):
        hits = hits_of(match.func, world, **_arguments(match))
    elif not vocabulary.is_shipped(match.location.filename):
        return None
    elif is_disruptive(match.func):  # an earlier release's `steps/`, which has today's words
        hits = hits_of_words(world, **_arguments(match))
    else:  # the words of a team's system may stand for anything
        systems = [] if world.subject else systems_in(world.suite.profile.promises)
        return [] if all(map(vocabulary.is_example, systems)) else None
    return hits and [hit.located(world) for hit in hits]


def named_in(steps: Iterable[Any], world: World) -> Iterator[Hit]:
    """The hits that the words of these steps stand for, whoever has defined the steps. They are not located."""
    for match in filter(None, map(registry.find_match, steps)):
        with suppress(Unknown):
            yield from hits_of_words(world, **_arguments(match)) or ()


def undescribed(known: StepRegistry) -> list[str]:
    """A line for each shipped step or word that may inject a fault and has no record of it."""
    steps = [one for kind in known.steps.values() for one in kind if vocabulary.is_shipped(one.location.filename)]
    if not any(is_described(step.func) for step in steps):  # an earlier release's `steps/`
        steps = []
    sentences = [step.pattern for step in steps if is_disruptive(step.func) and not is_described(step.func)]
    sentences += [words for words, action in vocabulary.shipped_actions() if not is_described(action)]
    return [f'"{one}" is shipped without a record of its faults. Report it as a bug in holdfast.' for one in sentences]


def _arguments(match: Any) -> dict[str, Any]:
    return {argument.name: argument.value for argument in match.arguments or () if argument.name}
