"""Lets a team's step override a shipped step, so that a release can add steps without breaking a team's features."""

from __future__ import annotations

import os
from collections.abc import Callable
from functools import cache, partial
from pathlib import Path
from typing import Any

from behave.matchers import make_step_matcher
from behave.runner import the_step_registry
from behave.step_registry import AmbiguousStep, StepRegistry

from holdfast.base.paths import shipped_dir
from holdfast.runner.context_state import holdfast_values

# The one that behave's decorators fill and its runner reads. `behave.step_registry.registry` is replaced by an empty
# one when a run starts.
registry = the_step_registry


class _OwnStepsFirst(StepRegistry):  # type: ignore[misc]
    """A registry in which a team's or plugin's step overrides a shipped step with the same wording.

    Shipped features always use the shipped step. A team's pattern that merely matches a shipped step as well loses, as
    it does in behave, unless the step's victim has `yields` set.
    """

    _cached_definitions: dict[str, list[Any]] | None = None  # the definitions for which `_match_cache` holds
    _match_cache: dict[tuple[str, str], Any]

    def add_step_definition(self, keyword: str, step_text: str, func: Callable[..., None]) -> None:
        """Register a step. Raise AmbiguousStep for a conflict, unless it is between a shipped step and a team's."""
        try:
            super().add_step_definition(keyword, step_text, func)
        except AmbiguousStep:
            definitions, added = self.steps[keyword.lower()], make_step_matcher(func, step_text, keyword.lower())
            if _is_shipped(added):
                competing = [definition for definition in definitions if definition.matches(step_text)]
                if any(map(_is_shipped, competing)):
                    raise
                # environment.py has imported the team's steps before the shipped ones were loaded.
                definitions[:] = [
                    *(definition for definition in definitions if definition not in competing),
                    added,
                    *competing,
                ]
                for definition in competing:
                    definition.replaces = True
                return
            team_registry = StepRegistry()
            team_definitions = [candidate for candidate in definitions if not _is_shipped(candidate)]
            team_registry.steps[keyword.lower()] = team_definitions
            count_before = len(team_definitions)
            team_registry.add_step_definition(keyword, step_text, func)
            for definition in team_definitions[count_before:]:  # none if its module is imported a second time
                definition.replaces = True
                definitions.append(definition)

    def find_step_definition(self, step: Any) -> Any:
        """Return the definition that runs this step, or None."""
        first = self._find_first_definition(step)
        if first is None:
            return None
        in_shipped_feature = _is_in_shipped_folder("features", getattr(step, "filename", ""))
        if in_shipped_feature and not _is_shipped(first):  # environment.py has imported the team's steps first
            shipped = filter(_is_shipped, self.steps[step.step_type])
            return next((definition for definition in shipped if definition.match(step.name)), first)
        if in_shipped_feature or not _is_shipped(first):
            return first
        yields = any(getattr(argument.value, "yields", False) for argument in first.match(step.name).arguments or ())
        definitions = (*self.steps[step.step_type], *self.steps["step"])
        competing = (
            candidate
            for candidate in definitions
            if (yields or _replaces(candidate, first)) and candidate.match(step.name)
        )
        return next((candidate for candidate in competing if not _is_shipped(candidate)), first)

    def _find_first_definition(self, step: Any) -> Any:
        """Return the first definition that matches a step, or None.

        The result is cached, because behave tries hundreds of patterns and every pre-run check repeats the search.
        """
        if self._cached_definitions != self.steps:
            self._cached_definitions = {kind: [*definitions] for kind, definitions in self.steps.items()}
            self._match_cache = {}
        if (key := (step.step_type, step.name)) not in self._match_cache:
            self._match_cache[key] = super().find_step_definition(step)
        return self._match_cache[key]

    def find_match(self, step: Any) -> Any:
        """Return behave's match for a step, with its function and arguments, or None if the step is undefined."""
        definition = self.find_step_definition(step)
        if definition is None:
            return None
        match = definition.match(step.name)
        if getattr(definition.func, "holdfast_step", False):  # declared with holdfast's decorators
            match.run = partial(_run_with_holdfast_values, match.run)
        return match


def _replaces(definition: Any, shipped: Any) -> bool:
    """Return whether a definition has the wording of a shipped one. behave does not compare `@step` with the others."""
    if definition.step_type == "step":
        return bool(shipped.matches(definition.pattern))
    return hasattr(definition, "replaces")


def _run_with_holdfast_values(run: Callable[[Any], None], context: Any) -> None:
    """Run a step while `context.world` and the like have holdfast's values, even if the team uses those names."""
    with holdfast_values(context):
        run(context)


def prefer_own_steps() -> None:
    """Make a team's steps override shipped steps with the same wording.

    behave's registry is changed in place, because its decorators and its runner are bound to that object.
    """
    registry.__class__ = _OwnStepsFirst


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
