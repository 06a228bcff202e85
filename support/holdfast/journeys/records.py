"""Reads back and deletes the records that one action of a journey has created."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import chain, islice, takewhile
from typing import Any, Self

from holdfast.base.english import counted
from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.explanation import Detail, Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import eventually
from holdfast.facts.caveats import attach_caveat
from holdfast.journeys import duplicates, script
from holdfast.journeys.customer import Customer, Session, describe_website, explain_wrong_answer, got_no_response
from holdfast.journeys.script import Script, Step, WritingAction
from holdfast.observer.agent.journeys.performer import ActionResult
from holdfast.observer.agent.web import TOO_MANY_REQUESTS
from holdfast.observer.leftovers import Leftover, LeftoverCounter
from holdfast.profiles.actions import placeholders

VISIBILITY_TIMEOUT_S = 10.0  # how soon a confirmed write must be visible, unless its read-back action waits longer
_READ_CONCURRENCY = 8  # low, because reading back must not be a load test
_DELETE_CONCURRENCY = 4
_MAX_RETRIES = 4  # retries stop earlier if a round makes no progress
_NOT_FOUND_STATUSES = (404, 410)
_UNUSED_NUMBER = 1_999_999_999  # fits an integer column, and is hardly ever used

_Writes = list[Mapping[str, Any]]  # the outcome and session of each write, as the observer reports them


@dataclass(frozen=True, slots=True)
class _FailedRemoval:
    """Writes that one request should have removed, and the result of that request."""

    writes: _Writes
    result: ActionResult


def is_write_shorthand(customer: Customer, write: WritingAction) -> bool:
    """Return whether the action was generated from the website's `write` shorthand in the profile."""
    shorthand = customer.system.profile.site.write
    return shorthand is not None and write.phrase in shorthand.actions


def describe_leftover_records(customer: Customer, write: WritingAction) -> Leftover:
    """Describe, for the user, the test data that this action leaves behind if its clean-up fails or does not run."""
    is_short = is_write_shorthand(customer, write)
    if not write.undo:
        key = "write.remove" if is_short else "undone_by"
        remedy = f"Remove them in the application. Set `{key}` in the profile so that later runs delete their records."
    elif is_short:
        remedy = "Remove each with DELETE at the path of `write.remove` in the profile."
    else:
        remedy = f'Remove them with the requests of the action "{write.undone_by}".'
    return Leftover(describe_website(customer.system), f'records of "{write.phrase}"', customer.shared.prefix, remedy)


