"""Starts the change once every scenario of a watch is measuring, and tells them when it has ended.

The `Coordinator` lives in the caller's process, which alone has the caller's terminal, input and signals. Each
scenario's worker reaches it through a `CoordinatedChange`.
"""

from __future__ import annotations

import contextlib
import os
import socket
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import partial
from multiprocessing.connection import Client, Connection
from typing import Any

from holdfast.base.errors import ExitCode, Refusal, Unknown
from holdfast.base.limits import scale_timeout
from holdfast.base.terminal import format_elapsed, write
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.facts.command_secrets import secrets_in_arguments
from holdfast.profiles.watch import WatchLimits
from holdfast.watch.command import TeamCommand

ADDRESS_VARIABLE = "HOLDFAST_WATCH"
_DATA_NOT_READ = "The existing data could not be read, so the change was not started."
_POLL_INTERVAL_S = 0.25
_CONNECT_TIMEOUT_S = 60.0  # after the first scenario, for the others; they all start together


@dataclass(frozen=True, slots=True)
class WatchSettings:
    """What the scenarios must know of the command line."""

    title: str
    limits: Mapping[str, WatchLimits]  # by profile
    secrets: set[str] = field(repr=False)
    has_period: bool = False  # whether the user has said how long the change takes


class Coordinator:
    """Runs `command` once, when all scenarios are ready. It lets them measure for at least `seconds`.

    A scenario about existing data has no traffic. It reads before the others start theirs, and after they have left.
    """

    def __init__(
        self,
        command: TeamCommand | None,
        seconds: float,
        limits: Mapping[str, WatchLimits],
        traffic_count: int,
        say: Callable[[str], object],
        data_count: int = 0,
    ) -> None:
        self.command = command
        self.was_interrupted = False
        self._seconds = seconds
        self._say = say
        self._period: Deadline | None = None  # None until the change has begun
        self._why_not_begun = "Another scenario could not measure its traffic, so the change was not started."
        self._starting = threading.RLock()
        self._data_count = data_count
        self._data_read = threading.Barrier(traffic_count + data_count)
        self._warmed_up = threading.Barrier(traffic_count)
        self._marked = threading.Barrier(traffic_count, action=self._begin)
        self._measured = threading.Barrier(traffic_count)
        self._departed: list[Connection] = []
        self._records_remain = threading.Event()
        if command:
            title = f'the command "{command.spec.name}"'
            self._settings = WatchSettings(title, limits, secrets_in_arguments(command.spec.arguments), seconds > 0)
        else:
            self._settings = WatchSettings("the watched period", limits, set(), has_period=True)

    @contextlib.contextmanager
    def serving(self) -> Iterator[str]:
        """Answer the scenarios during the block. Yield the address, a socket in a private folder."""
        with tempfile.TemporaryDirectory(prefix="holdfast-") as folder, socket.socket(socket.AF_UNIX) as server:
            address = os.path.join(folder, "watch")
            server.bind(address)
            server.listen()
            threading.Thread(target=self._accept, args=(server,), name="coordinator", daemon=True).start()
            try:
                yield address
            finally:
                self._cancel()

    def interrupt(self, signal_number: int) -> bool:
        """Pass a signal on to the command. Return whether the scenarios should still reach their verdicts."""
        with self._starting:
            is_first = not self.was_interrupted
            self.was_interrupted = True
        if self.command:
            self.command.pass_on(signal_number)
        return is_first and self._period is not None

    def _accept(self, server: socket.socket) -> None:
        try:
            for _ in range(self._data_read.parties):
                client, _ = server.accept()
                threading.Thread(target=self._serve, args=(Connection(client.detach()),), daemon=True).start()
                server.settimeout(scale_timeout(_CONNECT_TIMEOUT_S))
        except OSError:
            self._why_not_begun = "Not every scenario of this watch has begun, so the change was not started."
            self._cancel()

    def _serve(self, connection: Connection) -> None:
        """Answer one scenario. If it leaves before the change has begun, the change never begins."""
        answers: Mapping[str, Callable[[], object]] = {
            "settings": lambda: self._settings,
            "data read": self._await_first_reading,
            "warmed up": self._await_warm_ups,
            "marked": self._await_begin,
            "has ended": self._has_ended,
            "was interrupted": lambda: self.was_interrupted,
            "measured": self._await_measurements,
            "transcript": self._transcript,
            "has left records": self._records_remain.set,
            "do records remain": self._records_remain.is_set,
            "has traffic left": lambda: len(self._departed) >= self._marked.parties,
            "why not begun": lambda: self._why_not_begun if self._period is None else "",
        }
        try:
            with connection, contextlib.suppress(EOFError, OSError):
                while True:
                    connection.send(answers[connection.recv()]())
        finally:
            self._departed.append(connection)
            self._cancel()

    def _cancel(self) -> None:
        self._data_read.abort()
        self._warmed_up.abort()
        self._marked.abort()
        self._measured.abort()

    def _await_first_reading(self) -> str:
        """Wait until all existing data has been read. Return why that will not happen, or an empty string."""
        try:
            if self._data_count:
                self._data_read.wait()
        except threading.BrokenBarrierError:
            has_given_up = bool(self._departed)  # until now, only a reading can fail
            return _DATA_NOT_READ if has_given_up else self._why_not_begun
        return ""

    def _await_warm_ups(self) -> str:
        """Wait until all traffic has warmed up. Return why that will not happen, or an empty string."""
        try:
            self._warmed_up.wait()
        except threading.BrokenBarrierError:
            return self._why_not_begun
        return ""

    def _await_begin(self) -> str:
        """Wait until the change has begun. Return why it will not, or an empty string."""
        with contextlib.suppress(threading.BrokenBarrierError):
            self._marked.wait()
        return self._why_not_begun if self._period is None else ""

    def _await_measurements(self) -> None:
        with contextlib.suppress(threading.BrokenBarrierError):
            self._measured.wait()

    def _begin(self) -> None:
        with self._starting:
            if self.was_interrupted:
                self._why_not_begun = "holdfast was interrupted, so the change was not started."
                return
            if self.command is None:
                self._say(f"Measuring for {format_elapsed(self._seconds)}. Make your change now.")
            else:
                self._say(f"Measuring. Running {self._settings.title}, which holdfast can neither stop nor revert.")
                try:
                    self.command.start(partial(write, sys.stdout), partial(write, sys.stderr))
                except Refusal as refusal:
                    self._why_not_begun = str(refusal)
                    return
            self._period = Deadline(self._seconds)

    def _has_ended(self) -> bool:
        if self.command and not self.command.ended.is_set():
            return False
        return self.was_interrupted or (self._period is not None and self._period.over)

    def _transcript(self) -> str:
        with self._starting:  # one at a time, because it rewrites the command's record
            return self.command.transcript() if self.command else ""


