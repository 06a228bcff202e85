"""Checks before a run: undefined steps with suggestions, harm without a tag, steps that do not fit their subject."""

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
from holdfast.runner.order import is_chosen
from holdfast.runner.reading import mistakes
from holdfast.runner.workspace import configuration_files

_PUT_OFF = re.compile(r"wip|quarantine\..*")  # tags of scenarios that are skipped whatever the selection says
_ALIKE = 0.5  # half alike: the same in other words


def unknown_sentences(undefined: Iterable[Any], known: StepRegistry, folder: Path | None = None) -> Iterator[str]:
    """A paragraph for each sentence that does not exist, with the nearest ones from the features of a folder."""
    steps = (step for _, feature in features_of(folder) for one in feature.walk_scenarios() for step in one.all_steps)
    written = {step.name: _sentence(step) for step in steps if known.find_step_definition(step)}
    existing = {re.sub(r"\d+", "", name): name for name in written}.values()  # one of those that differ in numbers
    for step in {_sentence(step): step for step in undefined}.values():
        close = [written[name] for name in difflib.get_close_matches(step.name, existing, cutoff=_ALIKE)]
        close = [*_with_actions(step), *close][:3]
        remedy = ["  Sentences like it:", *(f"    {one}" for one in close)] if close else []
        yield "\n".join([f"{step.location}: this sentence does not exist: {_sentence(step)}", *remedy, ""])


def _with_actions(step: Any) -> list[str]:
    """The actions of the profile that it may mean: these are closer to a team than the shipped examples' sentences."""
    from holdfast.journeys import step_text
    from holdfast.runner.vocabulary import registered  # imports every check; an early refusal must not wait for it

    repeated, names = "again and again" in step.name, step_text.names(registered().profiles)
    text = " ".join(step.name.replace("again and again", "").split())
    close = difflib.get_close_matches(text, [f"the customer {one}" for one in names], cutoff=_ALIKE + 0.1)
    return [f"{'Given again and again' if repeated else step.step_type.title()} {one}" for one in close]


def refuse_hidden_harm(features: Iterable[Any], config: Any, known: StepRegistry) -> None:
    """Raises Refusal for the first chosen scenario that breaks something and has no tag that says so.

    It would run in parallel with others, and spoil their verdicts.
    """
    for scenario in (one for feature in features for one in feature.walk_scenarios() if is_chosen(one, config)):
        if {"disruptive", "destructive"} & set(map(str, scenario.effective_tags)):
            continue
        for step in scenario.all_steps:
            found = known.find_step_definition(step) if step.step_type != "then" else None
            if found and is_disruptive(found.func):
                raise Refusal(
                    f'{step.location}: "{step.name}" disturbs the system, and the scenario has no tag that says so.',
                    "Write @disruptive above it, or @destructive if the whole system or a node is stopped.",
                    ExitCode.USAGE,
                )


def refuse_faults_without_configuration(scenarios: Iterable[Any]) -> None:
    """Raise Refusal if faults would run although behave has not read the settings that may exclude them."""
    unread = configuration_files(workspace_dir()) if Path.cwd() != workspace_dir() else []
    for scenario in scenarios:
        if unread and {"disruptive", "destructive"} & scenario.effective_tags:
            problem = f"{scenario.location} injects a fault, and behave does not read {unread[-1]} from this folder."
            remedy = f"That file may exclude the fault. Run behave in {workspace_dir()}, or use `holdfast test`."
            raise Refusal(problem, remedy, ExitCode.USAGE)


def refuse_foreign_parts(features: Iterable[Any], config: Any, known: StepRegistry) -> None:
    """Raises Refusal USAGE with every chosen step that makes no sense for its subject."""
    from holdfast.runner.misfits import misfits  # imports every check; an early refusal must not wait for it

    if "about" not in config.userdata:  # `holdfast steps` must still list what is possible
        scenarios = (one for feature in features for one in feature.walk_scenarios() if is_chosen(one, config))
        due = [one for one in scenarios if not any(map(_PUT_OFF.fullmatch, one.effective_tags))]
        mistakes.refuse(misfits(due, known))


def _sentence(step: Any) -> str:
    return f"{step.step_type.title()} {step.name}"
