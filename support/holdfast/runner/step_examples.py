"""Makes concrete steps from the loaded step definitions, such as "the primary database hangs for 30 seconds"."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from holdfast.journeys import step_text
from holdfast.language import vocabulary
from holdfast.language.grammar import current_pattern_of
from holdfast.language.own_steps import registry
from holdfast.language.wording.reading import PARAMETER, Reading
from holdfast.language.wording.table import read_table
from holdfast.profiles import Profile
from holdfast.profiles.stores import KINDS, QUEUE, member_of
from holdfast.profiles.systems import systems_in
from holdfast.runner.feature_targets import ANY_STORE
from holdfast.runner.inapplicable_steps import applicability_in

# Values for the parameters that have no list of words, by the parameter's name or else by its type.
_SAMPLES = {
    "late": "200 milliseconds",
    "delay": "15 seconds",
    "least": "1 second",
    "path": "/",
    "status": "200",
    "text": "Welcome",
    "Duration": "30 seconds",
    "Percent": "1 %",
    "Rate": "once a second",
    "Count": "2",
    "d": "2",  # behave's own type for a whole number
    "Somebody": "the customer",
}
_NOT_OFFERED = ("is looked up", "are looked up", "they are exactly as agreed")


@dataclass(frozen=True, slots=True)
class ExampleStep:
    """A step that could stand in a feature."""

    definition: Any
    step_type: str
    text: str
    values: Mapping[str, str] = field(default_factory=dict, compare=False)  # of the parameters


def example_steps(file: str = "", profiles: Sequence[str] = ()) -> list[ExampleStep]:
    """Return the examples that fit the profiles for which a feature file runs, by default a team's own file.

    A definition gets one example for each combination of parameter values, and none if a parameter takes free text.
    `profiles` names other profiles than the selected ones.
    """
    applies = applicability_in(file, profiles)
    examples = [example for example in unchecked_examples() if applies(Reading(example.definition, example.text))]
    first = read_table("offers")["first"]
    return sorted(examples, key=lambda example: not any(phrase in example.text for phrase in first))


def unchecked_examples() -> Iterator[ExampleStep]:
    """Yield examples of every current step definition, including those that name something that a profile lacks."""
    scope = vocabulary.registered_scope()
    profiles = scope.chosen_profiles or scope.profiles
    words: dict[str, Mapping[str, Any]] = dict(vocabulary.phrases_by_type())
    victims = words["Victim"].values()
    words["Victim"] = {victim.name: victim for victim in victims if not _is_redundant(victim.name, profiles)}
    words["Member"] = {member_of(noun): noun for noun in scope.nouns}
    words["SiteAction"] = dict.fromkeys(action_examples(profiles))
    offers = _Offers(profiles)
    for step_type, definitions in registry.steps.items():
        for definition in definitions:
            owners = vocabulary.owners_of(definition.location.filename)
            if owners is None or current_pattern_of(definition) or definition.pattern.endswith(_NOT_OFFERED):
                continue
            is_shipped = definition in registry.translator.definitions[step_type]
            for values in _parameter_values(definition.pattern, words, profiles):
                text = PARAMETER.sub(r"{\1}", definition.pattern).format_map(values)
                if not definition.match(text):  # two systems may have different types of the same name
                    continue
                example = ExampleStep(definition, step_type, text, values)
                if owners or not is_shipped or offers.includes(example):
                    yield example


def action_examples(profiles: Sequence[Profile]) -> list[str]:
    """Return a text that matches each action of these profiles."""
    return list(map(_example_action, step_text.all_action_names(profiles)))


def with_sample_values(pattern: str) -> str:
    """Return a pattern with a value for each of its durations, percentages and counts. Other parameters stay."""
    return PARAMETER.sub(lambda parameter: _SAMPLES.get(parameter[2], parameter[0]), pattern)


def _parameter_values(
    pattern: str, words: Mapping[str, Mapping[str, Any]], profiles: Sequence[Profile]
) -> list[dict[str, str]]:
    """Return the combinations of texts that a pattern's parameters can have, by parameter name."""
    if "{" in PARAMETER.sub("", pattern):  # a parameter without a name, or with a format
        return []
    combinations: list[dict[str, str]] = [{}]
    for name, type_name in PARAMETER.findall(pattern):
        longer: list[dict[str, str]] = []
        for values in combinations:
            choices: Iterable[str] = words.get(type_name, ())
            victim = words["Victim"].get(values.get("victim", ""))
            if type_name == "Part":  # workloads first: most of these steps are about them
                choices = sorted(choices, key=lambda part: not any(part in profile.workloads for profile in profiles))
            elif victim and type_name == "OneOffFault":
                choices = list(victim.one_off_faults)
            elif victim and type_name == "TimedFault":
                choices = [*victim.timed_faults, *(["is cut off from the network"] if victim.aim else [])]
            elif name == "dependency" and not type_name:
                choices = _dependencies(profiles)
            elif name == "command" and not type_name:
                choices = [next(iter(profile.commands), "deploy") for profile in profiles] or ["deploy"]
            elif name == "client" and not type_name:
                choices = [next(iter(profile.clients), "checkout") for profile in profiles] or ["checkout"]
            elif name == "name" and "store" in values:
                choices = _used_stores(profiles, values["store"])
            elif type_name == "Percent" and pattern.startswith(f"{{{name}:"):  # a percentile
                choices = ["95 %"]
            elif type_name in _SAMPLES:
                choices = [_SAMPLES.get(name, _SAMPLES[type_name])]
            elif not type_name and " page " in pattern and name in _SAMPLES:
                choices = [_SAMPLES[name]]
            longer.extend({**values, name: choice} for choice in choices)
        combinations = longer
    return combinations


