"""Makes concrete steps from the loaded step definitions, such as "the primary database hangs for 30 seconds"."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from holdfast.base.paths import workspace_dir
from holdfast.journeys import step_text
from holdfast.profiles import Profile
from holdfast.profiles.systems import systems_in
from holdfast.runner import vocabulary
from holdfast.runner.grammar import current_pattern_of
from holdfast.runner.inapplicable_steps import applicability_in
from holdfast.runner.own_steps import registry
from holdfast.runner.wording.reading import PARAMETER, Reading
from holdfast.runner.wording.table import read_table
from holdfast.runner.wording.words import preferred_spelling

# Values for the parameters that have no list of words, by the parameter's name or else by its type.
_SAMPLES = {
    "late": "200 milliseconds",
    "least": "1 second",
    "Duration": "30 seconds",
    "Percent": "1 %",
    "Count": "2",
    "d": "2",  # behave's own type for a whole number
    "Somebody": "the customer",
}
_ONLY_FOR_OLD_FEATURES = ("is looked up", "are looked up", "they are exactly as agreed")


@dataclass(frozen=True, slots=True)
class ExampleStep:
    """A step that could stand in a feature. `text` has the preferred spelling, and `meaning` the definition's."""

    definition: Any
    step_type: str
    text: str
    meaning: str
    values: Mapping[str, str] = field(default_factory=dict, compare=False)  # of the parameters, spelled as in `text`


def example_steps(file: str = "", profiles: Sequence[str] = ()) -> list[ExampleStep]:
    """Return the examples that fit the profiles for which a feature file runs, by default a team's own file.

    A definition has one for each word of its parameters. It has none if a parameter takes free text.
    `profiles` names other profiles than the selected ones.
    """
    applies = applicability_in(file or str(workspace_dir() / "features" / "new.feature"), profiles)
    return [example for example in unchecked_examples() if applies(Reading(example.definition, example.meaning))]


def unchecked_examples() -> Iterator[ExampleStep]:
    """Yield examples of every current step definition, including those that name something that a profile lacks."""
    scope = vocabulary.registered_scope()
    profiles = scope.chosen_profiles or scope.profiles
    names = registry.translator.names if scope.chosen_profiles else set()
    words: dict[str, Mapping[str, Any]] = dict(vocabulary.phrases_by_type())
    words["Victim"] = {name: victim for name, victim in words["Victim"].items() if not _is_redundant(name, profiles)}
    words["SiteAction"] = dict.fromkeys(map(_example_action, step_text.all_action_names(profiles)))
    for step_type, definitions in registry.steps.items():
        for definition in definitions:
            owners = vocabulary.owners_of(definition.location.filename)
            if owners is None or current_pattern_of(definition) or definition.pattern.endswith(_ONLY_FOR_OLD_FEATURES):
                continue
            is_shipped = definition in registry.translator.definitions[step_type]
            for values in _parameter_values(definition.pattern, words, profiles):
                template = PARAMETER.sub(r"{\1}", definition.pattern)
                meaning = template.format_map(values)
                if is_shipped and not owners and not _is_useful(meaning, values, profiles):
                    continue
                spelled = {name: preferred_spelling(value, names) for name, value in values.items()}
                shown = spelled if is_shipped else values
                yield ExampleStep(definition, step_type, template.format_map(shown), meaning, shown)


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
            choices = list(words.get(type_name, ()))
            victim = words["Victim"].get(values.get("victim", ""))
            if victim and type_name == "Loss":
                choices = list(victim.losses)
            elif victim and type_name == "Trouble":
                choices = [*victim.troubles, *(["is cut off from the network"] if victim.aim else [])]
            elif name == "name" and "store" in values:
                choices = _used_stores(profiles, values["store"])
            elif type_name == "Percent" and pattern.startswith(f"{{{name}:"):  # a percentile
                choices = ["95 %"]
            elif type_name in _SAMPLES:
                choices = [_SAMPLES.get(name, _SAMPLES[type_name])]
            longer.extend({**values, name: choice} for choice in choices)
        combinations = longer
    return combinations


def _is_redundant(victim: str, profiles: Sequence[Profile]) -> bool:
    """Return whether a plainer phrase exists for a fault's target, such as for the only database with its name."""
    for profile in profiles:
        for name, store in profile.stores.items():
            if victim.endswith((f"instance of the {name}", f"instance of the {store.noun}")):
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


def _is_useful(text: str, values: Mapping[str, str], profiles: Sequence[Profile]) -> bool:
    """Return False for a shared step that needs a fault proxy, a provider or an example system that no profile has."""
    if "service" in values and not any(profile.fault_proxy for profile in profiles):
        return False
    if "by its provider" in text and not any(profile.external_stores for profile in profiles):
        return False
    example_words = set(read_table("synonyms")["of_examples"]) & set(text.split())
    for profile in profiles:
        example_words -= set(profile.entries) & set(" ".join(values.values()).split())
    return not example_words or any(systems_in(profile.promises) for profile in profiles)


def _example_action(name: str) -> str:
    """Turn an action's name into a text that matches it: "buys {n} ring(s)" becomes "buys 2 rings"."""
    text = re.sub(r'"\{(\w+)\}"', r'"\1"', name)
    return re.sub(r"[()]|(?<=\w)/\w+", "", PARAMETER.sub("2", text))
