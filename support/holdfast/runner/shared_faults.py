"""One fault serves several checks: each Then gets its own verdict, and a failed one does not hide the others.

In the general features a scenario can have several promises, and each Then belongs to one of them.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable
from itertools import chain
from typing import Any

from holdfast.base.catalogue import promises
from holdfast.base.errors import Refusal, Relapse
from holdfast.base.paths import system_of
from holdfast.language.own_steps import meaning_of
from holdfast.profiles.names import GENERAL_FOLDERS
from holdfast.runner.order import injects_faults

_RESUMES = re.compile(r"accepts (writes|messages) again")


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


def assign_steps_to_promises(features: Iterable[Any]) -> None:
    """Assign each Then step of a scenario with several promises to its promise."""
    for scenario in chain.from_iterable(feature.walk_scenarios() for feature in features):
        if step_promises := promises_of_then_steps(scenario):
            for step, promise in zip(_then_steps(scenario.steps), step_promises, strict=True):
                step.promise = promise


def reassign_relapse(scenario: Any, step: Any) -> None:
    """If a step has found that writes fail again, assign it to the promise that they resume.

    "is healthy again" usually belongs to the promise that no data is lost, which a relapse does not break.
    """
    if isinstance(step.exception, Relapse) and hasattr(step, "promise"):
        downtime_steps = (other for other in _then_steps(scenario.steps) if _RESUMES.search(other.name))
        step.promise = next(downtime_steps, step).promise


def decide_whether_to_continue(scenario: Any, step: Any, is_harmless: Callable[[Any], bool]) -> None:
    """Decide after a step whether a scenario with a failed Then continues.

    One with a fault, or a general one, runs on up to the next action that `is_harmless` does not accept. Any other
    scenario is left to behave, which ends it.
    """
    steps = list(scenario.all_steps)
    position = next((index for index, other in enumerate(steps) if other is step), None)
    if position is None:  # a step that another one has called
        return
    failed_steps = [other for other in steps[: position + 1] if other.status.has_failed()]
    if not failed_steps or not (injects_faults(scenario) or _is_general(scenario)):
        return
    only_checks_failed = all(
        other.step_type == "then" and not isinstance(other.exception, Refusal | KeyboardInterrupt)
        for other in failed_steps
    )
    next_step = steps[position + 1] if position + 1 < len(steps) else None
    may_continue = only_checks_failed and (next_step is None or next_step.step_type == "then" or is_harmless(next_step))
    scenario.continue_after_failed_step = may_continue
    if not (may_continue or step.status.has_failed()):
        scenario.should_skip = True  # behave's only way to end a scenario after a passed step


def _is_general(scenario: Any) -> bool:
    """Return whether a scenario is in a folder that applies to any system, such as features/postgres."""
    return system_of(str(scenario.filename)) in GENERAL_FOLDERS


def _separable_promises(tags: Collection[str]) -> list[str]:
    """Return the promise ids in these tags that can share a scenario, because `judged_by` identifies their steps."""
    return sorted(tag for tag in tags if tag in promises() and promises()[tag].judged_by)


def _then_steps(steps: Iterable[Any]) -> list[Any]:
    return [step for step in steps if step.step_type == "then"]
