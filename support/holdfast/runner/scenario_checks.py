"""Pre-run checks for undefined steps, faults without a tag, and steps that do not apply to their target."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

from behave.step_registry import StepRegistry

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import workspace_dir
from holdfast.language.grammar import is_disruptive
from holdfast.language.own_steps import readings_of
from holdfast.runner.order import selected_scenarios
from holdfast.runner.reading import mistakes
from holdfast.runner.workspace import configuration_files

_DISABLING_TAG = re.compile(r"wip|quarantine\..*")  # tags of scenarios that are skipped whatever the selection says


def describe_undefined_steps(
    undefined: Iterable[Any], step_registry: StepRegistry, folder: Path | None = None
) -> Iterator[str]:
    """Yield a paragraph for each undefined or ambiguous step. Suggestions also come from the features in `folder`."""
    # Imported late, because it loads every check and would delay early errors.
    from holdfast.runner.suggestions import Suggester

    by_location = {(str(step.location), step.name): step for step in undefined}  # a Background is in every scenario
    yield from map(Suggester(step_registry, folder).describe, by_location.values())


def find_step_mistakes(features: Sequence[Any], config: Any, step_registry: StepRegistry) -> Iterator[str]:
    """Yield what each check of the defined steps rejects, so that one run can report all of it."""
    for check in (reject_untagged_faults, reject_inapplicable_steps):
        try:
            check(features, config, step_registry)
        except Refusal as refusal:
            if refusal.exit_code != ExitCode.USAGE:
                raise
            yield refusal.problem


def reject_untagged_faults(features: Iterable[Any], config: Any, step_registry: StepRegistry) -> None:
    """Raise Refusal with every selected scenario that injects a fault, but is not tagged @disruptive or @destructive.

    It would run in parallel with others, and spoil their verdicts.
    """
    errors = []
    for scenario in selected_scenarios(features, config):
        if {"disruptive", "destructive"} & set(map(str, scenario.effective_tags)):
            continue
        if any(map(_DISABLING_TAG.fullmatch, scenario.effective_tags)):
            continue
        for step in scenario.all_steps:
            if step.step_type == "then":
                continue
            if any(is_disruptive(reading.definition.func) for reading in readings_of(step, step_registry)):
                errors.append(
                    f'{step.location}: "{step.name}" disturbs the system, and the scenario has no tag that says so. '
                    "Write @disruptive above it, or @destructive if the whole system or a node is stopped."
                )
                break
    mistakes.raise_if_any(errors)


def reject_faults_without_configuration(scenarios: Iterable[Any]) -> None:
    """Raise Refusal if faults would run although behave has not read the settings that may exclude them."""
    unread = configuration_files(workspace_dir()) if Path.cwd() != workspace_dir() else []
    for scenario in scenarios:
        if unread and {"disruptive", "destructive"} & scenario.effective_tags:
            problem = f"{scenario.location} injects a fault, and behave does not read {unread[-1]} from this folder."
            remedy = f"That file may exclude the fault. Run behave in {workspace_dir()}, or use `holdfast test`."
            raise Refusal(problem, remedy, ExitCode.USAGE)


def reject_inapplicable_steps(features: Iterable[Any], config: Any, step_registry: StepRegistry) -> None:
    """Raise Refusal with every selected step that does not apply to its target, such as one about a missing cache."""
    # Imported late, because it loads every check and would delay early errors.
    from holdfast.runner.inapplicable_steps import find_inapplicable_steps

    if "about" not in config.userdata:  # `holdfast steps` must still list what is possible
        scenarios = selected_scenarios(features, config)
        enabled = [
            scenario for scenario in scenarios if not any(map(_DISABLING_TAG.fullmatch, scenario.effective_tags))
        ]
        mistakes.raise_if_any(find_inapplicable_steps(enabled, step_registry))
