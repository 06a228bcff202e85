"""Keeps holdfast's state in behave's context without taking any attribute name away from a team.

holdfast stores `world`, `suite` and `suites` as `context.holdfast_world` and so on. It also sets the short names unless
the team's own code uses them. Steps that are written for holdfast always see holdfast's values under the short names.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from holdfast.scenario.world import World

_PREFIX = "holdfast_"
_SHORT_NAMES = ("world", "suite", "suites")


def store(context: Any, name: str, value: object) -> None:
    """Set `context.holdfast_<name>`, and `context.<name>` if that is free."""
    setattr(context, _PREFIX + name, value)
    if name not in context:
        setattr(context, name, value)


def world_of(context: Any) -> World | None:
    """Return the running scenario's world, or None outside a scenario and in one that holdfast has skipped."""
    return getattr(context, _PREFIX + "world", None)


@contextmanager
def holdfast_values(context: Any) -> Iterator[None]:
    """Put holdfast's values under the short names, and restore the team's values afterwards."""
    team_values = {}
    with context.use_with_user_mode():  # otherwise behave warns that an attribute is masked
        for name in _SHORT_NAMES:
            ours, current = getattr(context, _PREFIX + name, None), getattr(context, name, None)
            if ours is not None and current is not ours:
                team_values[name] = current
                setattr(context, name, ours)
        try:
            yield
        finally:
            for name, value in team_values.items():
                setattr(context, name, value)
