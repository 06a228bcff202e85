"""Corrects a step's result at the end of its scenario, when it is known which confirmed writes were lost."""
# allure-python has no annotations.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from typing import Any, cast

import allure_commons

from holdfast.base.explanation import ALSO, Explanation
from holdfast.base.plain_text import as_explanation
from holdfast.base.shortening import shorten, split_clauses
from holdfast.report.stored_explanation import explanation_in_details, map_texts, status_details


class EarlierStep:
    """A handle to the currently running step, with which its result in the report can be corrected later.

    It does nothing if the report's formatter is not active.
    """

    def __init__(self) -> None:
        plugins = allure_commons.plugin_manager.get_plugins()
        listener = next((plugin for plugin in plugins if hasattr(plugin, "corrections")), None)
        self._listener = cast(Any, listener)
        step_uuid = self._listener and self._listener.current_step_uuid
        self._step: Any = self._listener.logger.get_item(step_uuid) if step_uuid else None

    @contextmanager
    def attaching(self) -> Iterator[None]:
        """Move the attachments that the scenario receives inside the block to this step."""
        if self._step is None:
            yield
            return
        attached = self._listener.logger.get_test(self._listener.current_scenario_uuid).attachments
        count_before = len(attached)
        yield
        self._step.attachments += attached[count_before:]
        del attached[count_before:]

    def reword(self, old: str, new: str) -> None:
        """Replace a phrase in the step's failure message, and in the scenario's message where that repeats it."""

        def replace_phrase(result: Any) -> None:
            for part in (self._step, result):
                if part.statusDetails and old in (part.statusDetails.message or ""):
                    explanation = _replace_text(explanation_in_details(part.statusDetails), old, new)
                    part.statusDetails = status_details(explanation, part.statusDetails.trace)

        if self._step is not None and old and old != new:
            self._listener.corrections.append(replace_phrase)

    def replace_explanation(self, old: Explanation, new: Explanation) -> None:
        """Replace the step's failure message, but keep the causes and the advice that were added to it afterwards.

        This replaces the headline, and each entry that has the same position and label in `old` and `new`.
        """
        self.reword(old.headline, new.headline)
        for old_entry, new_entry in zip(shorten(old).entries(), shorten(new).entries(), strict=False):
            if old_entry.label == new_entry.label:
                self.reword(old_entry.text, new_entry.text)

    def revoke_pass(self, message: Explanation | str, *, broken: bool) -> None:
        """Change a passed step to a broken promise (if `broken`) or to inconclusive, if its scenario has failed."""
        explanation = as_explanation(message)

        def change_status(result: Any) -> None:
            if self._step.status == "passed" and result.status == "failed":
                self._step.status = "failed" if broken else "broken"
                self._step.statusDetails = status_details(explanation)
                with_note = explanation_in_details(result.statusDetails).with_note(ALSO, explanation.headline)
                result.statusDetails = status_details(with_note, result.statusDetails.trace)

        if self._step is not None:
            self._listener.corrections.append(change_status)


def _replace_text(explanation: Explanation, old: str, new: str) -> Explanation:
    """Return a copy of the explanation with `old` replaced by `new` in all its texts."""
    reworded = map_texts(explanation, lambda text: text.replace(old, new))
    observed = "; ".join(explanation.observations)  # shortening may have split the old words into several clauses
    if old in observed:
        return replace(reworded, observations=split_clauses(observed.replace(old, new)))
    return reworded
