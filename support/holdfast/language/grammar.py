"""Typed versions of behave's step decorators, with which a step also declares its faults and former wordings."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, Protocol, TypeVar

import behave
from behave.matchers import ParseMatcher

if TYPE_CHECKING:  # slow to import
    from holdfast.scenario.injection.hits import HitDeclaration

Step = TypeVar("Step", bound=Callable[..., None])


class Decorator(Protocol):
    """The decorator that `given`, `when` and `then` return."""

    def __call__(self, step: Step) -> Step:
        """Register a step function with behave, and return it."""


def given(
    pattern: str, *, disruptive: bool = False, formerly: str | Sequence[str] = (), hits: HitDeclaration | None = None
) -> Decorator:
    """Define a Given step, which describes a state in the present tense. The arguments are the same as for `when`."""
    return _make_step_decorator(behave.given, pattern, formerly, hits, disruptive=disruptive or hits is not None)


def when(
    pattern: str, *, disruptive: bool = False, formerly: str | Sequence[str] = (), hits: HitDeclaration | None = None
) -> Decorator:
    """Define a When step, in which one actor does one thing. It records the outcome and asserts nothing.

    `pattern`: the step's text, as a pattern for behave.
    `disruptive`: the step injects a fault, or changes or overloads the system, so its scenario needs @disruptive.
    `hits`: the faults that it injects and their targets, or a function of the world and the step's arguments that
    returns them. This implies `disruptive`. `holdfast profile check` lists them, and a wider fault is rejected.
    `formerly`: earlier wordings, which still match but are not listed.
    """
    return _make_step_decorator(behave.when, pattern, formerly, hits, disruptive=disruptive or hits is not None)


def then(pattern: str, *, formerly: str | Sequence[str] = ()) -> Decorator:
    """Define a Then step, which asserts something that can be observed from outside the system.

    `pattern` is the step's pattern. `formerly` has earlier wordings, which still match but are not listed.
    """
    return _make_step_decorator(behave.then, pattern, formerly, None, disruptive=False)


def is_disruptive(step: Callable[..., object]) -> bool:
    """Return whether a step function is declared to inject a fault or otherwise disturb the system."""
    return getattr(step, "disruptive", False)


def current_pattern_of(definition: Any) -> str:
    """Return the current pattern of a step definition that has a former wording, or "" if it is current already."""
    return str(getattr(definition.func, "formerly", {}).get(definition.pattern, ""))


def _make_step_decorator(
    behave_decorator: Callable[[str], Decorator],
    current_pattern: str,
    formerly: str | Sequence[str],
    hits: HitDeclaration | None,
    *,
    disruptive: bool,
) -> Decorator:
    """Return a decorator that stores these options on a step function, and registers each of its wordings."""
    former_patterns = [formerly] if isinstance(formerly, str) else formerly

    if ":" in current_pattern and "Duration" not in ParseMatcher.TYPE_REGISTRY:
        from holdfast.language import vocabulary  # slow to import

        vocabulary.register_provisionally()

    def declare(step: Step) -> Step:
        vars(step)["holdfast_step"] = True
        if disruptive:
            vars(step)["disruptive"] = True
        if hits is not None:
            vars(step)["hits"] = hits
        vars(step).setdefault("formerly", {}).update(dict.fromkeys(former_patterns, current_pattern))
        for pattern in (current_pattern, *former_patterns):
            behave_decorator(pattern)(step)
        return step

    return declare
