"""What one write of a journey has created: found again for the ledger, and removed."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import chain, islice, takewhile
from typing import Any, Self

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Broken, Unknown, eventually
from holdfast.journeys import copies, script
from holdfast.journeys.customer import Customer, Session, hangs, target_of, wrong_answer
from holdfast.journeys.script import Script, Step, WritingAction
from holdfast.observer.agent.journeys.performer import Done
from holdfast.observer.agent.web import TOO_MANY
from holdfast.observer.leftovers import Leftover, Share
from holdfast.profiles.actions import placeholders
from holdfast.report.caveats import attach_caveat

SHOWN_S = 10.0  # until an acknowledged write must be visible, unless its reading action waits longer
_AT_ONCE = 8  # concurrent requests: reading back must not be a load test
_REMOVED_AT_ONCE = 4
_REPEATS = 4  # further rounds for what has failed, while each leaves less
_GONE = (404, 410)
_NO_NUMBER = 1_999_999_999  # fits an integer column, and is hardly ever used


def is_short_form(customer: Customer, write: WritingAction) -> bool:
    """Whether it stands for the key `write` of the website."""
    short = customer.system.profile.site.write
    return short is not None and write.sentence in short.actions


def leftover_of(customer: Customer, write: WritingAction) -> Leftover:
    """What stays of this write when its clean-up does not run, or fails."""
    is_short = is_short_form(customer, write)
    if not write.undo:
        key = "write.remove" if is_short else "undone_by"
        remedy = f"Remove them in the application; with `{key}` in the profile, later runs leave none."
    elif is_short:
        remedy = "Remove each with DELETE at the path of `write.remove` in the profile."
    else:
        remedy = f'Remove them as the action "{write.undone_by}" does.'
    return Leftover(target_of(customer.system), f'records of "{write.sentence}"', customer.shared.prefix, remedy)


@dataclass(frozen=True)
class Records:
    """A record is known by the session in which it was written."""

    customer: Customer
    made_by: Script
    write: WritingAction
    # Occurrences of its {id} in the answer for a record that was written once, and for one that never was: a page may
    # echo what was asked for. Equal: only the expectations of the reading action tell.
    once: int = 0
    never: int = 0
    absent: int = 0  # the status for one that never was written, where that looks like being signed out
    public: bool = False  # whether a guest's record is shown without the cookies that the guest was given
    places: tuple[copies.Places, copies.Places] = ({}, {})  # of those occurrences: once, and never
    trial: Session = field(default_factory=dict)  # the record that was written once

    @property
    def shown_s(self) -> float:
        return max(SHOWN_S, float(sum(step["wait_s"] for step in self.write.read)))

    @property
    def shows_doubles(self) -> bool:
        """Not where it is asked for by a name that the website has given: a second copy has another."""
        return self.once > self.never and self.kept.isdisjoint(script.used(self.write.read))

    @property
    def is_list(self) -> bool:
        """Whether the reading action sends nothing that names the record, and looks for it in the answer."""
        requests = [{**step, "expect": {}, "keep": dict.fromkeys(step["keep"])} for step in self.write.read]
        return script.used(requests).isdisjoint({"id", *self.kept})

    def key_of(self, session: Session) -> str:
        """What the website has given and the reading action asks for, where only that tells the record; else empty."""
        if not self._key:
            return ""
        return repr([[step["target"] for step in self.write.read], [session["values"].get(one) for one in self._key]])

    def needs_own_session(self, sessions: Sequence[Session]) -> bool:
        """Whether these are read as different customers."""
        return not self.public and len({repr({**one, "values": None}) for one in sessions}) > 1

    @cached_property
    def _key(self) -> list[str]:
        used = script.used(self.write.read)
        return [] if self.once > self.never or "id" in used else sorted(self.kept & used)

    @cached_property
    def kept(self) -> set[str]:
        """The names of what the script keeps, but for its sign-in."""
        steps = (step for step in self.made_by.steps if step["writes"] or not step["signs_in"])
        return {name for step in steps for name in step["keep"]}

    def calibrated(self, tried: Session, before: Session | None = None) -> Self:
        """By a record that was just confirmed, and one that nobody wrote. Raises Unknown if they look alike.

        `before`: an attempt that has ended before this write, where an earlier one has the same {id}.
        """
        values = {name: _unlike(one) if name in self.kept else one for name, one in tried["values"].items()}
        nobody = {**tried, "values": values | {"id": self.customer.shared.name()}}
        never = self._read([{**before, "values": values | before["values"]} if before else nobody], closely=True)[0]

        def complaints(seen: Done) -> list[str]:
            if seen.step >= 0:
                return [self._told(seen)]
            alike = never.step < 0 and seen.count <= never.count
            return [f'"{self.write.read[-1]["sentence"]}" shows it as often as a name that was never written'] * alike

        shown: ComplaintMatcher[Done] = without_complaints("what was written", complaints)
        reason = "Something that was just confirmed cannot be found again, and nothing was broken on purpose"
        try:
            once = eventually(lambda _: self._read([tried], closely=True)[0], shown, self.shown_s, reason)
        except Broken as broken:
            raise Unknown(str(broken)) from broken  # it may be the profile that is wrong
        found = replace(self, once=once.count, never=never.count, absent=never.status if never.signed_out else 0)
        found = replace(found, places=(once.places, never.places), trial=tried)
        if "cookies" not in tried or any(step["signs_in"] for step in self.made_by.steps):
            return found
        anybody = self._do(self.write.read, [{"values": tried["values"]}])[0]
        return replace(found, public=anybody.step < 0 and anybody.count == once.count)

    def found(self, sessions: Sequence[Session]) -> Iterator[tuple[int, bool]]:
        """For each: how often it is there, up to twice, and whether as expected. Raises Unknown for a silent page."""
        seen = self._read(sessions)
        odd = [place for place, one in enumerate(seen) if self._says_nothing(one) or one.count > self.once]
        for _ in range(0 if _all_hang(seen) else _REPEATS):
            for place, again in zip(odd, self._read([sessions[one] for one in odd], closely=True), strict=True):
                seen[place] = again
            before, odd = len(odd), [place for place in odd if self._says_nothing(seen[place])]
            if len(odd) in (0, before):
                break
        for one in filter(self._says_nothing, seen):
            raise Unknown(f"the written records could not be read: {self._told(one)}")
        if self.once <= self.never:
            yield from ((int(one.step < 0), True) for one in seen)
            return
        counts, grown = copies.counts_records(self.write.read, self.kept), any(one.count > self.once for one in seen)
        trial = self._read([self.trial], closely=True)[0].places if grown else {}
        for one in seen:
            may_be_two = one.count > self.once and not (counts and one.step < 0)
            twice = may_be_two and copies.is_doubled(one.places, *self.places, trial)
            yield (one.count > self.never) + twice, one.step < 0

    def is_own(self, session: Session) -> bool:
        """Without calibration: whether it is shown for its {id}, and not so for another. Raises as `found` does."""
        other = {**session, "values": session["values"] | {"id": self.customer.shared.name()}}
        seen, never = self._read([session, other])
        if self._says_nothing(seen):
            raise Unknown(f"the written records could not be read: {self._told(seen)}")
        return not self._says_nothing(never) and (seen.count > never.count or seen.step < 0 <= never.step)

    def remove(self, writes: Sequence[Mapping[str, Any]], share: Share | None = None, spared: int = 0) -> int:
        """Raises Unknown when one stays. An action that needs nothing of the single record is done once.

        What was not confirmed is removed only by a name of its own: any other may be that of somebody's record.
        `share` is told how many stay, with `spared` others. Returns how many stay because their answers were lost.
        """
        needs, alike = sorted(script.used(self.write.undo)), dict[str, list[Mapping[str, Any]]]()
        by_own_name = not {"id", "prefix", *self.kept}.isdisjoint(needs)
        named, unnamed = (writes, 0) if {"id", "prefix"} & set(needs) else self._named(writes, needs)
        for one in named:
            if one["outcome"] == "ok" or (one["outcome"] == "info" and by_own_name):
                values, cookies = one["session"]["values"], None if "prefix" in needs else one["session"].get("cookies")
                alike.setdefault(repr([cookies, *map(values.get, needs)]), []).append(one)
        left, ends = list(alike.values()), list[Done]()
        for at_once in (_REMOVED_AT_ONCE, *[1] * _REPEATS):  # a website may refuse concurrent changes to one list
            sessions = [group[0]["session"] for group in left]
            if not (_all_hang(ends) and hangs(self._do(self.write.undo, sessions[:1], 1)[0])):
                ends = self._do(_sharing(self.write.undo) if at_once > 1 else self.write.undo, sessions, at_once)
            failed = [(group, end) for group, end in zip(left, ends, strict=True) if self._stays(group, end)]
            if self.write.read and not _all_hang(ends):  # what was never stored cannot be removed
                with contextlib.suppress(Unknown):
                    there = iter([times for times, _ in self.found([one["session"] for g, _ in failed for one in g])])
                    failed = [(group, end) for group, end in failed if sum(islice(there, len(group)))]
            before, left = len(left), [group for group, _ in failed]
            if at_once == 1 and len(left) in (0, before):
                break
        staying = list(chain.from_iterable(left))
        if share:
            confirmed, unknown = count_outcomes(staying)
            share.stays(confirmed, unknown + spared + unnamed)
        if failed:
            headline = not_deleted(staying, self.customer.shared.prefix)
            raise Unknown(f"{headline}\n{_why(failed[0][1], self.write.undo)}")
        return unnamed

    def _named(self, writes: Sequence[Mapping[str, Any]], needs: Sequence[str]) -> tuple[list[Mapping[str, Any]], int]:
        """A write whose answer was lost gets what the reading action keeps of it. Also how many others may stay."""
        found, lost = (
            [one for one in writes if one["outcome"] != "info"],
            [one for one in writes if one["outcome"] == "info"],
        )
        by_id = bool(self.write.read) and self.kept.isdisjoint(script.used(self.write.read))
        if self.is_list:  # what is kept of it without {id}, such as $[0].id, may be of any record
            places = (where for step in self.write.read for name, where in step["keep"].items() if name in needs)
            by_id = by_id and not any({"id", "uuid"}.isdisjoint(placeholders(where)) for where in places)
        ends = self._do(self.write.read, [one["session"] for one in lost]) if by_id else [None] * len(lost)
        staying = 0
        for one, end in zip(lost, ends, strict=True):
            values = one["session"]["values"] | (end.values if end and end.step < 0 and end.count else {})
            if (kept := self.kept.intersection(needs)) and kept <= values.keys():
                found.append({**one, "session": {**one["session"], "values": values}})
            else:
                staying += end is None or end.step < 0 or self._says_nothing(end)
        if staying:
            names = f"their {{id}} begins with {self.customer.shared.prefix}"
            attach_caveat(
                f'Up to {staying} records of "{self.write.sentence}" were left, as their answers were lost; {names}.'
            )
        return found, staying

    def _stays(self, writes: Sequence[Mapping[str, Any]], end: Done) -> bool:
        if end.step < 0:
            return False
        if end.status in _GONE:  # as a wrong path is answered, too: the reading action can tell
            return bool(self.write.read) and any(one["outcome"] == "ok" for one in writes)
        unnamed = end.no_value or (end.step < len(self.write.undo) - 1 and 200 <= end.status < 300)
        # One that is unnamed and unconfirmed has lost its answer, or is not there.
        return not unnamed or any(one["outcome"] == "ok" for one in writes)

    def _says_nothing(self, seen: Done) -> bool:
        if seen.no_value or (seen.status and seen.status == self.absent):
            return False
        return seen.signed_out or seen.status in (0, TOO_MANY) or seen.status >= 500

    def _told(self, seen: Done) -> str:
        return " ".join(_why(seen, self.write.read).replace("\n", "; ").split())

    def _read(self, sessions: Sequence[Session], *, closely: bool = False) -> list[Done]:
        """A list is fetched as one customer for all; only what that one is not shown is read in its own session."""
        seen = dict[int, Done]()
        if self.is_list and len(sessions) > 1 and "cookies" in sessions[-1] and not self.public:
            ended = self._do(self.write.read, sessions[-1:])[0]
            as_one = [{**one, "cookies": ended.cookies, "headers": ended.headers} for one in sessions]
            ends = enumerate(self._do(self.write.read, as_one) if not self._says_nothing(ended) else ())
            seen = {place: end for place, end in ends if end.step < 0 and end.count == self.once}
        left = [place for place in range(len(sessions)) if place not in seen]
        seen |= zip(left, self._read_each([sessions[place] for place in left], closely=closely), strict=True)
        return [seen[place] for place in range(len(sessions))]

    def _read_each(self, sessions: Sequence[Session], *, closely: bool) -> list[Done]:
        """Each session looks twice: its first page may carry a message that names the record, stored or not."""
        steps = [{**step, "closely": closely} for step in self.write.read]
        if self.public or not any("cookies" in one for one in sessions):
            sessions = [{"values": one["values"]} for one in sessions]
            self._do(self.write.read, sessions[:1])
            return self._do(steps, sessions)
        if _all_hang(ends := self._do(self.write.read, sessions)):
            return ends
        first = zip(sessions, ends, strict=True)
        return self._do(steps, [{**one, "cookies": end.cookies, "headers": end.headers} for one, end in first])

    def _do(self, steps: Sequence[Step], sessions: Sequence[Session], at_once: int = 0) -> list[Done]:
        """Reads, unless `at_once` is given. What an earlier step of the scenario has kept is of another record."""
        told = self.customer.told(steps if at_once else [{**step, "wait_s": 0} for step in steps])
        values = {name: one for name, one in told["session"]["values"].items() if name not in self.kept}
        told["session"] |= {"values": values}
        told["sign_in"] = [{**step, "id": ""} for step in self.write.sign_in or self.made_by.sign_in] or told["sign_in"]
        told["secrets"] |= self.customer.told(told["sign_in"])["secrets"]
        return self.customer.for_each(told, sessions, at_once or _AT_ONCE, look=not at_once)


def stored(writes: Iterable[Mapping[str, Any]]) -> int:
    """How many of these may be stored."""
    return sum(one["outcome"] != "fail" for one in writes)


def count_outcomes(writes: Iterable[Mapping[str, Any]]) -> tuple[int, int]:
    """Return how many of these writes were confirmed, and how many have an unknown outcome.

    A write that was never sent, or got a 4xx status, is neither. After a timeout or a 5xx status it may be stored.
    """
    outcomes = [write["outcome"] for write in writes]
    return outcomes.count("ok"), outcomes.count("info")


def not_deleted(writes: Iterable[Mapping[str, Any]], prefix: str) -> str:
    """Return the first line of the error for writes whose records could not be deleted."""
    confirmed, unknown = count_outcomes(writes)
    if not confirmed:
        return f"up to {unknown} records of unconfirmed writes could not be deleted; their names begin with {prefix}"
    doubt = f". Whether {unknown} more writes are stored is unknown" if unknown else ""
    return f"{confirmed} written records could not be deleted; their names begin with {prefix}{doubt}"


def _sharing(undo: Sequence[Step]) -> list[Step]:
    """The pages before its first change serve all records, unless a record is taken from them by its place."""
    pages = list(takewhile(lambda step: step["method"] == "GET" and not step["wait_s"], undo[:-1]))
    keeps = [step["keep"] for step in pages]
    is_named = "id" in script.used(undo[len(pages) :]) or not {"id", "uuid"}.isdisjoint(placeholders(keeps))
    by_place = any(not (one["field"] or one["cookie"] or one["header"]) for keep in keeps for one in keep.values())
    return [{**step, "shared": at < len(pages) and (is_named or not by_place)} for at, step in enumerate(undo)]


def _all_hang(ends: Sequence[Done]) -> bool:
    """Each further look would cost another timeout. A single request proves nothing: it may have met a dying pod."""
    return len(ends) > 1 and all(map(hangs, ends))


def _why(end: Done, steps: Sequence[Step]) -> str:
    if end.no_value:
        return f"nothing was kept for {{{end.no_value}}}"
    return wrong_answer(end, steps) if end.step >= 0 else "the website asks to sign in"


def _unlike(value: Any) -> Any:
    """A value of the same form that names nothing."""
    if isinstance(value, str) and not value.isdecimal():
        return re.sub(r"\d+", lambda one: "9" * len(one[0]), value) if re.search(r"[0-8]", value) else value[::-1]
    return str(_NO_NUMBER) if isinstance(value, str) else _NO_NUMBER
