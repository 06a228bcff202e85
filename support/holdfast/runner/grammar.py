"""behave's step decorators, typed, with what a step declares about itself."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, Protocol, TypeVar

import behave
from behave.matchers import ParseMatcher

if TYPE_CHECKING:  # slow to import
    from holdfast.scenario.injection.hits import Description

Step = TypeVar("Step", bound=Callable[..., None])


class Decorator(Protocol):
    """Registers a function under its sentence and gives it back as it is."""

    def __call__(self, step: Step) -> Step:
        """The function itself."""


def given(
    sentence: str, *, disruptive: bool = False, formerly: str | Sequence[str] = (), hits: Description | None = None
) -> Decorator:
    """A state, in the present tense. The options are those of `when`."""
    return _declared(behave.given, sentence, formerly, hits, disruptive=disruptive or hits is not None)


def when(
    sentence: str, *, disruptive: bool = False, formerly: str | Sequence[str] = (), hits: Description | None = None
) -> Decorator:
    """One actor does one thing; the step records the outcome and asserts nothing.

    `disruptive`: it injects a fault, changes or overloads the system, so its scenario needs @disruptive.
    `hits`: the records of its faults, or a function of the world and the step's arguments that returns them. The step
    is disruptive then, `holdfast profile check` lists its faults, and one that reaches further is refused.
    `formerly`: earlier wordings, which still match and are not listed.
    """
    return _declared(behave.when, sentence, formerly, hits, disruptive=disruptive or hits is not None)


def then(sentence: str, *, formerly: str | Sequence[str] = ()) -> Decorator:
    """An assertion on what can be observed from outside."""
    return _declared(behave.then, sentence, formerly, None, disruptive=False)


def is_disruptive(step: Callable[..., object]) -> bool:
    """Whether a step function has declared that it does harm."""
    return getattr(step, "disruptive", False)


def successor(definition: Any) -> str:
    """Today's pattern for a step definition of behave that is a former wording; empty for a current one."""
    return str(getattr(definition.func, "formerly", {}).get(definition.pattern, ""))


def _declared(
    keyword: Callable[[str], Decorator],
    sentence: str,
    formerly: str | Sequence[str],
    hits: Description | None,
    *,
    disruptive: bool,
) -> Decorator:
    former = [formerly] if isinstance(formerly, str) else formerly

    if ":" in sentence and "Duration" not in ParseMatcher.TYPE_REGISTRY:
        from holdfast.runner import vocabulary  # slow to import

        vocabulary.register_meanwhile()

    def declare(step: Step) -> Step:
        vars(step)["holdfast_step"] = True
        if disruptive:
            vars(step)["disruptive"] = True
        if hits is not None:
            vars(step)["hits"] = hits
        vars(step).setdefault("formerly", {}).update(dict.fromkeys(former, sentence))
        for pattern in (sentence, *former):
            keyword(pattern)(step)
        return step

    return declare
