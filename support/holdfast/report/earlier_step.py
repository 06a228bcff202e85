"""A step's result, completed at the end of its scenario: only then is it known which of its successes were lost."""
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
from holdfast.base.shortening import clauses, shorten
from holdfast.report.stored_explanation import explanation_in_details, map_texts, status_details


class EarlierStep:
    """The step that runs when this is made. Without the report's formatter it does nothing."""

    def __init__(self) -> None:
        plugins = allure_commons.plugin_manager.get_plugins()
        listener = next((one for one in plugins if hasattr(one, "corrections")), None)
        self._listener = cast(Any, listener)
        running = self._listener and self._listener.current_step_uuid
        self._step: Any = self._listener.logger.get_item(running) if running else None

    @contextmanager
    def attaching(self) -> Iterator[None]:
        """What is attached to the scenario meanwhile goes to this step."""
        if self._step is None:
            yield
            return
        attached = self._listener.logger.get_test(self._listener.current_scenario_uuid).attachments
        before = len(attached)
        yield
        self._step.attachments += attached[before:]
        del attached[before:]

    def reword(self, old: str, new: str) -> None:
        """Replace words in the step's explanation, and where the scenario's explanation repeats them."""

        def correct(result: Any) -> None:
            for part in (self._step, result):
                if part.statusDetails and old in (part.statusDetails.message or ""):
                    explanation = _reworded(explanation_in_details(part.statusDetails), old, new)
                    part.statusDetails = status_details(explanation, part.statusDetails.trace)

        if self._step is not None and old and old != new:
            self._listener.corrections.append(correct)

    def replace_explanation(self, old: Explanation, new: Explanation) -> None:
        """Replace what a broken promise has said. What the diagnosis and the advice have added stays."""
        self.reword(old.headline, new.headline)
        for old_entry, new_entry in zip(shorten(old).entries(), shorten(new).entries(), strict=False):
            if old_entry.label == new_entry.label:
                self.reword(old_entry.text, new_entry.text)

    def take_back(self, message: Explanation | str, *, broken: bool) -> None:
        """Turn a passed step red, as a broken promise or else as inconclusive, if its scenario has failed."""
        explanation = as_explanation(message)

        def correct(result: Any) -> None:
            if self._step.status == "passed" and result.status == "failed":
                self._step.status = "failed" if broken else "broken"
                self._step.statusDetails = status_details(explanation)
                of_scenario = explanation_in_details(result.statusDetails).with_note(ALSO, explanation.headline)
                result.statusDetails = status_details(of_scenario, result.statusDetails.trace)

        if self._step is not None:
            self._listener.corrections.append(correct)


def _reworded(explanation: Explanation, old: str, new: str) -> Explanation:
    reworded = map_texts(explanation, lambda text: text.replace(old, new))
    observed = "; ".join(explanation.observations)  # shortening may have split the old words into several clauses
    if old in observed:
        return replace(reworded, observations=clauses(observed.replace(old, new)))
    return reworded
