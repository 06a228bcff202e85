"""Generates steps.md from the step definitions in steps/. The examples are for the platform in steps_profile.yaml."""

from __future__ import annotations

import inspect
from collections.abc import Iterator, Sequence
from itertools import chain
from pathlib import Path
from typing import Any

from behave.matchers import ParseMatcher

from holdfast.commands.step_overview import TOPICS, topic_of
from holdfast.language import vocabulary
from holdfast.language.grammar import current_pattern_of
from holdfast.language.own_steps import registry
from holdfast.language.wording.reading import PARAMETER
from holdfast.profiles import load_profile
from holdfast.runner.step_examples import ExampleStep, example_steps, with_sample_values
from support.tests.reference import markdown

PROFILE = str(Path(__file__).with_name("steps_profile.yaml"))
_STEPS_DIR = markdown.ROOT / "steps"
_PROXIED = "payment service"  # the workload that the profile routes through the fault proxy
_READING_ACTION = "finds the order"  # for Then steps, which cannot retry a write
_FAULT_TYPES = ("Victim", "OneOffFault", "TimedFault")
_FAULTS_HEADING = "Targets and their faults"
# These steps are about a store outside the cluster. The profile has none, because it could not be a fault's target.
_EXTERNAL_STORE_PATTERNS = ("by its provider", "within the time that the profile allows", "is not empty", "address of")

# Each parameter type -> its name on the page, and what it stands for.
_TYPES = {
    "Duration": ("duration", "A length of time."),
    "Count": ("number", "A count or an HTTP status code."),
    "Percent": ("percentage", "A share of requests, packets or resources."),
    "Rate": ("rate", "How often customers act."),
    "Somebody": ("person", "Who acts. Each person has a session of their own."),
    "SiteAction": ("action", "One of the [actions](../journeys.md) of a website in your profile."),
    "Part": ("part", "A workload or a store of your profile, by its name or by a word such as `database`."),
    "Complete": ("part or website", "Any part, or everything that belongs to the website or to the system."),
    "Store": ("store", "A kind of store."),
    "Member": ("server", "One member of a store."),
    "Role": ("primary", "The primary of a store."),
    "Doing": ("traffic", "What the simulated customers do."),
    "Back": ("recovery", "What works again for customers."),
    "Moment": ("moment", "When the time limit starts."),
    "Keepsake": ("data", "Data that an earlier step has written."),
    "Load": ("pod on the node", "What must run on the node that a later step switches off."),
    "Release": ("version", "What is rolled out."),
    "Callers": ("callers", "The pods that open connections."),
    "Targets": ("destinations", "What those pods connect to."),
    "Times": ("calls", "How many calls one request may cause."),
    "Used": ("configuration", "What every pod must run with."),
    "Readable": ("place", "Where holdfast searches for secrets."),
    "PodRequest": ("resource request", "The resources that a test pod asks for."),
    "Name": ("host name", "The `Host` header of the requests."),
    "Subject": ("object", "What is inspected."),
    "Subjects": ("objects", "What is inspected."),
}
_FIXED_WORDS = ("Site", "Group")  # only an example system gives these types a second value

_INTRODUCTION = """\
This page lists the steps that you can use in [your scenarios](../scenarios.md). Each row shows one example. The last
column says which of its words you can replace, and text in double quotes is yours to choose.

The examples are for a website with the workloads `application` and `payment service`, a PostgreSQL called `orders`,
a Redis and a Kafka. `holdfast steps` prints those that fit your own profile.
"""
_FAULTS_NOTE = f"[{_FAULTS_HEADING}](#targets-and-their-faults) lists the combinations."


def render() -> str:
    """Return the page."""
    load_profile(PROFILE)  # the scope would silently leave out an invalid profile
    with vocabulary.temporary_scope(vocabulary.scope_of([], [PROFILE])):
        return markdown.page("Steps", "the step definitions in steps/", _blocks(example_steps(profiles=[PROFILE])))


def _blocks(examples: Sequence[ExampleStep]) -> Iterator[str]:
    yield _INTRODUCTION
    steps_by_topic = _steps_by_topic(examples)
    for topic, steps in steps_by_topic.items():
        if not steps:
            continue
        yield f"## {topic.partition(':')[0]}"
        yield _FAULTS_NOTE if topic == "Faults" else ""
        by_function: dict[Any, list[ExampleStep]] = {}
        for step in steps:
            by_function.setdefault(step.definition.func, []).append(step)
        yield markdown.table(["example", "what it does", "parameters"], map(_row, by_function.values()))
    yield from _targets_and_faults(examples)
    yield from _parameter_values(list(chain.from_iterable(steps_by_topic.values())))


def _shared_definitions() -> Iterator[tuple[str, Any]]:
    """Yield the keyword and the definition of each current step in steps/, without those in steps/examples/."""
    for step_type in ("given", "when", "then"):
        for definition in registry.steps[step_type]:
            is_shared = Path(definition.location.filename).resolve().parent == _STEPS_DIR
            if is_shared and not current_pattern_of(definition):
                yield step_type, definition


