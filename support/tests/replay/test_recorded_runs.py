"""Journals of real runs keep their downtime bounds, their verdicts, and the moment at which the watch ends."""

from __future__ import annotations

import pytest
import yaml

from support.tests.replay.player import RECORDINGS, Replay

RUNS = {path.stem: yaml.safe_load(path.read_text(encoding="utf-8")) for path in sorted(RECORDINGS.glob("*.yaml"))}
LIMITS = [(name, limit) for name in RUNS for limit in RUNS[name]["downtime"]]


@pytest.mark.parametrize(("name", "limit"), LIMITS)
def test_the_downtime_is_watched_and_judged_as_recorded(name, limit, monkeypatch):
    replay = Replay(name, RUNS[name]["scenario"], monkeypatch)
    assert replay.judge_downtime(limit) == RUNS[name]["downtime"][limit]


def test_a_watch_that_may_give_up_early_ends_during_a_long_outage(monkeypatch):
    run = RUNS["redis-killed"]
    arguments = {**run["scenario"]["arguments"], "gives_up_early": True}
    result = Replay("redis-killed", {**run["scenario"], "arguments": arguments}, monkeypatch).judge_downtime(5.0)
    assert result["gave_up"]
    assert result == run["downtime_if_giving_up_early"][5.0]


@pytest.mark.parametrize("name", RUNS)
def test_the_requests_are_counted_and_judged_as_recorded(name, monkeypatch):
    replay = Replay(name, RUNS[name]["scenario"], monkeypatch)
    assert replay.judge_requests() == RUNS[name]["requests"]


def test_the_recordings_cover_each_verdict():
    results = [RUNS[name]["downtime"][limit] for name, limit in LIMITS]
    assert {result["verdict"] for result in results} >= {"kept", "broken", "inconclusive"}
    assert {result["stopped"] for result in results} == {True, False}