@dataclass(frozen=True)
class Records:
    """Reads back and deletes the records that one action creates.

    A record is identified by the session in which it was written: its placeholder values and cookies.
    """

    customer: Customer
    source_script: Script
    write: WritingAction
    # How often the response contains the {id} of a stored record, and of one that was never written (a page may echo
    # the search term). If the two are equal, only the read-back action's expectations show whether a record exists.
    count_when_stored: int = 0
    count_when_absent: int = 0
    status_when_absent: int = 0  # the HTTP status for a nonexistent record, if it looks like a rejected session
    public: bool = False  # whether a guest's record is visible without the guest's cookies
    # Where the {id} occurs in the response: for a stored record, and for one that was never written.
    baseline_positions: tuple[duplicates.PositionCounts, duplicates.PositionCounts] = ({}, {})
    reference_session: Session = field(default_factory=dict)  # of the record used for calibration; empty before that
    absence_proves_removal: bool = True  # whether a record that is not found is gone, although its deletion has failed

    @property
    def visibility_timeout_s(self) -> float:
        """The number of seconds within which a confirmed record must become visible."""
        return max(VISIBILITY_TIMEOUT_S, float(sum(step["wait_s"] for step in self.write.read)))

    @property
    def detects_duplicates(self) -> bool:
        """Whether the read-back action can detect a duplicated record.

        A lookup by a server-assigned key cannot, because the duplicate has a different key.
        """
        return self.count_when_stored > self.count_when_absent and self.kept_names.isdisjoint(
            script.used_placeholders(self.write.read)
        )

    @property
    def reads_from_list(self) -> bool:
        """Whether the read-back action fetches a list and searches it, rather than requesting one specific record."""
        requests = [{**step, "expect": {}, "keep": dict.fromkeys(step["keep"])} for step in self.write.read]
        return script.used_placeholders(requests).isdisjoint({"id", *self.kept_names})

    def key_of(self, session: Session) -> str:
        """Return a string that identifies a record by its read-back URL and its server-assigned key.

        Return "" if reading back does not depend on such a key alone, for example because it also checks the {id}.
        """
        if not self._key_placeholders:
            return ""
        urls = [step["target"] for step in self.write.read]
        return repr([urls, [session["values"].get(name) for name in self._key_placeholders]])

    def needs_separate_sessions(self, sessions: Sequence[Session]) -> bool:
        """Return whether these records are private to different sessions, so that one customer cannot read them all."""
        return not self.public and len({repr({**session, "values": None}) for session in sessions}) > 1

    @cached_property
    def _key_placeholders(self) -> list[str]:
        """The names of the server-assigned values by which a record is read back, or [] if its {id} identifies it."""
        used = script.used_placeholders(self.write.read)
        if self.count_when_stored > self.count_when_absent or "id" in used:
            return []
        return sorted(self.kept_names & used)

    @cached_property
    def kept_names(self) -> set[str]:
        """The names of the values that the script extracts from responses, except for those of its sign-in."""
        names: set[str] = set()
        for step in self.source_script.steps:
            if step["writes"] or not step["signs_in"]:
                names.update(step["keep"])
        return names

    def calibrated(self, reference: Session, before_write: Session | None = None) -> Self:
        """Read one stored record and one nonexistent record, and return a copy that uses both responses as baselines.

        `reference` is the session of a write that was just confirmed. If an earlier write of the script has the same
        {id}, `before_write` is the session of an attempt that stopped before this write. Raises Unknown if the two
        responses cannot be distinguished.
        """
        unused_values = {
            name: _nonexistent_key_like(value) if name in self.kept_names else value
            for name, value in reference["values"].items()
        }
        unused_id = self.customer.shared.generate_id()
        if before_write:
            unwritten = {**before_write, "values": unused_values | before_write["values"]}
        else:
            unwritten = {**reference, "values": unused_values | {"id": unused_id}}
        when_absent = self._read_records([unwritten], with_positions=True)[0]
        when_stored = self._wait_until_visible(reference, when_absent)
        records = replace(
            self,
            count_when_stored=when_stored.count,
            count_when_absent=when_absent.count,
            status_when_absent=when_absent.status if when_absent.signed_out else 0,
            baseline_positions=(when_stored.places, when_absent.places),
            reference_session=reference,
        )
        if "cookies" not in reference or any(step["signs_in"] for step in self.source_script.steps):
            return records
        without_cookies = self._run_steps(self.write.read, [{"values": reference["values"]}])[0]
        return replace(records, public=without_cookies.step < 0 and without_cookies.count == when_stored.count)

    def _wait_until_visible(self, session: Session, when_absent: ActionResult) -> ActionResult:
        """Poll a confirmed record until the result differs from that for a nonexistent one.

        Raises Unknown on timeout.
        """

        def complaints(result: ActionResult) -> list[str]:
            if result.step >= 0:
                return [self._describe_failed_read(result)]
            if when_absent.step < 0 and result.count <= when_absent.count:
                read_action = self.write.read[-1]["sentence"]
                return [f'the response to "{read_action}" does not distinguish it from a record that was never written']
            return []

        is_shown: ComplaintMatcher[ActionResult] = without_complaints("the written record", complaints)
        reason = "A record that the website has just confirmed cannot be read back, although no fault was injected"
        try:
            return eventually(
                lambda _: self._read_records([session], with_positions=True)[0],
                is_shown,
                self.visibility_timeout_s,
                reason,
            )
        except Broken as broken:
            raise Unknown(explanation_of(broken)) from broken  # it may be the profile that is wrong

    def count_copies(self, sessions: Sequence[Session]) -> Iterator[tuple[int, bool]]:
        """Read back each session's record, and yield (number of copies from 0 to 2, whether its content is right).

        Raises Unknown if the website gives no usable response for a record, even after retries.
        """
        results = self._read_with_retries(sessions)
        for result in results:
            self._require_conclusive(result)
        if self.count_when_stored <= self.count_when_absent:
            for result in results:
                yield int(result.step < 0), True
            return
        expects_single_match = duplicates.fails_on_duplicate(self.write.read, self.kept_names)
        reference_now: duplicates.PositionCounts = {}
        if any(result.count > self.count_when_stored for result in results):
            reference_now = self._read_records([self.reference_session], with_positions=True)[0].places
        for result in results:
            passed = result.step < 0
            count = 1 if result.count > self.count_when_absent else 0
            may_be_duplicate = result.count > self.count_when_stored and not (expects_single_match and passed)
            if may_be_duplicate and duplicates.is_duplicated(result.places, *self.baseline_positions, reference_now):
                count += 1
            yield count, passed

    def _read_with_retries(self, sessions: Sequence[Session]) -> list[ActionResult]:
        """Read each session's record, and read it again if the result is inconclusive or suggests a duplicate."""
        results = self._read_records(sessions)
        if _all_timed_out(results):
            return results
        pending = [
            index
            for index, result in enumerate(results)
            if self._is_inconclusive(result) or result.count > self.count_when_stored
        ]
        for _ in range(_MAX_RETRIES):
            retried = self._read_records([sessions[index] for index in pending], with_positions=True)
            for index, result in zip(pending, retried, strict=True):
                results[index] = result
            pending = [index for index in pending if self._is_inconclusive(results[index])]
            if len(pending) in (0, len(retried)):
                break
        return results

    def _require_conclusive(self, result: ActionResult) -> None:
        """Raise Unknown if the result of a read does not show whether the record exists."""
        if self._is_inconclusive(result):
            raise Unknown(f"the written records could not be read: {self._describe_failed_read(result)}")

    def is_visible_with_id(self, session: Session) -> bool:
        """Return whether the website still shows this session's record with the {id} that holdfast gave it.

        This needs no calibration: it compares with a read for an unused {id}. Raises Unknown if the read fails.
        """
        unwritten = {**session, "values": session["values"] | {"id": self.customer.shared.generate_id()}}
        result, control = self._read_records([session, unwritten])
        self._require_conclusive(result)
        if self._is_inconclusive(control):
            return False
        return result.count > control.count or (result.step < 0 and control.step >= 0)

    def remove(
        self, writes: Sequence[Mapping[str, Any]], leftover_counter: LeftoverCounter | None = None, skipped: int = 0
    ) -> int:
        """Delete the records of these writes. Return how many may remain because the response with their key was lost.

        `leftover_counter` is set to the records that remain, plus the `skipped` ones that the caller has chosen not
        to delete. Raises Unknown if a deletion fails.
        """
        needed_names = sorted(script.used_placeholders(self.write.undo))
        without_key = 0
        if {"id", "prefix"}.isdisjoint(needed_names):
            writes, without_key = self._recover_keys(writes, needed_names)
        failures = self._remove_groups(self._group_by_removal(writes, needed_names))
        remaining = list(chain.from_iterable(failure.writes for failure in failures))
        if leftover_counter:
            confirmed, unknown = count_outcomes(remaining)
            leftover_counter.set_remaining(confirmed, unknown + skipped + without_key)
        if failures:
            headline = deletion_failure_headline(remaining, self.customer.shared.prefix)
            raise Unknown(_explain_failure(headline, failures[0].result, self.write.undo))
        return without_key

    def _group_by_removal(self, writes: Sequence[Mapping[str, Any]], needed_names: Sequence[str]) -> list[_Writes]:
        """Group the writes that one and the same request removes, so that it is sent only once."""
        # Delete an unconfirmed write only by a value that it has produced. Any other may identify a real user's record.
        deletes_by_written_value = not {"id", "prefix", *self.kept_names}.isdisjoint(needed_names)
        groups: dict[str, _Writes] = {}
        for write in writes:
            if write["outcome"] == "ok" or (write["outcome"] == "info" and deletes_by_written_value):
                session = write["session"]
                cookies = None if "prefix" in needed_names else session.get("cookies")
                values = [session["values"].get(name) for name in needed_names]
                groups.setdefault(repr([cookies, values]), []).append(write)
        return list(groups.values())

    def _remove_groups(self, groups: list[_Writes]) -> list[_FailedRemoval]:
        """Delete each group of records, retrying while the number of failures falls.

        Return the last round's failures.
        """
        undo = self.write.undo
        results: list[ActionResult] = []
        failures: list[_FailedRemoval] = []
        # Retries go one at a time, because a website may reject concurrent changes to one list.
        for concurrency in [_DELETE_CONCURRENCY] + [1] * _MAX_RETRIES:
            sessions = [group[0]["session"] for group in groups]
            still_hangs = _all_timed_out(results) and got_no_response(self._run_steps(undo, sessions[:1], 1)[0])
            if not still_hangs:
                results = self._run_steps(_mark_shared_pages(undo) if concurrency > 1 else undo, sessions, concurrency)
            failures = []
            for group, result in zip(groups, results, strict=True):
                if self._may_remain(group, result):
                    failures.append(_FailedRemoval(group, result))
            if self.write.read and self.absence_proves_removal and not _all_timed_out(results):
                with contextlib.suppress(Unknown):
                    failures = self._still_stored(failures)
            if concurrency == 1 and len(failures) in (0, len(groups)):
                break
            groups = [failure.writes for failure in failures]
        return failures

    def _still_stored(self, failures: Sequence[_FailedRemoval]) -> list[_FailedRemoval]:
        """Return the failed deletions whose records are still visible. The other records may never have been stored."""
        sessions: list[Session] = []
        for failure in failures:
            sessions.extend(write["session"] for write in failure.writes)
        counts = iter([count for count, _ in self.count_copies(sessions)])
        return [failure for failure in failures if sum(islice(counts, len(failure.writes)))]

    def _recover_keys(self, writes: Sequence[Mapping[str, Any]], needed_names: Sequence[str]) -> tuple[_Writes, int]:
        """Look up the keys needed to delete the writes whose responses were lost, by reading their records back.

        Return the writes to clean up, and the number of records that may remain because no key was found.
        """
        resolved = [write for write in writes if write["outcome"] != "info"]
        unconfirmed = [write for write in writes if write["outcome"] == "info"]
        results: Sequence[ActionResult | None] = [None] * len(unconfirmed)
        if self._can_look_up_keys(needed_names):
            results = self._run_steps(self.write.read, [write["session"] for write in unconfirmed])
        key_names = self.kept_names.intersection(needed_names)
        remaining = 0
        for write, result in zip(unconfirmed, results, strict=True):
            values = dict(write["session"]["values"])
            if result and result.step < 0 and result.count:
                values.update(result.values)
            if key_names and key_names <= values.keys():
                resolved.append({**write, "session": {**write["session"], "values": values}})
            elif result is None or result.step < 0 or self._is_inconclusive(result):
                remaining += 1
        if remaining:
            attach_caveat(
                f'Up to {counted(remaining, "record")} of "{self.write.phrase}" could not be deleted, because no '
                f"response with a key arrived. The {{id}} begins with {self.customer.shared.prefix}."
            )
        return resolved, remaining

    def _can_look_up_keys(self, needed_names: Sequence[str]) -> bool:
        """Return whether a record can still be deleted after the response to its write was lost.

        For that, the read-back action must find it by the {id} that holdfast generated, and must not take the values
        for the delete request (`needed_names`, such as an order number) from another record.
        """
        if not self.write.read or self.kept_names & script.used_placeholders(self.write.read):
            return False
        if self.reads_from_list:
            # A selector without {id}, such as $[0].id, could pick any record in the list.
            for step in self.write.read:
                for name, selector in step["keep"].items():
                    if name in needed_names and {"id", "uuid"}.isdisjoint(placeholders(selector)):
                        return False
        return True

    def _may_remain(self, writes: Sequence[Mapping[str, Any]], result: ActionResult) -> bool:
        """Return whether the records of these writes may still exist, given the result of their delete request."""
        if result.step < 0:
            return False
        any_confirmed = any(write["outcome"] == "ok" for write in writes)
        if result.status in _NOT_FOUND_STATUSES:  # a wrong path gets this status too, so let the read-back action check
            return any_confirmed and (bool(self.write.read) or not self.absence_proves_removal)
        key_not_found = result.no_value or (result.step < len(self.write.undo) - 1 and 200 <= result.status < 300)
        # An unconfirmed write without a key either lost its response or was never stored.
        return not key_not_found or any_confirmed

    def _is_inconclusive(self, result: ActionResult) -> bool:
        """Return whether a read leaves open if the record exists: no response, 429, 5xx, or a rejected session."""
        if result.no_value or (result.status and result.status == self.status_when_absent):
            return False
        return result.signed_out or result.status in (0, TOO_MANY_REQUESTS) or result.status >= 500

    def _describe_failed_read(self, result: ActionResult) -> str:
        """Describe on one line why the read-back action has failed."""
        entries = _explain_failure("", result, self.write.read).entries()
        return "; ".join(" ".join(str(entry).split()) for entry in entries)

    def _read_records(self, sessions: Sequence[Session], *, with_positions: bool = False) -> list[ActionResult]:
        """Run the read-back action for each session's record. `with_positions` also reports where its {id} occurs.

        To save requests, a list is first fetched in one session. Only records missing from it are read individually.
        """
        results: dict[int, ActionResult] = {}
        if self.reads_from_list and len(sessions) > 1 and "cookies" in sessions[-1] and not self.public:
            first_read = self._run_steps(self.write.read, sessions[-1:])[0]
            if not self._is_inconclusive(first_read):
                as_one_customer = [_with_cookies_from(first_read, session) for session in sessions]
                for index, result in enumerate(self._run_steps(self.write.read, as_one_customer)):
                    if result.step < 0 and result.count == self.count_when_stored:
                        results[index] = result
        pending = [index for index in range(len(sessions)) if index not in results]
        individual_results = self._read_individually(
            [sessions[index] for index in pending], with_positions=with_positions
        )
        results.update(zip(pending, individual_results, strict=True))
        return [results[index] for index in range(len(sessions))]

    def _read_individually(self, sessions: Sequence[Session], *, with_positions: bool) -> list[ActionResult]:
        """Read each record back with its own request, using the cookies that wrote it if it is private.

        The first read in a session is discarded, because a flash message such as "Order saved" could make a lost record
        look stored. With `with_positions`, each result also says where the record's {id} occurs in the response.
        """
        steps = [{**step, "closely": with_positions} for step in self.write.read]
        if self.public or not any("cookies" in session for session in sessions):
            sessions = [{"values": session["values"]} for session in sessions]
            self._run_steps(self.write.read, sessions[:1])
            return self._run_steps(steps, sessions)
        first_reads = self._run_steps(self.write.read, sessions)
        if _all_timed_out(first_reads):
            return first_reads
        continued = [_with_cookies_from(result, session) for session, result in zip(sessions, first_reads, strict=True)]
        return self._run_steps(steps, continued)

    def _run_steps(
        self, steps: Sequence[Step], sessions: Sequence[Session], delete_concurrency: int = 0
    ) -> list[ActionResult]:
        """Run the steps once in each session. They are treated as reads unless `delete_concurrency` is given."""
        read_only = not delete_concurrency
        if read_only:
            steps = [{**step, "wait_s": 0} for step in steps]
        payload = self.customer.build_payload(steps)
        # What an earlier step of the scenario has kept under the same names belongs to another record.
        values = {name: value for name, value in payload["session"]["values"].items() if name not in self.kept_names}
        payload["session"]["values"] = values
        if sign_in := self.write.sign_in or self.source_script.sign_in:
            payload["sign_in"] = [{**step, "id": ""} for step in sign_in]
        payload["secrets"] |= self.customer.build_payload(payload["sign_in"])["secrets"]
        return self.customer.run_in_sessions(
            payload, sessions, delete_concurrency or _READ_CONCURRENCY, read_only=read_only
        )


