"""Checks a profile's `limits` against the Then steps whose text they replace."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from holdfast.base.catalogue import promises
from holdfast.profiles.names import names_at
from holdfast.profiles.overrides import DURATION_PATTERN, ChangedLimit, space_percent_signs

# The kinds of quantities in step texts, with the patterns that the steps accept.
_AMOUNTS = {
    "<time>": DURATION_PATTERN.pattern,
    "<percent>": r"(?:100|\d{1,2}(?:\.\d+)?) %",
    "<money>": r"\d+\.\d\d",
    "<count>": r"\d+",
}


def unmatched_limit_errors(body: Any) -> Iterator[str]:
    """Yield an error for each override under `limits` whose text is in no step, so that it would have no effect."""
    for promise, steps in _then_steps_by_promise(filter(promises().__contains__, names_at(body, "limits"))).items():
        for text in names_at(body, "limits", promise, "words") or names_at(body, "limits", promise):
            if text != "reason" and not (
                text.strip() and any(map(whole_words([space_percent_signs(text)]).search, steps))
            ):
                listing = " / ".join(dict.fromkeys(steps)) or "none, because no scenario checks it"
                yield f'limits.{promise}: no step contains "{text}". The steps of this promise: {listing}.'


def limit_type_errors(limits: Mapping[str, ChangedLimit]) -> Iterator[str]:
    """Yield an error for each override that changes the type of a quantity, so that its step would no longer match."""
    for promise, steps in _then_steps_by_promise(limits).items():
        for old, new in limits[promise].words.items():
            changed = {step: new.join(whole_words([old]).split(step)) for step in steps if re.search(r"\d", old)}
            if wrong := [after for before, after in changed.items() if _step_template(before) != _step_template(after)]:
                yield f'limits.{promise}: "{new}" does not fit into "{wrong[0]}". Write it in the form of "{old}".'


def _step_template(step_text: str) -> str:
    """Return a step's text without plural endings, and with each quantity replaced by its type, like `<time>`."""
    for kind, amount in _AMOUNTS.items():
        step_text = re.sub(rf"(?<![\w.]){amount}(?!\w)", kind, step_text)
    return re.sub(r"s\b", "", step_text)


def then_steps(scenario: Any) -> list[Any]:
    """Return the Then steps of a scenario."""
    return [step for step in scenario.steps if step.step_type == "then"]


def whole_words(phrases: Iterable[str]) -> re.Pattern[str]:
    """Return a pattern that matches any of the phrases as whole words: "30 seconds" does not match "130 seconds"."""
    longest_first = sorted(phrases, key=len, reverse=True)
    return re.compile(rf"(?<![\w.])(?:{'|'.join(map(re.escape, longest_first))})(?!\w)")


def _then_steps_by_promise(promise_ids: Iterable[str]) -> dict[str, list[str]]:
    """Return the texts of the Then steps of each promise's scenarios, by promise id."""
    steps: dict[str, list[str]] = {promise: [] for promise in promise_ids}
    if steps:  # few profiles change a limit, and behave takes a moment to load
        from holdfast.base.feature_files import features_of

        for _, feature in features_of():
            for scenario in feature.walk_scenarios():
                for promise in steps.keys() & set(map(str, scenario.effective_tags)):
                    steps[promise] += [step.name for step in then_steps(scenario)]
    return steps
