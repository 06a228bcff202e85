"""What behave does not tell who writes a scenario: which sentence was meant, and that a tag is missing."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from behave.step_registry import StepRegistry

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import features_of
from holdfast.profiles import Profile, known_profiles, load_profile, shipped_and_chosen
from holdfast.profiles.promised import whole_words
from holdfast.profiles.subject import CALLED, about
from holdfast.report.labels import system_of
from holdfast.runner.grammar import is_disruptive
from holdfast.runner.order import is_chosen


def unknown_sentences(undefined: Iterable[Any], known: StepRegistry, folder: Path | None = None) -> Iterator[str]:
    """A paragraph for each sentence that does not exist, with the nearest ones from the features of a folder."""
    steps = (step for _, feature in features_of(folder) for one in feature.walk_scenarios() for step in one.all_steps)
    written = {step.name: _sentence(step) for step in steps if known.find_step_definition(step)}
    existing = {re.sub(r"\d+", "", name): name for name in written}.values()  # not one thrice with other numbers
    for step in {_sentence(step): step for step in undefined}.values():
        close = difflib.get_close_matches(step.name, existing, cutoff=0.5)  # half alike: the same in other words
        remedy = ["  Sentences like it:", *(f"    {written[name]}" for name in close)] if close else []
        yield "\n".join([f"{step.location}: this sentence does not exist: {_sentence(step)}", *remedy, ""])


def refuse_hidden_harm(features: Iterable[Any], config: Any, known: StepRegistry) -> None:
    """Raises Refusal for the first chosen scenario that breaks something and has no tag that says so.

    It would run beside others, and spoil their verdicts.
    """
    for scenario in (one for feature in features for one in feature.walk_scenarios() if is_chosen(one, config)):
        if {"disruptive", "destructive"} & {str(tag) for tag in scenario.effective_tags}:
            continue
        for step in scenario.all_steps:
            found = known.find_step_definition(step) if step.step_type != "then" else None
            if found and is_disruptive(found.func):
                raise Refusal(
                    f'{step.location}: "{step.name}" disturbs the system, and the scenario has no tag that says so.',
                    "Write @disruptive above it, or @destructive if the whole system or a machine is stopped.",
                    ExitCode.USAGE,
                )


def impossible_faults(scenarios: Iterable[Any], known: StepRegistry) -> Iterator[str]:
    """A sentence for each step that joins a victim with a fault that only other victims have."""
    from holdfast.checks.victims import Victim  # the steps have loaded it; an early refusal must not wait for it

    for step in (step for scenario in scenarios for step in scenario.all_steps if step.step_type == "when"):
        match = known.find_match(step)
        told = {one.name: one.value for one in match.arguments or ()} if match else {}
        victim = told.get("victim")
        if isinstance(victim, Victim) and (why := victim.impossible(told.get("loss", ""), told.get("trouble", ""))):
            yield f"{step.location}: {why}."


def refuse_foreign_parts(features: Iterable[Any], config: Any, known: StepRegistry) -> None:
    """Raises Refusal for the first chosen sentence about a part that only other systems have.

    All sentences exist for everybody, so behave itself finds nothing wrong with it.
    """
    profiles = list(shipped_and_chosen())
    # Not what somebody calls a part of their own: "orders" is an ordinary word in the features of others.
    everywhere = {entry for name in known_profiles() for entry in load_profile(name).entries}
    for feature in features:
        system = system_of(str(feature.filename))
        own = {entry for profile in profiles for entry in _called(profile, system)}
        for scenario in (one for one in feature.walk_scenarios() if own and is_chosen(one, config)):
            for step in scenario.all_steps:
                match = known.find_match(step)
                told = " ".join(str(one.original) for one in match.arguments) if match else ""
                foreign = [part for part in everywhere - own if whole_words([part]).search(_without(own, told))]
                if part := max(foreign, key=len, default=""):
                    raise Refusal(
                        f'{step.location}: "{step.name}" speaks of the {part}, which {system} does not have.',
                        f"Its parts are: {', '.join(sorted(own))}.",
                        ExitCode.USAGE,
                    )


def _without(own: Iterable[str], text: str) -> str:
    """What is left of a text without the names of its own parts: one of them may contain that of a foreign one."""
    for part in sorted(own, key=len, reverse=True):
        text = text.replace(part, "")
    return text


def _called(profile: Profile, system: str) -> Iterable[str]:
    """What a feature of this folder may speak of on a platform that promises it, in the words of the features."""
    if system not in profile.promises:
        return ()
    general = getattr(profile, system) if system in CALLED else {}
    return [entry for name in general for entry in about(profile, name).entries] or profile.entries


def _sentence(step: Any) -> str:
    return f"{step.step_type.title()} {step.name}"
