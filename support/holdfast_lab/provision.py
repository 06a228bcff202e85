"""Builds and installs the optional programs that a run's scenarios need."""

from __future__ import annotations

import os
from collections.abc import Collection, Sequence, Set
from contextlib import AbstractContextManager
from functools import partial

from holdfast.base import locks
from holdfast.base.errors import Refusal
from holdfast.base.paths import state_dir
from holdfast.base.progress import ProgressReporter
from holdfast.profiles import Profile
from holdfast.programs.optional import needed_by, try_build
from holdfast.runner.feature_targets import runs_for
from holdfast.runner.order import selected_scenario_tags
from holdfast.runner.reading import selection
from holdfast_lab import OPTIONAL_PROGRAM_TAGS, bring_up, optional, reservation, systems
from holdfast_lab.provider import LabProvider


def chosen_scenarios(arguments: Sequence[str], profiles: Collection[Profile]) -> list[set[str]]:
    """Return the tags of each scenario that these behave arguments select and that applies to one of the profiles."""
    features = selection.named_features(arguments)
    applicable = [feature for file, feature in features if any(runs_for(file, profile) for profile in profiles)]
    return selected_scenario_tags(applicable, selection.parse_behave_config(arguments))


def add_programs(
    scenarios: Collection[Set[str]], platform: LabProvider, steps: ProgressReporter, *, also_for_smoke: bool = False
) -> None:
    """Build the optional programs that these scenarios (sets of tags) need, for the next `up` to install."""
    names = needed_by(scenarios, OPTIONAL_PROGRAM_TAGS, also_for_smoke=also_for_smoke)
    bring_up.build_optional_programs(names, platform, steps)


def install_missing_programs(scenarios: Collection[Set[str]], profiles: Collection[str], platform: LabProvider) -> None:
    """Build and install the optional programs that are still missing after behave has started.

    `scenarios` holds each scenario's tags. Does nothing if this user cannot change the cluster.
    """
    missing = [name for name in needed_by(scenarios, OPTIONAL_PROGRAM_TAGS) if not optional.is_added(name)]
    if not missing:
        return
    try:
        platform.require_host()
    except Refusal:
        return
    steps = ProgressReporter()

    def install(name: str) -> None:
        """Build an optional program and, if that succeeds, update the cluster and systems to use it."""
        with _installation_lock(steps):
            optional.add([name], steps)
            if optional.is_added(name):
                bring_up.up(lambda: systems.find_by_names(profiles), None, platform, steps)

    for name in missing:
        try_build(name, partial(install, name), steps)


def _installation_lock(steps: ProgressReporter) -> AbstractContextManager[None]:
    """Return the lock to hold while installing a program into the cluster.

    Under `holdfast test`, the parent process has already reserved the cluster, so its workers share a second lock.
    """
    if reservation.HELD_VARIABLE in os.environ:
        return locks.exclusive_lock(state_dir() / "adding.lock")
    return reservation.reserved_for(reservation.UP, steps.say)
