"""Builds and installs the optional programs that a run's scenarios need."""

from __future__ import annotations

import os
from collections.abc import Collection, Sequence, Set
from contextlib import AbstractContextManager
from functools import partial

from holdfast.base import locks
from holdfast.base.paths import state_dir
from holdfast.base.progress import Steps
from holdfast.profiles import Profile
from holdfast.programs.optional import attempt, needed_by
from holdfast.runner.order import chosen_tags
from holdfast.runner.reading import selection
from holdfast.runner.subjects import runs_for
from holdfast_lab import ADDABLE, bring_up, optional, reservation, systems
from holdfast_lab.provider import LabProvider


def chosen_scenarios(arguments: Sequence[str], profiles: Collection[Profile]) -> list[set[str]]:
    """Return the tags of each scenario that these behave arguments select and that applies to one of the profiles."""
    features = selection.named_features(arguments)
    applicable = [feature for file, feature in features if any(runs_for(file, profile) for profile in profiles)]
    return chosen_tags(applicable, selection.settings_of(arguments))


def add_programs(scenarios: Collection[Set[str]], steps: Steps, *, also_for_smoke: bool = False) -> None:
    """Build the optional programs that these scenarios (sets of tags) need, for the next `up` to install."""
    bring_up.add(needed_by(scenarios, ADDABLE, also_for_smoke=also_for_smoke), steps)


def catch_up(scenarios: Collection[Set[str]], profiles: Collection[str], platform: LabProvider) -> None:
    """Build and install the optional programs that are still missing after behave has started.

    `scenarios` holds each scenario's tags. Does nothing without root.
    """
    if not bring_up.can_add():
        return
    steps = Steps()

    def install(name: str) -> None:
        """Build an optional program and, if that succeeds, update the cluster and systems to use it."""
        with _installation_lock(steps):
            optional.add([name], steps)
            if optional.is_added(name):
                bring_up.up(lambda: systems.among(profiles), len(platform.status().nodes), platform, steps)

    for name in needed_by(scenarios, ADDABLE):
        if not optional.is_added(name):
            attempt(name, partial(install, name), steps)


def _installation_lock(steps: Steps) -> AbstractContextManager[None]:
    """Return the lock to hold while installing a program into the cluster.

    Under `holdfast test`, the parent process has already reserved the cluster, so its workers share a second lock.
    """
    if reservation.HELD_VARIABLE in os.environ:
        return locks.alone(state_dir() / "adding.lock")
    return reservation.reserved_for(reservation.UP, steps.say)
