"""Combines the hooks in a team's environment.py with holdfast's hooks."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import wraps
from typing import Any

from holdfast.language.context_state import world_of

Hook = Callable[..., None]

# What these hooks set up or clean up is shared by several scenarios.
SHARED_SETUP = frozenset({"before_all", "after_all", "before_feature", "after_feature", "before_rule", "after_rule"})
# These hooks can skip a scenario before its first step.
MAY_SKIP = frozenset({"before_feature", "before_rule", "before_scenario", "before_tag"})

_running_team_hooks: list[str] = []


def not_repeated_by_team_hook(hook: Hook) -> Hook:
    """Decorate a holdfast hook so that it does not run a second time when the team's hook of that name calls it."""

    @wraps(hook)
    def guarded(*arguments: Any) -> None:
        if hook.__name__ not in _running_team_hooks:
            hook(*arguments)

    return guarded


def combine(environment: dict[str, Any], holdfast_hooks: Mapping[str, Hook]) -> set[str]:
    """Add our hooks to the environment, and return the names of the hooks that the team has defined.

    `environment` holds the globals of environment.py. Its `before_*` hooks run after ours, its `after_*` hooks before
    ours.
    """
    # This one returns the features, so it cannot be chained. The project of `holdfast watch` replaces it.
    if "before_features" in environment:
        holdfast_hooks = {**holdfast_hooks, "before_features": environment["before_features"]}
    defined = set()
    for name, value in environment.items():
        if name.startswith(("before_", "after_")) and value is not holdfast_hooks.get(name):
            defined.add(name)
    for name, hook in holdfast_hooks.items():
        environment[name] = _chain_hooks(name, hook, environment[name]) if name in defined else hook
    return defined


def _chain_hooks(name: str, holdfast_hook: Hook, team_hook: Hook) -> Hook:
    """Return a hook that runs both: holdfast's first in a `before_*` hook, and last in an `after_*` hook."""

    @wraps(team_hook)  # behave reads its capture settings from attributes of the function
    def run_both(context: Any, *arguments: Any) -> None:
        if name.startswith("before"):
            holdfast_hook(context, *arguments)
        skipped = name.endswith("_scenario") and world_of(context) is None
        _running_team_hooks.append(name)
        try:
            if not skipped:
                team_hook(context, *arguments)
        finally:
            _running_team_hooks.pop()
            if name.startswith("after"):  # faults are reverted even if the team's hook raises
                holdfast_hook(context, *arguments)

    return run_both
