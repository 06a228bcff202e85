"""Works out which faults a step injects, and where, from its definition, its arguments and the profile.

Each fault with its target is a `Hit`. The cluster is not queried.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import chain
from typing import Any

from behave.step_registry import StepRegistry

from holdfast.base.errors import ExplainedError, Unknown
from holdfast.language import vocabulary
from holdfast.language.grammar import is_disruptive
from holdfast.language.own_steps import registry
from holdfast.profiles.systems import systems_in
from holdfast.scenario.injection.hits import NODE_TARGETS, DeclaredHits, Hit, Hits, has_declared_hits, hits_of
from holdfast.scenario.injection.victim import hits_of_step_arguments
from holdfast.scenario.world import World

FAULT_TAGS = frozenset({"disruptive", "destructive"})  # the tags of scenarios that may inject faults


def declared_faults_of(step: Any, world: World) -> DeclaredHits:
    """Return the faults that a step declares before it runs. The guards allow it no others."""
    if not FAULT_TAGS & (world.tags or set()):  # every fault is refused there, with its own remedy
        return DeclaredHits()
    try:
        return DeclaredHits(step.name, resolve_step_faults(registry.find_match(step), world))
    except Unknown:  # the step will say so itself
        return DeclaredHits(step.name, [])


def resolve_step_faults(match: Any, world: World) -> Hits:
    """Return a matched step's faults with their targets on this platform, or None if the step does not declare them.

    Raises Unknown if the step cannot be performed.
    """
    if match is None or match.arguments is None:
        return None
    hits: Hits
    if has_declared_hits(match.func):
        hits = hits_of(match.func, world, **_arguments(match))
    elif not vocabulary.is_shipped(match.location.filename):
        return None
    else:  # an argument that a team's own system defines could inject any fault
        systems = [] if world.subject else systems_in(world.suite.profile.promises)
        return [] if all(map(vocabulary.is_example, systems)) else None
    return hits and [hit.resolve(world) for hit in hits]


def faults_named_in(steps: Iterable[Any], world: World) -> Iterator[Hit]:
    """Yield the faults that these steps' arguments name, whoever defined the steps. The targets are not resolved."""
    for match in filter(None, map(registry.find_match, steps)):
        with suppress(Unknown):
            yield from hits_of_step_arguments(world, **_arguments(match)) or ()


def may_break_connection_pools(steps: Iterable[Any], world: World) -> bool:
    """Return whether the faults of these steps may leave a dead connection in a pool of the application.

    Replacing pods of the website's front end, the workload that gets its requests first, cannot.
    """
    try:
        hits_by_step = [resolve_step_faults(registry.find_match(step), world) for step in steps]
        front_end = tuple(world.installation.website_workloads[:1])
    except ExplainedError:  # a step will report it
        return True
    if None in hits_by_step:
        return True
    hits = list(chain.from_iterable(filter(None, hits_by_step)))
    return not hits or any(hit.seconds or hit.entries != front_end or hit.whom in NODE_TARGETS for hit in hits)


def undeclared_fault_errors(step_registry: StepRegistry) -> list[str]:
    """Return an error for each shipped step or phrase that may inject a fault but does not declare it."""
    steps: list[Any] = []
    for definitions in step_registry.steps.values():
        steps.extend(step for step in definitions if vocabulary.is_shipped(step.location.filename))
    undeclared = [step.pattern for step in steps if is_disruptive(step.func) and not has_declared_hits(step.func)]
    undeclared += [phrase for phrase, action in vocabulary.shipped_actions() if not has_declared_hits(action)]
    return [f'The step "{text}" does not declare its faults. Report it as a bug in holdfast.' for text in undeclared]


def _arguments(match: Any) -> dict[str, Any]:
    """Return the named arguments of a matched step."""
    return {argument.name: argument.value for argument in match.arguments or () if argument.name}
