"""Gets the optional programs that the scenarios of a run need."""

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
    """The tags of each scenario that behave will choose with these arguments and that one of the profiles promises."""
    named = selection.named_features(arguments)
    found = [feature for file, feature in named if any(runs_for(file, one) for one in profiles)]
    return chosen_tags(found, selection.settings_of(arguments))


def add_programs(scenarios: Collection[Set[str]], steps: Steps, *, also_for_smoke: bool = False) -> None:
    """Builds what these scenarios need; `up` and the delivery then install it."""
    bring_up.add(needed_by(scenarios, ADDABLE, also_for_smoke=also_for_smoke), steps)


def catch_up(scenarios: Collection[Set[str]], profiles: Collection[str], platform: LabProvider) -> None:
    """Builds and installs what `holdfast test` has not added, after behave has started."""
    if not bring_up.can_add():
        return
    steps = Steps()

    def install(name: str) -> None:
        with _changing(steps):
            optional.add([name], steps)
            if optional.is_added(name):
                bring_up.up(lambda: systems.among(profiles), len(platform.status().nodes), platform, steps)

    for name in needed_by(scenarios, ADDABLE):
        if not optional.is_added(name):
            attempt(name, partial(install, name), steps)


def _changing(steps: Steps) -> AbstractContextManager[None]:
    """`holdfast test` holds the cluster's lock for its behave, whose workers then take turns."""
    if reservation.HELD_VARIABLE in os.environ:
        return locks.alone(state_dir() / "adding.lock")
    return reservation.reserved_for(reservation.UP, steps.say)
