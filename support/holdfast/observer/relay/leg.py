"""The part of a probe run that one observer executes, and the period that its results cover."""

from __future__ import annotations

import json
from collections import deque
from dataclasses import dataclass, field
from math import inf
from typing import Any

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.observer.joint_run import JournalEvent, shift_times
from holdfast.observer.private import FetchedFacts
from holdfast.observer.run import AgentConnection

CALL_TIMEOUT_S = 3.0  # a lost node never responds, and every call is repeated anyway
_KEPT_BYTES = 2**20  # of the journal, on the observer's disk
_BACKLOG_BYTES = 500_000  # after a chunk of this size, more is probably waiting
_MAX_UNANSWERED = 20_000  # several minutes of requests: longer than Kubernetes needs to notice a lost node

AttemptKey = tuple[str, int]  # probe and sequence number


@dataclass(eq=False, slots=True)
class Leg:
    """One observer's run. Times are on the clock of the relay's first observer, unless stated otherwise."""

    name: str
    agent: AgentConnection
    private: FetchedFacts | None
    shift: float = 0.0  # seconds to add to the times in its journal
    next_seq: int = 0  # higher than the number of every attempt that was read
    bytes_read: int = 0
    heard_at: float = field(default_factory=SYSTEM_CLOCK.now)  # on the runner's clock
    caught_up_at: float = -inf  # on the runner's clock; the journal has been read up to then
    gone_at: float = inf  # on the runner's clock; from then on it has certainly sent nothing
    pending_commands: dict[str, dict[str, Any]] = field(default_factory=dict)  # action -> body

    stop_reason: str = ""  # empty while it carries the traffic, and after a normal end
    is_closed: bool = False  # whether nothing more will be read from it
    is_lost: bool = False  # whether it was closed before its last results were read

    first_start: float = inf
    last_start: float = -inf
    _open: dict[AttemptKey, float] = field(default_factory=dict)  # the start of each attempt in flight
    _unanswered: deque[tuple[AttemptKey, float]] = field(default_factory=lambda: deque(maxlen=_MAX_UNANSWERED))
    _doubted_from: float = inf
    _first_set_aside: float = inf
    _discarded_bytes: int = 0

    def fetch(self) -> tuple[bytes, list[JournalEvent]]:
        """Fetch the next lines and their sessions. Return them as read and parsed. Raises `ObserverError`."""
        asked_at = SYSTEM_CLOCK.now()
        chunk = self.agent.lines(self.name, self.bytes_read, CALL_TIMEOUT_S)
        if self.private and b'"facts"' in chunk:
            self.private.fetch(CALL_TIMEOUT_S)
        self.bytes_read += len(chunk)
        self.heard_at = SYSTEM_CLOCK.now()
        if len(chunk) < _BACKLOG_BYTES:
            self.caught_up_at = asked_at
        if self.bytes_read - self._discarded_bytes > _KEPT_BYTES:
            self._discarded_bytes = self.bytes_read
            self.pending_commands["discard"] = {"before": self.bytes_read}
        return chunk, [shift_times(json.loads(line), self.shift) for line in chunk.splitlines()]

    def command(self, action: str, body: dict[str, Any]) -> dict[str, Any]:
        """Send a command, such as "stop", to this observer's run. Raises `ObserverError`."""
        return self.agent.call("POST", f"runs/{self.name}/{action}", body, CALL_TIMEOUT_S)

    def track(self, event: JournalEvent) -> list[AttemptKey]:
        """Note the start or end of an attempt. Return the attempts that prove nothing; see `doubt`."""
        key = (event["probe"], event["seq"])
        if event["event"] == "intent":
            self._open[key] = self.last_start = event["start"]
            self.first_start = min(self.first_start, event["start"])
            self.next_seq = max(self.next_seq, event["seq"] + 1)
            return []
        start = self._open.pop(key, inf)
        if event["event"] != "outcome":
            return []
        if event.get("status") or event["outcome"] in ("ok", "uncopied"):
            while self._unanswered and self._unanswered[0][1] < start:  # the route has worked after them
                self._unanswered.popleft()
        elif start >= self._doubted_from:
            self._first_set_aside = min(self._first_set_aside, start)
            return [key]
        else:
            self._unanswered.append((key, start))
        return []

    def doubt(self, since: float) -> list[AttemptKey]:
        """Blame this leg's own route for the requests that started at `since` or later and get no response.

        Return those that have failed already, unless a later request got a response.
        """
        self._doubted_from = since
        doubted = {key: start for key, start in self._unanswered if start >= since}
        self._unanswered.clear()
        self._first_set_aside = min([self._first_set_aside, *doubted.values()])
        return list(doubted)

    @property
    def open_attempts(self) -> list[AttemptKey]:
        """The attempts whose outcome has not been read."""
        return list(self._open)

    @property
    def known_until(self) -> float:
        """The time up to which the outcome of every attempt is known and counts."""
        return min(self.last_start, self._first_set_aside, *self._open.values())