def _with_cookies_from(result: ActionResult, session: Session) -> Session:
    """Return a copy of the session with the cookies and headers of the result."""
    return {**session, "cookies": result.cookies, "headers": result.headers}


def count_possibly_stored(writes: Iterable[Mapping[str, Any]]) -> int:
    """Return how many of these writes may have been stored: all that have not definitely failed."""
    return sum(write["outcome"] != "fail" for write in writes)


def count_outcomes(writes: Iterable[Mapping[str, Any]]) -> tuple[int, int]:
    """Return how many of these writes were confirmed, and how many have an unknown outcome.

    A write that was never sent, or got a 4xx status, is neither. After a timeout or a 5xx status it may be stored.
    """
    outcomes = [write["outcome"] for write in writes]
    return outcomes.count("ok"), outcomes.count("info")


def deletion_failure_headline(writes: Iterable[Mapping[str, Any]], prefix: str) -> str:
    """Return the first line of the error for writes whose records could not be deleted."""
    confirmed, unknown = count_outcomes(writes)
    if not confirmed:
        records = counted(unknown, "record")
        return f"up to {records} of unconfirmed writes could not be deleted; their names begin with {prefix}"
    records = counted(confirmed, "written record")
    writes_are = "write is" if unknown == 1 else "writes are"
    uncertainty = f". Whether {unknown} more {writes_are} stored is unknown" if unknown else ""
    return f"{records} could not be deleted; their names begin with {prefix}{uncertainty}"


