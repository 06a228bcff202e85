"""Finds steps that do not apply to their target: another system's, about a missing part, or an unsupported fault."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, cached_property, partial
from itertools import product
from pathlib import Path
from typing import Any

from behave.step_registry import StepRegistry

from holdfast.base.paths import is_user_feature, resolved_source_file, system_of
from holdfast.language import vocabulary
from holdfast.language.own_steps import meaning_of, readings_of, registry
from holdfast.language.step_faults import undeclared_fault_errors
from holdfast.language.vocabulary import StepScope, WordsByType
from holdfast.language.wording.reading import Reading, is_journey
from holdfast.profiles import GENERAL_FOLDERS, Profile, known_profiles, profile_names
from holdfast.profiles.limit_checks import whole_words
from holdfast.profiles.stores import KINDS
from holdfast.profiles.subject import narrow_profile
from holdfast.profiles.systems import SYSTEMS, systems_in
from holdfast.runner.basic_steps import find_unopened_pages, why_cannot_run
from holdfast.runner.feature_targets import ANY_STORE, entries_tested_by, runs_for
from holdfast.scenario.injection.disturbances import why_out_of_range
from holdfast.scenario.injection.victim import Victim, fault_words_in
lazy from holdfast.journeys import step_text, validation
lazy from holdfast.language.traffic_plan import mistakes_in, plan_of
lazy from holdfast.runner import existing_data
lazy from holdfast.runner.tags import needs

_PARAMETER = re.compile(r"\{(\w+):(\w+)\}")
_NAMES_WEBSITE = re.compile(r"\bwebsite\b")
_IMPLIES_WEBSITE = re.compile(
    r"\b(customers?|opens the page|the application|background worker|jobs?|dependency|that it uses|DNS)\b"
    r"|^a (new version is|version with) "
)


def find_inapplicable_steps(scenarios: Sequence[Any], step_registry: StepRegistry) -> list[str]:
    """Return an error message for each step that does not apply to its target, or does not declare its faults."""
    targets_for = cache(partial(_find_targets, vocabulary.load_valid_profiles(profile_names())))
    first_file_by_folder: dict[Path, str] = {}  # all files in a folder have the same targets
    targeted: list[tuple[Any, list[_Target]]] = []
    for scenario in scenarios:
        filename = str(scenario.feature.filename)
        file = first_file_by_folder.setdefault(Path(filename).parent, filename)
        targeted.append((scenario, [target for target in targets_for(file) if not target.skips(scenario)]))
    definitions: list[tuple[Any, list[_Target], Any]] = []
    for scenario, targets in targeted:
        if targets:
            definitions.extend((step, targets, step_registry.find_step_definition(step)) for step in scenario.all_steps)

    checker = _StepChecker(vocabulary.registered_scope())
    errors: list[str] = []
    for step, targets, definition in definitions:
        if definition:
            errors += checker.find_errors(step, definition, targets)
    scenario_errors: list[str] = []
    for scenario, targets in targeted:
        scenario_errors += _find_journey_errors(scenario, targets, step_registry)
        if targets:
            scenario_errors += find_unopened_pages(scenario)
        for profile in filter(None, (target.profile for target in targets)):
            scenario_errors += mistakes_in(plan_of(scenario, profile))
            scenario_errors += existing_data.find_mistakes(scenario, profile)
            scenario_errors += find_unclear_members(scenario, profile, step_registry)
    errors += dict.fromkeys(scenario_errors)
    if undefined := [(step, targets) for step, targets, _ in definitions if not readings_of(step, step_registry)]:
        with vocabulary.all_steps_loaded():  # they may belong to a system that this run has not loaded
            checker = _StepChecker(vocabulary.registered_scope())
            for step, targets in undefined:
                if definition := registry.find_step_definition(step):
                    errors += checker.find_errors(step, definition, targets)
    return [*undeclared_fault_errors(step_registry), *errors]


def applicability_in(file: str, profiles: Sequence[str] = ()) -> Callable[[Reading], bool]:
    """Return a function that tells whether a step would apply to every target of a feature file.

    Without a file, the targets are the whole profiles. These are by default the selected ones.
    """
    selected = vocabulary.load_valid_profiles(profiles or profile_names())
    if file:
        targets = _find_targets(selected, file)
    else:
        targets = [_Target(name, profile.promises, profile) for name, profile in selected.items()]
    checker = _StepChecker(vocabulary.registered_scope())
    return lambda reading: (
        not any(
            checker.why_inapplicable(reading, target)
            or _why_member_is_unclear(reading, target.profile)
            or _why_store_is_ambiguous(reading, target)
            for target in targets
        )
    )


def _find_journey_errors(scenario: Any, targets: Sequence[_Target], step_registry: StepRegistry) -> Iterator[str]:
    """Yield an error for each journey action that lacks a value."""
    profiles = [target.profile for target in targets if target.profile]
    if not step_text.all_action_names(vocabulary.registered_scope().profiles):
        return
    action_steps = []
    for step in scenario.all_steps:
        definition = step_registry.find_step_definition(step)
        if definition and is_journey(definition) and (match := definition.match(step.name)):
            action_steps.append((step, match))
    for profile in profiles:
        yield from validation.find_step_errors(profile, action_steps)


class _Target:
    """What a feature tests. Without a profile only its systems are known, and `systems=None` means any system."""

    def __init__(
        self, title: str, systems: Sequence[str] | None, profile: Profile | None, words: WordsByType | None = None
    ) -> None:
        self.title, self.systems, self.profile = title, systems, profile
        self.words = words or _general_words_of(profile)

    def skips(self, scenario: Any) -> bool:
        """Return whether the profile lacks something that the scenario's @needs tags require."""
        requirements = (need.name.removeprefix("needs.") for need in needs(map(str, scenario.effective_tags)))
        return self.profile is not None and any(map(self.profile.unmet_need, requirements))

    def find_missing_part(self, step_name: str) -> str:
        """Return a noun such as "cache" or "website" that a step mentions and the profile lacks, or ""."""
        if not self.profile:
            return ""
        step_name = self._without_other_names(step_name)
        mentioned = [noun for noun in self._presence if whole_words([noun]).search(step_name)]
        missing = [noun for noun in mentioned if not self._presence[noun]]
        # For "every database and cache", either of the two is enough.
        has_pair = any(" ".join(phrase) in step_name for phrase in product(mentioned, ("and", "or"), mentioned))
        if not missing or (has_pair and missing != mentioned):
            return ""
        return missing[0]

    def _without_other_names(self, step_name: str) -> str:
        """Remove the phrases that only seem to mention a part. A workload "cache-warmer" needs no cache."""
        return self._other_names.sub("", step_name) if self._other_names else step_name

    @cached_property
    def _other_names(self) -> re.Pattern[str] | None:
        assert self.profile
        names = [name for name in self.profile.workloads if any(noun in name.lower() for noun in self._presence)]
        if any(map(self.profile.stores_used_by, self.profile.web.values())):
            names.append(ANY_STORE)  # the run substitutes each used store, even a queue
        return whole_words(names) if names else None

    @cached_property
    def _presence(self) -> dict[str, bool]:
        """Whether the profile has what each noun stands for."""
        profile = self.profile
        assert profile
        present = {noun: bool(profile.section(noun)) or noun in profile.entries for noun in profile.nouns}
        return present | dict.fromkeys(("website", "application", "customers"), bool(profile.web or profile.workloads))


