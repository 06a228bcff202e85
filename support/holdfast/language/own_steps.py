"""Decides which definition runs a step: the team's own, then a shipped one as it is written, then a synonym."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable
from functools import cache, partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from behave.matchers import make_step_matcher
from behave.runner import the_step_registry
from behave.step_registry import AmbiguousStep, StepRegistry

from holdfast.base.paths import shipped_dir
from holdfast.language.context_state import holdfast_values
from holdfast.language.spelling import spelling_variants
from holdfast.language.wording.reading import Reading, is_journey

if TYPE_CHECKING:  # slow to import
    from holdfast.language.wording.translator import Translator

# The one that behave's decorators fill and its runner reads. `behave.step_registry.registry` is replaced by an empty
# one when a run starts.
registry = the_step_registry


class _TeamStepsFirst(StepRegistry):  # type: ignore[misc]
    """A registry in which any step of a team, a plugin or a profile's action wins over a shipped step.

    Shipped features always use the shipped steps.
    """

    translator: Translator | None = None  # set by `vocabulary` when it has loaded the shipped steps

    _cached_definitions: dict[str, list[Any]] | None = None  # the definitions for which the caches hold
    _match_cache: dict[tuple[str, str], Any]
    _team_step_cache: dict[tuple[str, str], Reading | None]
    _team_by_type: dict[str, list[Any]]

    def add_step_definition(self, keyword: str, step_text: str, func: Callable[..., None]) -> None:
        """Register a step. Raise AmbiguousStep for a conflict, unless it is between a shipped step and a team's."""
        try:
            super().add_step_definition(keyword, step_text, func)
        except AmbiguousStep:
            definitions, added = self.steps[keyword.lower()], make_step_matcher(func, step_text, keyword.lower())
            if _is_shipped(added):
                if any(_is_shipped(definition) and definition.matches(step_text) for definition in definitions):
                    raise
                definitions.append(added)  # environment.py has imported the team's steps before the shipped ones
                return
            team_registry = StepRegistry()
            team_definitions = [candidate for candidate in definitions if not _is_shipped(candidate)]
            team_registry.steps[keyword.lower()] = team_definitions
            count_before = len(team_definitions)
            team_registry.add_step_definition(keyword, step_text, func)
            definitions.extend(team_definitions[count_before:])  # none if its module is imported a second time

    def is_good_step_definition(self, step_matcher: Any) -> bool:
        """Return whether a definition's pattern is a valid regular expression, and report it if not.

        A shipped pattern is not compiled until a step needs it, because a run uses few of them. Our tests compile all.
        """
        return not _is_from_team(step_matcher) or bool(super().is_good_step_definition(step_matcher))

    def find_step_definition(self, step: Any) -> Any:
        """Return the definition that runs this step, or None if the step is undefined or ambiguous."""
        readings = self.find_readings(step)
        return readings[0].definition if len(readings) == 1 else None

    def find_readings(self, step: Any) -> list[Reading]:
        """Return the meanings of a step: none if it is undefined, and several if it is ambiguous."""
        first = self.find_first_definition(step)
        exact = [Reading(first, step.name)] if first else []
        if first and _is_in_shipped_folder("features", getattr(step, "filename", "")):
            if _is_from_team(first):
                return _matching(shipped_definitions()[step.step_type], step.name)[:1] or exact
        elif own := self._find_team_step(step):
            return [own]
        if self.translator is None or (exact and exact[0].is_supported()):
            return exact
        return self.translator.readings(step.step_type, step.name) or exact

    def _find_team_step(self, step: Any) -> Reading | None:
        """Return the team's step or action that matches. A literal pattern wins over one with parameters."""
        self._drop_stale_caches()
        if (key := (step.step_type, step.name)) not in self._team_step_cache:
            self._team_step_cache[key] = self._search_team_steps(step)
        found = self._team_step_cache[key]
        # A reading keeps its arguments, whose meaning depends on the running scenario. So each caller gets a new one.
        return Reading(found.definition, found.text) if found else None

    def _search_team_steps(self, step: Any) -> Reading | None:
        for spelling in dict.fromkeys([step.name, *spelling_variants(step.name)]):
            if readings := _matching(self.team_definitions(step.step_type), spelling):
                return next((reading for reading in readings if reading.definition.pattern == spelling), readings[0])
        return None

    def team_definitions(self, step_type: str) -> list[Any]:
        """Return the definitions of teams, plugins and journey actions that a step of this type can match."""
        self._drop_stale_caches()
        if step_type not in self._team_by_type:
            self._team_by_type[step_type] = list(filter(_is_from_team, [*self.steps[step_type], *self.steps["step"]]))
        return self._team_by_type[step_type]

    def find_first_definition(self, step: Any) -> Any:
        """Return the first definition that matches a step as it stands, or None.

        The result is cached, because behave tries hundreds of patterns and every pre-run check repeats the search.
        """
        self._drop_stale_caches()
        if (key := (step.step_type, step.name)) not in self._match_cache:
            self._match_cache[key] = super().find_step_definition(step)
        return self._match_cache[key]

    def _drop_stale_caches(self) -> None:
        """Empty the caches if a definition has been added or removed."""
        if self._cached_definitions != self.steps:
            self._cached_definitions = {kind: [*definitions] for kind, definitions in self.steps.items()}
            self._match_cache = {}
            self._team_step_cache = {}
            self._team_by_type = {}

    def clear(self) -> None:
        """Forget all definitions, and their synonyms."""
        super().clear()
        self.translator = None

    def find_match(self, step: Any) -> Any:
        """Return behave's match for a step, with its function and arguments, or None if the step is undefined."""
        readings = self.find_readings(step)
        if len(readings) != 1:
            return None
        match = readings[0].match_for(step.name)
        if getattr(match.func, "holdfast_step", False):  # declared with holdfast's decorators
            match.run = partial(_run_with_holdfast_values, match.run, step)
        return match


