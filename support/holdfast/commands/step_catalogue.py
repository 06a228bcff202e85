"""`holdfast steps --full`: lists each step with its docstring, function and an example, then its parameters."""

from __future__ import annotations

import inspect
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from itertools import filterfalse
from pathlib import Path
from typing import Any

from behave.formatter.steps import StepsUsageFormatter
from behave.matchers import ParseMatcher

from holdfast.base.paths import shipped_dir
from holdfast.journeys import step_text
from holdfast.language.grammar import current_pattern_of
from holdfast.language.own_steps import registry
from holdfast.language.vocabulary import all_victims, phrases_by_type, registered_scope
from holdfast.scenario.injection.victim import VictimAction

_ORDER = ("given", "when", "then")
_FAULT_TYPES = ("OneOffFault", "TimedFault")  # listed per victim: not every fault applies to each
_FUNCTION_REFERENCE = re.compile(r"runs [\w.]+:.*")  # a search ignores the names of functions


class StepCatalogue(StepsUsageFormatter):  # type: ignore[misc]
    """A formatter for `behave --dry-run` that lists all step definitions, and marks those that no feature uses.

    `-D about=TEXT` shows only the steps that mention the text. The name of a feature folder, such as `postgres`, also
    selects every step used there. The name of an example system hides the parameter values of the other systems.
    """

    name = "steps.examples"
    description = "Shows each step with its explanation and an example."

    def discover_step_definitions(self) -> None:
        """Use holdfast's step registry itself. behave would make a copy, which loses the precedence between steps."""
        self.step_registry = registry

    def update_usage_database_for_feature(self, feature: Any) -> None:
        """Record which steps a feature uses, including those in a Rule's Background, which behave leaves out."""
        for scenario in feature.walk_scenarios():
            for step in scenario.all_steps:
                self.update_usage_database_for_step(step)

    def report(self) -> None:
        """Write the steps in the order Given, When, Then, followed by the values of their parameter types."""
        search_text = str(self.config.userdata.get("about", "")).lower()
        entries: list[str] = []
        types: set[str] = set()
        describe_types = _type_describer(search_text)
        for kind in _ORDER:
            for definition in sorted(
                filterfalse(current_pattern_of, self.step_registry.steps[kind]),
                key=lambda definition: definition.pattern,
            ):
                used = self.step_usage_database.get(definition, [])
                used_in_folder = [step for step in used if f"features/{search_text}/" in step.location.filename]
                entry = _describe_step(kind, definition, used_in_folder or used)
                step_types = re.findall(r":(\w+)\}", definition.pattern)
                full_text = "\n".join([entry, *describe_types(step_types)])
                if used_in_folder or search_text in _FUNCTION_REFERENCE.sub("", full_text).lower():
                    entries.append(entry)
                    types.update(step_types)
        ending = "\n".join(describe_types(sorted(types))) if types else f'No step matches "{search_text}".\n'
        self.stream.write("".join([*entries, ending]))  # at once, before a reader such as `grep -q` closes the pipe


def _describe_step(kind: str, definition: Any, usages: Sequence[Any]) -> str:
    """Return a step definition's paragraph: its pattern, docstring, function and an example from `usages`."""
    example = (
        f"e.g. {kind.title()} {usages[0].name}  ({_step_location(usages[0])})"
        if usages
        else _make_up_example(kind, definition)
    )
    docstring = inspect.getdoc(definition.func) or ""
    lines = [f"{kind.title()} {definition.pattern}", *(f"    {line}" for line in docstring.splitlines() if line)]
    return "\n".join([*lines, f"    {_describe_function(definition.func)}", f"    {example}", "", ""])


def _describe_function(function: Any) -> str:
    """Return "runs module:function" for a step or parameter value, with any opt-in that its faults need."""
    described = getattr(function, "hits", None)
    hits = described if isinstance(described, Sequence) else ()
    needed = {hit.means.opt_in.key for hit in hits if hit.means.opt_in and not hit.means.otherwise}
    while isinstance(function, VictimAction | partial):
        function = function.function if isinstance(function, VictimAction) else function.func
    if not (code := getattr(function, "__code__", None)):  # an object that can be called
        function = type(function)
    # behave executes a step file without importing it, so its functions have no module.
    file = Path(code.co_filename) if code and function.__module__ in (None, "builtins") else None
    module = _module_name(file.resolve()) if file else function.__module__
    name = function.__qualname__.partition(".<locals>")[0]  # a closure is found in the function that makes it
    return f"runs {module}:{name}" + "".join(f", if {key} is set" for key in sorted(needed))


def _module_name(step_file: Path) -> str:
    """Return the dotted name of a step file, such as `steps.failure_steps`."""
    if step_file.parent.match("steps/examples"):
        return f"steps.examples.{step_file.stem}"
    return f"{step_file.parent.name}.{step_file.stem}"


def _make_up_example(kind: str, definition: Any) -> str:
    """Return the example line for a step that no feature uses.

    Shipped features cannot use the actions or stores of a user's profile, so such steps get a generated example.
    """
    if not re.search(r":SiteAction}|that it uses", definition.pattern):
        return "(no feature uses it)"
    action = next(iter(step_text.all_action_names(registered_scope().profiles)), "signs in")
    values = {"who": "a customer", "action": action, "limit": "30 seconds", "store": "database", "name": "orders"}
    values["span"] = values["limit"]
    return f"e.g. {kind.title()} " + re.sub(r"\{(\w+)(:\w+)?\}", lambda match: values[match[1]], definition.pattern)


def _step_location(step: Any) -> str:
    """Return a step's `file:line`. The path of a shipped feature is relative, as on the command line."""
    file = Path(step.location.filename).resolve()
    shown = file.relative_to(shipped_dir()) if file.is_relative_to(shipped_dir()) else step.location.filename
    return f"{shown}:{step.location.line}"


def _describe_victims(search_text: str) -> list[str]:
    """Return lines that list the matching fault targets, each with its faults. If none matches, list all."""
    victims = all_victims(search_text)
    matching = [victim for victim in victims if search_text in "\n".join([victim.name, *victim.actions()]).lower()]
    lines: list[str] = []
    for victim in matching or victims:
        lines.append(victim.name)
        for fault, action in victim.actions().items():
            lines.append(f"    {fault}, {_describe_function(action)}")
    return lines


def _type_describer(system: str) -> Callable[[Iterable[str]], Iterator[str]]:
    """Return a function that describes step parameter types, with the values that apply to `system`."""
    lists: dict[str, list[str]] = {}
    for kind, choices in phrases_by_type(system).items():
        lists[kind] = [
            f"{text}, {_describe_function(meaning)}" if callable(meaning) else text for text, meaning in choices.items()
        ]
    lists["SiteAction"] = [*step_text.all_action_names(registered_scope().profiles)] or [
        "(the profile names no `actions` of a website)"
    ]
    lists["Victim"] = _describe_victims(system)

    def paragraphs(types: Iterable[str]) -> Iterator[str]:
        """Yield a paragraph for each parameter type: its allowed values, or its docstring if it has no fixed list."""
        for name in types:
            if name in _FAULT_TYPES:
                continue
            values = lists.get(name) or [inspect.getdoc(ParseMatcher.TYPE_REGISTRY.get(name)) or ""]
            yield "\n".join([f"{name} is one of", *(f"    {value}" for value in values), ""])

    return paragraphs