def _steps_by_topic(examples: Sequence[ExampleStep]) -> dict[str, list[ExampleStep]]:
    """Return one example of each step that `holdfast steps` offers, under its topic."""
    topics: dict[str, list[ExampleStep]] = {topic: [] for topic in (*TOPICS, "PostgreSQL", "Redis")}
    for step_type, definition in _shared_definitions():
        offered = [example for example in examples if example.definition is definition]
        offered.sort(key=lambda example: example.values.get("service", _PROXIED) != _PROXIED)
        if step_type == "then":
            offered.sort(key=lambda example: example.values.get("action", _READING_ACTION) != _READING_ACTION)
        if ":Store}" in definition.pattern and any(text in definition.pattern for text in _EXTERNAL_STORE_PATTERNS):
            offered = [_make_up_example(step_type, definition)]
        if offered:
            topics[topic_of(definition)].append(offered[0])
    return topics


def _make_up_example(step_type: str, definition: Any) -> ExampleStep:
    """Return an example with the first value of each parameter."""
    values = {}
    for name, type_name in PARAMETER.findall(definition.pattern):
        words = vocabulary.phrases_by_type().get(type_name)
        values[name] = next(iter(words)) if words else with_sample_values(f"{{{name}:{type_name}}}")
        if not type_name:
            values[name] = "orders"
    template = PARAMETER.sub(r"{\1}", definition.pattern)
    text = template.format_map(values)
    if not definition.match(text):
        raise ValueError(f'"{text}" is not an example of its step')
    return ExampleStep(definition, step_type, text, values)


def _row(steps: Sequence[ExampleStep]) -> list[str]:
    """Return the row of one function, which may implement several steps."""
    lines = "<br>".join(f"`{step.step_type.title()} {step.text}`" for step in steps)
    parameters: list[str] = []
    for step in steps:
        for name, type_name in PARAMETER.findall(step.definition.pattern):
            if type_name and type_name not in _FIXED_WORDS:
                parameters.append(f"`{step.values[name]}`: {_link_to_type(type_name)}")
    description = inspect.getdoc(steps[0].definition.func) or ""
    return [lines, markdown.escape(description), "<br>".join(dict.fromkeys(parameters))]


def _link_to_type(type_name: str) -> str:
    if type_name in _FAULT_TYPES:
        return f"[{'target' if type_name == 'Victim' else 'fault'}](#{markdown.anchor_of(_FAULTS_HEADING)})"
    return f"[{_TYPES[type_name][0]}](#parameter-values)"


def _targets_and_faults(examples: Sequence[ExampleStep]) -> Iterator[str]:
    """Yield the section that says which faults each target supports. Targets with the same faults share a row."""
    faults_by_target: dict[str, list[str]] = {}
    for example in examples:
        if example.definition.pattern.endswith((":OneOffFault}", ":TimedFault} for {span:Duration}")):
            target = example.values["victim"]
            faults_by_target.setdefault(target, []).append(example.text.removeprefix(f"{target} "))
    targets_by_faults: dict[tuple[str, ...], list[str]] = {}
    for target, faults in faults_by_target.items():
        targets_by_faults.setdefault(tuple(dict.fromkeys(faults)), []).append(target)

    yield f"## {_FAULTS_HEADING}"
    yield markdown.paragraph(
        "A fault step is a target followed by a fault from the same row, such as `When a pod of the website hangs`. "
        "If a store has only one server, write `the database` or `the cache` as the target. A target that can be cut "
        "off from the network can usually also lose packets or send them late."
    )
    rows = []
    for fault_list, targets in targets_by_faults.items():
        rows.append(["<br>".join(f"`{phrase}`" for phrase in phrases) for phrases in (targets, fault_list)])
    yield markdown.table(["target", "faults"], rows)


def _parameter_values(steps: Sequence[ExampleStep]) -> Iterator[str]:
    """Yield the section with the values of each parameter type that these steps have."""
    patterns = " ".join(step.definition.pattern for step in steps)
    yield "## Parameter values"
    yield "The names of workloads, stores and actions come from your profile."
    words = vocabulary.phrases_by_type()
    rows = []
    for type_name, (title, meaning) in sorted(_TYPES.items(), key=lambda entry: entry[1]):
        if f":{type_name}}}" not in patterns:
            continue
        if type_name == "SiteAction":
            values = "Such as `places an order`."
        elif type_name in words:
            values = ", ".join(dict.fromkeys(f"`{word}`" for word in words[type_name]))
        else:
            values = markdown.escape(inspect.getdoc(ParseMatcher.TYPE_REGISTRY[type_name]) or "")
        rows.append([title, meaning, values])
    yield markdown.table(["parameter", "meaning", "values"], rows)
