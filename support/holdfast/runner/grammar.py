"""behave's three words with their types: what a step is decorated with keeps its own signature."""

from __future__ import annotations

from collections.abc import Callable
from typing import Protocol, TypeVar, cast

import behave

Step = TypeVar("Step", bound=Callable[..., None])


class Decorator(Protocol):
    """Registers a function under its sentence and gives it back as it is."""

    def __call__(self, step: Step) -> Step:
        """The function itself."""


def given(sentence: str, *, disruptive: bool = False) -> Decorator:
    """A state, in the present tense. `disruptive`: as for `when`."""
    return _declared(behave.given(sentence), disruptive=disruptive)


def when(sentence: str, *, disruptive: bool = False) -> Decorator:
    """One actor does one thing; it records the outcome and judges nothing.

    `disruptive`: it injects a fault, changes or overloads the system, so its scenario needs @disruptive.
    """
    return _declared(behave.when(sentence), disruptive=disruptive)


def then(sentence: str) -> Decorator:
    """Something that can be seen from outside, and that can be wrong."""
    return cast(Decorator, behave.then(sentence))


def is_disruptive(step: Callable[..., object]) -> bool:
    """Whether a step function has declared that it does harm."""
    return getattr(step, "disruptive", False)


def _declared(register: Decorator, *, disruptive: bool) -> Decorator:
    def declare(step: Step) -> Step:
        if disruptive:
            vars(step)["disruptive"] = True
        return register(step)

    return declare
