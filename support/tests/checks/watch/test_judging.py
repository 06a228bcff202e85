"""Each limit of a watch can be kept and broken."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Collection
from contextlib import nullcontext
from math import inf
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Explanation
from holdfast.checks import outage_causes
from holdfast.checks.outage_causes.history import PlatformHistory, ReadyPeriod
from holdfast.journeys.repeated import JourneyTraffic
from holdfast.report.model import read_run
from holdfast.report.outages import fault_outages_of
from holdfast.report.verdict import judge, read_results
from holdfast.report.watch_figures import watch_figures
from holdfast.scenario.judging.outages import publish
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Journal
from holdfast.watch import judging
from holdfast.watch.change import ChangeIncident, ChangeResult, assert_deployment_complete
from support.tests.controls.control import fake
from support.tests.observer.simulated import PAGE, LoadSheddingServer, capacity_during_fault, simulate
from support.tests.report.test_one_outcome import result as allure_result


def watched(
    failing: Collection[int] = (),
    stalled: range = range(0),
    count: int = 1000,
    throttled: range = range(0),
    unsent: range = range(0),
    rate: float = 10.0,
    **result: Any,
) -> World:
    """Return a world with `rate` requests a second, whose change began at request 200."""
    events: list[dict[str, Any]] = [{"event": "begin", "at": 0.0, "rates": {"page": rate}}]
    for seq in range(count):
        if seq in unsent:
            continue
        start = seq / rate
        end = (stalled.stop / rate if seq in stalled else start) + 0.01
        attempt = {"probe": "page", "seq": seq, "planned": start, "start": start}
        events.append({"event": "intent", **attempt})
        if seq in throttled:
            events.append({"event": "throttled", **attempt, "rates": {"page": rate}})
            continue
        events.append({"event": "outcome", **attempt, "end": end, "outcome": "fail" if seq in failing else "ok"})
    events += [{"event": "mark", "name": "before", "at": 200 / rate}, {"event": "end", "reason": "over"}]
    journal = Journal()
    journal.feed("".join(f"{json.dumps(event)}\n" for event in events).encode())

    world = World(MagicMock(), "watch")
    world.traffic = Traffic(MagicMock(journal=journal, marks=journal.marks, to_suite_time=float), "", "page")
    world.installation = MagicMock(platform=MagicMock(timestamp=time.time, logs_between=lambda *_: []))
    world.things.put(PlatformHistory(200 / rate))
    world.traffic.running_probes.final_journal = journal
    world.incident = ChangeIncident(world, world.traffic, None)
    world.incident.injection = MagicMock(before="before")
    world.things.put(ChangeResult(1, 30.0, **result))
    return world


def verdict(check: Callable[..., None], *arguments: object) -> str:
    try:
        check(*arguments)
    except Broken:
        return "broken"
    except Unknown:
        return "inconclusive"
    return "kept"


@pytest.mark.parametrize(
    ("traffic", "limit", "expected"),
    [
        ({}, 0, "kept"),
        ({}, 0.01, "kept"),
        ({"rate": 0.2}, 3, "inconclusive"),
        ({"rate": 0.2}, 6, "kept"),
        ({"count": 250}, 0, "inconclusive"),
        ({"failing": [300]}, 0, "broken"),
        ({"failing": [300]}, 1, "kept"),
        ({"stalled": range(300, 330)}, 0, "broken"),
        ({"stalled": range(300, 330)}, 2, "broken"),
        ({"failing": range(300, 350)}, 5, "inconclusive"),
        ({"failing": range(300, 350)}, None, "kept"),
        ({"failing": range(300, 400, 2)}, 5, "broken"),
        ({"failing": [*range(300, 350), 999]}, 30, "inconclusive"),
        ({"failing": range(300, 1000), "rotated_credentials": ["db/password"]}, 5, "inconclusive"),
    ],
)
def test_downtime(traffic: dict[str, Any], limit: float | None, expected: str) -> None:
    assert verdict(judging.assert_downtime, watched(**traffic), limit) == expected


def test_the_headline_says_that_the_traffics_credential_was_rotated() -> None:
    world = watched(failing=range(300, 1000), rotated_credentials=["db/password"])
    with pytest.raises(Unknown) as raised:
        judging.assert_downtime(world, 5)
    assert "credential of the test traffic" in raised.value.explanation.headline


@pytest.mark.parametrize(
    ("limit", "expected"),
    [("7", "broken"), ("8", "kept"), ("0.3%", "broken"), ("0.9%", "inconclusive"), ("1%", "kept"), ("", "kept")],
)
def test_failed_requests(limit: str, expected: str) -> None:
    assert verdict(judging.assert_failed_requests, watched(range(300, 308)), limit) == expected


@pytest.mark.parametrize("limit", ["20", "5%"])
def test_a_website_that_is_down_at_the_end_never_passes(limit: str) -> None:
    assert verdict(judging.assert_failed_requests, watched(range(990, 1000)), limit) == "inconclusive"


def test_a_count_is_not_kept_because_the_observer_slowed_down() -> None:
    world = watched(range(300, 308))
    for attempt in world.traffic.run.journal.attempts()[300:308]:
        attempt.weight = 5.0

    assert verdict(judging.assert_failed_requests, world, "39") == "inconclusive"
    assert verdict(judging.assert_failed_requests, world, "40") == "kept"


def test_latency() -> None:
    assert verdict(judging.assert_latency, watched(), 0.5) == "kept"
    assert verdict(judging.assert_latency, watched(stalled=range(300, 400)), 0.5) == "broken"


def test_settling() -> None:
    assert verdict(judging.require_settled, watched()) == "kept"
    assert verdict(judging.require_settled, watched(unsettled=Explanation("stuck"))) == "inconclusive"
    assert verdict(assert_deployment_complete, watched(), 60) == "kept"
    assert verdict(assert_deployment_complete, watched(), 20) == "broken"
    assert verdict(assert_deployment_complete, watched(cluster_changed=False), 60) == "inconclusive"


@pytest.mark.parametrize(
    "blind",
    [{"throttled": range(500, 550)}, {"throttled": range(950, 1000)}, {"unsent": range(500, 550), "count": 6000}],
    ids=["status 429", "status 429 until the end", "a frozen observer"],
)
def test_five_seconds_without_evidence_pass_only_a_limit_into_which_they_fit(blind: dict[str, Any]) -> None:
    world = watched(**blind)

    assert [verdict(judging.assert_downtime, world, limit) for limit in (0, 3)] == ["inconclusive"] * 2
    assert [verdict(judging.assert_failed_requests, world, limit) for limit in ("0", "0.5%")] == ["inconclusive"] * 2
    assert verdict(judging.assert_downtime, world, 10) == "kept"
    assert [verdict(judging.assert_failed_requests, world, limit) for limit in ("60", "10%")] == ["kept"] * 2


def test_an_inconclusive_read_back_is_not_shown_as_unchecked(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    attachments = []

    def attach(body: str, name: str, _kind: object) -> None:
        attachments.append({"name": name, "source": f"{len(attachments)}.json"})
        (tmp_path / attachments[-1]["source"]).write_text(body)

    def shown_for_writes() -> str:
        step = {"name": "Then all is there", "status": "broken", "attachments": attachments}
        (tmp_path / "x-result.json").write_text(json.dumps(allure_result("broken") | {"steps": [step]}))
        run = read_run(tmp_path, judge({"WB-101": "web"}, {}, read_results(tmp_path)))
        (figures,) = watch_figures(run).values()
        return figures["Confirmed writes"]

    monkeypatch.setattr("allure.attach", attach)
    monkeypatch.setattr(judging, "_compare_writes", MagicMock(side_effect=Unknown("The website does not answer.")))
    world = watched()
    judging.assert_failed_requests(world, "")
    assert shown_for_writes() == "not checked"

    assert verdict(judging.assert_no_lost_writes, world) == "inconclusive"
    assert shown_for_writes() == "inconclusive"


@pytest.mark.parametrize(
    ("result", "settled", "end_seen"),
    [
        ({}, "kept", "kept"),
        ({"failures": ["Job migrate failed (BackoffLimitExceeded)"]}, "broken", "kept"),
        ({"cluster_changed": False}, "kept", "inconclusive"),
        ({"partly_replaced": ["Cluster pg: 1 of 3 pods replaced"]}, "kept", "inconclusive"),
    ],
)
def test_a_failed_unseen_or_unfinished_change_is_no_pass(result: dict[str, Any], settled: str, end_seen: str) -> None:
    world = watched(**result)

    assert verdict(judging.require_settled, world) == settled
    assert verdict(judging.require_end_seen, world) == end_seen
    assert (verdict(assert_deployment_complete, world, 60) == "kept") is not bool(result)


@pytest.mark.parametrize("is_watch", [True, False], ids=["a watch", "a scenario"])
def test_an_outage_under_our_own_load_is_shown(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_watch: bool) -> None:
    attachments = []

    def attach(body: str, name: str, _kind: object) -> None:
        attachments.append({"name": name, "source": f"{len(attachments)}.json"})
        (tmp_path / attachments[-1]["source"]).write_text(body)

    monkeypatch.setattr("allure.attach", attach)
    journal = simulate(LoadSheddingServer(capacity_during_fault(10)), 70)
    world = watched()
    world.traffic = Traffic(MagicMock(journal=journal, marks=journal.marks, to_suite_time=float), "", PAGE)
    world.traffic.running_probes.final_journal = journal
    world.incident = ChangeIncident(world, world.traffic, None)
    world.incident.injection = MagicMock(before="fault")
    result = allure_result("broken") | {"steps": [{"name": "Then it is up", "status": "broken"}]}
    if is_watch:
        with pytest.raises(Unknown, match=r"The limit on downtime is 0 s.*own load"):
            judging.assert_downtime(world, 0)
        result["steps"][0]["attachments"] = attachments
    else:
        publish(world.traffic, fault_injected=True)
        result["attachments"] = attachments

    shown = fault_outages_of(result, tmp_path)[0]
    assert shown.outage.failed
    assert shown.verdict != "broken"
    assert "own load" in " ".join(shown.remarks)


@pytest.mark.parametrize(("signed_out_at", "is_broken"), [([30.5], True), ([90], False), ([10], False), ([], False)])
def test_a_session_must_not_end_when_a_pod_is_replaced(monkeypatch, signed_out_at, is_broken):
    world = watched()
    world.traffic = MagicMock(JourneyTraffic, run=fake(to_suite_time=lambda at: at))
    world.traffic.customer.forced_sign_ins.return_value = [fake(start=at) for at in signed_out_at]
    history = PlatformHistory(20, [ReadyPeriod("server", -inf, 30, was_stopped=True), ReadyPeriod("server", 30)])
    monkeypatch.setattr(outage_causes, "history_of", lambda _: history)
    with pytest.raises(Broken, match="sessions may be kept in the container") if is_broken else nullcontext():
        judging.assert_sessions_survive(world)
