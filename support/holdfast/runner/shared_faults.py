"""One fault serves several checks: each Then gets its own verdict, and a failed one does not hide the others.

A scenario can have several promises. The `judged_by` phrases of the catalogue say which Then checks which.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from itertools import chain
from typing import Any

from holdfast.base.catalogue import promises
from holdfast.base.errors import Refusal, Relapse
from holdfast.base.paths import is_user_feature, system_of
from holdfast.language.own_steps import meaning_of
from holdfast.profiles.names import GENERAL_FOLDERS
from holdfast.report.labels import promises_of
from holdfast.runner.order import injects_faults

_RESUMES = re.compile(r"accepts (writes|messages) again")


def assign_steps_to_promises(features: Iterable[Any]) -> None:
    """Record on each Then step which promises it checks, unless every step of its scenario checks every promise.

    A team's own scenario may use a shipped promise's steps for anything, so it is judged as a whole.
    """
    for scenario in chain.from_iterable(feature.walk_scenarios() for feature in features):
        ids = tuple(sorted(promises().keys() & set(map(str, scenario.effective_tags))))
        if len(ids) < 2 or (is_user_feature(scenario.filename) and not _is_general(scenario)):
            continue
        steps = _then_steps(scenario.steps)
        checked = [_promises_checked_by(step, ids, only_first=_is_general(scenario)) for step in steps]
        if set(checked) != {ids}:
            for step, step_promises in zip(steps, checked, strict=True):
                step.promises = step_promises


def _promises_checked_by(step: Any, ids: tuple[str, ...], *, only_first: bool) -> tuple[str, ...]:
    """Return the promises whose `judged_by` phrases match the step. If none does, return all of them."""
    text = f"{step.name}\n{meaning_of(step)}"
    matching = tuple(promise for promise in ids if any(phrase in text for phrase in promises()[promise].judged_by))
    return (matching[:1] if only_first else matching) or ids


def reassign_relapse(scenario: Any, step: Any) -> None:
    """If a step has found that writes fail again, assign it to the promise that they resume.

    "is healthy again" usually belongs to the promise that no data is lost, which a relapse does not break.
    """
    if isinstance(step.exception, Relapse) and promises_of(step):
        downtime_steps = (other for other in _then_steps(scenario.steps) if _RESUMES.search(other.name))
        step.promises = next(downtime_steps, step).promises


def decide_whether_to_continue(scenario: Any, step: Any, is_harmless: Callable[[Any], bool]) -> None:
    """Decide after a step whether a scenario with a failed Then continues.

    One with a fault, a general one, or one whose steps check different promises runs on up to the next action that
    `is_harmless` does not accept. Any other scenario is left to behave, which ends it.
    """
    steps = list(scenario.all_steps)
    position = next((index for index, other in enumerate(steps) if other is step), None)
    if position is None:  # a step that another one has called
        return
    failed_steps = [other for other in steps[: position + 1] if other.status.has_failed()]
    if not failed_steps or not (injects_faults(scenario) or _is_general(scenario) or promises_of(failed_steps[0])):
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


def _then_steps(steps: Iterable[Any]) -> list[Any]:
    return [step for step in steps if step.step_type == "then"]
