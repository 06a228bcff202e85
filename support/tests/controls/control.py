"""Defines a control: a pair of fakes which shows that a Then step can both pass and fail."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from types import SimpleNamespace
from typing import Any

from holdfast_examples.jewelry_shop.tests.test_shop_matchers import CASES

THING = "thing"
Make = Callable[[], Any]


@dataclass(frozen=True)
class Control:
    """The fakes for one step. It must pass with the value from `well`, and fail with the value from `broken`.

    `where` names what that value replaces. `things` (objects that earlier steps recorded) and `beside` (further
    replacements) apply in both cases.
    """

    where: str
    well: Make
    broken: Make
    things: tuple[Any, ...] = ()
    beside: Mapping[str, Any] = field(default_factory=dict)  # where -> value, as promised


def thing(well: Any, broken: Any, *things: Any, **beside: Any) -> Control:
    """Return a control that replaces an object which an earlier step would have recorded."""
    return Control(THING, lambda: well, lambda: broken, things, beside)


def looked_at(where: str, well: Any, broken: Any, *things: Any, **beside: Any) -> Control:
    """Return a control that replaces the result of the function at the dotted path `where`."""
    return Control(where, lambda: well, lambda: broken, things, beside)


def case(name: str, where: str, *things: Any, index: int = 0, **beside: Any) -> Control:
    """Return a control that reuses the good value and the bad value at `index` of the matcher test case `name`."""
    make_case = CASES[name]
    return Control(where, lambda: make_case().good, lambda: make_case().bad[index][0], things, beside)


def fake(**attributes: Any) -> Any:
    """Return a stub with only the given attributes."""
    return SimpleNamespace(**attributes)


class Later:
    """A callable that returns `first` on the first call, and `then` on every later one."""

    def __init__(self, first: Any, then: Any) -> None:
        self._values = [then, first]

    def __call__(self) -> Any:
        """Return the next value."""
        return self._values.pop() if len(self._values) > 1 else self._values[0]
