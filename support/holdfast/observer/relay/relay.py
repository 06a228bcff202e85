"""Presents a series of observers as one, with one journal and one clock.

A thread for each observer copies its journal to a temporary file, from which the scenario reads when it needs a
verdict. Until then the results take no memory, and they outlive the observer.
"""

from __future__ import annotations

import contextlib
import json
import os
import secrets
import tempfile
import threading
import time
import weakref
from collections.abc import Mapping, Sequence
from math import ceil, inf
from typing import Any

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.observer.agent.runs import ABANDONED_MESSAGE, RESTART_MESSAGE
from holdfast.observer.clock import ClockReading
from holdfast.observer.joint_run import JournalEvent
from holdfast.observer.plan import MAX_PROBE_RUN_S, Spec
from holdfast.observer.private import FetchedFacts
from holdfast.observer.relay.leg import CALL_TIMEOUT_S, AttemptKey, Leg
from holdfast.observer.relay.plans import continuation_of
from holdfast.observer.run import AgentConnection, ObserverError
from holdfast.verdicts.unobserved import UnobservedPeriod

POLL_S = 0.5  # a sudden loss of the observer takes up to this much of its results with it
GIVE_UP_S = 20.0  # the wait for the last results of an observer that is no longer needed
_CLOCK_READING_S = 60.0  # two clocks drift apart by a few milliseconds in this time
_TERMINATION_S = 3.0  # a deleted pod may send for this long
_CHUNK_BYTES = 2**20