def _general_words_of(profile: Profile | None) -> WordsByType:
    """Return the phrases that step parameters accept for a profile, apart from those of a system."""
    nouns = [noun for noun in profile.nouns if len(profile.section(noun)) == 1] if profile else []
    scope = StepScope([profile], (), nouns) if profile else replace(vocabulary.registered_scope(), systems=())
    return vocabulary.words_by_owner(scope)[""]


def _find_targets(selected_profiles: Mapping[str, Profile], file: str) -> list[_Target]:
    """Return the targets that a feature file would run against, or none if the run skips the file."""
    folder = system_of(file)
    profiles = {name: profile for name, profile in selected_profiles.items() if runs_for(file, profile)}
    if not any(profile.runs_per_entry(folder) for profile in profiles.values()):
        # As in a real run, a team's folder applies only to the profiles that name it, if any does.
        profiles = {name: profile for name, profile in profiles.items() if folder in profile.promises} or profiles
    scope = vocabulary.registered_scope()
    if folder in SYSTEMS and folder not in (system.name for system in scope.systems):
        return []  # no profile of the run promises it, so it is skipped
    if folder in GENERAL_FOLDERS and selected_profiles and not profiles and folder not in scope.folders:
        return []  # also skipped, and its words are not registered
    if not profiles and folder in known_profiles():
        profiles = vocabulary.load_valid_profiles([folder])
    targets = []
    for name, profile in profiles.items():
        title = f"the profile {Path(name).name}"
        if profile.runs_per_entry(folder):
            entries = list(entries_tested_by(file, profile, profiles.values()))
            # A website keeps all workloads and stores, so one list of their phrases serves every website.
            websites = (profile.web.keys() - profile.stores.keys()).intersection(entries)
            website_words = _general_words_of(profile) if websites else None
            for entry in entries:
                words = website_words if entry in websites else None
                targets.append(_Target(f"{entry} of {title}", (), narrow_profile(profile, entry), words))
        else:
            targets.append(_Target(title, [system.name for system in systems_in(profile.promises)], profile))
    systems: list[str] | None = None
    if folder in SYSTEMS:
        systems = [folder]
    elif folder in GENERAL_FOLDERS:
        systems = []
    return targets or [_Target(f"a feature of {folder}", systems, None)]


