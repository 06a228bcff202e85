"""The downtime of each fault: attached to the results, read back for the report's first page."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from holdfast.base.stops import STOPPED
from holdfast.report.attach import attach_json, read_attached
from holdfast.report.verdict import Result, last_told, result_of

_NAME = "How long customers waited"
_OBSERVED = "When customers were not served"


@dataclass(frozen=True, slots=True)
class Outage:
    """The downtime after one fault, in seconds."""

    who: str  # the kind of traffic, such as "writes"
    least: float  # lower bound
    most: float | None  # upper bound; None: no recovery was observed
    promised: float | None  # None: no step has judged its length
    tried: int  # attempts after the fault
    risk: str = ""  # settings that allow more than was promised
    after: str = ""  # the moment from which it counts, such as "the cache was back"; empty: from the fault

    def attach(self) -> None:
        attach_json(_NAME, asdict(self))


@dataclass(frozen=True, slots=True)
class Failure:
    """What was broken, in the words of the scenario, and what that cost."""

    what: str
    result: Result
    outage: Outage


def attach_observed(outages: Sequence[Outage]) -> None:
    """Attaches the observed outages, longest first, to the running scenario."""
    if outages:
        attach_json(_OBSERVED, [asdict(one) for one in outages])


def read_failures(results: Path) -> list[Failure]:
    """Every failure of a run, in the order of the run. One that a stop condition has cut short says nothing."""
    found = []
    for told in (one for one in last_told(results) if not result_of(one).message.startswith(STOPPED)):
        what: list[str] = []
        judged: list[Failure] = []
        keyword, words = "", str(told["name"])
        for step in (one for one in told.get("steps", ()) if one.get("status") != "skipped"):
            word, _, sentence = str(step["name"]).partition(" ")
            keyword = keyword if word in ("And", "But") else word
            if keyword == "When":
                sentence = re.sub("^this ", "a ", sentence)  # which one is told by a step that is not shown
                what = [sentence] if word == "When" else [*what, sentence]
                words = ", then ".join(what)
            for one in (Outage(**one) for one in read_attached(step, results, _NAME)):
                judged.append(Failure(f"{words} (after {one.after})" if one.after else words, result_of(told), one))
        observed = [Outage(**one) for some in read_attached(told, results, _OBSERVED) for one in some]
        found += [*judged, *_beside(judged, observed, words, result_of(told))]
    return found


def _beside(judged: Sequence[Failure], observed: Sequence[Outage], words: str, result: Result) -> list[Failure]:
    """The observed outages, without the longest if a step has reported it already."""
    named = [
        Failure(f"{words} (another outage)" if place else words, result, one) for place, one in enumerate(observed)
    ]
    whole = [one.outage for one in judged if not one.outage.after]
    told = observed and any(one.most is None or one.most >= observed[0].least for one in whole)
    return named[1:] if told else named


def length_of(seen: Outage) -> str:
    """How long customers were away, in words."""
    if seen.most is None:
        return f"more than {seen.least:.1f} s, and not over when the observation ended"
    return f"{seen.least:.1f} to {seen.most:.1f} s" if seen.least else f"at most {seen.most:.1f} s"
