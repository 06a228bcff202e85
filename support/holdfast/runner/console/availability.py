"""Shows whether requests succeed right now, from the newest lines of the observer's journal. It gives no verdict.

It reads the lines independently of the scenario and stores them in no `Journal`, so it cannot affect a verdict.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, Literal, NamedTuple

from holdfast.verdicts.attempts import Attempt

if TYPE_CHECKING:
    from holdfast.scenario.traffic import Traffic

AvailabilityState = Literal["served", "in part", "not served", "unknown", ""]  # empty: there is nothing to say
POLL_INTERVAL_S = 2.0  # the poll interval; a step that waits for the journal reads it eight times as often
_TIMEOUT_S = 3.0
_TAIL_BYTES = 64_000  # parsed in each poll: a few hundred lines
_BACKLOG_BYTES = 900_000  # an agent sends a megabyte at most, so a larger response means that more is waiting
_HUNG_AFTER_ATTEMPTS = 3  # attempts started since the last response
_STALE_AFTER_POLLS = 5  # polls without data from a probe
_ATTEMPT_FIELDS = ("probe", "seq", "end", "outcome", "error", "status", "answered_by")


class _ProbeStatus(NamedTuple):
    """Whether a probe's requests succeeded at one poll, and why not."""

    poll_number: int
    state: AvailabilityState
    reason: str


class AvailabilityMonitor:
    """Monitors whether one scenario's requests succeed, once its fault has begun."""

    def __init__(self, traffic: Traffic) -> None:
        self.traffic = traffic
        self._offsets: dict[int, int] = {}  # bytes, by agent
        self._unanswered = Counter[str]()
        self._poll_count = 0
        self._status_by_probe: dict[str, _ProbeStatus] = {}

    def poll(self) -> tuple[AvailabilityState, str]:
        """Poll each observer agent once, and return the state of the worst endpoint with a message. Never raises."""
        self._poll_count += 1
        clients = self.traffic.specification.clients_noun
        try:
            lines = list(self._read_new_lines())
            if any(line["event"] == "end" for line in lines):
                return "", ""
            self._update_statuses(lines)
        except Exception:  # the step that needs the journal for its verdict reports the error
            self._status_by_probe.clear()
            return "unknown", f"no status of the {clients}: the observer cannot be read just now"
        probes = [probe for probe in self.traffic.judged_probes if probe in self.traffic.run.journal.rates]
        recent: dict[str, _ProbeStatus] = {}
        for probe in probes:
            status = self._status_by_probe.get(probe)
            if status and self._poll_count - status.poll_number < _STALE_AFTER_POLLS:
                recent[probe] = status
        worst_first: tuple[tuple[AvailabilityState, str], ...] = (
            ("not served", f"{clients} are not served"),
            ("in part", f"some {clients} are not served"),
        )
        for state, message in worst_first:
            if affected := [probe for probe in recent if recent[probe].state == state]:
                titles = ", ".join(self.traffic.all_titles.get(probe, probe) for probe in affected)
                endpoints = f" ({titles})" if len(probes) > 1 else ""
                return state, f"{message}{endpoints}: {recent[affected[0]].reason}"
        if not recent or len(recent) < len(probes):
            if self._poll_count == 1:  # it starts where the scenario has just read, so there may be nothing new
                return "", ""
            return "unknown", f"no status of the {clients}: the observer has no recent results"
        return "served", f"{clients} are served"

    def _read_new_lines(self) -> Iterator[dict[str, Any]]:
        """Yield the newest journal lines of each agent, parsed. Raise BufferError if reading has fallen behind."""
        run = self.traffic.run
        for index, (agent, scenario_offset) in enumerate(run.sources()):
            last_offset = self._offsets.get(index)
            start = scenario_offset if last_offset is None else max(last_offset, scenario_offset - _TAIL_BYTES)
            chunk = agent.lines(run.name, start, _TIMEOUT_S)
            self._offsets[index] = start + len(chunk)
            if len(chunk) > _BACKLOG_BYTES:
                raise BufferError("the console has fallen behind in reading the observer's journal")
            lines = chunk[-_TAIL_BYTES:].splitlines()
            if len(chunk) > _TAIL_BYTES or start not in (last_offset, scenario_offset):
                lines = lines[1:]  # the first line may be incomplete
            yield from map(json.loads, lines)

    def _update_statuses(self, lines: list[dict[str, Any]]) -> None:
        """Work out from new journal lines whether all, some or none of each probe's requests succeed."""
        ended: dict[str, list[Attempt]] = {}
        for line in lines:
            if line["event"] == "intent":
                self._unanswered[line["probe"]] += 1
            elif line["event"] in ("outcome", "throttled", "unsent"):
                del self._unanswered[line["probe"]]
            if line["event"] == "outcome":
                attempt = Attempt(
                    planned=0.0, start=0.0, **{name: line[name] for name in _ATTEMPT_FIELDS if name in line}
                )
                ended.setdefault(attempt.probe, []).append(self.traffic.as_client_sees(attempt))
        for probe, count in self._unanswered.items():
            if count >= _HUNG_AFTER_ATTEMPTS and probe not in ended:
                self._status_by_probe[probe] = _ProbeStatus(self._poll_count, "not served", "no response")
        for probe, attempts in ended.items():
            failed = [attempt for attempt in attempts if not attempt.ok]
            state: AvailabilityState = "served"
            reason = ""
            if failed:
                state = "not served"
                reason = failed[-1].describe_failure()
                if len(failed) < len(attempts):
                    state = "in part"
                    reason = f"{len(failed)} of {len(attempts)} failed: {reason}"
            self._status_by_probe[probe] = _ProbeStatus(self._poll_count, state, reason)