class CoordinatedChange:
    """The change of a watch, as one scenario sees it. `require_not_stopped` raises Refusal if the run must stop."""

    def __init__(self, address: str, require_not_stopped: Callable[[], None]) -> None:
        self._require_not_stopped = require_not_stopped
        self._connection = Client(address)
        self.settings: WatchSettings = self._ask("settings")
        self.title = self.settings.title

    def close(self) -> None:
        """Leave the watch."""
        self._connection.close()

    def await_first_reading(self) -> None:
        """Wait until all existing data has been read. Raise Refusal if a scenario has given up."""
        self._await_all_scenarios("data read")

    def report_left_records(self) -> None:
        """Tell the scenarios about existing data that this one has not removed all of its test data."""
        self._ask("has left records")

    def do_records_remain(self) -> bool:
        """Return whether a scenario has reported test data that it has not removed."""
        return bool(self._ask("do records remain"))

    def await_end_of_clean_ups(self) -> None:
        """Wait until the change is over and all traffic has cleaned up. Raise Refusal if the change never began."""
        while not self._ask("has traffic left"):
            self._require_not_stopped()
            SYSTEM_CLOCK.sleep(_POLL_INTERVAL_S)
        self._await_all_scenarios("why not begun")
        self.await_end()

    def await_other_traffic(self) -> None:
        """Wait until every scenario's traffic has warmed up. Raise Refusal if one has given up."""
        self._await_all_scenarios("warmed up")

    def begin(self) -> None:
        """Wait until every scenario has marked the start and the change has begun. Raise Refusal if it will not."""
        self._require_not_stopped()
        self._await_all_scenarios("marked")

    def await_end(self) -> None:
        """Wait until the command has exited and the watched period is over. Raise Refusal if the run is stopped."""
        while not self._ask("has ended"):
            self._require_not_stopped()
            SYSTEM_CLOCK.sleep(_POLL_INTERVAL_S)

    def is_interrupted(self) -> bool:
        """Return whether the caller has received a signal. Raise Refusal if the run is stopped."""
        self._require_not_stopped()
        return bool(self._ask("was interrupted"))

    def transcript(self) -> str:
        """Return the command and its output without secrets, or an empty string if they are not available."""
        try:
            return str(self._ask("transcript"))
        except Unknown:
            return ""

    def await_end_of_all_traffic(self) -> None:
        """Wait until no scenario measures any more, because the load of a read-back would show in its figures."""
        self._ask("measured")

    def _await_all_scenarios(self, stage: str) -> None:
        if reason := self._ask(stage):
            raise Refusal(reason, "", ExitCode.COMMAND_NOT_RUN)

    def _ask(self, question: str) -> Any:
        try:
            self._connection.send(question)
            return self._connection.recv()
        except (EOFError, OSError) as error:
            raise Unknown("The process of `holdfast watch` has ended. It has not stopped the change.") from error
        except KeyboardInterrupt:
            self.close()  # the next question would get this one's answer
            raise
