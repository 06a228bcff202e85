"""In the general features one fault serves several promises, and each Then belongs to one of them.

A selection runs only the Then steps of the promises that it asks for, and a red Then does not hide the others.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import pairwise
from typing import Any

from holdfast.base.catalogue import promises
from holdfast.base.errors import Refusal
from holdfast.profiles.names import GENERAL
from holdfast.report.labels import promise_of, system_of
from holdfast.runner.earlier_selections import fits, narrow
from holdfast.runner.order import is_chosen


class EachPromise:
    """A tag expression that also holds where it does for one of several promises that may share a fault."""

    def __init__(self, plain: Any) -> None:
        self.plain = plain

    def check(self, tags: Iterable[str]) -> bool:
        words = set(map(str, tags))
        return bool(self.plain.check(words) or self.asks_for(words))

    def asks_for(self, tags: Collection[str]) -> set[str]:
        """The promises among these tags that it would select if each had a scenario of its own."""
        ids = _sharing(tags)
        return {one for one in ids if self.plain.check({*tags} - {*ids} | {one})}

    def __getattr__(self, name: str) -> Any:
        return getattr(self.plain, name)

    def __str__(self) -> str:
        return str(self.plain)


def owners(scenario: Any) -> list[str]:
    """The promise of each Then: the first whose `judged_by` fits. Empty unless several promises have all of them."""
    ids = _sharing(set(map(str, scenario.effective_tags))) if _is_general(scenario) else []
    found = [
        next((one for one in ids if any(words in step.name for words in promises()[one].judged_by)), "")
        for step in _thens(scenario.steps)
    ]
    return found if all(found) and len(ids) > 1 and {*found} == {*ids} else []


def divide(features: Iterable[Any], config: Any) -> None:
    """Gives each Then its promise, and takes the promises that were not selected out of their scenarios."""
    selection = config.tag_expression
    for scenario in (one for feature in features for one in feature.walk_scenarios()):
        tags = set(map(str, scenario.effective_tags))
        if found := owners(scenario):
            for step, promise in zip(_thens(scenario.steps), found, strict=True):
                step.promise = promise
            if isinstance(selection, EachPromise) and selection.check(tags):
                _keep(scenario, (selection.asks_for(tags) or {*found}) & (_named(scenario, config) or {*found}))
        elif isinstance(selection, EachPromise) and selection.check(tags) and not selection.plain.check(tags):
            scenario.mark_skipped()  # its promises cannot be told apart
        if _is_general(scenario) and is_chosen(scenario, config) and (told := narrow(scenario, tags, config)):
            sys.stdout.write(f"{told}\n")


def renamed(names: Sequence[str]) -> list[str]:
    """A pattern for today's name of each earlier scenario that one of these names would have selected."""
    return [rf"^{re.escape(new)}(?: -- @.*)?$" for _, new in _formerly(names)]


def decide_after(scenario: Any, step: Any) -> None:
    """Lets a general scenario go on after a red Then; to another When only for a promise that is not red yet."""
    steps = list(scenario.all_steps)
    place = next((number for number, one in enumerate(steps) if one is step), None)
    if place is None or not _is_general(scenario):  # None: a step that another one has called
        return
    red = [one for one in steps[: place + 1] if one.status.has_failed()]
    if not red:
        return
    rest, lost = steps[place + 1 :], {promise_of(one) for one in red}
    judged = all(one.step_type == "then" and not isinstance(one.exception, Refusal | KeyboardInterrupt) for one in red)
    worth = not rest or rest[0].step_type == "then" or any(promise_of(one) not in lost for one in _thens(rest))
    scenario.continue_after_failed_step = judged and worth
    if not (worth or step.status.has_failed()):
        scenario.should_skip = True  # behave's only way to end a scenario after a green step


def _is_general(scenario: Any) -> bool:
    return system_of(str(scenario.filename)) in GENERAL


def _sharing(tags: Collection[str]) -> list[str]:
    return sorted(one for one in tags if one in promises() and promises()[one].judged_by)


def _thens(steps: Iterable[Any]) -> list[Any]:
    return [step for step in steps if step.step_type == "then"]


def _formerly(names: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Promise and today's name of each earlier scenario with one of these names."""
    for promise in promises().values():
        for old, new in promise.formerly.items():
            if any(fits(name, [old]) for name in names):
                yield promise.id, new


def _named(scenario: Any, config: Any) -> set[str]:
    """The promises of the earlier scenarios that --name has selected; empty, for all, when it fits today's name."""
    names = config.name or ()
    if any(fits(name, [scenario.name]) for name in names):
        return set()
    return {promise for promise, new in _formerly(names) if new == scenario.name}


def _keep(scenario: Any, chosen: Collection[str]) -> None:
    """Removes the tags and Then steps of the other promises, and what only leads up to those."""
    if not chosen:
        scenario.mark_skipped()
        return
    others = {promise_of(step) for step in scenario.steps} - {"", *chosen}
    steps = [step for step in scenario.steps if promise_of(step) not in others]
    while steps[-1].step_type != "then":
        steps.pop()
    for before, step in pairwise(steps):
        if step.step_type == "then" != before.step_type and step.keyword.strip() in ("And", "But"):
            step.keyword = "Then"
    if others:  # its name still speaks of them
        scenario.description = [*scenario.description, f"Not selected, so not checked: {', '.join(sorted(others))}."]
    scenario.steps, scenario.tags = steps, [tag for tag in scenario.tags if tag not in others]
