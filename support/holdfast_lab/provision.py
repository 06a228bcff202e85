"""Gets the optional programs that the scenarios of a run need."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterable, Sequence
from contextlib import AbstractContextManager, suppress
from functools import partial

from holdfast.base import locks
from holdfast.base.errors import Refusal
from holdfast.base.paths import state_dir
from holdfast.base.progress import Steps
from holdfast.clusters import load_generator
from holdfast.clusters.base import ClusterProvider
from holdfast.kube import ApiError, Cluster
from holdfast.profiles import Profile
from holdfast.runner.order import chosen_tags
from holdfast.runner.reading import selection
from holdfast.runner.subjects import runs_for
from holdfast_lab import bring_up, optional, systems

Tags = set[str]


def chosen_scenarios(arguments: Sequence[str], profiles: Collection[Profile]) -> list[Tags]:
    """The tags of each scenario that behave will choose with these arguments and that one of the profiles promises."""
    named = selection.named_features(arguments)
    found = [feature for file, feature in named if any(runs_for(file, one) for one in profiles)]
    return chosen_tags(found, selection.settings_of(arguments))


def add_programs(
    scenarios: Collection[Tags], platform: ClusterProvider, steps: Steps, *, also_for_smoke: bool = False
) -> None:
    """Build what these scenarios need in a cluster of ours; `up` and the delivery then install it."""
    bring_up.add(_to_install(optional.needed_by(scenarios, also_for_smoke=also_for_smoke)), platform, steps)


def catch_up(
    scenarios: Collection[Tags], profiles: Collection[str], cluster: Cluster, platform: ClusterProvider
) -> None:
    """What is left to do when behave has started: the load generator, and what `holdfast test` has not added."""
    needed, steps = optional.needed_by(scenarios), Steps()
    if optional.VEGETA in needed:
        with suppress(Refusal, ApiError):  # trouble with the nodes is told by the scenarios that make load
            optional.attempt(optional.VEGETA, partial(load_generator.built_for, cluster, steps), steps)
    if not bring_up.can_add(platform):
        return

    def install(name: str) -> None:
        with _changing(platform, steps):
            optional.add([name], steps)
            if optional.is_added(name):
                bring_up.up(lambda: systems.among(profiles), len(platform.status().nodes), platform, steps)

    for name in _to_install(needed):
        if not optional.is_added(name):
            optional.attempt(name, partial(install, name), steps)


def _changing(platform: ClusterProvider, steps: Steps) -> AbstractContextManager[None]:
    """`holdfast test` holds the cluster's lock for its behave, whose workers then take turns."""
    if locks.HELD_VARIABLE in os.environ:
        return locks.alone(state_dir() / "adding.lock")
    return locks.cluster_for(locks.UP, platform.name, steps.say)


def _to_install(names: Iterable[str]) -> list[str]:
    return [name for name in names if name in optional.ADDABLE]
