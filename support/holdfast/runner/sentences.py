"""How much the features share their sentences: figures for whoever writes the next one; nothing depends on them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from behave.runner_util import load_step_modules
from behave.step_registry import StepRegistry, registry

from holdfast.base.feature_files import read
from holdfast.runner import vocabulary


@dataclass(frozen=True, slots=True)
class Sharing:
    """How often each pattern is written, and in how many features."""

    written: int
    patterns: int
    once: int
    several: int  # patterns that several features use

    def __str__(self) -> str:
        if not self.patterns:
            return "no sentence is known"
        each, once, several = (number / self.patterns for number in (self.written, self.once, self.several))
        return (
            f"{self.written} steps are written with {self.patterns} patterns, {each:.1f} with each; "
            f"{once:.0%} of the patterns are used once, {several:.0%} in several features"
        )


def sharing(features: Iterable[Any], known: StepRegistry) -> Sharing:
    """The figures of these features; an outline counts as it is written, not once for each of its rows."""
    uses: dict[int, list[str]] = defaultdict(list)  # by the identity of the pattern: the feature of each use
    for feature in features:
        for step in _written(feature):
            uses[id(known.find_step_definition(step))].append(str(feature.filename))
    uses.pop(id(None), None)  # undefined steps are the dry run's affair
    return Sharing(
        written=sum(map(len, uses.values())),
        patterns=sum(map(len, known.steps.values())),
        once=sum(len(places) == 1 for places in uses.values()),
        several=sum(len(set(places)) > 1 for places in uses.values()),
    )


def _written(feature: Any) -> Iterator[Any]:
    for holder in (feature, *feature.rules):
        yield from holder.background.steps if holder.background else ()
    for scenario in feature.walk_scenarios(with_outlines=True):
        if hasattr(scenario, "examples"):
            yield from scenario.scenarios[0].steps if scenario.scenarios else ()  # its words are those of a row
        elif not hasattr(scenario.parent, "examples"):
            yield from scenario.steps


def of_project(root: Path) -> Sharing:
    """The figures of a project's features and steps; both must be readable."""
    vocabulary.register()
    load_step_modules([str(root / "steps")])
    features = (read(file) for file in sorted((root / "features").rglob("*.feature")))
    return sharing([feature for feature in features if feature], registry)
