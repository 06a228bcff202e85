"""The downtime of each fault: attached to the results, read back for console, summary, first page and history."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from datetime import datetime
from math import inf
from pathlib import Path
from typing import Any, Literal

from holdfast.base.explanation import labelled
from holdfast.report.attach import attach_json, read_attached
from holdfast.report.verdict import Result, last_told, promises_of_step, result_of
from holdfast.verdicts.downtime import in_words

OUTAGE = "Outage"  # the label of an outage's line on the console
_NAME = "How long customers waited"
_OBSERVED = "When nobody was served"
_OBSERVED_ONCE = "When customers were not served"  # in results of 16cc32e4, where it repeats the judged outage


@dataclass(frozen=True, slots=True)
class PublishedOutage:
    """The downtime after one fault on one way in, in seconds."""

    who: str  # the kind of traffic or its way in, such as "writes"
    least: float  # lower bound
    most: float | None  # upper bound; None: no recovery was observed
    promised: float | None  # None: no step has judged its length
    tried: int  # attempts after the fault
    risk: str = ""  # settings that allow more than was promised
    after: str = ""  # the moment from which it counts, such as "the cache was back"; empty: from the fault
    one_of_several: bool = False  # whether other ways in were measured beside it
    another: bool = False  # whether it is a further outage beside the longest
    in_a_row: int = 0  # successes after the last failure
    held: float = 0.0  # seconds over which they came
    lost: int = 0  # writes that count into it although they were confirmed
    failed: int | None = None  # requests since the fault; None: not recorded
    successes_between: int = 0  # between its first failure and its last
    intermittent_s: float = 0.0  # the length of a longer outage, with some successes, around the judged gap

    @property
    def is_pause(self) -> bool:
        """Whether no request failed: the figure is then only the longest time between two answers."""
        return self.failed == 0 and not (self.least or self.lost) and self.most is not None

    def attach(self) -> None:
        attach_json(_NAME, asdict(self))


@dataclass(frozen=True, slots=True)
class Failure:
    """What was broken, in the words of the scenario, and what that cost."""

    what: str
    result: Result
    outage: PublishedOutage
    promise: str = ""  # that of the step which has judged it, where a scenario serves several

    @property
    def named(self) -> str:
        """With the way in, where there are several."""
        return f"{self.what}: {self.outage.who}" if self.outage.one_of_several else self.what

    @property
    def verdict(self) -> Literal["kept", "broken", "not known"] | None:
        """What its bounds say against its limit; None without a limit."""
        return verdict_of_bounds(self.outage)

    @property
    def fault(self) -> str:
        """`what`, without saying which of its outages this is."""
        return self.what.removesuffix(_which(self.outage))

    @property
    def remarks(self) -> list[str]:
        """What counts into the figure, and on what a green result rests."""
        seen = self.outage
        found = [f"counting {seen.lost} confirmed and then lost"] if seen.lost else []
        if seen.successes_between:
            found.append(f"{seen.successes_between} succeeded in between")
        if seen.intermittent_s:
            found.append(f"requests failed on and off for at least {seen.intermittent_s:.2f} s")
        if seen.in_a_row and self.result.status == "passed":
            found.append(f"the last {seen.in_a_row} requests succeeded in a row, over {seen.held:.0f} s")
        return found


def attach_observed(outages: Sequence[PublishedOutage]) -> None:
    """Attaches the outages that no step has attached to the running scenario."""
    if outages:
        attach_json(_OBSERVED, [asdict(one) for one in outages])


def read_failures(results: Path) -> list[Failure]:
    """Every failure of a run, in the order of the run."""
    return [one for told in last_told(results) for one in failures_of(told, results)]


def failures_of(told: Mapping[str, Any], results: Path) -> list[Failure]:
    """Those of one result, the worst way first. One that a stop condition has cut short says nothing."""
    result = result_of(told)
    if result.explanation.stop:
        return []
    judged: list[tuple[str, PublishedOutage]] = []
    words, owners = str(told["name"]), dict[PublishedOutage, str]()
    for step, done in _steps(told):
        words = done or words
        own = [PublishedOutage(**one) for one in read_attached(step, results, _NAME)]
        if step.get("status") != "broken" or any(map(_is_undecided, own)):  # any other doubt is about the figure itself
            judged += [(words, one) for one in own]
            owners |= {one: promise for one in own for promise in promises_of_step(step)}
    # Only a judging step checks its measurement: where anything is unknown, the other figures may be invalid.
    unknown = "broken" in (result.status, *(step.get("status") for step in told.get("steps", ())))
    observed = [] if unknown else [(words, one) for one in _observed(told, results, [one for _, one in judged])]
    return [
        Failure(words + _which(one), result, one, owners.get(one, "")) for words, one in (*_once(judged), *observed)
    ]


def faults_of(told: Mapping[str, Any]) -> str:
    """What a scenario breaks on purpose, in its own words; empty for a harmless or skipped one."""
    result = result_of(told)
    if not result.harmful or result.status == "skipped":
        return ""
    run = [(step, words) for step, words in _steps(told) if words]
    done = [words for step, words in run if _is_then(step)] or [words for _, words in run[-1:]]
    # One that ended before its fault is known by the fault that it was to inject.
    names = (str(step["name"]) for step in told.get("steps", ()))
    planned = next((name.removeprefix("When ") for name in names if name.startswith("When ")), result.name)
    return ", then ".join(dict.fromkeys(done)) or planned


def _is_then(step: Mapping[str, Any]) -> bool:
    return str(step["name"]).startswith("Then ")


def _steps(told: Mapping[str, Any]) -> Iterator[tuple[Mapping[str, Any], str]]:
    """Each step that was run, with the last `When` so far and its `And`s."""
    keyword, what = "", list[str]()
    for step in (one for one in told.get("steps", ()) if one.get("status") != "skipped"):
        word, _, sentence = str(step["name"]).partition(" ")
        keyword = keyword if word in ("And", "But") else word
        if keyword == "When":
            sentence = re.sub("^this ", "a ", sentence)  # which one is told by a step that is not shown
            what = [sentence] if word == "When" else [*what, sentence]
        yield step, ", then ".join(what)


def verdict_of_bounds(seen: PublishedOutage) -> Literal["kept", "broken", "not known"] | None:
    """None without a limit."""
    if seen.promised is None:
        return None
    return "broken" if seen.least > seen.promised else "not known" if _is_undecided(seen) else "kept"


def _is_undecided(seen: PublishedOutage) -> bool:
    """Whether its limit lies between its bounds."""
    return seen.promised is not None and seen.least <= seen.promised < (inf if seen.most is None else seen.most)


def _which(seen: PublishedOutage) -> str:
    return " (another outage)" if seen.another else f" (after {seen.after})" if seen.after else ""


def _once(judged: Sequence[tuple[str, PublishedOutage]]) -> list[tuple[str, PublishedOutage]]:
    """A step that counts from a later moment also tells the whole outage, which another step may have judged."""
    whole = {(words, one.who) for words, one in judged if one.promised is not None and not one.after}
    return [
        pair for pair in dict.fromkeys(judged) if pair[1].promised is not None or (pair[0], pair[1].who) not in whole
    ]


def _observed(told: Mapping[str, Any], results: Path, judged: Sequence[PublishedOutage]) -> Iterator[PublishedOutage]:
    yield from (PublishedOutage(**one) for some in read_attached(told, results, _OBSERVED) for one in some)
    old = [PublishedOutage(**one) for some in read_attached(told, results, _OBSERVED_ONCE) for one in some]
    if old and not any(one.most is None or one.most >= old[0].least for one in judged if not one.after):
        yield old[0]
    yield from (replace(one, another=True) for one in old[1:])


def length_of(seen: PublishedOutage) -> str:
    """How long customers were away, in words."""
    return in_words(seen.least, seen.most)


def figure_of(seen: PublishedOutage, before_length: str = "") -> str:
    """The same with what a length alone hides: that no request failed, or, where no limit judges it, how many did."""
    if seen.is_pause:
        return f"no request failed, with {length_of(seen)} between two answers"
    if seen.failed == 0 and seen.promised is None and seen.most is not None and not seen.lost:
        return f"no request failed, but answers hung for {length_of(seen)}"
    if seen.failed and seen.promised is None:
        manner = "on and off" if seen.successes_between else "away"
        return f"{seen.failed} {'request' if seen.failed == 1 else 'requests'} failed, {manner} for {length_of(seen)}"
    if seen.successes_between:
        return f"requests failed on and off for {length_of(seen)}"
    return before_length + length_of(seen)


def promise_of(seen: PublishedOutage) -> str:
    """How long they may be away, in words."""
    return "not judged by its length" if seen.promised is None else f"promised {seen.promised:g} s"


def when(moment: datetime) -> str:
    """A moment of a run, in words."""
    return f"{moment:%-d %B %Y, %H:%M} UTC"


def line_of(failure: Failure) -> str:
    """Return the line that the console prints for an outage, below its scenario."""
    outage = failure.outage
    downtime = f"{outage.who}{_which(outage)}: {figure_of(outage, 'away for ')}"
    if outage.promised is not None:
        downtime += f", promised {outage.promised:g} s"
    return labelled(OUTAGE, "; ".join([downtime, *failure.remarks]))
