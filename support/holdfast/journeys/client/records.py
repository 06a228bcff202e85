"""Reads back and removes what a client has written.

A read-back command often fails in the same way for a missing record as for a service that is down. So a record is
missing only if its read looks like that of an id that was never written, several times, and each time between two
successful reads of a control record.
"""

from __future__ import annotations

import string
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.base.english import counted
from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.journeys.client.commands import ClientCommands
from holdfast.journeys.records import VISIBILITY_TIMEOUT_S
from holdfast.observer.commands.launcher import CommandResult

PATIENCE_S = 20.0  # how long a read-back or a removal is retried without any progress
_MISSES_FOR_A_LOSS = 3
_RETRY_S = 0.5
_STATUS_DIGITS = 3  # a longer number in a message is a time or an id, and differs from run to run


@dataclass(frozen=True, slots=True)
class Answers:
    """How the read-back command responds while the service is healthy."""

    prints_id: bool  # for a record that exists
    missing_exit_code: int | None
    missing_words: Collection[str]

    def is_found(self, result: CommandResult) -> bool:
        """Return whether this is the response for a record that exists."""
        return result.ok and (result.printed_id or not self.prints_id)

    def is_missing(self, result: CommandResult) -> bool:
        """Return whether this is the response for an id that was never written."""
        if self.is_found(result) or result.exit_code != self.missing_exit_code:
            return False
        words = _words_in(result)
        if result.ok and not self.missing_words:  # as from redis-cli, which also exits with 0 after an error reply
            return not words
        return words.issuperset(self.missing_words)


def _words_in(result: CommandResult) -> set[str]:
    words = {word.strip(string.punctuation) for word in result.output.split()} - {""}
    return {word for word in words if len(word) <= _STATUS_DIGITS or not any(map(str.isdigit, word))}