def _is_redundant(victim: str, profiles: Sequence[Profile]) -> bool:
    """Return whether a fault's target has a simpler phrase. For example, a profile's only database needs no name."""
    if victim == ANY_STORE:
        return True
    for profile in profiles:
        for name, store in profile.stores.items():
            if victim.endswith((f"pod of the {name}", f"pod of the {store.noun}")):
                return True
            if victim.endswith(f'"{name}"') and len(profile.section(store.noun)) == 1:
                return True
    return False


def _used_stores(profiles: Sequence[Profile], noun: str) -> list[str]:
    """Return the names of the stores of this kind, such as "database", that a website uses."""
    names: list[str] = []
    for profile in profiles:
        for site in profile.web.values():
            names.extend(name for name in site.uses if name in profile.section(noun))
    return list(dict.fromkeys(names))


def _dependencies(profiles: Sequence[Profile]) -> list[str]:
    """Return the workloads and addresses that each profile's first website uses."""
    names: list[str] = []
    for profile in profiles:
        if profile.web:
            names.extend(profile.dependencies_of(profile.site))
    return list(dict.fromkeys(names))


class _Offers:
    """Decides which examples of the shared steps make sense for some profiles, mostly by `wording/offers.yaml`."""

    def __init__(self, profiles: Sequence[Profile]) -> None:
        self._profiles = profiles
        self._has_system = any(systems_in(profile.promises) for profile in profiles)
        self._names: set[str] = set()
        self._store_names: set[str] = set()
        for profile in profiles:
            self._names.update(profile.entries)
            self._store_names.update(profile.stores, profile.nouns)
        self._unmet_phrases: list[str] = []
        for need, phrases in read_table("offers")["needs"].items():
            if not self._is_met(need):
                self._unmet_phrases.extend(phrases)

    def includes(self, example: ExampleStep) -> bool:
        """Return whether an example should be offered."""
        file, values = Path(example.definition.location.filename), example.values
        if file.parent.name == "examples":
            return self._has_system
        area = file.stem.removesuffix("_steps")
        if "store" in values and area in (QUEUE, *KINDS):  # these steps accept any store, but are meant for one kind
            noun = QUEUE if area == QUEUE else KINDS[area].section.noun
            if not values["store"].startswith(noun):
                return False
        if "service" in values and not self._is_met("fault_proxy"):
            return False
        if "by its provider" in example.text and not any(profile.external_stores for profile in self._profiles):
            return False
        if values.get("release", "").rpartition("of the ")[2] in self._store_names:
            return False
        # A team's workload may have a name such as "jobs".
        own_names = self._names & set(" ".join(values.values()).split())
        return not any(f" {phrase} " in f" {example.text} " for phrase in set(self._unmet_phrases) - own_names)

    def _is_met(self, need: str) -> bool:
        """Return whether any profile meets a need. A system defines its own customers, jobs and deployments."""
        if need == "system" or (self._has_system and need.startswith("web")):
            return self._has_system
        if "." in need:
            return any(not profile.unmet_need(need) for profile in self._profiles)
        return any(need in profile.model_fields_set for profile in self._profiles)


def _example_action(name: str) -> str:
    """Turn an action's name into a text that matches it: "buys {n} ring(s)" becomes "buys 2 rings"."""
    text = re.sub(r'"\{(\w+)\}"', r'"\1"', name)
    return re.sub(r"[()]|(?<=\w)/\w+", "", PARAMETER.sub("2", text))
