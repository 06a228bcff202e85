"""Orders the scenarios: harmless ones first, shuffled and in parallel, then disruptive ones, one at a time."""

from __future__ import annotations

import copy
import os
import random
import secrets
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.runner.feature_targets import target_of_feature

SEED_VARIABLE = "HOLDFAST_SEED"
DEFAULT_JOBS = "holdfast_default_jobs"  # for behave's -D: the user has asked neither for workers nor for a random order
_SEED_LIMIT = 1_000_000  # short enough to retype, and more orders than anybody will try
# Higher levels run later, so that the after-effects of a destructive scenario cannot spoil another verdict.
_DISRUPTION_LEVELS = {"serial": 1, "disruptive": 1, "needs.cluster_for_itself": 2, "destructive": 2}
_CLUSTER_WIDE_TAGS = frozenset(("needs.load_generator", "needs.node_power", "needs.node_network", "needs.drain"))


@dataclass(frozen=True, slots=True)
class WorkUnit:
    """A worker's unit of work: one scenario, identified by its feature's index and its index in that feature."""

    feature: int
    scenario: int
    disruption: int = 0  # see `disruption_level_of`; at 0 it may run in parallel with others
    slow: bool = False
    local: bool = False  # whether it disturbs nothing beyond its own namespace

    @property
    def key(self) -> tuple[int, int]:
        """The feature and scenario indexes, which identify the scenario in messages between processes."""
        return self.feature, self.scenario


@dataclass(frozen=True, slots=True)
class RunOrder:
    """The scenarios of a run in their order."""

    seed: int
    parallel: Sequence[WorkUnit]
    serial: Sequence[WorkUnit]
    # How many scenarios run between the two groups, in parallel with those of other profiles.
    cross_profile_count: int = 0

    def __str__(self) -> str:
        groups: list[tuple[int, str]] = []
        if self.parallel:
            groups.append((len(self.parallel), " in parallel" if len(self.parallel) > 1 else ""))
        if self.cross_profile_count:
            groups.append((self.cross_profile_count, " in parallel across profiles"))
        if self.serial:
            groups.append((len(self.serial), " in sequence" if len(self.serial) > 1 else " alone"))
        (count, mode), *later_groups = groups or [(0, "")]
        noun = "scenario" if count == 1 else "scenarios"
        text = f"{count} {noun}{mode}"
        for count, mode in later_groups:
            text += f", then {count}{mode}"
        return f"{text}; shuffled with seed {self.seed} (to repeat this order: --seed {self.seed})"


def disruption_level_of(tags: Collection[str]) -> int:
    """Return how much a scenario with these tags disturbs others: 0 not at all, 1 disruptive, 2 destructive."""
    return max((rank for tag, rank in _DISRUPTION_LEVELS.items() if tag in tags), default=0)


def injects_faults(scenario: Any) -> bool:
    """Return whether a scenario is tagged @disruptive or @destructive."""
    return not {"disruptive", "destructive"}.isdisjoint(scenario.effective_tags)


def plan_run_order(features: Sequence[Any], config: Any, seed: int) -> RunOrder:
    """Shuffle the selected scenarios with the seed, and split them into parallel and serial ones."""
    units: list[WorkUnit] = []
    for feature_index, feature in enumerate(features):
        for scenario_index, scenario in enumerate(feature.walk_scenarios()):
            if is_scenario_selected(scenario, config):
                units.append(_make_unit(feature_index, scenario_index, {str(tag) for tag in scenario.effective_tags}))
    random.Random(seed).shuffle(units)  # noqa: S311 (an order, not a secret)
    # Within a level, test system by system in the order of the features, so that a slow recovery affects only that one.
    profiles = [target_of_feature(feature).profile for feature in features]
    serial = sorted(
        (unit for unit in units if unit.disruption),
        key=lambda unit: (unit.disruption, profiles.index(profiles[unit.feature])),
    )
    # Skipped features come last, where they fill a worker's idle time.
    skipped = [bool(target_of_feature(feature).skip_reason) for feature in features]
    parallel = sorted(
        (unit for unit in units if not unit.disruption), key=lambda unit: (skipped[unit.feature], not unit.slow)
    )
    return RunOrder(seed, parallel, serial)


def _make_unit(feature: int, scenario: int, tags: Collection[str]) -> WorkUnit:
    """Create a worker's unit of work from a scenario's indexes and tags."""
    level = disruption_level_of(tags)
    return WorkUnit(feature, scenario, level, "slow" in tags, local=level == 1 and _CLUSTER_WIDE_TAGS.isdisjoint(tags))


def is_scenario_selected(scenario: Any, config: Any) -> bool:
    """Return whether the tags, names and line numbers on the command line select a scenario."""
    by_tags = scenario.should_run_with_tags(config.tag_expression)
    return bool(by_tags and scenario.should_run_with_name_select(config) and not scenario.should_skip)


def selected_scenario_tags(features: Iterable[Any], config: Any) -> list[set[str]]:
    """Return the tags of each selected scenario."""
    return [{str(tag) for tag in scenario.effective_tags} for scenario in selected_scenarios(features, config)]


def selected_scenarios(features: Iterable[Any], config: Any) -> Iterator[Any]:
    """Yield the scenarios of these features that the command line selects."""
    for feature in features:
        for scenario in feature.walk_scenarios():
            if is_scenario_selected(scenario, config):
                yield scenario


def seed_from(environment: Mapping[str, str] | None = None) -> int:
    """Return the seed in HOLDFAST_SEED, or a random one. Raise Refusal if the value is not a number."""
    text = (os.environ if environment is None else environment).get(SEED_VARIABLE, "")
    if not text:
        return secrets.randbelow(_SEED_LIMIT)
    if not text.isdigit():
        remedy = "Use a whole number, such as the seed that an earlier run printed."
        raise Refusal(f'The seed "{text}" is not a number.', remedy, ExitCode.USAGE)
    return int(text)


def with_only_scenario(container: Any, wanted: Any) -> Any:
    """Return a copy of a feature or rule with only the wanted scenario, still inside its rule and outline.

    The scenario itself is not copied.
    """
    kept = copy.copy(container)
    kept.run_items = [_narrow_item(item, wanted) for item in container.run_items if _contains_scenario(item, wanted)]
    kept.scenarios = [item for item in kept.run_items if item.type != "rule"]  # what hooks iterate over
    return kept


def _narrow_item(item: Any, wanted: Any) -> Any:
    """Return a copy of a rule or outline with only the wanted scenario, or `item` itself if it is that scenario."""
    if item is wanted:
        return item
    if item.type == "rule":
        return with_only_scenario(item, wanted)
    outline = copy.copy(item)
    outline._scenarios = [wanted]
    outline.assigned_row = wanted
    return outline


def _contains_scenario(item: Any, wanted: Any) -> bool:
    """Return whether a rule, outline or scenario is or contains the wanted scenario."""
    if item.type == "rule":
        return any(scenario is wanted for scenario in item.walk_scenarios())
    return item is wanted or (item.type == "scenario_outline" and any(row is wanted for row in item.scenarios))
