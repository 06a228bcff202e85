"""Customers' sessions go from the agent's memory to the run that has its key, and never into the journal."""

from __future__ import annotations

import json
from typing import Any

import pytest
from hamcrest import equal_to

from holdfast.base.errors import Unknown
from holdfast.observer.agent import private
from holdfast.observer.agent.private import PrivateFacts
from holdfast.observer.run import ObserverError
from support.tests.explained import raises_explained
from support.tests.fakes.kubelet_fake import real_agent
from support.tests.journeys.lab import API, FORMS, WITHIN_S, Lab, Scenario
from support.tests.journeys.test_traffic import going, wrong

EACH = "signs in and orders 1 ring"


def numbers(told: dict[str, Any]) -> list[int]:
    return [json.loads(fact)[1] for fact in told["facts"]]


def test_facts_are_kept_until_later_ones_are_requested(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(private, "_BATCH_BYTES", 150)
    held = PrivateFacts("mine")
    for seq in range(3):
        held.add("writes", seq, {"0": "x" * 100})
    answers = [held.fetch("mine", start) for start in (0, 0, 2, 3, 0)]
    assert [(numbers(response), response["more"]) for response in answers] == [
        *[([0, 1], True)] * 2,
        ([2], False),
        *[([], False)] * 2,
    ]


def test_a_wrong_key_neither_reads_nor_discards_facts(lab: Lab) -> None:
    scenario = going(lab, API, EACH, "")
    run = scenario.world.traffic.run
    for key in ("", "another"):
        with pytest.raises(ObserverError, match="key does not match"):
            run.agent.call("POST", "ask", {"kind": "private", "run": run.name, "key": key, "from": 10**6}, WITHIN_S)
    assert (wrong(scenario.ledger()), scenario.run_clean_ups(), lab.shop.orders) == ({}, [], [])


def test_the_journal_has_only_the_outcomes(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(private, "_BATCH_BYTES", 1)
    scenario = going(lab, FORMS, EACH, "")
    journal = scenario.world.traffic.stop()
    assert {json.dumps(attempt.facts) for attempt in journal.attempts()} == {'{"0": "ok"}'}
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])


def test_a_full_memory_ends_the_run_and_loses_nothing(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(private, "_MAX_BUFFER_BYTES", 1)
    scenario = lab.scenario(API)
    scenario.repeats("a customer", EACH)
    assert "no memory left for customer sessions" in scenario.world.traffic.run.wait_end(WITHIN_S).end_reason
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])


def ended_unread(lab: Lab) -> Scenario:
    """Its first attempts have been read, and its last ones have not."""
    scenario = going(lab, API, EACH, "")
    run, known = scenario.world.traffic.run, len(lab.shop.orders)
    run._wait(lambda: len(lab.shop.orders) > known + 5, equal_to(True), WITHIN_S, "More must be ordered")
    run.agent.call("POST", f"runs/{run.name}/stop", {}, WITHIN_S)
    run._wait(lambda: b'"end","at"' in run.agent.lines(run.name, 0, WITHIN_S), equal_to(True), WITHIN_S, "It must end")
    return scenario


def test_after_a_restart_the_clean_up_says_what_is_left(lab: Lab) -> None:
    scenario = ended_unread(lab)
    written, traffic = len(lab.shop.orders), scenario.world.traffic
    with real_agent(lab.folder) as lab.cluster._port:
        traffic.running_probes.final_journal = traffic.run.read()
        with raises_explained(Unknown, headline="records cannot be read back"):
            scenario.ledger()
        (error,) = scenario.run_clean_ups()
    assert 0 < len(lab.shop.orders) < written
    assert error.startswith(f"{len(lab.shop.orders)} written records could not be deleted; their names begin with hf")
