"""The sentences of the features in which a profile may change a limit."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Any

from support.catalogue import promises
from support.profiles.names import words_at


def idle_limits(body: Any) -> Iterator[str]:
    """One sentence for each limit of a profile's file whose words stand in no sentence: it would change nothing."""
    for promise, sentences in _sentences(filter(promises().__contains__, words_at(body, "limits"))).items():
        for words in words_at(body, "limits", promise, "words") or words_at(body, "limits", promise):
            if words != "reason" and not any(map(whole_words([words]).search, sentences)):
                said = " / ".join(dict.fromkeys(sentences)) or "nothing: no scenario checks it"
                yield f'limits.{promise}: no sentence says "{words}". What is promised: {said}.'


def promising(scenario: Any) -> list[Any]:
    """The steps of a scenario that promise something."""
    return [step for step in scenario.steps if step.step_type == "then"]


def whole_words(words: Iterable[str]) -> re.Pattern[str]:
    """Finds any of them; "30 seconds" does not stand in "130 seconds"."""
    longest_first = sorted(words, key=len, reverse=True)
    return re.compile(rf"(?<![\w.])(?:{'|'.join(map(re.escape, longest_first))})(?!\w)")


def _sentences(wanted: Iterable[str]) -> dict[str, list[str]]:
    """Promise -> the sentences of all features that promise it."""
    found: dict[str, list[str]] = {promise: [] for promise in wanted}
    if found:  # few profiles change a limit, and behave takes a moment to load
        from support.feature_files import features_of

        for scenario in (one for _, feature in features_of() for one in feature.walk_scenarios()):
            for promise in found.keys() & set(map(str, scenario.effective_tags)):
                found[promise] += [step.name for step in promising(scenario)]
    return found
