"""Lets a team's step win over a shipped sentence, so that a release can add sentences without breaking a feature."""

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
    """Outside the shipped features, a step of a team or a plugin takes the place of a shipped one with its wording.

    One whose pattern merely covers a shipped sentence, too, loses as it does in behave, unless the victim `yields`.
    """

    _searched: dict[str, list[Any]] | None = None  # the definitions for which `_found` holds
    _found: dict[tuple[str, str], Any]

    def add_step_definition(self, keyword: str, step_text: str, func: Callable[..., None]) -> None:
        """Raises AmbiguousStep only between two shipped steps, or two others."""
        try:
            super().add_step_definition(keyword, step_text, func)
        except AmbiguousStep:
            known, added = self.steps[keyword.lower()], make_step_matcher(func, step_text, keyword.lower())
            if _is_shipped(added):
                rivals = [definition for definition in known if definition.matches(step_text)]
                if any(map(_is_shipped, rivals)):
                    raise
                # environment.py has imported the team's steps before the shipped ones were loaded.
                known[:] = [*(definition for definition in known if definition not in rivals), added, *rivals]
                for definition in rivals:
                    definition.replaces = True
                return
            others = StepRegistry()
            others.steps[keyword.lower()] = own = [one for one in known if not _is_shipped(one)]
            before = len(own)
            others.add_step_definition(keyword, step_text, func)
            for definition in own[before:]:  # none if its module is imported a second time
                definition.replaces = True
                known.append(definition)

    def find_step_definition(self, step: Any) -> Any:
        """The definition that runs this step, or None."""
        first = self._first(step)
        if first is None:
            return None
        in_shipped_feature = _lies_in("features", getattr(step, "filename", ""))
        if in_shipped_feature and not _is_shipped(first):  # environment.py has imported the team's steps first
            shipped = filter(_is_shipped, self.steps[step.step_type])
            return next((definition for definition in shipped if definition.match(step.name)), first)
        if in_shipped_feature or not _is_shipped(first):
            return first
        yields = any(getattr(one.value, "yields", False) for one in first.match(step.name).arguments or ())
        known = (*self.steps[step.step_type], *self.steps["step"])
        rivals = (one for one in known if (yields or _replaces(one, first)) and one.match(step.name))
        return next((one for one in rivals if not _is_shipped(one)), first)

    def _first(self, step: Any) -> Any:
        """behave's answer, remembered: it tries hundreds of patterns, and each check before a run asks again."""
        if self._searched != self.steps:
            self._searched, self._found = {kind: [*known] for kind, known in self.steps.items()}, {}
        if (key := (step.step_type, step.name)) not in self._found:
            self._found[key] = super().find_step_definition(step)
        return self._found[key]

    def find_match(self, step: Any) -> Any:
        """That definition's function with the step's arguments, or None."""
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
    with holdfast_values(context):
        run(context)


def prefer_own_steps() -> None:
    """Changes behave's one registry in place, because its decorators and its runner are bound to that object."""
    registry.__class__ = _OwnStepsFirst


def _is_shipped(definition: Any) -> bool:
    return _lies_in("steps", definition.location.filename)


def _lies_in(folder: str, file: str) -> bool:
    return bool(file) and _is_below(os.path.join(os.getcwd(), file), shipped_dir(), folder)


@cache
def _is_below(file: str, home: Path, folder: str) -> bool:
    return Path(file).resolve().is_relative_to((home / folder).resolve())
