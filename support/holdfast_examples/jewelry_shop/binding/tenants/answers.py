"""Several tenants of one installation: does every answer carry only what belongs to its caller?"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from holdfast import ComplaintMatcher, HttpResponse, Unknown, without_complaints

ID = re.compile(r"[0-9a-f]{8}-(?:[0-9a-f]{4}-){3}[0-9a-f]{12}")


@dataclass(frozen=True, slots=True)
class Belongings:
    """What a tenant's answers may carry, and what would betray it in the answers of another."""

    ids: frozenset[str]
    people: frozenset[int]
    words: frozenset[str]  # names and contents that nobody else has


@dataclass(frozen=True, slots=True)
class AnswerForm:
    """Where a system's answers name people, and which of them come out of a cache."""

    tenant: str  # what its tenants are called, such as shop
    person: str  # the field with the number of a person
    cached: str  # the beginning of the paths that are answered from a cache


@dataclass(frozen=True, slots=True)
class TenantAnswers:
    """Everything that one tenant was answered."""

    tenant: str
    answers: Sequence[HttpResponse]
    own: Belongings
    foreign: Belongings
    form: AnswerForm

    @property
    def served(self) -> list[HttpResponse]:
        """The answers that must have something of the caller's in them; a refusal need not."""
        return [answer for answer in self.answers if _is_done(answer)]

    def foreign_in(self, answer: HttpResponse) -> list[str]:
        """What an answer carries that is not the caller's; a refusal may have ids that belong to no tenant."""
        told = set(ID.findall(answer.text))
        ids = told - self.own.ids if _is_done(answer) else told & self.foreign.ids
        found = [f"the id {one}" for one in sorted(ids)]
        found += [f'"{word}"' for word in sorted(self.foreign.words) if word in answer.text]
        return found + [f"person {one}" for one in sorted(_people(answer.body, self.form.person) - self.own.people)]

    def is_empty(self, answer: HttpResponse) -> bool:
        """Whether an answer that should carry something of the caller's carries nothing."""
        if answer.method == "PUT":  # what was put somewhere is confirmed without being told again
            return False
        return not (self.own.ids & set(ID.findall(answer.text)) or any(word in answer.text for word in self.own.words))

    def complaints(self) -> list[str]:
        """What was answered that is another tenant's, or nobody's."""
        leaks = [(answer, strange) for answer in self.answers if (strange := self.foreign_in(answer))]
        empty = [answer for answer in self.served if self.is_empty(answer)]
        paths = sorted({answer.path for answer, _ in leaks})
        # When every answer that does not come out of the cache is right, the cache has mixed them up.
        cached = bool(paths) and all(path.startswith(self.form.cached) for path in paths)
        found = []
        if leaks:
            title = f"{'cached search answer' if cached else 'answer with rows'} of another {self.form.tenant}"
            found.append(f"{title}: {self.tenant} got {len(leaks)} of {len(self.answers)}, such as {leaks[0][1][0]}")
            found += [f"from {path}" for path in paths if not cached]
        if empty:
            found.append(f"{self.tenant}: {len(empty)} answers without anything of its own, such as {empty[0]}")
        return found


@dataclass(frozen=True, slots=True)
class SideBySide:
    """All tenants."""

    tenants: Sequence[TenantAnswers]

    def __str__(self) -> str:
        return ", ".join(f"{one.tenant} {len(one.served)} answers" for one in self.tenants)


def _is_done(answer: HttpResponse) -> bool:
    return 200 <= answer.status < 300  # the statuses that mean "done"


def _people(body: Any, key: str) -> set[int]:
    """Every number of a person in an answer."""
    if isinstance(body, list):
        return {one for part in body for one in _people(part, key)}
    if not isinstance(body, dict):
        return set()
    own = {int(body[key])} if str(body.get(key) or "").isdigit() else set()
    return own | {one for part in body.values() for one in _people(part, key)}


def carry_only_their_own(at_least: int) -> ComplaintMatcher[SideBySide]:
    """Matches when no answer carries anything foreign; Unknown when a tenant has too few answers to say so."""

    def complaints(seen: SideBySide) -> list[str]:
        found = [text for one in seen.tenants for text in one.complaints()]
        few = [one for one in seen.tenants if len(one.served) < at_least]
        if not found and (few or not seen.tenants):
            raise Unknown(f"too few answers for a verdict ({seen}), at least {at_least} each are needed")
        return found

    return without_complaints(f"at least {at_least} answers each, none with anything of another", complaints)
