"""Runs probes both in the cluster and on the host (the machine that runs holdfast), and merges their journals.

The merged journal uses the clock of the agent in the cluster.
"""

from __future__ import annotations

import contextlib
import json
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from math import inf
from typing import Any

from holdfast.observer.clock import ClockReading
from holdfast.observer.host_network import HostNetwork
from holdfast.observer.on_host import HostAgent
from holdfast.observer.plan import ProbePlan
from holdfast.observer.run import AgentConnection, ObserverError, ProbeRun

_MAX_HOST_RATE = 100.0  # requests per second: each has a new connection, and a NAT has few ports
_TIME_FIELDS = ("at", "deadline", "planned", "start", "sent", "end", "slowed_at", "raised_at")
_WITHIN_S = 10.0
_SUSPENDED_S = 2.0  # by which the cluster's clock has gained on the host's: more than two clocks drift in a run
_FORBIDDEN = 403
_BLOCKED_STREAK = 10  # this many 403s in a row mean that the host is blocked

JournalEvent = dict[str, Any]


def add_host_probes(run: ProbeRun, host: HostAgent, plan: ProbePlan, network: HostNetwork) -> ProbeRun:
    """Add traffic from the machine that runs holdfast to a `run` that is already sending from inside the cluster.

    `host` is the local observer process, which executes `plan`. Return a run that controls both and merges their
    results; use it instead of `run`. `network` detects local network problems. Raises `ObserverError`.
    """
    clock = host.clock()
    host.call("POST", "runs", plan.body(run.name), _WITHIN_S)
    rates = {probe.name: probe.rate for probe in plan.probes}
    # One shift for the whole run: a downtime is a difference of two moments of one agent, and stays exact.
    host_reader = _JournalReader(host, shift=run.clock.offset - clock.offset, rates=rates)
    return ProbeRun(
        run.name,
        _MergedAgents(_JournalReader(run.agent), host_reader, host, network, run.clock),
        _WITHIN_S,
        private=run.private,
        plan=run.plan,
    )


def shift_times(event: JournalEvent, seconds: float) -> JournalEvent:
    """Add `seconds` to every time in the event, and return it."""
    for name in _TIME_FIELDS:
        if event.get(name) is not None:
            event[name] += seconds
    return event


@dataclass(slots=True)
class _JournalReader:
    """Reads one agent's journal incrementally, and shifts its times to the common clock."""

    agent: AgentConnection
    shift: float = 0.0  # seconds to add to its times
    rates: dict[str, float] = field(default_factory=dict)
    bytes_read: int = 0
    marks: list[str] = field(default_factory=list)  # the names of the marks read so far
    end: JournalEvent | None = None

    def read_more(self, run: str, within: float) -> list[JournalEvent]:
        """Fetch the named run's new events from this observer, with times converted to the in-cluster clock."""
        chunk = b"" if self.end else self.agent.lines(run, self.bytes_read, within)
        self.bytes_read += len(chunk)
        return [shift_times(json.loads(text), self.shift) for text in chunk.splitlines()]