@dataclass(slots=True)
class ClientRecords:
    """The records of one client in one scenario."""

    commands: ClientCommands
    answers: Answers | None = None  # None without `confirmed_by`, and before `calibrate`
    last_error: str = ""  # of the latest command that has failed
    _found: set[str] = field(default_factory=set)
    _misses: Counter[str] = field(default_factory=Counter)
    _read_unconfirmed: set[str] = field(default_factory=set)
    _removed: set[str] = field(default_factory=set)
    _control_id: str = ""

    # Before the traffic.

    def calibrate(self, record_id: str) -> None:
        """Try the read-back and the removal on this confirmed write. Raise Unknown if either does not do its job."""
        client = self.commands.client
        if client.confirmed_by:
            self.answers = self._learn_answers(record_id)
        if not client.undone_by:
            return
        removal = self.commands.run(client.undone_by, record_id)
        if not removal.ok:
            raise self._unusable("undone_by", f"fails before any fault is injected: {removal.error}", "Correct it.")
        if (answers := self.answers) and answers.is_found(self._read_until(record_id, answers.is_missing)):
            remedy = "Make it remove the record with the id that it is given."
            raise self._unusable("undone_by", "exits with 0, but `confirmed_by` still finds the record", remedy)
        self._removed.add(record_id)

    def _learn_answers(self, record_id: str) -> Answers:
        first, second = self._read([self.commands.new_id(), self.commands.new_id()])
        missing_words = _words_in(first) & _words_in(second)
        remedy = "Make it exit with 0 and print the id if the record exists, and not otherwise."
        if first.ok and first.printed_id:
            raise self._unusable("confirmed_by", "succeeds for an id that was never written", remedy)

        def is_visible(result: CommandResult) -> bool:
            return result.ok and (result.printed_id or not first.ok)

        written = self._read_until(record_id, is_visible)
        if not is_visible(written):
            response = written.error or "it exits with 0 for any id, and does not print the id"
            raise self._unusable("confirmed_by", f"does not find what `run` has just written: {response}", remedy)
        if first.exit_code is None:
            raise self._unusable("confirmed_by", "hangs if a record is missing", remedy)
        return Answers(written.printed_id, first.exit_code, missing_words)

    def _unusable(self, key: str, problem: str, remedy: str) -> Unknown:
        return Unknown(Explanation(f"The command `{key}` of {self.commands.title} {problem}.", remedies=[remedy]))

    # Reading back.

    def find(self, writes: Mapping[str, bool]) -> set[str]:
        """Return the ids of the records that exist. `writes` says for each id whether its write was confirmed.

        Every other confirmed write is missing for now. Raise Unknown if that cannot be established.
        """
        assert self.answers
        pending = [record_id for record_id, confirmed in writes.items() if confirmed and record_id not in self._found]
        deadline = Deadline(PATIENCE_S)
        while pending:
            for batch in self._batches(pending):
                if self._check(batch):
                    deadline = Deadline(PATIENCE_S)
                elif deadline.over:
                    raise self._unreadable([record_id for record_id in pending if record_id not in self._found])
                else:
                    SYSTEM_CLOCK.sleep(_RETRY_S)
            pending = [
                record_id
                for record_id in pending
                if record_id not in self._found and self._misses[record_id] < _MISSES_FOR_A_LOSS
            ]
        unconfirmed = [record_id for record_id, confirmed in writes.items() if not confirmed]
        self._note_found([record_id for record_id in unconfirmed if record_id not in self._read_unconfirmed])
        self._read_unconfirmed.update(unconfirmed)
        return self._found & writes.keys()

    def _check(self, record_ids: Sequence[str]) -> bool:
        """Read these records, and return whether that has shown anything about any of them."""
        assert self.answers
        not_found = self._note_found(record_ids)
        progress = len(not_found) < len(record_ids)
        if not_found and self._is_service_readable():
            results = self._note_found(list(not_found))
            missing = [record_id for record_id, result in results.items() if self.answers.is_missing(result)]
            progress |= len(results) < len(not_found)
            if missing and self._is_service_readable():
                self._misses.update(missing)
                progress = True
        return progress

    def _note_found(self, record_ids: Sequence[str]) -> dict[str, CommandResult]:
        """Read these records once, and remember those that exist. Return the responses for the others."""
        assert self.answers
        others = {}
        for record_id, result in zip(record_ids, self._read(record_ids), strict=True):
            if self.answers.is_found(result):
                self._found.add(record_id)
            else:
                others[record_id] = result
                self.last_error = result.error or self.last_error
        return others

    def _is_service_readable(self) -> bool:
        """Return whether the control record can be read. It is written after the fault, which may have lost all."""
        assert self.answers
        if self._control_id and self._control_id not in self._removed:
            is_readable = not self._note_found([self._control_id])
        else:
            self._control_id, write = self.commands.write()
            result = self._read_until(self._control_id, self.answers.is_found) if write.ok else write
            is_readable = write.ok and self.answers.is_found(result)
            self.last_error = result.error or self.last_error
        if not is_readable:
            self._control_id = ""
        return is_readable

    def _unreadable(self, record_ids: Sequence[str]) -> Unknown:
        writes = counted(len(record_ids), "confirmed write")
        headline = f"{writes} of {self.commands.title} could not be read back, so none is known to be lost."
        remedy = f"When the service works again, check that the records exist, such as {record_ids[0]}."
        return Unknown(Explanation(headline, observations=[self.last_error or "no output"], remedies=[remedy]))

    # Removing.

    def remove(self, writes: Mapping[str, bool]) -> None:
        """Undo these writes, for as long as that makes progress. `writes` says for each whether it was confirmed."""
        deadline = Deadline(PATIENCE_S)
        while remaining := self.not_removed(writes):
            for batch in self._batches(list(remaining)):
                self._undo(batch)
                if self._removed.intersection(batch):
                    deadline = Deadline(PATIENCE_S)
                elif deadline.over:
                    return
            if not self.answers and not any(self.not_removed(writes).values()):
                return  # nothing could show whether the rest was ever stored
            if self.not_removed(writes):
                SYSTEM_CLOCK.sleep(_RETRY_S)

    def not_removed(self, writes: Mapping[str, bool]) -> dict[str, bool]:
        """Return those of these writes that may still be stored."""
        return {record_id: confirmed for record_id, confirmed in writes.items() if record_id not in self._removed}

    def _undo(self, record_ids: Sequence[str]) -> None:
        """Run the removal for these records. It may fail for one that is not there, which then counts as removed."""
        undo = self.commands.client.undone_by
        assert undo
        failed = []
        for record_id, result in zip(record_ids, self.commands.run_each(undo, record_ids), strict=True):
            if result.ok:
                self._removed.add(record_id)
            else:
                failed.append(record_id)
                self.last_error = result.error
        if failed and self.answers and self._is_service_readable():
            reads = zip(failed, self._read(failed), strict=True)
            missing = [record_id for record_id, result in reads if self.answers.is_missing(result)]
            if self._is_service_readable():
                self._removed.update(missing)

    def _read(self, record_ids: Sequence[str]) -> list[CommandResult]:
        assert self.commands.client.confirmed_by
        return self.commands.run_each(self.commands.client.confirmed_by, record_ids)

    def _read_until(self, record_id: str, is_expected: Callable[[CommandResult], bool]) -> CommandResult:
        """Read a record until the response is as expected, or it has had its time to show. Return the last one."""
        deadline = Deadline(VISIBILITY_TIMEOUT_S)
        while not is_expected(result := self._read([record_id])[0]) and not deadline.over:
            SYSTEM_CLOCK.sleep(_RETRY_S)
        return result

    def _batches(self, record_ids: Sequence[str]) -> Iterator[Sequence[str]]:
        size = self.commands.batch_size
        for start in range(0, len(record_ids), size):
            yield record_ids[start : start + size]