class Relay:
    """An `AgentConnection` for one run that has started on `agent`. It is thread-safe."""

    def __init__(self, name: str, agent: AgentConnection, private: FetchedFacts | None = None) -> None:
        """Prolong the run, and start to copy its journal. Raises `ObserverError`."""
        self.node = agent.node
        self.full_attempts = 0  # those that count towards the plan's limit: all but the fillers
        self.has_fillers = False
        self.needs_successor = False  # whether the current observer has restarted, and so forgotten the run
        self._legs = [Leg(name, agent, private)]
        self._clock, self._clock_read_at = agent.clock(), time.time()
        self._ends_at = float(self.current.command("prolong", {})["until"])
        self._settings: dict[str, dict[str, Any]] = {}  # the latest body of each command, for the next observer
        self._rates: dict[str, float] = {}  # what the slow start has found the target can take
        self._highest_rate = 0.0
        self._newest_sign_in: AttemptKey | None = None
        self._is_marked = self._is_braked = self._was_abandoned = False
        self._stopped_at = inf
        self._gaps: dict[str, UnobservedPeriod] = {}
        self._lock, self._command_lock = threading.RLock(), threading.Lock()
        self._finished = threading.Event()
        self._spool = tempfile.TemporaryFile(prefix="holdfast-journal-")  # noqa: SIM115 (read after the run's end)
        weakref.finalize(self, self._spool.close)
        self._start_reader(self.current)

    # What a `ProbeRun` calls.

    def clock(self) -> ClockReading:
        """Return the latest reading of the journal's clock."""
        return self._clock

    def lines(self, run: str, start: int, within: float) -> bytes:
        """Return a chunk of the copied journal, from byte offset `start`."""
        del run, within
        with self._lock:
            self._spool.flush()
            chunk = os.pread(self._spool.fileno(), _CHUNK_BYTES, start)
        return chunk[: chunk.rfind(b"\n") + 1]

    def call(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> dict[str, Any]:
        """Pass a command for the run to its observer; see `command`."""
        del method, within
        action = path.rpartition("/")[2]
        if action == "mark":
            return {"at": self._mark(body or {})}
        self.command(action, body or {})
        return {}

    def command(self, action: str, body: dict[str, Any]) -> None:
        """Send a command now, or else as soon as the observer can be reached. Later observers get it too."""
        with self._lock:
            leg = self.current
            self._settings[action] = leg.pending_commands[action] = body
            if action == "pace":
                self._highest_rate = max(self._highest_rate, body["most"])
            if action == "stop":
                self._stopped_at = min(self._stopped_at, self._now())
                for earlier in self._legs:
                    earlier.pending_commands["stop"] = {}
        if not leg.is_closed:
            with contextlib.suppress(ObserverError):
                self._send_pending(leg)

    def _mark(self, body: dict[str, Any]) -> float:
        """Record a named moment. Only the first needs the observer, because it turns off the emergency stop."""
        leg = self.current
        try:
            at = float(leg.command("mark", body)["at"]) + leg.shift
        except ObserverError:
            if not self._is_marked:
                raise
            at = self._now()
            self._write("mark", name=body["name"], at=at)
        with self._lock:
            self._is_marked = True
            self._settings["brake"] = {"armed": False}
        return at

    # Changing the observer.

    @property
    def current(self) -> Leg:
        """The leg that carries the traffic, or was the last to do so."""
        return self._legs[-1]

    @property
    def is_over(self) -> bool:
        """Whether the traffic has ended or was told to, so that no other observer must take over."""
        return self._stopped_at < inf or (self.current.is_closed and not self.needs_successor)

    @property
    def has_outlived_its_data(self) -> bool:
        """Whether test data may be gone before it is read back: it expires, or an unattended observer removes it."""
        is_unattended = any(leg.is_lost and leg.gone_at == inf for leg in self._legs)
        return self._now() >= self._ends_at or self._was_abandoned or is_unattended

    def has_results_until(self, moment: float) -> bool:
        """Return whether the journal has been copied up to this time on the runner's clock."""
        *earlier, leg = self._legs
        is_sending = leg.first_start < inf and leg.caught_up_at > moment and not leg.is_closed
        return is_sending and all(previous.is_closed for previous in earlier)

    def hand_over(self, agent: AgentConnection, plan: Spec, reason: str, doubted_from: float = inf) -> None:
        """Continue the `plan` on this observer. The current one stops once that sends. Raises `ObserverError`.

        From `doubted_from` on the runner's clock, the current observer's route is unreliable; see `Leg.doubt`.
        """
        previous = self.current
        name = f"{self._legs[0].name}-{secrets.token_hex(2)}"
        shift = self._clock.offset - agent.clock().offset
        private = previous.private.continued_by(name, agent.call) if previous.private else None
        # An observer that cannot be reached sends until its deadline, and no number may be used twice.
        first_seq = previous.next_seq + ceil(self._peak_rate * (MAX_PROBE_RUN_S + GIVE_UP_S))
        grant = private.for_key(self._newest_sign_in).get("grant") if private and self._newest_sign_in else None
        body = continuation_of(plan, self._rates, self.full_attempts, grant) | {"id": name, "first_seq": first_seq}
        leg = Leg(name, agent, private, shift, first_seq)
        agent.call("POST", "runs", body, CALL_TIMEOUT_S)
        with self._lock:
            leg.pending_commands = {"prolong": {"until": self._ends_at - shift}, **self._settings}
            previous.stop_reason = previous.stop_reason or reason
            self._set_aside(previous.doubt(doubted_from + self._clock.offset))
            self._legs.append(leg)
            self.node, self.needs_successor = agent.node, False
        with contextlib.suppress(ObserverError):
            self._send_pending(leg)
        self._start_reader(leg)

    def note_existing(self, agents: Sequence[AgentConnection]) -> None:
        """Record that only these of `self.agents` still have a pod."""
        for leg in self._legs:
            if leg.agent not in agents:
                leg.gone_at = min(leg.gone_at, SYSTEM_CLOCK.now() + _TERMINATION_S)

    @property
    def agents(self) -> list[AgentConnection]:
        """The observers that have carried the traffic, in order."""
        return [leg.agent for leg in self._legs]

    # Copying the journals.

    def _start_reader(self, leg: Leg) -> None:
        threading.Thread(target=self._follow, args=(leg,), name="journal copy", daemon=True).start()

    def _follow(self, leg: Leg) -> None:
        """Copy a leg's journal to its end, or until its observer is given up."""
        needed_at = SYSTEM_CLOCK.now()
        while not leg.is_closed:
            is_needed = leg is self.current and self._stopped_at == inf
            if is_needed:
                needed_at = SYSTEM_CLOCK.now()
            try:
                self._poll(leg)
            except ObserverError:
                give_up_at = min(leg.gone_at, max(needed_at, leg.heard_at) + GIVE_UP_S)
                if not is_needed and SYSTEM_CLOCK.now() >= give_up_at:
                    self._lose(leg, f"the observer on {leg.agent.node} could not be reached")
            if not leg.is_closed:
                SYSTEM_CLOCK.sleep(POLL_S)
        self._finish_if_done()
        while (leg is self.current or (leg.is_lost and leg.gone_at == inf)) and not self._finished.wait(POLL_S):
            self._finish_if_done()
            if leg.is_lost and leg.gone_at == inf:  # it may be cut off, and still be sending
                with contextlib.suppress(ObserverError):
                    leg.command("stop", {})
                    leg.gone_at = SYSTEM_CLOCK.now()

    def _poll(self, leg: Leg) -> None:
        """Copy a leg's new lines, and send it the commands that it has missed. Raises `ObserverError`."""
        self._refresh_clock(leg)
        chunk, events = leg.fetch()
        with self._lock:
            for line, event in zip(chunk.splitlines(keepends=True), events, strict=True):
                self._copy(leg, event, line if leg is self._legs[0] else _encode(event))
            if leg is not self.current and self.current.first_start <= leg.last_start:
                leg.pending_commands["stop"] = {}
            self._publish_gaps()
        if not leg.is_closed:
            self._send_pending(leg)

    def _refresh_clock(self, leg: Leg) -> None:
        """Compare the clocks again if they may have drifted apart. Raises `ObserverError`.

        The wall clock decides that, because the monotonic one stands still while this machine is asleep.
        """
        if abs(time.time() - self._clock_read_at) > _CLOCK_READING_S:
            reading = leg.agent.clock()
            self._clock = ClockReading(reading.offset + leg.shift, reading.uncertainty)
            self._clock_read_at = time.time()

    def _send_pending(self, leg: Leg) -> None:
        """Send a leg the commands that it has not received yet. Raises `ObserverError`."""
        with self._command_lock:
            for action, body in list(leg.pending_commands.items()):
                leg.command(action, body)
                with self._lock:
                    if leg.pending_commands[action] is body:
                        del leg.pending_commands[action]

    def _copy(self, leg: Leg, event: JournalEvent, line: bytes) -> None:
        """Add one event to the common journal. The first leg's lines keep their byte offsets."""
        kind = event["event"]
        if kind == "end":
            self._close(leg, event["reason"], event["at"])
        elif kind == "begin" and leg is not self._legs[0]:
            self._write("paced", at=event["at"], rates=event["rates"], slowed_at=None, raised_at=None)
        elif kind != "paced" or leg is self.current:
            self._spool.write(line)
            self._note(event)
        if "seq" in event:
            self._set_aside(leg.track(event))

    def _note(self, event: JournalEvent) -> None:
        """Remember what the next observer needs to know of this event."""
        kind = event["event"]
        if kind == "intent" and event.get("filler"):
            self.has_fillers = True
        elif kind == "intent":
            self.full_attempts += 1
        elif kind == "outcome" and "signed_in" in event.get("facts", ()):
            self._newest_sign_in = (event["probe"], event["seq"])
        elif kind in ("begin", "ramped"):
            self._rates = event.get("planned_rates") or event["rates"]
        elif kind == "braked":
            self._is_braked = True

    def _close(self, leg: Leg, end_reason: str, at: float) -> None:
        """Handle the end of a leg's journal."""
        leg.gone_at = SYSTEM_CLOCK.now()
        if end_reason == RESTART_MESSAGE:
            self.needs_successor |= leg is self.current
            self._lose(leg, f"the observer on {leg.agent.node} was restarted")
            return
        leg.is_closed = True
        self._was_abandoned |= end_reason == ABANDONED_MESSAGE
        if self._is_braked:
            self._finish(end_reason)
        elif end_reason != "over":
            leg.stop_reason = end_reason
        elif at >= self._ends_at:
            leg.stop_reason = leg.stop_reason or "the traffic had run for as long as its test data is kept"
        elif at + self._clock.uncertainty + POLL_S < self._stopped_at:
            leg.stop_reason = leg.stop_reason or "the traffic was stopped from within the cluster"

    def _lose(self, leg: Leg, reason: str) -> None:
        """Give up on a leg's remaining results. The requests that it had in flight count neither way."""
        with self._lock:
            leg.stop_reason = leg.stop_reason or reason
            leg.is_closed = leg.is_lost = True
            self._set_aside(leg.open_attempts)
            self._publish_gaps()

    def _finish_if_done(self) -> None:
        with self._lock:
            if self._stopped_at < inf and all(leg.is_closed for leg in self._legs):
                self._finish("over")

    def _finish(self, reason: str) -> None:
        """End the common journal, after noting which attempts a lost observer may have made unseen."""
        if self._finished.is_set():
            return
        self._publish_gaps()
        for leg in self._legs:
            if leg.is_lost:
                unseen_s = min(leg.gone_at, SYSTEM_CLOCK.now()) + self._clock.offset - leg.last_start
                count = ceil(self._peak_rate * min(unseen_s + 1, MAX_PROBE_RUN_S))
                self._write("unrecorded", first_seq=leg.next_seq, count=count)
        self._write("end", at=self._now(), reason=reason)
        self._finished.set()

    def _publish_gaps(self) -> None:
        """Write the changes of the gaps to the journal. Results that arrive late can close a gap again."""
        gaps = self._find_gaps()
        for name in self._gaps.keys() - gaps.keys():
            self._write("observed", name=name)
        for name, gap in gaps.items():
            if gap != self._gaps.get(name):
                self._write("unobserved", name=name, start=gap.start, end=gap.end, reason=gap.reason)
        self._gaps = gaps

    def _find_gaps(self) -> dict[str, UnobservedPeriod]:
        """Return the periods that no leg covers, each under a name for the leg before it."""
        started = [leg for leg in self._legs if leg.first_start < inf]
        next_starts = [*(leg.first_start for leg in started[1:]), self._now()]
        gaps = {}
        covered_until = -inf
        for leg, next_start in zip(started, next_starts, strict=False):
            covered_until = max(covered_until, leg.known_until)
            end = min(next_start, self._stopped_at)
            if leg.stop_reason and covered_until < end:
                gaps[f"{leg.name} {leg.agent.node}"] = UnobservedPeriod(covered_until, end, leg.stop_reason)
        return gaps

    def _set_aside(self, attempts: Sequence[AttemptKey]) -> None:
        for probe, seq in attempts:
            self._write("set_aside", probe=probe, seq=seq)

    def _write(self, event: str, **fields: Any) -> None:
        with self._lock:
            self._spool.write(_encode({"event": event, **fields}))

    def _now(self) -> float:
        """Return the current time on the journal's clock."""
        return SYSTEM_CLOCK.now() + self._clock.offset

    @property
    def _peak_rate(self) -> float:
        """The most attempts per second that a probe may have made."""
        return max([self._highest_rate, *self._rates.values()])


def _encode(event: Mapping[str, Any]) -> bytes:
    return json.dumps(event, separators=(",", ":")).encode() + b"\n"
