"""What the console makes of a run's events."""

from __future__ import annotations

from dataclasses import replace

import pytest

from holdfast.base.explanation import Advice, Explanation, RunStop, Suggestion
from holdfast.runner.console.board import ProgressBoard
from holdfast.runner.console.events import Event, EventFile

BEGIN = Event("begin", "A crash", place="features/a.feature:3")
STEP = Event("step", "Then it is back")
SEEN = Explanation("It is not back.", observations=["nothing"])
ADVICE = Advice((Suggestion("Add a replica.", "a:\n  on: true\nb:\n  on: true"),))
RED = Event("step_end", "Then it is back", "failed", 31.0, SEEN)
FAILED = Event("end", status="failed", seconds=40.0, message=replace(SEEN, causes=["one replica"], advice=ADVICE))


class BoardDriver:
    """Sends events to a ProgressBoard with a fake clock, and returns the text that it would print."""

    def __init__(self, *, live=False):
        self.time = 0.0
        self.board = ProgressBoard(live=live, clock=lambda: self.time)
        self.board.total = 3

    def __call__(self, *events, worker=1):
        return [line.text for event in events for line in self.board.handle_event(worker, event)]

    @property
    def status(self):
        return [" ".join(line.text.split()) for line in self.board.status_lines(ascii_only=True)]


def test_a_log_has_each_step_when_it_ends_and_each_line_of_a_message_once():
    shown = BoardDriver()
    assert shown(BEGIN, STEP) == ["[1/3] Scenario: A crash"]
    assert shown(RED) == [
        "[1/3]   Then it is back ... failed in 31.0s",
        "    It is not back.",
        f"    {SEEN.entries()[0]}",
    ]
    end, *rest = shown(FAILED)
    assert end == "[1/3] FAILED after 40 s: features/a.feature:3"
    assert rest == [f"    {line}" for line in [FAILED.message.entries()[0], *ADVICE.lines()]]


def test_a_change_is_printed_in_full_once():
    shown, advice = BoardDriver(), Advice((Suggestion("Add one.", "replicas: 2", ["single-replica"]),))
    assert (
        shown(BEGIN, Event("end", status="failed", message=Explanation("Lost.", advice=advice)))[-1].strip()
        == "replicas: 2"
    )
    last = shown(BEGIN, Event("end", status="broken", message=Explanation("Refused.", advice=advice)))[-1]
    assert "[single-replica]" in last
    assert "[1/3]" in last


def test_a_terminal_shows_what_runs_on_each_worker_and_keeps_only_the_end():
    shown = BoardDriver(live=True)
    assert shown(BEGIN, STEP, Event("served", "customers are not served", "not served")) == []
    shown.time = 5
    assert shown(Event("begin", "Another", place="b:1"), Event("activity", "installing"), worker=2) == []
    shown.time = 65
    assert shown.status[1:] == [
        *("A crash", "1 min 5 s Then it is back", "customers are not served"),
        *("Another", "1 min 0 s preparing (installing)"),
    ]
    green = Event("end", status="passed", seconds=12.0, below="away for 1 to 2 s")
    assert shown(green) == ["passed  A crash, 12 s", "    away for 1 to 2 s"]
    assert shown.status[0] == "1 of 3 done, 1 min 5 s ######--------------"


def test_a_failed_step_is_shown_during_clean_up_and_after_its_worker_dies():
    shown = BoardDriver(live=True)
    shown(BEGIN, STEP, RED)
    assert shown.status[2:] == ["0 s cleaning up", "It is not back."]
    lost = shown(Event("end", "A crash", "broken", message="It has died.", place="features/a.feature:3"))
    assert lost[-3:] == ["    It is not back.", f"    {SEEN.entries()[0]}", "    It has died."]


def test_a_quiet_log_gets_a_heartbeat():
    shown = BoardDriver()
    shown(Event("activity", "compiling"))
    assert [line.text for line in shown.board.heartbeat_lines()] == ["... 0 of 3 done, 0 s; compiling"]
    shown(Event("activity"), BEGIN, STEP)
    served = Event("served", "customers are served", "served")
    assert shown(served, served) == ["[1/3]   now: customers are served"]
    shown.time = 16
    assert shown.board.heartbeat_lines()[0].text == "[1/3]   ... 16 s so far: Then it is back; customers are served"


@pytest.mark.parametrize("live", [True, False])
def test_why_a_scenario_was_skipped_is_left_to_the_end_of_the_run(live):
    shown, skipped = BoardDriver(live=live), Event("end", status="skipped", seconds=1.0, message="it has no leader")
    assert shown(BEGIN, skipped) == []
    lines = shown(BEGIN, STEP, skipped)
    assert lines == ([] if live else ["[2/3] Scenario: A crash", "[2/3] skipped after 1 s"])
    assert shown.status[0].startswith("2 of 3 done")


@pytest.mark.parametrize("live", [True, False])
def test_the_same_error_in_several_scenarios_is_printed_once(live):
    shown = BoardDriver(live=live)
    text = "\n".join(shown(*[BEGIN, STEP, RED, FAILED], *[Event("begin", "Next", place="a:9"), STEP, RED, FAILED]))
    assert (text.count("It is not back."), text.count("Add a replica."), "The same as for" in text) == (1, 1, True)


def test_a_stop_is_printed_once_unless_a_fault_could_not_be_reverted():
    shown = BoardDriver()
    stops = [RunStop("All ended."), RunStop("A fault could NOT be ended.", faults_ended=False)]
    ends = [Explanation(stop.summary, causes=["errors is 2"], stop=stop) for stop in stops]
    lines = shown(Event("stop", message=ends[0]))
    for message in (ends[0], *ends):
        lines += shown(BEGIN, Event("end", status="broken", seconds=1.0, message=message))
    text = "\n".join(lines)
    assert [text.count(phrase) for phrase in ("All ended.", "errors is 2", "could NOT be ended", "INCONCLUSIVE")] == [
        1,
        1,
        1,
        3,
    ]


def test_each_event_of_a_worker_arrives_once():
    file = EventFile()
    file.send(BEGIN)
    assert file.read_new_events() == [BEGIN]
    file.send(RED)
    assert (file.read_new_events(), file.read_new_events()) == ([RED], [])
    file.close()
