"""The sentences of the features in which a profile may change a limit."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from holdfast.base.catalogue import promises
from holdfast.profiles.differences import TIME, ChangedLimit, spaced
from holdfast.profiles.names import words_at

# The amounts that sentences have, as their steps read them.
_AMOUNTS = {
    "<time>": TIME.pattern,
    "<percent>": r"(?:100|\d{1,2}(?:\.\d+)?) %",
    "<money>": r"\d+\.\d\d",
    "<count>": r"\d+",
}


def idle_limits(body: Any) -> Iterator[str]:
    """One sentence for each limit of a profile's file whose words stand in no sentence: it would change nothing."""
    for promise, sentences in _sentences(filter(promises().__contains__, words_at(body, "limits"))).items():
        for words in words_at(body, "limits", promise, "words") or words_at(body, "limits", promise):
            if words != "reason" and not (words.strip() and any(map(whole_words([spaced(words)]).search, sentences))):
                said = " / ".join(dict.fromkeys(sentences)) or "nothing: no scenario checks it"
                yield f'limits.{promise}: no sentence says "{words}". What is promised: {said}.'


def misfitting_limits(limits: Mapping[str, ChangedLimit]) -> Iterator[str]:
    """One sentence for each amount that is changed to another kind of thing: no step could read the sentence."""
    for promise, sentences in _sentences(limits).items():
        for old, new in limits[promise].words.items():
            changed = {one: new.join(whole_words([old]).split(one)) for one in sentences if re.search(r"\d", old)}
            if wrong := [after for before, after in changed.items() if _form(before) != _form(after)]:
                yield f'limits.{promise}: "{new}" does not fit into "{wrong[0]}". Write it in the form of "{old}".'


def _form(sentence: str) -> str:
    for kind, amount in _AMOUNTS.items():
        sentence = re.sub(rf"(?<![\w.]){amount}(?!\w)", kind, sentence)
    return re.sub(r"s\b", "", sentence)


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
        from holdfast.base.feature_files import features_of

        for scenario in (one for _, feature in features_of() for one in feature.walk_scenarios()):
            for promise in found.keys() & set(map(str, scenario.effective_tags)):
                found[promise] += [step.name for step in promising(scenario)]
    return found
