"""`holdfast steps`: shows, by topic, one example of each step that fits the profile.

`step_catalogue.py` has the long form, with patterns and functions.
"""

from __future__ import annotations

import inspect
from collections import defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from holdfast.commands.step_catalogue import StepCatalogue
from holdfast.language import vocabulary
from holdfast.language.grammar import current_pattern_of
from holdfast.language.wording.words import rewordings
from holdfast.profiles.stores import KINDS
from holdfast.runner.feature_targets import runs_for
from holdfast.runner.step_examples import ExampleStep, example_steps, with_sample_values

_OWN_TOPIC = "Your own steps"
# Each topic with its files in steps/, in the order in which a scenario needs them.
TOPICS = {
    "Journeys: the actions in your profile": ("journey",),
    "Pages": ("page",),
    "Traffic": ("traffic", "session", "pressure"),
    "Faults": ("failure", "provider", "dependency"),
    "Downtime, recovery and data loss": ("outcome", "recovery"),
    "Deployments and maintenance": ("release", "command"),
    "Background jobs and queues": ("job", "queue"),
    "Health": ("readiness", "lookup", "platform"),
    "Ingress and network": ("ingress",),
    "Capacity and configuration": ("capacity", "configuration"),
    "Metrics, logs and refused requests": ("health", "refusal"),
}
_STEP_TYPES = ("given", "when", "then", "step")
_MAX_EXAMPLES = 12  # of one step, in the result of a search
_WIDTH = 100
_HINT = """Many other wordings work too. `holdfast test --dry-run` checks yours, and suggests similar steps.
`holdfast steps WORD` explains the matching steps, with more examples. `--full` shows patterns and functions."""


class StepOverview(StepCatalogue):
    """A formatter for `behave --dry-run`. With `-D about=WORDS`, it explains the steps that mention these words."""

    name = "steps.overview"
    description = "Shows one example of each step that fits the profile."

    def report(self) -> None:
        """Write the topics with their steps."""
        search_text = str(self.config.userdata.get("about", "")).lower()
        topics: dict[str, list[str]] = {title: [] for title in (_OWN_TOPIC, *TOPICS)}
        examples = example_steps()
        for definition, its_examples in self._by_definition(examples):
            if search_text:
                lines = _explain_matches(its_examples, search_text)
            elif definition.step_type == "when" and ":SiteAction}" in definition.pattern:  # each action is a step
                lines = [_as_line(example) for example in its_examples]
            else:
                lines = [_as_line(its_examples[0])]
            topics.setdefault(topic_of(definition), []).extend(lines)
        if not search_text:
            topics["Faults"].extend(_describe_targets(examples))

        if not any(topics.values()):
            self.stream.write(f'No step for this profile matches "{search_text}". `holdfast steps` lists them all.\n')
            return
        paragraphs = ["\n".join([title, *lines]) for title, lines in topics.items() if lines]
        self.stream.write("\n\n".join([*paragraphs, _HINT]) + "\n")

    def _by_definition(self, examples: Sequence[ExampleStep]) -> Iterator[tuple[Any, list[ExampleStep]]]:
        """Yield (definition, examples) for each definition that has examples."""
        by_definition: defaultdict[int, list[ExampleStep]] = defaultdict(list)
        for example in examples:
            by_definition[id(example.definition)].append(example)
        for step_type in _STEP_TYPES:
            for definition in self.step_registry.steps[step_type]:
                its_examples = by_definition[id(definition)]
                if vocabulary.owners_of(definition.location.filename) != [] and not current_pattern_of(definition):
                    its_examples = [*self._written_examples(definition), *its_examples]
                if its_examples:
                    yield definition, its_examples

    def _written_examples(self, definition: Any) -> list[ExampleStep]:
        """Return the uses of a team's or system's step in the features. A team's unused step shows its pattern."""
        profiles = vocabulary.registered_scope().chosen_profiles
        uses = []
        for step in self.step_usage_database.get(definition, []):
            if any(runs_for(step.filename, profile) for profile in profiles):
                uses.append((step.step_type, step.name))
        if not uses and topic_of(definition) == _OWN_TOPIC:
            uses = [(definition.step_type, with_sample_values(definition.pattern))]
        return [ExampleStep(definition, step_type, text) for step_type, text in uses]


def topic_of(definition: Any) -> str:
    """Return the heading under which a step definition is listed."""
    file = definition.location.filename
    systems = vocabulary.owners_of(file)
    if systems is None:
        return _OWN_TOPIC
    if systems:
        return f"Steps of {' and '.join(systems)}"
    area = Path(file).stem.removesuffix("_steps")
    if area in KINDS:
        return KINDS[area].title
    return next((title for title, areas in TOPICS.items() if area in areas), "Other steps")


def _as_line(example: ExampleStep) -> str:
    keyword = "*" if example.step_type == "step" else example.step_type.title()
    return f"    {keyword} {example.text}"


def _explain_matches(examples: Sequence[ExampleStep], search_text: str) -> list[str]:
    """Return a step's explanation and those of its examples that match a search, or nothing if none does."""
    definition = examples[0].definition
    explanation = (inspect.getdoc(definition.func) or "").partition("\n")[0]
    matching = [example for example in examples if _mentions(example.text, search_text)]
    if not matching and _mentions(f"{topic_of(definition)} {explanation}", search_text):
        matching = list(examples)
    lines = list(dict.fromkeys(map(_as_line, matching)))
    if len(lines) > _MAX_EXAMPLES:
        lines[_MAX_EXAMPLES:] = [f"    # ... and {len(lines) - _MAX_EXAMPLES} more. Add a word to narrow the search."]
    return [f"    # {explanation}", *lines] if lines and explanation else lines


def _mentions(text: str, search_text: str) -> bool:
    """Return whether a text has every word of a search, or a synonym of it."""
    for word in search_text.split():
        synonyms = next(iter(rewordings(word)))
        if not any(spelling in text.lower() for spelling in (word, *synonyms)):
            return False
    return True


def _describe_targets(examples: Sequence[ExampleStep]) -> Iterator[str]:
    """Yield lines that say which faults each target supports. Targets with the same faults are listed together."""
    faults_by_target: dict[str, list[str]] = {}
    for example in examples:
        pattern = example.definition.pattern
        if pattern.endswith((":OneOffFault}", ":TimedFault} for {span:Duration}")) and "victim" in example.values:
            target = example.values["victim"]
            faults_by_target.setdefault(target, []).append(example.text.removeprefix(f"{target} "))
    targets_by_faults: dict[tuple[str, ...], list[str]] = {}
    for target, faults in faults_by_target.items():
        targets_by_faults.setdefault(tuple(dict.fromkeys(faults)), []).append(target)

    if targets_by_faults:
        yield "\n  Combine a target with one of the faults below it. Tag the scenario @disruptive."
    for fault_list, targets in targets_by_faults.items():
        yield from _wrap(targets, "    ")
        yield from _wrap(fault_list, "        ... ")


def _wrap(phrases: Sequence[str], prefix: str) -> Iterator[str]:
    """Yield lines with these phrases, separated by bars. A phrase is never split."""
    line = prefix + phrases[0]
    for phrase in phrases[1:]:
        if len(f"{line} | {phrase}") > _WIDTH:
            yield line
            line = prefix + phrase
        else:
            line += f" | {phrase}"
    yield line