class _StepChecker:
    """Checks steps against their targets. It knows which system or store defines each step and word in a scope."""

    def __init__(self, scope: StepScope) -> None:
        self._words = vocabulary.words_by_owner(scope)
        self._systems = [system.name for system in scope.systems]
        self._store_kind_by_file: dict[Path, str] = {}
        for key in scope.kinds:
            for file in vocabulary.kind_step_files(key):
                self._store_kind_by_file[file.resolve()] = key

    def find_errors(self, step: Any, definition: Any, targets: Sequence[_Target]) -> Iterator[str]:
        """Yield an error message for each target that the step does not apply to."""
        reading = Reading(definition, meaning_of(step))
        for target in targets:
            reason = self.why_inapplicable(reading, target)
            if not reason and is_user_feature(step.filename):
                reason = (
                    _why_store_is_ambiguous(reading, target)
                    or _why_website_is_ambiguous(reading, target)
                    or _why_data_is_ignored(step, definition)
                )
            if reason:
                yield f'{step.location}: "{step.name}" {reason}'

    def why_inapplicable(self, reading: Reading, target: _Target) -> str:
        """Return why a step does not apply to a target, worded to follow the step's text, or "" if it applies."""
        definition = reading.definition
        owners = vocabulary.owners_of(definition.location.filename)
        types = dict(_PARAMETER.findall(definition.pattern))
        candidates = [name for name in self._systems if target.systems is None or name in target.systems]
        search_term = next(iter(target.systems or owners or ()), "WORD")
        remedy = f"`holdfast steps {search_term}` lists the available steps."
        if owners and not (candidates := [name for name in candidates if name in owners]):
            return f"is a step of {' and '.join(owners)}, not of {target.title}. {remedy}"
        key = self._store_kind_by_file.get(resolved_source_file(definition.location.filename))
        if key and target.profile and not target.profile.section(key):
            return f"is a step of {KINDS[key].title}, which {target.title} does not have. {_missing_part_hint(target)}"
        is_general = owners == []
        vocabulary.prefer_systems(systems_in(candidates))
        arguments = reading.arguments
        for argument in arguments:
            type_name, word = types.get(argument.name, ""), argument.original
            word_owners = [name for name, lists in self._words.items() if word in lists.get(type_name, ())]
            is_general_word = "" in word_owners
            if matching := [name for name in candidates if name in word_owners]:
                if not is_general_word:
                    candidates, is_general = matching, False
            elif is_general_word and word not in target.words.get(type_name, ()):
                return f'refers to "{word}", which {target.title} does not have. {_missing_part_hint(target)}'
            elif word_owners and not is_general_word:
                target_name = " and ".join(candidates) if target.systems is None else target.title
                return (
                    f'uses "{word}", which is defined for {" and ".join(word_owners)}, not for {target_name}. {remedy}'
                )
        values = {argument.name: argument.value for argument in arguments}
        if isinstance(values.get("victim"), Victim) and (reason := _why_fault_unsupported(values)):
            return f"cannot be done: {reason}."
        if target.profile and (reason := why_cannot_run(reading, target.profile)):
            return reason
        has_quotation = values.keys() & {"path", "text", "command"}  # a "cache" in there is no part of the platform
        if is_general and not has_quotation and (noun := target.find_missing_part(reading.text)):
            return f"refers to the {noun}, which {target.title} does not have. {_missing_part_hint(target)}"
        return ""


