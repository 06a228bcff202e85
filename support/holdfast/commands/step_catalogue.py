"""`holdfast steps`: each step's pattern, docstring, function and an example, then the words of its parameter types."""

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
from holdfast.runner.grammar import successor
from holdfast.runner.own_steps import registry
from holdfast.runner.vocabulary import all_victims, closed_lists, registered
from holdfast.scenario.injection.victim import VictimAction

_ORDER = ("given", "when", "then")
_TOLD_WITH_VICTIMS = ("Loss", "Trouble")  # listed per victim: not every fault applies to each
_RUNS = re.compile(r"runs [\w.]+:.*")  # no word is looked for in the names of functions


class StepCatalogue(StepsUsageFormatter):  # type: ignore[misc]
    """A formatter of `behave --dry-run` over all features; a sentence that no feature uses is said to be so.

    With `-D about=WORDS` it shows only what has to do with these words; the name of a folder of features, such as
    `postgres`, stands for all that is used there, too. The name of a system leaves out the words of the others.
    """

    name = "steps.examples"
    description = "Shows each step with its explanation and an example."

    def discover_step_definitions(self) -> None:
        """Not a copy, as behave makes: that would not know which of two steps wins."""
        self.step_registry = registry

    def update_usage_database_for_feature(self, feature: Any) -> None:
        """Counts the Background of a Rule, too, which behave leaves out."""
        for scenario in feature.walk_scenarios():
            for step in scenario.all_steps:
                self.update_usage_database_for_step(step)

    def report(self) -> None:
        """Writes the steps in the order Given, When, Then; then the words of their parameter types."""
        about = str(self.config.userdata.get("about", "")).lower()
        types: set[str] = set()
        fitting = _fitting(about)
        for kind in _ORDER:
            for definition in sorted(
                filterfalse(successor, self.step_registry.steps[kind]), key=lambda one: one.pattern
            ):
                used = self.step_usage_database.get(definition, [])
                there = [step for step in used if f"features/{about}/" in step.location.filename]
                entry, own = _entry(kind, definition, there or used), re.findall(r":(\w+)\}", definition.pattern)
                if there or about in _RUNS.sub("", "\n".join([entry, *fitting(own)])).lower():
                    self.stream.write(entry)
                    types.update(own)
        self.stream.write("\n".join(fitting(sorted(types))) if types else f'No sentence is about "{about}".\n')


def _entry(kind: str, definition: Any, used: Sequence[Any]) -> str:
    example = f"e.g. {kind.title()} {used[0].name}  ({_where(used[0])})" if used else _unused(kind, definition)
    about = inspect.getdoc(definition.func) or ""
    lines = [f"{kind.title()} {definition.pattern}", *(f"    {line}" for line in about.splitlines() if line)]
    return "\n".join([*lines, f"    {_runs(definition.func)}", f"    {example}", "", ""])


def _runs(function: Any) -> str:
    """Names the function behind a step or a word as module:function, with the consent that its faults need."""
    described = getattr(function, "hits", None)
    hits = described if isinstance(described, Sequence) else ()
    needed = {hit.means.consent.key for hit in hits if hit.means.consent and not hit.means.otherwise}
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


def _unused(kind: str, definition: Any) -> str:
    """No shipped feature can have an action or a store of the user's profile."""
    if not re.search(r":SiteAction}|that it uses", definition.pattern):
        return "(no feature uses it)"
    action = next(iter(step_text.names(registered().profiles)), "signs in")
    words = {"who": "a customer", "action": action, "limit": "30 seconds", "store": "database", "name": "orders"}
    words["span"] = words["limit"]
    return f"e.g. {kind.title()} " + re.sub(r"\{(\w+)(:\w+)?\}", lambda one: words[one[1]], definition.pattern)


def _where(step: Any) -> str:
    """File and line; a shipped feature as a command line names it, wherever it is installed."""
    file = Path(step.location.filename).resolve()
    shown = file.relative_to(shipped_dir()) if file.is_relative_to(shipped_dir()) else step.location.filename
    return f"{shown}:{step.location.line}"


def _victims(about: str) -> list[str]:
    """The lines of the victims that have these words in their name or a fault; of all, where none has."""
    victims = all_victims(about)
    named = [victim for victim in victims if about in "\n".join([victim.name, *victim.actions()]).lower()]
    return [
        line
        for victim in named or victims
        for line in (victim.name, *(f"    {fate}, {_runs(action)}" for fate, action in victim.actions().items()))
    ]


def _fitting(system: str) -> Callable[[Iterable[str]], Iterator[str]]:
    """Gives a paragraph for each parameter type: its words, or the docstring of an open type."""
    lists = {
        kind: [f"{word}, {_runs(meaning)}" if callable(meaning) else word for word, meaning in words.items()]
        for kind, words in closed_lists(system).items()
    }
    lists["SiteAction"] = [*step_text.names(registered().profiles)] or ["(the profile names no `actions` of a website)"]
    lists["Victim"] = _victims(system)

    def paragraphs(types: Iterable[str]) -> Iterator[str]:
        for name in (one for one in types if one not in _TOLD_WITH_VICTIMS):
            words = lists.get(name) or [inspect.getdoc(ParseMatcher.TYPE_REGISTRY.get(name)) or ""]
            yield "\n".join([f"{name} is one of", *(f"    {word}" for word in words), ""])

    return paragraphs
