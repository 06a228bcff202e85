"""How long each failure kept customers waiting: written beside the results, read again for the report's first page."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from holdfast.report.attach import attach_json, read_attached
from holdfast.report.verdict import Result, last_told, result_of

_NAME = "How long customers waited"
_OBSERVED = "When customers were not served"


@dataclass(frozen=True, slots=True)
class Outage:
    """What customers got after one fault; times in seconds."""

    who: str  # what they did, such as "sales at the entrance"
    least: float  # for which they were certainly away
    most: float | None  # for which they can have been away; None: they were not seen to be served again
    promised: float | None  # None: no sentence has asked how long it lasted
    tried: int  # attempts after the fault
    risk: str = ""  # settings that allow more than was promised

    def attach(self) -> None:
        """Leaves it with the step that runs."""
        attach_json(_NAME, asdict(self))


@dataclass(frozen=True, slots=True)
class Failure:
    """What was broken, in the words of the scenario, and what that cost."""

    what: str
    result: Result
    outage: Outage


def attach_observed(outages: Sequence[Outage]) -> None:
    """Leaves with the scenario that runs what its customers saw, the longest outage first."""
    if outages:
        attach_json(_OBSERVED, [asdict(one) for one in outages])


def read_failures(results: Path) -> list[Failure]:
    """Every failure of a run, in the order of the run."""
    found = []
    for told in last_told(results):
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
            judged += [Failure(words, result_of(told), Outage(**one)) for one in read_attached(step, results, _NAME)]
        observed = [Outage(**one) for some in read_attached(told, results, _OBSERVED) for one in some]
        found += [*judged, *_beside(judged, observed, words, result_of(told))]
    return found


def _beside(judged: Sequence[Failure], observed: Sequence[Outage], words: str, result: Result) -> list[Failure]:
    """The outages that were observed, without the longest if a sentence has told it already."""
    named = [
        Failure(f"{words} (another outage)" if place else words, result, one) for place, one in enumerate(observed)
    ]
    told = observed and any(one.outage.most is None or one.outage.most >= observed[0].least for one in judged)
    return named[1:] if told else named
