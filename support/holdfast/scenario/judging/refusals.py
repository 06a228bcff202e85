"""Requests that must be refused: how they were refused, and whether they changed anything stored."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, ClassVar

from holdfast.base.english import plainly
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Unknown, throughout
from holdfast.clients.answers import cause_of
from holdfast.clients.http import Answer
from holdfast.scenario.judging.inspection_results import Requests

_EVERY_S = 1.0  # seconds between two polls at what must not change
_SENTENCE = re.compile(r"[A-Z]\w*( \S+){2,}\.")  # of three words at least
# Addresses, names of classes and functions, and pieces of code.
_TECHNICAL = re.compile(r"\S*(?:://|\d\.\d|:\d|\w[_(.]\w|[a-z][A-Z]|Error|Exception|[\[\]{}<>=])\S*")


@dataclass(frozen=True, slots=True)
class Reason:
    """How a system refuses something for one reason."""

    text: str  # as the features say it
    status: int
    told: Mapping[str, object] = field(default_factory=dict)  # what the answer must say beside it
    elsewhere: Mapping[str, int] = field(default_factory=dict)  # path -> its own status for the same reason
    also: Sequence[Reason] = ()  # other responses with the same meaning

    def fits(self, answer: Answer) -> bool:
        status = self.elsewhere.get(answer.path, self.status)
        told = answer.status == status and all(answer.told(name) == value for name, value in self.told.items())
        return told or any(one.fits(answer) for one in self.also)


TOO_MUCH = Reason("it needs too much", 403)
OF_THE_PLATFORM = {TOO_MUCH.text: TOO_MUCH}  # why it refuses something whatever runs on it


@dataclass(frozen=True, slots=True)
class Tried:
    """One thing that was tried, and how it was answered."""

    what: str
    answer: Answer
    consequence: str = ""  # what it means that it was done all the same

    def complaints(self, reason: Reason) -> list[str]:
        if reason.fits(self.answer):
            return []
        call = f"{self.answer.method} {self.answer.path}"
        if 200 <= self.answer.status < 300:  # the statuses that mean "done"
            return [self.consequence or f"{self.what} was accepted: {call}"]
        told = f"{self.what} was answered {self.answer.status or 'not at all'}"
        return [f"{told}, which is no refusal because {reason.text}: {cause_of(self.answer)}"]


class Forbidden:
    """Something that was tried in this scenario and must be refused."""

    def title(self) -> str:
        """What was tried, as the subject of a sentence."""
        raise NotImplementedError

    def complaints(self, reason: Reason) -> Sequence[str]:
        """Why it was not refused for this reason; empty when it was."""
        raise NotImplementedError


def _nobody_looked() -> Sequence[str]:
    raise Unknown("no step has noted what was stored before")


@dataclass(frozen=True, slots=True)
class RefusalAttempt(Forbidden):
    """All requests of one attempt to get something from a service."""

    what: str  # as the subject of a sentence, such as "Signing in with a wrong password"
    tried: Sequence[Tried]
    changes: Callable[[], Sequence[str]] = _nobody_looked  # what is stored otherwise than before, in words
    settles_s: float = 0.0  # seconds in which work in the background could still change something

    def __str__(self) -> str:
        return f"{self.what}, {len(self.tried)} times"

    def title(self) -> str:
        return self.what

    def complaints(self, reason: Reason) -> Sequence[str]:
        """Of each thing that was tried; nothing tried proves nothing."""
        found = [text for one in self.tried for text in one.complaints(reason)]
        return found if self.tried else [f"not attempted: {self.what}"]


@dataclass(frozen=True, slots=True)
class Asked(Requests, Forbidden):
    """One kind of request, sent once or often. A refusal counts as a response here."""

    unserved: ClassVar[str] = "Not everybody had an answer in time"
    what: str  # as the subject of a sentence
    answers: Sequence[Answer]

    def __str__(self) -> str:
        return f"{self.what}: {len(self.answers)} answers {plainly(sorted({answer.status for answer in self.answers}))}"

    def trouble(self, limit: float) -> Sequence[str]:
        late = [one for one in self.answers if one.error or one.seconds > limit]
        found = [f"{one.path}: {one.error or 'an answer'} after {one.seconds:.2f} s" for one in late]
        return found if self.answers else ["no request was sent"]

    def title(self) -> str:
        return self.what

    def complaints(self, reason: Reason) -> Sequence[str]:
        found = [text for answer in self.answers for text in Tried(self.what, answer).complaints(reason)]
        return found if self.answers else ["no request was sent"]


def mistakes_of(table: Any, known: Collection[str]) -> list[str]:
    """The table's column `mistake`. Raises Unknown when the step has none, or it names an unknown mistake."""
    names = [str(row["mistake"]) for row in table] if table is not None else []
    if not names or set(names) - set(known):
        raise Unknown(f"the sentence needs a table of mistakes; known are {', '.join(known)}")
    return names


def is_explained() -> ComplaintMatcher[Requests]:
    def complaints(asked: Requests) -> list[str]:
        found = [f"{answer.path} was answered {text}" for answer in asked.answers for text in _unclear(answer)]
        return found if asked.answers else ["no request was sent"]

    return without_complaints("a clear sentence, its code and the number of the request", complaints)


def _unclear(answer: Answer) -> Iterator[str]:
    sentence = str(answer.told("error.message") or "")
    if not _SENTENCE.fullmatch(sentence):
        yield f"without a clear sentence: {sentence or answer.text!r}"
    elif technical := _TECHNICAL.search(sentence):
        yield f"with technical details ({technical[0]}): {sentence}"
    if not answer.told("error.code") or answer.told("requestId") != answer.request_id:
        yield "without a code, or without its number"


def is_refused_because(reason: Reason) -> ComplaintMatcher[Forbidden]:
    return without_complaints(f"a refusal because {reason.text}", lambda tried: tried.complaints(reason))


def demand_unchanged(attempt: RefusalAttempt) -> None:
    """Raises Broken when something is stored otherwise than before the attempt, at once or a little later."""
    unchanged: ComplaintMatcher[Sequence[str]] = without_complaints("everything stored as before", lambda seen: seen)
    reason = f"{attempt.what} has changed what is stored"
    throughout(lambda _: attempt.changes(), unchanged, attempt.settles_s, reason, every=_EVERY_S)
