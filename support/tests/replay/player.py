"""Plays a recorded journal back through the real probe run, traffic, incident and judging, on a fake clock."""

from __future__ import annotations

import json
import lzma
from collections import deque
from functools import cache
from math import isfinite
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.limits import Limits
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks import served
from holdfast.checks.web.visitors import PageTraffic
from holdfast.faults.base import Injection
from holdfast.observer.clock import ClockReading
from holdfast.observer.run import ProbeRun
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection.injector import Injector
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.stores.common.writers import EndpointWriters
from holdfast.stores.redis.writer import CacheWriters
from holdfast.verdicts.downtime import Moment
from holdfast.verdicts.recovery_budget import NOT_DERIVED
from support.tests.controls.customers import specified

RECORDINGS = Path(__file__).with_name("recordings")

_TRAFFIC_CLASSES = {
    "Traffic": Traffic,
    "Visitors": PageTraffic,
    "WayWriters": EndpointWriters,
    "CacheWriters": CacheWriters,
}
_READ_S = 0.4  # the fake time that each read of the journal takes, so an additional read shows in the results
_TIME_FIELDS = ("at", "planned", "start", "sent", "end")


@cache
def _load_events(name: str) -> list[tuple[float, dict[str, Any]]]:
    """Return each line of a journal with the moment at which the observer wrote it."""
    events = []
    ticks, written_at = 0, 0.0
    for line in lzma.decompress((RECORDINGS / f"{name}.jsonl.xz").read_bytes()).splitlines():
        event = json.loads(line)
        for key in _TIME_FIELDS:
            if key in event:
                ticks += event[key]
                event[key] = ticks / 10_000
                written_at = max(written_at, event[key])
        events.append((written_at, event))
    return events


class RecordedAgent:
    """Stands in for the observer and for the clock. It hands out each line once the clock has reached it."""

    node = "node"

    def __init__(self, name: str) -> None:
        self.time = 0.0
        self.rate_requests: list[str] = []
        self._pending = deque(_load_events(name))

    def sleep(self, seconds: float) -> None:
        self.time += seconds

    def skip_to(self, moment: float) -> None:
        self.time = max(self.time, moment)

    def clock(self) -> ClockReading:
        return ClockReading(0.0, 0.0)

    def lines(self, run: str, start: int, within: float) -> bytes:
        self.sleep(_READ_S)
        lines = []
        while self._pending and self._pending[0][0] <= self.time:
            lines.append(json.dumps(self._pending.popleft()[1]) + "\n")
        return "".join(lines).encode()

    def call(self, method: str, path: str, body: Any, within: float) -> dict[str, Any]:
        if path.endswith("/pace"):
            self.rate_requests.append(f"{body['most']:g}{' dense' if body['dense'] else ''} at {self.time:.2f}")
        elif path.endswith("/stop"):
            self._drop_later_attempts()
        return {"at": self.time}

    def _drop_later_attempts(self) -> None:
        """End the run as the observer does: attempts in flight finish, and no new ones begin."""
        dropped = set()
        kept = []
        for written_at, event in self._pending:
            attempt = (event.get("probe"), event.get("seq"))
            if written_at <= self.time:
                kept.append((written_at, event))
            elif event["event"] == "intent":
                dropped.add(attempt)
            elif "seq" in event and attempt not in dropped:
                kept.append((written_at, event))
        self._pending = deque([*kept, (self.time, {"event": "end", "reason": "over"})])


