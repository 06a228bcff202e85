"""Finds steps that make no sense for their subject: of another system, about a missing part, with a wrong verb."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, partial
from pathlib import Path
from typing import Any

from behave.step_registry import StepRegistry

from holdfast.journeys import rehearsal, step_text
from holdfast.profiles import GENERAL, Profile, known_profiles, profile_names
from holdfast.profiles.promised import whole_words
from holdfast.profiles.stores import KINDS
from holdfast.profiles.subject import about
from holdfast.profiles.systems import SYSTEMS, systems_in
from holdfast.report.labels import system_of
from holdfast.runner import vocabulary
from holdfast.runner.own_steps import registry
from holdfast.runner.step_faults import undescribed
from holdfast.runner.subjects import ANY_STORE, runs_for
from holdfast.runner.tags import needs
from holdfast.runner.vocabulary import Scope
from holdfast.scenario.injection.disturbances import out_of_range
from holdfast.scenario.injection.victim import Victim, fault_words_in

_PARAMETER = re.compile(r"\{(\w+):(\w+)\}")


def misfits(scenarios: Sequence[Any], known: StepRegistry) -> list[str]:
    """A line with the reason and the remedy for each such step of these scenarios, and for each undescribed fault."""
    subjects = cache(partial(_subjects, vocabulary.readable(profile_names())))
    first: dict[Path, str] = {}  # the files of one folder have the same subjects
    files = [first.setdefault(Path(one.feature.filename).parent, str(one.feature.filename)) for one in scenarios]
    pairs = zip(scenarios, files, strict=True)
    running = [(one, [of for of in subjects(file) if not of.skips(one)]) for one, file in pairs]
    steps = [(step, of) for one, of in running for step in one.all_steps]
    definitions = [(step, of, known.find_step_definition(step)) for step, of in steps if of]
    check = _Check(vocabulary.registered())
    found = [line for step, of, definition in definitions if definition for line in check.lines(step, definition, of)]
    found += dict.fromkeys(line for one, of in running for line in _in_journey(one, of, known))
    if undefined := [(step, of) for step, of, definition in definitions if not definition]:
        with vocabulary.everything():  # they may be those of a system that is not in play
            check = _Check(vocabulary.registered())
            for step, of in undefined:
                if definition := registry.find_step_definition(step):
                    found += check.lines(step, definition, of)
    return [*undescribed(known), *found]


def _in_journey(scenario: Any, subjects: Sequence[_Subject], known: StepRegistry) -> Iterator[str]:
    """Actions that lack a value, and those that cannot be meant because a shipped sentence has the same words."""
    profiles = [one.profile for one in subjects if one.profile]
    if not step_text.names(vocabulary.registered().profiles):
        return
    steps, others = [], []
    for step in scenario.all_steps:
        first = known.find_step_definition(step)
        of_actions = (one for one in known.steps[step.step_type] if ":SiteAction}" in one.pattern)
        if not (match := next(filter(None, (one.match(step.name) for one in of_actions)), None)):
            others.append(step)
            continue
        if ":SiteAction}" in first.pattern:
            steps.append((step, match))
        elif not vocabulary.owners_of(first.location.filename):  # a system's own steps may share words with its actions
            yield f'{step.location}: "{step.name}" is a shipped sentence, too. Give the action another name.'
    for profile in profiles:
        yield from rehearsal.mistakes(profile, steps)
        yield from rehearsal.misaimed(profile, steps, others)


class _Subject:
    """What a feature speaks of. Without a profile only its systems are known; None stands for any."""

    def __init__(self, title: str, systems: Sequence[str] | None, profile: Profile | None) -> None:
        self.title, self.systems, self.profile = title, systems, profile
        nouns = [noun for noun in profile.nouns if len(profile.section(noun)) == 1] if profile else []
        scope = Scope([profile], (), nouns) if profile else replace(vocabulary.registered(), systems=())
        self.words = vocabulary.words_by_owner(scope)[""]

    def skips(self, scenario: Any) -> bool:
        """Whether the profile lacks what a @needs tag of the scenario names: its steps may then speak of that."""
        words = (need.name.removeprefix("needs.") for need in needs(map(str, scenario.effective_tags)))
        return self.profile is not None and any(map(self.profile.lacking, words))

    def lacks(self, sentence: str) -> str:
        """The kind of store or the website that a general step names, if the profile has none of those named."""
        if not (profile := self.profile):
            return ""
        if any(site.uses for site in profile.web.values()):  # the run puts in each of these, which may be a queue
            sentence = sentence.replace(ANY_STORE, "")
        has: dict[str, object]
        has = {noun: profile.section(noun) or noun in profile.entries for noun in profile.nouns}
        has |= dict.fromkeys(("website", "application", "customers"), profile.web or profile.workloads)
        named = [noun for noun in has if whole_words([noun]).search(sentence)]
        missing = [noun for noun in named if not has[noun]]
        pairs = (f"{one} {joint} {other}" for one in named for other in named for joint in ("and", "or"))
        either = any(pair in sentence for pair in pairs)  # "every database and cache"
        return missing[0] if missing and not (either and missing != named) else ""


def _subjects(chosen: Mapping[str, Profile], file: str) -> list[_Subject]:
    folder = system_of(file)
    profiles = {name: profile for name, profile in chosen.items() if runs_for(file, profile)}
    if not any(
        one.promises_of_each(folder) for one in profiles.values()
    ):  # as the run does: those that name a team's folder, if any does
        profiles = {name: one for name, one in profiles.items() if folder in one.promises} or profiles
    in_play = vocabulary.registered()
    if folder in SYSTEMS and folder not in (one.name for one in in_play.systems):
        return []  # no profile of the run promises it, so it is skipped
    if folder in GENERAL and chosen and not profiles and folder not in in_play.folders:
        return []  # the same; its words are not registered
    if not profiles and folder in known_profiles():
        profiles = vocabulary.readable([folder])
    found = []
    for name, profile in profiles.items():
        title = f"the profile {Path(name).name}"
        if profile.promises_of_each(folder):
            found += [_Subject(f"{entry} of {title}", (), about(profile, entry)) for entry in profile.section(folder)]
        else:
            found.append(_Subject(title, [one.name for one in systems_in(profile.promises)], profile))
    systems = [folder] if folder in SYSTEMS else () if folder in GENERAL else None
    return found or [_Subject(f"a feature of {folder}", systems, None)]


class _Check:
    """Who owns the steps and words of a scope."""

    def __init__(self, scope: Scope) -> None:
        self._words = vocabulary.words_by_owner(scope)
        self._systems = [one.name for one in scope.systems]
        self._kinds = {file.resolve(): key for key in scope.kinds for file in vocabulary.kind_step_files(key)}

    def lines(self, step: Any, definition: Any, subjects: Sequence[_Subject]) -> Iterator[str]:
        """One for each subject that the step does not fit."""
        for subject in subjects:
            if why := self._why(step, definition, subject):
                yield f'{step.location}: "{step.name}" {why}'

    def _why(self, step: Any, definition: Any, subject: _Subject) -> str:
        owners, types = vocabulary.owners_of(definition.location.filename), dict(_PARAMETER.findall(definition.pattern))
        possible = [name for name in self._systems if subject.systems is None or name in subject.systems]
        remedy = f"`holdfast steps {next(iter(subject.systems or owners or ()), 'WORD')}` lists what fits."
        if owners and not (possible := [name for name in possible if name in owners]):
            return f"is a step of {' and '.join(owners)}, not of {subject.title}. {remedy}"
        key = self._kinds.get(Path(definition.location.filename).resolve())
        if key and subject.profile and not subject.profile.section(key):
            return f"is a step of {KINDS[key].title}, which {subject.title} does not have. {_parts(subject)}"
        is_general = owners == []
        vocabulary.prefer(systems_in(possible))
        arguments = definition.match(step.name).arguments or ()
        for argument in arguments:
            kind, word = types.get(argument.name, ""), argument.original
            having = [name for name, lists in self._words.items() if word in lists.get(kind, ())]
            if fitting := [name for name in possible if name in having]:
                possible, is_general = (possible, is_general) if "" in having else (fitting, False)
            elif "" in having and word not in subject.words.get(kind, ()):
                return f'speaks of "{word}", which {subject.title} does not have. {_parts(subject)}'
            elif having and "" not in having:
                home = " and ".join(possible) if subject.systems is None else subject.title
                return f'has "{word}", which are words of {" and ".join(having)}, not of {home}. {remedy}'
        told = {one.name: one.value for one in arguments}
        if isinstance(told.get("victim"), Victim) and (why := _impossible(told)):
            return f"cannot be done: {why}."
        if is_general and (noun := subject.lacks(step.name)):
            return f"speaks of the {noun}, which {subject.title} does not have. {_parts(subject)}"
        return ""


def _impossible(told: Mapping[str, Any]) -> str:
    """Why a step with a victim cannot be done with these arguments; empty when it can."""
    why: str = told["victim"].impossible(*fault_words_in(told))
    return why or out_of_range(float(told.get("share", 100)), told.get("late", 0.0), told.get("span", 0.0))


def _parts(subject: _Subject) -> str:
    if not (parts := ", ".join(subject.words["Part"])):
        return "Add what is missing to the profile; `holdfast discover` prints it."
    return f"Name one of its parts ({parts}), or add what is missing to the profile."