def _why_data_is_ignored(step: Any, definition: Any) -> str:
    """Return a reason if a shared step has a table or a doc string. Only a journey's step reads one, its table."""
    file = definition.location.filename
    if not vocabulary.is_shipped(file) or Path(file).parent.name == "examples":
        return ""
    if step.table is not None and not is_journey(definition):
        return "takes no table. Remove it, or write a Scenario Outline with one row of Examples for each case."
    return "takes no doc string. Remove it, or make it a comment." if step.text is not None else ""


def _why_website_is_ambiguous(reading: Reading, target: _Target) -> str:
    """Return how to choose a website if a shared step is about one and the profile has several, and otherwise ""."""
    profile, definition = target.profile, reading.definition
    if not profile or len(profile.web) < 2 or is_journey(definition):
        return ""
    if vocabulary.owners_of(definition.location.filename) != []:
        return ""
    text = re.sub(r'"[^"]*"', "", reading.text)
    if names := set(profile.entries) - {"website", "application"}:  # a workload may be called "jobs"
        text = whole_words(names).sub("", text)
    # A system brings its own customers and releases. A Then step judges the traffic that the scenario has started.
    is_implied = not target.systems and definition.step_type != "then" and _IMPLIES_WEBSITE.search(text)
    if not (is_implied or _NAMES_WEBSITE.search(text)):
        return ""
    return (
        f"is ambiguous, because the profile has several websites: {', '.join(profile.web)}. To test one, put the "
        f"feature in a folder of its name, such as features/web/{next(iter(profile.web))}/. "
        "In features/web/, it runs for each."
    )


def _why_store_is_ambiguous(reading: Reading, target: _Target) -> str:
    """Return the readings of a fault in "the database" if the profile has several databases, and otherwise ""."""
    victim = reading.values.get("victim")
    if not (isinstance(victim, Victim) and target.profile):
        return ""
    written = next(argument.original for argument in reading.arguments if argument.name == "victim")
    lines = []
    for store in target.profile.stores:
        if (named := f'{victim.name} "{store}"') in target.words["Victim"]:
            lines.append(f"    When {reading.text.replace(written, named, 1)}\n")
    return f"is ambiguous. Write the one that you mean:\n{''.join(lines)}" if len(lines) > 1 else ""


def find_unclear_members(scenario: Any, profile: Profile, step_registry: StepRegistry) -> Iterator[str]:
    """Yield an error for each fault in a store's member that is missing or ambiguous."""
    if not is_user_feature(scenario.filename):
        return
    for step in scenario.all_steps:
        readings = readings_of(step, step_registry)
        if len(readings) == 1 and (reason := _why_member_is_unclear(readings[0], profile)):
            yield f'{step.location}: "{step.name}" cannot be done: {reason}.'


def _why_member_is_unclear(reading: Reading, profile: Profile | None) -> str:
    """Return why the profile has no such member of a store as a fault names, or several. Otherwise return ""."""
    values = reading.values
    victim = values.get("victim")
    if not (profile and isinstance(victim, Victim) and reading.is_supported()):
        return ""
    one_off, timed = fault_words_in(values)
    return victim.why_not_in(profile, one_off or f"{timed} for {values.get('span')}")


def _why_fault_unsupported(arguments: Mapping[str, Any]) -> str:
    """Return why the fault that these step arguments describe cannot be injected, or "" if it can."""
    reason: str = arguments["victim"].why_unsupported(*fault_words_in(arguments))
    return reason or why_out_of_range(
        float(arguments.get("share", 100)), arguments.get("late", 0.0), arguments.get("span", 0.0)
    )


def _missing_part_hint(target: _Target) -> str:
    """Return the advice for a step that names a workload or store that the profile lacks."""
    if not (parts := ", ".join(target.words["Part"])):
        return "Add what is missing to the profile; `holdfast discover` prints it."
    return f"Name one of its parts ({parts}), or add what is missing to the profile."
