"""What one write of a journey has created: found again for the ledger, and removed."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from typing import Any, Self

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Broken, Unknown, eventually
from holdfast.observer.agent.browser import TOO_MANY
from holdfast.observer.agent.journeys import Done
from holdfast.web.journeys import script
from holdfast.web.journeys.customer import Customer, Session, wrong_answer
from holdfast.web.journeys.script import Script, Step, Write

SHOWN_S = 10.0  # until an acknowledged write must be visible, unless its reading action waits longer
_AT_ONCE = 8  # concurrent requests: reading back must not be a load test
_REMOVED_AT_ONCE = 4
_GONE = (404, 410)
_NO_NUMBER = 1_999_999_999  # fits an integer column, and is hardly ever used


@dataclass(frozen=True, slots=True)
class Records:
    """A record is known by the session in which it was written."""

    customer: Customer
    made_by: Script
    write: Write
    # Occurrences of its {id} in the answer for a record that was written once, and for one that never was: a page may
    # echo what was asked for. Equal: only the expectations of the reading action tell.
    once: int = 0
    never: int = 0
    absent: int = 0  # the status for one that never was written

    @property
    def shown_s(self) -> float:
        return max(SHOWN_S, float(sum(step["wait_s"] for step in self.write.read)))

    @property
    def shows_doubles(self) -> bool:
        """Not where it is asked for by a name that the website has given: a second copy has another."""
        return self.once > self.never and self._kept.isdisjoint(script.needed(self.write.read))

    @property
    def _kept(self) -> set[str]:
        return {name for step in self.made_by.steps if not step["signs_in"] for name in step["keep"]}

    def calibrated(self, tried: Session) -> Self:
        """By a record that was just confirmed, and one that nobody wrote. Raises Unknown if they look alike."""
        values = {name: _unlike(one) if name in self._kept else one for name, one in tried["values"].items()}
        nobody = {**tried, "values": values | {"id": self.customer.shared.name()}}
        never = self._do(self.write.read, [nobody])[0]

        def complaints(seen: Done) -> list[str]:
            if seen.step >= 0:
                return [self._told(seen)]
            alike = never.step < 0 and seen.count <= never.count
            return [f'"{self.write.read[-1]["sentence"]}" shows it as often as a name that was never written'] * alike

        shown: ComplaintMatcher[Done] = without_complaints("what was written", complaints)
        reason = "Something that was just confirmed cannot be found again, and nothing was broken on purpose"
        try:
            eventually(lambda _: self._do(self.write.read, [tried])[0], shown, self.shown_s, reason)
        except Broken as broken:
            raise Unknown(str(broken)) from broken  # it may be the profile that is wrong
        once = self._do(self.write.read, [tried])[0]  # the first page may have carried a message about it
        return replace(self, once=once.count, never=never.count, absent=never.status if never.status < 500 else 0)

    def found(self, sessions: Sequence[Session]) -> Iterator[tuple[int, bool]]:
        """For each: how often it is there, up to twice, and whether as expected. Raises Unknown for a silent page."""
        seen = self._do(self.write.read, sessions)
        odd = [place for place, one in enumerate(seen) if self._says_nothing(one) or one.count > self.once]
        for place, again in zip(odd, self._do(self.write.read, [sessions[one] for one in odd]), strict=True):
            seen[place] = again
        for one in seen:
            if self._says_nothing(one):
                raise Unknown(f"the written records could not be read: {self._told(one)}")
            if self.once > self.never:
                yield (one.count > self.never) + (one.count > self.once), one.step < 0
            else:
                yield int(one.step < 0), True

    def remove(self, sessions: Sequence[Session]) -> None:
        """Raises Unknown when one stays. An action that needs nothing of the single record is done once."""
        needs = ["id" if name == "uuid" else name for name in script.needed(self.write.undo)]
        alike: dict[str, list[Session]] = {}
        for one in sessions:
            alike.setdefault(repr([one.get("cookies"), *map(one["values"].get, needs)]), []).append(one)
        left = list(alike.values())
        for at_once in (_REMOVED_AT_ONCE, 1):  # a website may refuse concurrent changes to one list
            done = zip(left, self._do(self.write.undo, [one[0] for one in left], at_once), strict=True)
            failed = [(one, end) for one, end in done if end.step >= 0 and not end.no_value and end.status not in _GONE]
            if self.write.read:  # what was never stored cannot be removed
                there = iter([times for times, _ in self.found([one for group, _ in failed for one in group])])
                failed = [(group, end) for group, end in failed if sum(islice(there, len(group)))]
            left = [group for group, _ in failed]
        if failed:
            told = (
                f"their names begin with {self.customer.shared.prefix}\n{wrong_answer(failed[0][1], self.write.undo)}"
            )
            raise Unknown(f"{sum(map(len, left))} written records could not be deleted; {told}")

    def _says_nothing(self, seen: Done) -> bool:
        if seen.step < 0 or seen.no_value or (seen.status and seen.status == self.absent):
            return False
        return seen.signed_out or seen.status in (0, TOO_MANY) or seen.status >= 500

    def _told(self, seen: Done) -> str:
        if seen.no_value:
            return f"nothing was kept for {{{seen.no_value}}}"
        return " ".join(wrong_answer(seen, self.write.read).replace("\n", "; ").split())

    def _do(self, steps: Sequence[Step], sessions: Sequence[Session], at_once: int = 0) -> list[Done]:
        """Reads, unless `at_once` is given. What an earlier step of the scenario has kept is of another record."""
        told = self.customer.told(steps if at_once else [{**step, "wait_s": 0} for step in steps])
        values = {name: one for name, one in told["session"]["values"].items() if name not in self._kept}
        told["session"] |= {"values": values}
        told["sign_in"] = [{**step, "id": ""} for step in self.made_by.sign_in] or told["sign_in"]
        told["secrets"] |= self.customer.told(told["sign_in"])["secrets"]
        return self.customer.for_each(told, sessions, at_once or _AT_ONCE, look=not at_once)


def sessions_of(writes: Sequence[Mapping[str, Any]]) -> list[Session]:
    """Of those that may have been stored."""
    return [one["session"] for one in writes if one["outcome"] != "fail"]


def _unlike(value: Any) -> Any:
    """A value of the same form that names nothing."""
    if isinstance(value, str) and not value.isdecimal():
        return re.sub(r"\d+", lambda one: "9" * len(one[0]), value) if re.search(r"[0-8]", value) else value[::-1]
    return str(_NO_NUMBER) if isinstance(value, str) else _NO_NUMBER
