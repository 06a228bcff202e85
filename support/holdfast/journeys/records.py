"""What one write of a journey has created: found again for the ledger, and removed."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import chain, islice, takewhile
from typing import Any, Self

from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.explanation import Detail, Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import eventually
from holdfast.journeys import copies, script
from holdfast.journeys.customer import Customer, Session, explain_wrong_answer, hangs, target_of
from holdfast.journeys.script import Script, Step, WritingAction
from holdfast.observer.agent.journeys.performer import ActionResult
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

_Writes = list[Mapping[str, Any]]  # as the agent has noted them


@dataclass(frozen=True, slots=True)
class _FailedRemoval:
    """Writes that one request should have removed, and the result of that request."""

    writes: _Writes
    result: ActionResult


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
        """Return a copy that knows how the reading action shows a stored record, and one that nobody wrote.

        `tried` is a write that was just confirmed. If an earlier write of the script has the same {id}, `before` is an
        attempt that ended before this write. Raises Unknown if a stored record cannot be distinguished from none.
        """
        unused_values = {
            name: _unlike(value) if name in self.kept else value for name, value in tried["values"].items()
        }
        unused_id = self.customer.shared.name()
        if before:
            unwritten = {**before, "values": unused_values | before["values"]}
        else:
            unwritten = {**tried, "values": unused_values | {"id": unused_id}}
        never = self._read([unwritten], closely=True)[0]
        once = self._await_shown(tried, never)
        records = replace(
            self,
            once=once.count,
            never=never.count,
            absent=never.status if never.signed_out else 0,
            places=(once.places, never.places),
            trial=tried,
        )
        if "cookies" not in tried or any(step["signs_in"] for step in self.made_by.steps):
            return records
        as_stranger = self._do(self.write.read, [{"values": tried["values"]}])[0]
        return replace(records, public=as_stranger.step < 0 and as_stranger.count == once.count)

    def _await_shown(self, session: Session, never: ActionResult) -> ActionResult:
        """Read a confirmed record until the result differs from `never`, the result for one that nobody wrote."""

        def complaints(result: ActionResult) -> list[str]:
            if result.step >= 0:
                return [self._describe_failed_read(result)]
            if never.step < 0 and result.count <= never.count:
                return [f'"{self.write.read[-1]["sentence"]}" shows it as often as a name that was never written']
            return []

        is_shown: ComplaintMatcher[ActionResult] = without_complaints("what was written", complaints)
        reason = "Something that was just confirmed cannot be found again, and nothing was broken on purpose"
        try:
            return eventually(lambda _: self._read([session], closely=True)[0], is_shown, self.shown_s, reason)
        except Broken as broken:
            raise Unknown(explanation_of(broken)) from broken  # it may be the profile that is wrong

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
            raise Unknown(f"the written records could not be read: {self._describe_failed_read(one)}")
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
            raise Unknown(f"the written records could not be read: {self._describe_failed_read(seen)}")
        return not self._says_nothing(never) and (seen.count > never.count or seen.step < 0 <= never.step)

    def remove(self, writes: Sequence[Mapping[str, Any]], share: Share | None = None, spared: int = 0) -> int:
        """Remove the records of these writes. Return how many stay because the responses that named them were lost.

        `share` is updated with the number of records that stay, including `spared` others.
        Raises Unknown if a removal fails.
        """
        needed_names = sorted(script.used(self.write.undo))
        unnamed = 0
        if {"id", "prefix"}.isdisjoint(needed_names):
            writes, unnamed = self._named(writes, needed_names)
        failures = self._remove_groups(self._group_by_removal(writes, needed_names))
        staying = list(chain.from_iterable(failure.writes for failure in failures))
        if share:
            confirmed, unknown = count_outcomes(staying)
            share.stays(confirmed, unknown + spared + unnamed)
        if failures:
            headline = not_deleted(staying, self.customer.shared.prefix)
            raise Unknown(_explain_failure(headline, failures[0].result, self.write.undo))
        return unnamed

    def _group_by_removal(self, writes: Sequence[Mapping[str, Any]], needed_names: Sequence[str]) -> list[_Writes]:
        """Group the writes that one and the same request removes, so that it is sent only once."""
        # An unconfirmed write is removed only by a name of its own. Any other name may be that of somebody's record.
        by_own_name = not {"id", "prefix", *self.kept}.isdisjoint(needed_names)
        groups: dict[str, _Writes] = {}
        for write in writes:
            if write["outcome"] == "ok" or (write["outcome"] == "info" and by_own_name):
                session = write["session"]
                cookies = None if "prefix" in needed_names else session.get("cookies")
                values = [session["values"].get(name) for name in needed_names]
                groups.setdefault(repr([cookies, values]), []).append(write)
        return list(groups.values())

    def _remove_groups(self, groups: list[_Writes]) -> list[_FailedRemoval]:
        """Remove the groups, and retry for as long as each round leaves fewer. Return the last round's failures."""
        undo = self.write.undo
        results: list[ActionResult] = []
        failures: list[_FailedRemoval] = []
        # Retries go one at a time, because a website may reject concurrent changes to one list.
        for concurrency in [_REMOVED_AT_ONCE] + [1] * _REPEATS:
            sessions = [group[0]["session"] for group in groups]
            still_hangs = _all_hang(results) and hangs(self._do(undo, sessions[:1], 1)[0])
            if not still_hangs:
                results = self._do(_sharing(undo) if concurrency > 1 else undo, sessions, concurrency)
            failures = []
            for group, result in zip(groups, results, strict=True):
                if self._stays(group, result):
                    failures.append(_FailedRemoval(group, result))
            if self.write.read and not _all_hang(results):
                with contextlib.suppress(Unknown):
                    failures = self._still_stored(failures)
            if concurrency == 1 and len(failures) in (0, len(groups)):
                break
            groups = [failure.writes for failure in failures]
        return failures

    def _still_stored(self, failures: Sequence[_FailedRemoval]) -> list[_FailedRemoval]:
        """Return the failures whose records the website shows. What was never stored cannot be removed."""
        sessions: list[Session] = []
        for failure in failures:
            sessions.extend(write["session"] for write in failure.writes)
        counts = iter([count for count, _ in self.found(sessions)])
        return [failure for failure in failures if sum(islice(counts, len(failure.writes)))]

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

    def _stays(self, writes: Sequence[Mapping[str, Any]], end: ActionResult) -> bool:
        if end.step < 0:
            return False
        if end.status in _GONE:  # as a wrong path is answered, too: the reading action can tell
            return bool(self.write.read) and any(one["outcome"] == "ok" for one in writes)
        unnamed = end.no_value or (end.step < len(self.write.undo) - 1 and 200 <= end.status < 300)
        # One that is unnamed and unconfirmed has lost its answer, or is not there.
        return not unnamed or any(one["outcome"] == "ok" for one in writes)

    def _says_nothing(self, seen: ActionResult) -> bool:
        if seen.no_value or (seen.status and seen.status == self.absent):
            return False
        return seen.signed_out or seen.status in (0, TOO_MANY) or seen.status >= 500

    def _describe_failed_read(self, result: ActionResult) -> str:
        """Describe on one line why the reading action has failed."""
        entries = _explain_failure("", result, self.write.read).entries()
        return "; ".join(" ".join(str(entry).split()) for entry in entries)

    def _read(self, sessions: Sequence[Session], *, closely: bool = False) -> list[ActionResult]:
        """A list is fetched as one customer for all; only what that one is not shown is read in its own session."""
        seen = dict[int, ActionResult]()
        if self.is_list and len(sessions) > 1 and "cookies" in sessions[-1] and not self.public:
            ended = self._do(self.write.read, sessions[-1:])[0]
            as_one = [{**one, "cookies": ended.cookies, "headers": ended.headers} for one in sessions]
            ends = enumerate(self._do(self.write.read, as_one) if not self._says_nothing(ended) else ())
            seen = {place: end for place, end in ends if end.step < 0 and end.count == self.once}
        left = [place for place in range(len(sessions)) if place not in seen]
        seen |= zip(left, self._read_each([sessions[place] for place in left], closely=closely), strict=True)
        return [seen[place] for place in range(len(sessions))]

    def _read_each(self, sessions: Sequence[Session], *, closely: bool) -> list[ActionResult]:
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

    def _do(self, steps: Sequence[Step], sessions: Sequence[Session], at_once: int = 0) -> list[ActionResult]:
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


def _all_hang(ends: Sequence[ActionResult]) -> bool:
    """Each further look would cost another timeout. A single request proves nothing: it may have met a dying pod."""
    return len(ends) > 1 and all(map(hangs, ends))


def _explain_failure(headline: str, result: ActionResult, steps: Sequence[Step]) -> Explanation:
    """Explain why the steps that read or remove a record have not worked."""
    if result.no_value:
        return Explanation(headline, details=[Detail("", f"nothing was kept for {{{result.no_value}}}")])
    if result.step < 0:
        return Explanation(headline, details=[Detail("", "the website asks to sign in")])
    return explain_wrong_answer(headline, result, steps)


def _unlike(value: Any) -> Any:
    """A value of the same form that names nothing."""
    if isinstance(value, str) and not value.isdecimal():
        return re.sub(r"\d+", lambda one: "9" * len(one[0]), value) if re.search(r"[0-8]", value) else value[::-1]
    return str(_NO_NUMBER) if isinstance(value, str) else _NO_NUMBER