def _mark_shared_pages(undo: Sequence[Step]) -> list[Step]:
    """Return the delete steps with their leading GET requests marked `shared`, to be fetched once for all records.

    Pages are not shared if the record to delete is picked from them by position, rather than by its {id}.
    """
    pages = list(takewhile(lambda step: step["method"] == "GET" and not step["wait_s"], undo[:-1]))
    keeps = [step["keep"] for step in pages]
    by_id = "id" in script.used_placeholders(undo[len(pages) :]) or not {"id", "uuid"}.isdisjoint(placeholders(keeps))
    selectors = chain.from_iterable(keep.values() for keep in keeps)
    by_position = any(not (selector["field"] or selector["cookie"] or selector["header"]) for selector in selectors)
    can_share = by_id or not by_position
    return [{**step, "shared": index < len(pages) and can_share} for index, step in enumerate(undo)]


def _all_timed_out(results: Sequence[ActionResult]) -> bool:
    """Return whether several requests were sent and none got a response, so that a retry would only time out again.

    A single request proves nothing, because it may have reached a terminating pod.
    """
    return len(results) > 1 and all(map(got_no_response, results))


def _explain_failure(headline: str, result: ActionResult, steps: Sequence[Step]) -> Explanation:
    """Explain why the steps that read or remove a record have not worked."""
    if result.no_value:
        return Explanation(
            headline, details=[Detail("", f"no response has provided a value for {{{result.no_value}}}")]
        )
    if result.step < 0:
        return Explanation(headline, details=[Detail("", "the website requires a sign-in")])
    return explain_wrong_answer(headline, result, steps)


def _nonexistent_key_like(value: Any) -> Any:
    """Return a value in the same format as the given key that is very unlikely to identify any record."""
    if not isinstance(value, str):
        return _UNUSED_NUMBER
    if value.isdecimal():
        return str(_UNUSED_NUMBER)
    if re.search(r"[0-8]", value):
        return re.sub(r"\d", "9", value)
    return value[::-1]
