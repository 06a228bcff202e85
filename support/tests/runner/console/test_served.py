"""Whether customers are served right now is read beside the measurement, and never guessed."""

from __future__ import annotations

import json
from unittest.mock import MagicMock

import pytest

from holdfast.observer.run import ObserverError, ProbeRun
from holdfast.runner.console.availability import AvailabilityMonitor
from holdfast.scenario.traffic import Traffic
from support.tests.controls.customers import specified


class FakeJournal:
    """An observer's journal that the test writes, with an AvailabilityMonitor that reads it."""

    def __init__(self, *beside):
        self.file, self.seq = b"", 0
        self.agent = MagicMock(spec=["lines", "clock", "call"])
        self.agent.lines.side_effect = lambda _, start, within: self.file[start:]
        self.write("begin", at=0.0, rates=dict.fromkeys(("page", *beside), 10))
        run = ProbeRun("run", self.agent, 1.0)
        run.read()
        self.traffic = specified(
            Traffic(run, "ledger", "page"), peer_probes=beside, titles={"proxy": "through the proxy"}
        )
        self.poll = AvailabilityMonitor(self.traffic).poll

    def write(self, event, **fields):
        self.file += json.dumps({"event": event, **fields}).encode() + b"\n"

    def add_attempts(self, *outcomes, probe="page"):
        for outcome in outcomes:
            self.seq += 1
            self.write("intent", probe=probe, seq=self.seq, planned=1.0, start=1.0)
            if outcome:
                error = "" if outcome == "ok" else "connection\nrefused"
                self.write("outcome", probe=probe, seq=self.seq, end=2.0, outcome=outcome, error=error)


@pytest.mark.parametrize(
    ("outcomes", "told"),
    [
        (["ok", "ok", ""], ("served", "customers are served")),
        (["fail", "info"], ("not served", "customers are not served: connection refused")),
        (["", "", ""], ("not served", "customers are not served: no response")),
        (["ok", "fail"], ("in part", "some customers are not served: 1 of 2 failed: connection refused")),
    ],
)
def test_the_state_reflects_the_attempts_since_the_last_poll(outcomes, told):
    observed = FakeJournal()
    observed.add_attempts("fail", "ok")
    observed.poll()
    observed.add_attempts(*outcomes)
    assert observed.poll() == told


def test_the_worst_endpoint_is_named():
    observed = FakeJournal("proxy")
    observed.add_attempts("ok")
    assert observed.poll() == ("", ""), "the first poll is too early to miss a result"
    assert observed.poll()[0] == "unknown", "nothing is known of the proxy"
    observed.add_attempts("fail", probe="proxy")
    assert observed.poll()[1] == "customers are not served (through the proxy): connection refused"


def test_stale_results_and_an_unreachable_observer_give_an_unknown_state():
    observed = FakeJournal()
    observed.add_attempts("ok")
    assert [observed.poll()[0] for _ in range(6)] == [*["served"] * 5, "unknown"]
    observed.add_attempts("ok")
    assert observed.poll()[0] == "served"
    observed.agent.lines.side_effect = ObserverError("cut off")
    assert observed.poll() == (
        "unknown",
        "no status of the customers: the observer cannot be read just now",
    )


def test_it_leaves_the_journal_alone_and_skips_what_the_scenario_has_read():
    observed = FakeJournal()
    observed.add_attempts("ok")
    observed.poll()
    assert observed.traffic.run.journal.count == 0
    observed.add_attempts(*["fail"] * 1000, *["ok"] * 1000)
    assert observed.traffic.run.read().count == 2001
    assert observed.poll()[0] == "served"
    assert len(observed.file) - observed.agent.lines.call_args.args[1] == 64_000
    observed.agent.call.assert_not_called()
