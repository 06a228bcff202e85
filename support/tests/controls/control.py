"""Defines a control: a pair of fakes which shows that a Then step can both pass and fail."""

from __future__ import annotations

from collections.abc import Callable, Container, Mapping
from dataclasses import dataclass, field
from functools import cache
from types import SimpleNamespace
from typing import Any
from unittest.mock import MagicMock

from holdfast.old_names import NAMES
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


@cache
def _new_names(old: str) -> list[str]:
    """Return every name that old_names.txt gives to a member called `old`, in any class."""
    new_names: list[str] = []
    for renames in NAMES.values():
        new_names += [new.rpartition(".")[2] for name, new in renames.items() if name.endswith(f".{old}")]
    return new_names


def _current_name(name: str, members: Container[str]) -> str:
    """Return the one of a fake's `members` that used to be called `name`, or else `name` itself."""
    if name in members:
        return name
    return next((new for new in _new_names(name) if new in members), name)


class Stub(SimpleNamespace):
    """A stub whose attributes can also be read by their old names, as the steps of earlier releases do."""

    def __getattr__(self, name: str) -> Any:
        return object.__getattribute__(self, _current_name(name, dir(self)))


class OldNamesMock(MagicMock):
    """A mock on which an old name leads to the member that a control has set up under the new name."""

    def __getattr__(self, name: str) -> Any:
        current = _current_name(name, {*vars(self), *vars(self).get("_mock_children", ())})
        return super().__getattr__(name) if current == name else getattr(self, current)


def fake(**attributes: Any) -> Any:
    """Return a stub with only the given attributes."""
    return Stub(**attributes)


class Later:
    """A callable that returns `first` on the first call, and `then` on every later one."""

    def __init__(self, first: Any, then: Any) -> None:
        self._values = [then, first]

    def __call__(self) -> Any:
        """Return the next value."""
        return self._values.pop() if len(self._values) > 1 else self._values[0]
