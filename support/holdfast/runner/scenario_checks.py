"""Pre-run checks for undefined steps, faults without a tag, and steps that do not apply to their target."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from behave.step_registry import StepRegistry

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import features_of
from holdfast.base.paths import workspace_dir
from holdfast.runner.grammar import is_disruptive
from holdfast.runner.order import selected_scenarios
from holdfast.runner.reading import mistakes
from holdfast.runner.workspace import configuration_files

_DISABLING_TAG = re.compile(r"wip|quarantine\..*")  # tags of scenarios that are skipped whatever the selection says
_MIN_SIMILARITY = 0.5  # low enough to match the same step in other words


def describe_undefined_steps(
    undefined: Iterable[Any], step_registry: StepRegistry, folder: Path | None = None
) -> Iterator[str]:
    """Yield a paragraph for each undefined step, with up to three similar steps from the features in `folder`."""
    defined: dict[str, str] = {}  # a step's text -> the same with its keyword
    for _, feature in features_of(folder):
        for scenario in feature.walk_scenarios():
            for step in scenario.all_steps:
                if step_registry.find_step_definition(step):
                    defined[step.name] = _with_keyword(step)
    # Of the steps that differ only in their numbers, suggest just one.
    candidates = {re.sub(r"\d+", "", name): name for name in defined}.values()
    for step in {_with_keyword(step): step for step in undefined}.values():
        similar = [defined[name] for name in difflib.get_close_matches(step.name, candidates, cutoff=_MIN_SIMILARITY)]
        suggestions = [*_similar_journey_steps(step), *similar][:3]
        lines = [f"{step.location}: this step is undefined: {_with_keyword(step)}"]
        if suggestions:
            lines.append("  Similar steps:")
            lines.extend(f"    {suggestion}" for suggestion in suggestions)
        yield "\n".join([*lines, ""])


def _similar_journey_steps(step: Any) -> list[str]:
    """Return similar steps from the profile's journey actions, which suit a team better than the shipped examples."""
    from holdfast.journeys import step_text

    # Imported late, because it loads every check and would delay early errors.
    from holdfast.runner.vocabulary import registered_scope

    repeated, names = "again and again" in step.name, step_text.all_action_names(registered_scope().profiles)
    text = " ".join(step.name.replace("again and again", "").split())
    close = difflib.get_close_matches(text, [f"the customer {name}" for name in names], cutoff=_MIN_SIMILARITY + 0.1)
    prefix = "Given again and again" if repeated else step.step_type.title()
    return [f"{prefix} {action}" for action in close]


def reject_untagged_faults(features: Iterable[Any], config: Any, step_registry: StepRegistry) -> None:
    """Raise Refusal if a selected scenario injects a fault, but is not tagged @disruptive or @destructive.

    It would run in parallel with others, and spoil their verdicts.
    """
    for scenario in selected_scenarios(features, config):
        if {"disruptive", "destructive"} & set(map(str, scenario.effective_tags)):
            continue
        for step in scenario.all_steps:
            definition = step_registry.find_step_definition(step) if step.step_type != "then" else None
            if definition and is_disruptive(definition.func):
                raise Refusal(
                    f'{step.location}: "{step.name}" disturbs the system, and the scenario has no tag that says so.',
                    "Write @disruptive above it, or @destructive if the whole system or a node is stopped.",
                    ExitCode.USAGE,
                )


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


def _with_keyword(step: Any) -> str:
    """Return a step's text with Given, When or Then in front."""
    return f"{step.step_type.title()} {step.name}"