class Replay:
    """A recorded scenario, played up to the moment at which its fault has been injected."""

    def __init__(self, name: str, scenario: dict[str, Any], monkeypatch: pytest.MonkeyPatch) -> None:
        self.scenario = scenario
        self.agent = agent = RecordedAgent(name)
        monkeypatch.setattr(type(SYSTEM_CLOCK), "now", lambda _: agent.time)
        monkeypatch.setattr(type(SYSTEM_CLOCK), "sleep", lambda _, seconds: agent.sleep(seconds))

        run = ProbeRun(name, agent, 30.0)
        specification = dict(scenario["arguments"])
        self.traffic = _TRAFFIC_CLASSES[scenario["class"]](run, "ledger", specification.pop("leading"))
        specified(self.traffic, **specification)
        self.traffic.warm_up(Limits().warm_up)
        self.warm_up_ended = agent.time
        self.traffic.raise_rate_for_fault()
        self.traffic.fault_watch.fault_began = True
        agent.skip_to(scenario["injected_at"])
        run.read()
        self.incident = self._make_incident()

    def _make_incident(self) -> Incident:
        def problems(_: object) -> list[str]:
            return [] if self.agent.time >= self.scenario["healthy_at"] else ["a pod is not ready"]

        world = World(MagicMock(limits=Limits()), "replay")
        world.installation = MagicMock(workloads=[SimpleNamespace(problems=problems)])
        world.traffic = self.traffic
        fault: Any = SimpleNamespace(kind="recorded", target="pod", seconds=self.scenario["fault_s"])
        incident = Incident(world, self.traffic, None)
        injection = Injection(fault, "", "", "recorded", "fault-1", "in-effect-1", "ended-1")
        incident.injection, incident.recovery_budget = injection, NOT_DERIVED
        incident.ends_early = bool(fault.seconds)
        world.things.put(Injector(world, MagicMock(), MagicMock(), {}, {}, [injection] if fault.seconds else []))
        world.incident = incident
        return incident

    def judge_downtime(self, limit: float) -> dict[str, Any]:
        """Judge the recovery as a step with this limit does, and return the verdict and the timing of the watch."""
        since = None
        if "counted_from" in self.scenario:
            since = Moment(*self.scenario["counted_from"])
            self.agent.skip_to(max(self.scenario["counted_from"]))
        verdict = self.incident.judge(limit, since).verdict
        judged_at = self.agent.time
        measured = self.incident.measure(self.traffic.leading, since)
        watch = self.traffic.fault_watch
        return {
            "verdict": verdict.kind,
            "bounds": [_rounded(measured.bounds.lower), _rounded(measured.bounds.upper)],
            "successes": [measured.evidence.confirmed_before, measured.evidence.confirmed_after],
            "measured": [_rounded(self.traffic.run.journal.warm_up_ended_at), _rounded(watch.settled_until)],
            "warm_up_ended": _rounded(self.warm_up_ended),
            "judged_at": _rounded(judged_at),
            "gave_up": watch.given_up is not None,
            "stopped": self.traffic.running_probes.stopped,
            "rate_requests": self.agent.rate_requests,
        }

    def judge_requests(self) -> dict[str, Any]:
        """Play the journal to its end, and return the statistics and the verdicts on errors, gaps and latency."""
        self.agent.skip_to(self.scenario["ended_at"])
        self.traffic.stop()
        statistics = served.collect_statistics(self.incident.world)
        return {
            "requests": [statistics.requests, statistics.all_requests.requests],
            "failed": [statistics.failed, statistics.all_requests.failed],
            "gap": _rounded(statistics.gap),
            "p95": _rounded(statistics.p95),
            "errors": {share: _verdict(served.has_error_rate_at_most(share), statistics) for share in (0, 1, 50)},
            "gaps": {limit: _verdict(served.has_no_gap_longer_than(limit), statistics) for limit in (0.1, 1, 10)},
            "latency": {limit: _verdict(served.were_served_within(99, limit), statistics) for limit in (0.02, 1)},
        }


def _verdict(matcher: Any, statistics: served.RequestStatistics) -> str:
    try:
        return "kept" if matcher.matches(statistics) else "broken"
    except Unknown:
        return "inconclusive"


def _rounded(seconds: float) -> float | None:
    return round(seconds, 4) if isfinite(seconds) else None