class _MergedAgents:
    """Presents two agents as one `AgentConnection`. Commands reach both, and the allowed rate is split between them."""

    def __init__(
        self,
        cluster_reader: _JournalReader,
        host_reader: _JournalReader,
        host: HostAgent,
        network: HostNetwork,
        clock: ClockReading,
    ) -> None:
        self.node = cluster_reader.agent.node
        self._in_cluster = cluster_reader
        self._on_host = host_reader
        self._host = host
        self._network = network
        self._clock = clock
        self._host_rate = sum(host_reader.rates.values())
        self._pending_lines: list[JournalEvent] = []
        self._ended = False
        self._block_or_sleep_reason = ""  # a firewall blocks the local machine, or it was suspended
        self._host_403_streak, self._cluster_got_403 = 0, False
        self._marks: list[JournalEvent] = []  # held back until the host's lines before them have been read, too

    def clock(self) -> ClockReading:
        """Measure the offset between the in-cluster observer's clock and the local one."""
        return self._in_cluster.agent.clock()

    def relay_through(self, start_relay: Callable[[AgentConnection], AgentConnection]) -> None:
        """Put a relay in front of the in-cluster observer, and another in front of the local one."""
        for reader in (self._in_cluster, self._on_host):
            reader.agent = start_relay(reader.agent)

    def sources(self) -> list[tuple[AgentConnection, int]]:
        """Return the in-cluster and the local observer, each with how many bytes of its event log have been read."""
        return [(reader.agent, reader.bytes_read) for reader in (self._in_cluster, self._on_host)]

    def call(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> dict[str, Any]:
        """Send an API request to the local observer and then to the in-cluster one. Return the latter's response.

        A new maximum request rate is split between them. The in-cluster observer comes last, because the timestamp that
        it records should be as close as possible to the fault that follows.
        """
        host_body = body
        if path.endswith("/pace") and body:
            share = max(self._host_rate, min(body["most"] / 2, _MAX_HOST_RATE))
            host_body, body = body | {"most": share}, body | {"most": max(0.0, body["most"] - share)}
        if path.endswith("/mark"):
            self._network.watch()
        with self._tolerate_dead_host_agent():
            self._on_host.agent.call(method, path, host_body, within)
        return self._in_cluster.agent.call(method, path, body, within)

    def lines(self, run: str, start: int, within: float) -> bytes:
        """Return the new events of both the in-cluster and the local observer, as JSON lines. `start` is ignored."""
        del start  # each reader tracks its own offset
        self._read_new_lines(run, self._in_cluster, within)
        with self._tolerate_dead_host_agent():
            self._read_new_lines(run, self._on_host, within)
        lines, self._pending_lines = [*self._pending_lines, *self._release_joint_events()], []
        return b"".join(json.dumps(line).encode() + b"\n" for line in lines)

    def _read_new_lines(self, run: str, reader: _JournalReader, within: float) -> None:
        """Read new events from one of the two observers (in-cluster or local), and queue them for the merged log.

        If that observer has stopped its traffic because most requests failed, stop the other one too.
        """
        for line in reader.read_more(run, within):
            event, from_host = line["event"], reader is self._on_host
            if "rates" in line:
                reader.rates = line["rates"]
                line["rates"] = self._in_cluster.rates | self._on_host.rates
            if event == "paced":
                line["of"] = list(reader.rates)
            self._check_reliability(line, from_host=from_host)
            if event == "end":
                reader.end = line
            elif event == "mark":
                reader.marks.append(line["name"])
                if not from_host:
                    self._marks.append(line)
            elif not (from_host and event == "begin"):
                self._pending_lines.append(line)
            if event == "braked":  # both load the same target
                other = self._in_cluster if from_host else self._on_host
                with contextlib.suppress(ObserverError):
                    other.agent.call("POST", f"runs/{run}/stop", {}, within)

    def _check_reliability(self, line: JournalEvent, *, from_host: bool) -> None:
        """Check a logged event for signs that measurements from the machine that runs holdfast are unreliable.

        Its network may have failed, a firewall may block it, or it may have been asleep. When this assessment changes,
        log a `doubt` event with the reason. `from_host` is True if the event comes from that machine.
        """
        before = self._unreliable_reason
        if from_host:
            self._update_network_monitor(line)
        if not self._block_or_sleep_reason:
            self._block_or_sleep_reason = self._detect_firewall_block(line, from_host=from_host)
        if not self._block_or_sleep_reason and not from_host:
            self._block_or_sleep_reason = self._detect_suspension(line)
        if self._unreliable_reason != before:
            self._pending_lines.append({"event": "doubt", "reason": self._unreliable_reason})

    def _detect_suspension(self, line: JournalEvent) -> str:
        """Return a message if the machine that runs holdfast has been asleep, or an empty string.

        Its clock stops during sleep, so its own journal has no gap, but the cluster's lines seem to be from the future.
        """
        ahead = self._clock.to_local_time(line.get("at") or line.get("end") or -inf) - time.monotonic()
        if ahead <= _SUSPENDED_S + self._clock.uncertainty:
            return ""
        return "the machine that runs holdfast was suspended, and sent no request meanwhile: keep it awake"

    def _detect_firewall_block(self, line: JournalEvent, *, from_host: bool) -> str:
        """Return a message if only the local agent keeps getting HTTP 403, as from a firewall, or an empty string."""
        if not line.get("status"):
            return ""
        forbidden = line["status"] == _FORBIDDEN and line["outcome"] != "ok"
        if from_host:
            self._host_403_streak = self._host_403_streak + 1 if forbidden else 0
        else:
            self._cluster_got_403 |= forbidden
        if self._host_403_streak < _BLOCKED_STREAK or self._cluster_got_403:
            return ""
        return (
            "only the machine that runs holdfast got HTTP 403, probably from a firewall's rate limit: "
            "exempt its address in the firewall, or lower most_per_second in the profile"
        )

    def _update_network_monitor(self, line: JournalEvent) -> None:
        """Pass the outcome of a request by the local agent to the monitor that detects local network problems.

        If the journal line marks the end of the run, stop that monitor.
        """
        if line["event"] == "end":
            self._network.record_response(self._clock.to_local_time(line["at"]))
            self._network.close()
        elif line["event"] == "outcome" and line.get("status"):
            self._network.record_response(self._clock.to_local_time(line["end"]))
        elif line["event"] == "outcome":
            self._network.record_failure(self._clock.to_local_time(line["end"]), line.get("error", ""))

    @property
    def _unreliable_reason(self) -> str:
        """Why the measurements from the machine that runs holdfast cannot be trusted, or an empty string."""
        if self._block_or_sleep_reason or not self._network.local_problem:
            return self._block_or_sleep_reason
        return (
            f"the machine that runs holdfast had network problems: {self._network.local_problem}; "
            "run the test again, or use a machine with a stable connection"
        )

    def _release_joint_events(self) -> Iterator[JournalEvent]:
        """Yield the events that had to wait until both the in-cluster and the local observer had logged them.

        These are named timestamps, such as the start of a fault, and the end of the run.
        """
        while self._marks and (self._on_host.end or self._marks[0]["name"] in self._on_host.marks):
            yield self._marks.pop(0)
        if self._in_cluster.end and self._on_host.end and not self._ended:
            self._ended = True
            reasons = (self._in_cluster.end["reason"], self._on_host.end["reason"], self._unreliable_reason or "over")
            yield self._in_cluster.end | {"reason": next((reason for reason in reasons if reason != "over"), "over")}

    @contextlib.contextmanager
    def _tolerate_dead_host_agent(self) -> Iterator[None]:
        """If the local agent's process has died, record that in the journal instead of raising `ObserverError`."""
        try:
            yield
        except ObserverError:
            if not self._host.has_ended:
                raise
            if not self._on_host.end:
                self._on_host.end = {"reason": "the observer's process on the machine that runs holdfast has died"}
                self._pending_lines.append({"event": "doubt", **self._on_host.end})
