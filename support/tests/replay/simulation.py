"""Judges simulated failovers of a website with the real watch and verdict, on a fake clock.

    python -m support.tests.replay.simulation

prints how often each verdict is reached, for each rate and each defect that the failover may leave behind.
"""

import json
import random
import sys
from collections import Counter, deque
from dataclasses import replace
from itertools import count
from statistics import median
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from holdfast.base.limits import Limits
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.faults.base import Injection
from holdfast.observer.clock import ClockReading
from holdfast.observer.run import ProbeRun
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection.injector import Injector
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.recovery_budget import NOT_DERIVED

PAGE, OUTAGE_S, LIMIT_S = "page", 5.0, 30.0
SLOW, USUAL = 0.8, 10.0  # requests per second; the first is what a site that serves two a second gets


def in_turn(among):
    """One of so many connections is dead, and they are used in turn."""
    return lambda seq, dice: seq % among == 0


def at_random(among):
    return lambda seq, dice: dice.random() < 1 / among


# The fault is the loss of one of the website's four pods. The other defects follow a fault in its database.
AFTER_LOST_POD = {"none after a lost pod": lambda seq, dice: False, "one bad pod of 4": at_random(4)}
DEFECTS = {
    **AFTER_LOST_POD,
    "none": lambda seq, dice: False,
    "a dead connection of 5, chosen at random": at_random(5),
    "a dead connection of 10, chosen at random": at_random(10),
    "a dead connection of 10, used in turn": in_turn(10),
    "a dead connection of 20, used in turn": in_turn(20),
    "1 request in 50 fails": at_random(50),
}


class SimulatedAgent:
    """Stands in for the observer, the website and the clock. It sends only steady requests, which takes longest."""

    node = "node"

    def __init__(self, rate, defect, seed, outage_s):
        self.time, self.fault_at = 0.0, float("inf")
        self._rate, self._defect, self._outage_s = rate, defect, outage_s
        self._dice = random.Random(seed)
        self._first_seq = self._dice.randrange(100)
        self._starts = ((seq, (seq - self._first_seq) / rate) for seq in count(self._first_seq))
        self._next = next(self._starts)
        self._latency_s = 0.4 / rate
        self._in_flight = deque()
        self._is_stopped = False
        rates = {PAGE: rate}
        self._events = [
            {"event": "begin", "at": 0.0, "rates": {PAGE: USUAL}, "slow_start": True},
            {"event": "ramped", "rates": rates, "planned_rates": rates, "concurrency": int(rate < USUAL)},
        ]

    def sleep(self, seconds):
        self.time += seconds

    def clock(self):
        return ClockReading(0.0, 0.0)

    def lines(self, run, start, within):
        self.sleep(0.5)
        while not self._is_stopped and self._next[1] <= self.time:
            self._send(*self._next)
            self._next = next(self._starts)
        while self._in_flight and (self._is_stopped or self._in_flight[0]["end"] <= self.time):
            self._events.append(self._in_flight.popleft())
        if self._is_stopped:
            self._events.append({"event": "end", "reason": "over"})
        events, self._events = self._events, []
        return "".join(f"{json.dumps(event)}\n" for event in events).encode()

    def _send(self, seq, at):
        fails = at >= self.fault_at and (at < self.fault_at + self._outage_s or self._defect(seq, self._dice))
        identity = {"probe": PAGE, "seq": seq}
        self._events.append({"event": "intent", **identity, "planned": at, "start": at})
        outcome = {"end": at + self._latency_s, "outcome": "fail" if fails else "ok"}
        self._in_flight.append({"event": "outcome", **identity, **outcome})

    def call(self, method, path, body, within):
        self._is_stopped |= path.endswith("/stop")
        return {"at": self.time}


def simulate(rate, defect, seed, outage_s=OUTAGE_S):
    """Return the verdict, and the seconds from the first request until it was reached."""
    agent = SimulatedAgent(rate, DEFECTS[defect], seed, outage_s)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(type(SYSTEM_CLOCK), "now", lambda _: agent.time)
        patch.setattr(type(SYSTEM_CLOCK), "sleep", lambda _, seconds: agent.sleep(seconds))
        traffic = Traffic(ProbeRun("simulated", agent, 30.0), "", PAGE)
        if defect in AFTER_LOST_POD:
            traffic.specification = replace(traffic.specification, instances=4, pool_size=1)
        traffic.warm_up(Limits().warm_up)
        traffic.fault_watch.fault_began = True
        agent.fault_at = traffic.run.mark("fault")
        return _incident(traffic).judge(LIMIT_S).verdict, agent.time


def _incident(traffic):
    world = World(MagicMock(limits=Limits()), "simulated")
    world.installation, world.traffic = MagicMock(workloads=[]), traffic
    world.things.put(Injector(world, MagicMock(), MagicMock(), {}, {}, []))
    incident = Incident(world, traffic, None)
    fault = SimpleNamespace(kind="simulated", target="database", seconds=0.0)
    incident.injection = Injection(fault, "", "", "simulated", "fault", "fault", "ended")
    incident.recovery_budget = NOT_DERIVED
    return incident


def main(runs=100):
    sys.stdout.write(
        "| requests a second | defect | kept | broken | inconclusive | median seconds |\n|---|---|---|---|---|---|\n"
    )
    for rate in (SLOW, USUAL):
        for defect in DEFECTS:
            results = [simulate(rate, defect, seed) for seed in range(runs)]
            kinds = Counter(verdict.kind for verdict, _ in results)
            seconds = median(seconds for _, seconds in results)
            counts = " | ".join(str(kinds[kind]) for kind in ("kept", "broken", "inconclusive"))
            sys.stdout.write(f"| {rate:g} | {defect} | {counts} | {seconds:.0f} |\n")


if __name__ == "__main__":
    main()