def readings_of(step: Any, step_registry: StepRegistry = registry) -> list[Reading]:
    """Return the meanings of a step: none if it is undefined, and several if it is ambiguous."""
    if isinstance(step_registry, _TeamStepsFirst):
        return step_registry.find_readings(step)
    definition = step_registry.find_step_definition(step)
    return [Reading(definition, step.name)] if definition else []


def meaning_of(step: Any) -> str:
    """Return a step's text with its synonyms translated, as its definition matches it."""
    readings = readings_of(step)
    return readings[0].text if len(readings) == 1 else str(step.name)


def is_defined_as_written(step: Any, step_registry: StepRegistry = registry) -> bool:
    """Return whether a step matches a definition without any synonym."""
    if isinstance(step_registry, _TeamStepsFirst):
        return step_registry.find_first_definition(step) is not None
    return step_registry.find_step_definition(step) is not None


def shipped_definitions() -> dict[str, list[Any]]:
    """Return the shipped step definitions by step type, without those that perform a profile's actions."""
    return {
        step_type: [definition for definition in definitions if not _is_from_team(definition)]
        for step_type, definitions in registry.steps.items()
    }


def _matching(definitions: Iterable[Any], text: str) -> list[Reading]:
    """Return a reading for each of these definitions that matches a text."""
    return [Reading(definition, text) for definition in definitions if definition.match(text)]


def _is_from_team(definition: Any) -> bool:
    """Return whether a team or a plugin chose a definition's words, in a step file or as a profile's action."""
    return is_journey(definition) or not _is_shipped(definition)


def _run_with_holdfast_values(run: Callable[[Any], None], step: Any, context: Any) -> None:
    """Run a step while `context.world` and the like have holdfast's values, even if the team uses those names."""
    around_step = getattr(context, "holdfast_around_step", None)  # set by the hook `before_scenario`
    with holdfast_values(context):
        if around_step is None:
            run(context)
        else:
            around_step(step, partial(run, context))


def prefer_team_steps() -> None:
    """Make a team's steps override the shipped ones.

    behave's registry is changed in place, because its decorators and its runner are bound to that object.
    """
    registry.__class__ = _TeamStepsFirst


def _is_shipped(definition: Any) -> bool:
    """Return whether a step definition comes with holdfast."""
    return _is_in_shipped_folder("steps", definition.location.filename)


def _is_in_shipped_folder(folder: str, file: str) -> bool:
    """Return whether a file is inside this folder of holdfast's installation, such as "steps"."""
    return bool(file) and _is_below(os.path.join(os.getcwd(), file), shipped_dir(), folder)


@cache
def _is_below(file: str, root: Path, folder: str) -> bool:
    """Return whether a file is inside `root / folder`, after resolving symbolic links."""
    return Path(file).resolve().is_relative_to((root / folder).resolve())
