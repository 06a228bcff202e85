"""In the general features one fault serves several promises, and each Then belongs to one of them.

A run executes only the Then steps of the selected promises, and a failed Then does not hide the others.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import chain, pairwise
from typing import Any

from holdfast.base.catalogue import promises
from holdfast.base.errors import Refusal
from holdfast.base.former_names import released_name_of
from holdfast.profiles.names import GENERAL_FOLDERS
from holdfast.report.labels import promise_of, system_of
from holdfast.runner.earlier_selections import drop_newer_faults, drop_renamed_fault, name_matches, released_names
from holdfast.runner.order import is_scenario_selected
from holdfast.runner.own_steps import meaning_of


class PerPromiseExpression:
    """Wraps a tag expression, so that it selects a scenario with several promises if it selects any one of them."""

    def __init__(self, plain: Any) -> None:
        self.plain = plain

    def check(self, tags: Iterable[str]) -> bool:
        """Return whether the expression matches these tags, with all their promise ids or with just one of them."""
        names = set(map(str, tags))
        return bool(self.plain.check(names) or self.selected_promises(names))

    def selected_promises(self, tags: Collection[str]) -> set[str]:
        """Return the promise ids among a scenario's tags that the tag expression selects.

        Each id is tested separately, together with the scenario's other tags but without the other ids.
        """
        ids = _separable_promises(tags)
        other_tags = set(tags) - set(ids)
        return {promise for promise in ids if self.plain.check(other_tags | {promise})}

    def __getattr__(self, name: str) -> Any:
        return getattr(self.plain, name)

    def __str__(self) -> str:
        return str(self.plain)


def promises_of_then_steps(scenario: Any) -> list[str]:
    """Return, for each Then step, the id of the first promise whose `judged_by` phrases match it.

    The list is empty unless the scenario has several promises, each has a Then, and each Then has a promise.
    """
    ids = _separable_promises(set(map(str, scenario.effective_tags))) if _is_general(scenario) else []
    step_promises: list[str] = []
    for step in _then_steps(scenario.steps):
        for promise in ids:
            if any(phrase in step.name or phrase in meaning_of(step) for phrase in promises()[promise].judged_by):
                step_promises.append(promise)
                break
        else:
            return []
    return step_promises if len(ids) > 1 and set(step_promises) == set(ids) else []


def assign_steps_to_promises(features: Iterable[Any], config: Any) -> None:
    """Assign each Then step to its promise, and remove the steps of promises that were not selected."""
    selection = config.tag_expression
    for scenario in chain.from_iterable(feature.walk_scenarios() for feature in features):
        tags = set(map(str, scenario.effective_tags))
        if step_promises := promises_of_then_steps(scenario):
            for step, promise in zip(_then_steps(scenario.steps), step_promises, strict=True):
                step.promise = promise
            if isinstance(selection, PerPromiseExpression) and selection.check(tags):
                by_tags = selection.selected_promises(tags) or set(step_promises)
                by_name = _promises_selected_by_name(scenario, config) or set(step_promises)
                _keep_only_promises(scenario, by_tags & by_name)
        elif isinstance(selection, PerPromiseExpression) and selection.check(tags) and not selection.plain.check(tags):
            scenario.mark_skipped()  # its promises cannot be told apart
        if message := drop_renamed_fault(scenario, tags, config):
            sys.stdout.write(f"{message}\n")
        if (
            _is_general(scenario)
            and is_scenario_selected(scenario, config)
            and (message := drop_newer_faults(scenario, tags, config))
        ):
            sys.stdout.write(f"{message}\n")


def patterns_for_former_names(names: Sequence[str]) -> list[str]:
    """Return a pattern for the released name of each scenario whose former name matches one of these --name values."""
    return [rf"^{re.escape(new)}(?: -- @.*)?$" for _, new in _match_former_names(names)]


def decide_whether_to_continue(scenario: Any, step: Any) -> None:
    """Decide after a step whether a shipped, general scenario with a failed Then continues.

    It runs the Then steps that follow. It runs another When only for a promise that has not failed yet.
    """
    steps = list(scenario.all_steps)
    position = next((index for index, other in enumerate(steps) if other is step), None)
    if position is None or not _is_general(scenario):  # None: a step that another one has called
        return
    failed_steps = [other for other in steps[: position + 1] if other.status.has_failed()]
    if not failed_steps:
        return
    remaining, failed_promises = steps[position + 1 :], {promise_of(other) for other in failed_steps}
    only_checks_failed = all(
        other.step_type == "then" and not isinstance(other.exception, Refusal | KeyboardInterrupt)
        for other in failed_steps
    )
    has_more_to_check = (
        not remaining
        or remaining[0].step_type == "then"
        or any(promise_of(other) not in failed_promises for other in _then_steps(remaining))
    )
    scenario.continue_after_failed_step = only_checks_failed and has_more_to_check
    if not (has_more_to_check or step.status.has_failed()):
        scenario.should_skip = True  # behave's only way to end a scenario after a passed step


def _is_general(scenario: Any) -> bool:
    """Return whether a scenario is in a folder that applies to any system, such as features/postgres."""
    return system_of(str(scenario.filename)) in GENERAL_FOLDERS


def _separable_promises(tags: Collection[str]) -> list[str]:
    """Return the promise ids in these tags that can share a scenario, because `judged_by` identifies their steps."""
    return sorted(tag for tag in tags if tag in promises() and promises()[tag].judged_by)


def _then_steps(steps: Iterable[Any]) -> list[Any]:
    return [step for step in steps if step.step_type == "then"]


def _match_former_names(names: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield (promise id, released scenario name) for each former name that one of these --name values matches."""
    for promise in promises().values():
        for old, new in promise.formerly.items():
            if any(name_matches(name, [old]) for name in names):
                yield promise.id, new


def _promises_selected_by_name(scenario: Any, config: Any) -> set[str]:
    """Return the scenario's promises that --name selects through a former name. An empty set means no restriction."""
    names, title = released_names(config), released_name_of(scenario)
    if any(name_matches(name, [title]) for name in names):
        return set()
    return {promise for promise, new in _match_former_names(names) if new == title}


def _keep_only_promises(scenario: Any, selected: Collection[str]) -> None:
    """Remove the tags and Then steps of all promises but the selected ones, and any steps after the last Then."""
    if not selected:
        scenario.mark_skipped()
        return
    deselected = {promise_of(step) for step in scenario.steps} - {"", *selected}
    steps = [step for step in scenario.steps if promise_of(step) not in deselected]
    while steps[-1].step_type != "then":
        steps.pop()
    for previous, step in pairwise(steps):
        if step.step_type == "then" and previous.step_type != "then" and step.keyword.strip() in ("And", "But"):
            step.keyword = "Then"
    if deselected:  # the scenario's name still mentions them
        scenario.description = [
            *scenario.description,
            f"Not selected, so not checked: {', '.join(sorted(deselected))}.",
        ]
    scenario.steps, scenario.tags = steps, [tag for tag in scenario.tags if tag not in deselected]
