"""Traffic that outlives its observer, its ingress node and its budget of writes. The agents and the shop are real."""

from __future__ import annotations

import shutil
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.checks import served
from holdfast.checks.endurance import handover, ingress_route
from holdfast.checks.endurance import measuring as endurance
from holdfast.checks.endurance.measuring import keep_measuring
from holdfast.kube import ApiError
from holdfast.observer.agent import runs, write_budget
from holdfast.observer.plan import HttpProbe, ProbePlan
from holdfast.observer.relay import leg, relay
from holdfast.observer.relay.plans import rerouted
from holdfast.scenario.judging.outages import longest_gaps
from holdfast.scenario.judging.timeline import build_timeline
from holdfast.stores.common import ledger
from holdfast.stores.redis.keys import lifetime_settings
from support.tests.controls.control import fake
from support.tests.fakes.kubelet_fake import real_agent
from support.tests.journeys.lab import API, WITHIN_S, Cluster, Lab, Scenario, with_action_keys
from support.tests.journeys.shop import ShopResponse
from support.tests.journeys.test_traffic import going, of, wrong

_READY = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}


class TwoNodes(Cluster):
    """A cluster with an observer pod on each of the nodes "one" and "two"."""

    def __init__(self, one: Cluster, two: Cluster) -> None:
        super().__init__(0)
        self.agents = {"one": one, "two": two}
        self.nodes = {"one", "two"}
        self.cordoned: set[str] = set()
        self.unreachable: set[str] = set()  # nodes, or "api"

    def list(self, kind: str, *_: Any, fields: str = "", **__: Any) -> Any:
        if "api" in self.unreachable:
            raise ApiError(0, "", "no route")
        names = [name for name in sorted(self.nodes) if fields in ("", f"metadata.name={name}")]
        specs = {name: {"nodeName": name, "unschedulable": name in self.cordoned} for name in names}
        objects = [
            {"metadata": {"name": name, "labels": {"kubernetes.io/os": "linux"}}, "spec": spec, "status": _READY}
            for name, spec in specs.items()
        ]
        return objects if kind in ("pods", "nodes") else []

    def proxy(self, *call: Any) -> tuple[int, bytes]:
        if self.unreachable & {"api", call[1]} or call[1] not in self.nodes:
            raise ApiError(0, "", "no route")
        return self.agents[call[1]].proxy(*call)

    def stop_traffic_on(self, node: str) -> None:
        self.agents[node].proxy("", node, 0, "POST", "stop", {"of": "r7"})


def wait_until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + WITHIN_S
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


@dataclass
class Site:
    """A shop under a journey's traffic."""

    lab: Lab
    cluster: TwoNodes
    scenario: Scenario

    @property
    def traffic(self) -> Any:
        return self.scenario.world.traffic

    def wait_for_requests(self, more: int = 5, line: str = "POST /api/orders") -> None:
        wanted = len(self.lab.shop.request_lines(line)) + more
        wait_until(lambda: len(self.lab.shop.request_lines(line)) >= wanted)

    def wait_for_move(self) -> None:
        wait_until(lambda: self.traffic.run.node == "two")
        self.wait_for_requests()

    def statistics(self) -> served.RequestStatistics:
        since = self.traffic.run.marks["now"]
        statistics = served.statistics_of(self.traffic, self.traffic.stop().attempts(), since, 1, ())
        return served.with_gaps(statistics, self.traffic, since)

    def assert_nothing_lost_or_left(self) -> None:
        assert wrong(self.scenario.ledger()) == {}
        references = [order["reference"] for order in self.lab.shop.orders]
        assert len(set(references)) == len(references)
        assert (self.scenario.run_clean_ups(), self.lab.shop.orders) == ([], [])


@pytest.fixture
def site(lab: Lab, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> Iterator[Site]:
    def clock_of_this_agent() -> float:
        return time.monotonic() + 1000 * (threading.get_native_id() % 1000)

    monkeypatch.setattr(runs, "time", fake(monotonic=clock_of_this_agent, time=time.time))
    monkeypatch.setattr("holdfast.observer.observer._AGENT_CACHE_S", 3600.0)  # as on a very fast host
    monkeypatch.setattr(relay, "POLL_S", 0.02)
    monkeypatch.setattr(relay, "_TERMINATION_S", 0.0)
    monkeypatch.setattr(handover, "CHECK_S", 0.02)
    monkeypatch.setattr(handover, "SILENCE_S", WITHIN_S)
    with real_agent(tmp_path_factory.mktemp("two")) as port:
        lab.cluster = TwoNodes(lab.cluster, Cluster(port))
        scenario = going(lab, with_action_keys(API, "sees the order", keep={"order": "$[0].id"}))
        yield Site(lab, lab.cluster, scenario)
        scenario.world.traffic.stop_all()


def test_the_traffic_leaves_a_cordoned_node_without_a_gap_and_keeps_its_renewed_session(site: Site) -> None:
    site.lab.shop.sessions.clear()
    site.scenario.wait_for_successes(10)
    with keep_measuring(site.scenario.world):
        site.wait_for_requests()
        before = site.traffic.run.mark("now")
        site.cluster.cordoned.add("one")
        site.wait_for_move()
    site.cluster.nodes.remove("one")
    assert 0 < site.traffic.run.mark("end") - before < 500  # the clocks are at least 1000 s apart
    assert (site.statistics().failed, site.traffic.stop().unobserved) == (0, [])
    assert len(site.lab.shop.request_lines("POST /api/login")) == 2
    site.assert_nothing_lost_or_left()


def test_a_sudden_loss_leaves_a_gap_that_passes_only_limits_into_which_it_fits(site: Site) -> None:
    with keep_measuring(site.scenario.world):
        site.wait_for_requests()
        site.cluster.unreachable.add("one")
        site.wait_for_requests()  # nobody will learn of these orders
        site.cluster.stop_traffic_on("one")
        site.cluster.nodes.remove("one")
        site.wait_for_move()
    statistics = site.statistics()
    (gap,) = statistics.unobserved
    assert (statistics.failed, gap.reason) == (0, "the observer on one was lost")
    for strict in (
        served.has_error_rate_at_most(0),
        served.has_no_gap_longer_than(0.99 * statistics.gap),
        served.were_served_within(99.9, 100),
    ):
        with pytest.raises(Unknown, match="nothing was measured for"):
            strict.complaints(statistics)
    for generous in (served.has_error_rate_at_most(99.9), served.has_no_gap_longer_than(500)):
        assert not generous.complaints(statistics)
    site.assert_nothing_lost_or_left()
    timeline = build_timeline([], [site.traffic])
    assert {event.label for event in timeline.events} == {"gap", "traffic moved"}


def test_an_observer_is_started_on_a_new_node_when_all_old_ones_are_gone(site: Site) -> None:
    requested = {"one"}
    site.scenario.world.installation.observer._agents = fake(
        nodes=requested, extend_to=requested.add, replace_lost=lambda _: False, placement=fake(profile_nodes=())
    )
    site.cluster.nodes = {"one"}
    with keep_measuring(site.scenario.world):
        site.wait_for_requests()
        site.cluster.unreachable.add("one")
        site.cluster.stop_traffic_on("one")
        site.cluster.nodes = {"two"}
        site.wait_for_move()
    assert requested == {"one", "two"}
    site.assert_nothing_lost_or_left()


def test_a_restarted_observer_resumes_the_traffic(
    lab: Lab, site: Site, tmp_path_factory: pytest.TempPathFactory
) -> None:
    folder = tmp_path_factory.mktemp("restarted")
    with ExitStack() as stack:
        with keep_measuring(site.scenario.world):
            site.cluster.unreachable.add("one")
            site.wait_for_requests()
            shutil.copy(*lab.folder.glob("*.ndjson"), folder)
            site.cluster.stop_traffic_on("one")
            site.cluster.agents["one"] = Cluster(stack.enter_context(real_agent(folder)))
            site.cluster.unreachable.clear()
            wait_until(lambda: len(site.traffic.run.agent.agents) == 2)
        assert [gap.reason for gap in site.traffic.stop().unobserved] == ["the observer on one was restarted"]


def test_a_prolonged_run_lasts_while_it_is_read_but_no_longer_than_its_data(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = fake(now=0.0)
    monkeypatch.setattr(runs, "now", lambda: clock.now)
    run = runs.AgentRun("long", ProbePlan([HttpProbe("looks", 10, ["http://shop/"])], 900).body("long"), fake())
    run.prolong(4000.0)
    for clock.now, ends_at in ((800.0, 1700.0), (3600.0, 4000.0)):
        run.extend_deadline()
        assert run._ends_at == ends_at
    monkeypatch.setattr("holdfast.stores.redis.keys.is_watch_run", lambda: True)
    redis = {"kind": "holdfast.stores.redis.probe", **lifetime_settings()}
    assert 3600 < runs._longest_run_s(redis) < redis["ttl_s"]


def test_data_that_may_have_expired_is_not_reported_as_lost(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    command = leg.Leg.command
    monkeypatch.setattr(leg.Leg, "command", lambda self, action, body: command(self, action, {"until": 0.0, **body}))
    monkeypatch.setattr(ledger, "find_any_store", lambda *_: None)
    with keep_measuring(site.scenario.world):
        wait_until(lambda: site.traffic.run.agent.is_over)
    monkeypatch.setattr(ledger, "keeps_what_was_confirmed", lambda *_: fake(complaints=lambda _: ["3 missing"]))
    with pytest.raises(Unknown, match="as long as its test data is kept"):
        ledger.check_read_back(ledger.EXACTLY_ONCE, fake(traffic=site.traffic, system=None), "cache", fake())


def test_a_write_from_before_a_move_is_still_found_lost(site: Site) -> None:
    with keep_measuring(site.scenario.world):
        site.cluster.cordoned.add("one")
        site.wait_for_move()
    site.lab.shop.orders.remove(*of(site.lab, 2))
    assert wrong(site.scenario.ledger()) == {"lost": ["writes-000002"]}


def test_a_silent_observer_that_comes_back_closes_its_gap(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    with keep_measuring(site.scenario.world):
        site.wait_for_requests()
        site.cluster.unreachable.add("one")
        monkeypatch.setattr(handover, "SILENCE_S", 0.1)
        site.wait_for_move()
        monkeypatch.setattr(handover, "SILENCE_S", WITHIN_S)
        site.cluster.unreachable.clear()
    assert site.traffic.stop().unobserved == []
    site.assert_nothing_lost_or_left()


@pytest.mark.parametrize("has_second_ingress", [True, False])
def test_a_lost_ingress_node_is_downtime_only_if_there_was_no_other(
    site: Site, monkeypatch: pytest.MonkeyPatch, *, has_second_ingress: bool
) -> None:
    system = site.traffic.customer.system
    working = system.website.base
    ingresses = {"one": "127.0.0.1"} | ({"two": "127.0.0.1"} if has_second_ingress else {})
    system.ingress_by_node = dict(ingresses)
    monkeypatch.setattr(ingress_route, "ingresses_by_node", lambda *_: dict(ingresses))
    with keep_measuring(site.scenario.world):
        site.wait_for_requests()
        # Only the first leg has numbers below 10,000. Its connections are closed without a response.
        site.lab.shop.hook = lambda request: ShopResponse(0) if request.json["reference"][10:12] == "00" else None
        site.wait_for_requests()
        ingresses["two"] = ingresses.pop("one")
        wait_until(lambda: next(iter(system.ingress_by_node)) == "two")
    statistics = site.statistics()
    site.lab.shop.hook = lambda _: None
    assert bool(statistics.failed) != has_second_ingress
    if has_second_ingress:
        assert [gap.reason for gap in statistics.unobserved] == ["the ingress node one was lost"]
    assert rerouted(site.traffic.run.plan["probes"][0], working, "http://other")["site"]["base"] == "http://other"
    site.assert_nothing_lost_or_left()


def test_nothing_is_lost_while_the_api_server_is_down(site: Site) -> None:
    with keep_measuring(site.scenario.world):
        before = site.traffic.run.mark("now")
        site.cluster.unreachable.add("api")
        site.lab.shop.hook = lambda _: ShopResponse(503)
        site.wait_for_requests()
        site.lab.shop.hook = lambda _: None
        assert site.traffic.run.mark("meanwhile") > before
        site.cluster.unreachable.clear()
    statistics = site.statistics()
    assert (statistics.unobserved, site.traffic.run.node) == ([], "one")
    assert statistics.failed


@pytest.mark.parametrize("is_removed", [False, True])
def test_traffic_that_never_resumes_has_a_gap_until_the_end(
    site: Site, monkeypatch: pytest.MonkeyPatch, *, is_removed: bool
) -> None:
    with keep_measuring(site.scenario.world):
        site.wait_for_requests()
        site.traffic.run.mark("now")
        if is_removed:
            monkeypatch.setattr(endurance, "CONTACT_TIMEOUT_S", 0.1)
            monkeypatch.setattr(relay, "GIVE_UP_S", 0.1)
            site.cluster.nodes.clear()
        site.cluster.stop_traffic_on("one")
        wait_until(lambda: is_removed or site.traffic.run.agent.is_over)
        ended = site.traffic.run.mark("end")
    assert site.traffic.stop().unobserved[0].end >= ended - site.traffic.run.clock.uncertainty


def test_a_long_run_saves_writes_and_still_times_an_outage_of_the_writes_alone(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(write_budget, "FULL_RATE_JOURNEYS", 0)
    monkeypatch.setattr(write_budget, "_LONGEST_INTERVAL_S", 0.2)
    with keep_measuring(site.scenario.world):
        site.wait_for_requests(8, "GET /")
        site.lab.shop.hook = lambda request: ShopResponse(503) if request.method == "POST" else None
        began = time.monotonic()
        site.wait_for_requests()
        seconds = time.monotonic() - began
        site.lab.shop.hook = lambda _: None
        site.wait_for_requests(8, "GET /")
    assert longest_gaps(site.traffic, site.traffic.run.marks["now"])["writes"].upper >= seconds - 0.01
    assert max(attempt.weight for attempt in site.traffic.stop().attempts()) > 1
    site.assert_nothing_lost_or_left()


def test_results_take_neither_the_runners_memory_nor_the_observers_disk(
    site: Site, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(leg, "_KEPT_BYTES", 500)
    (journal_file,) = tmp_path.glob("*.ndjson")
    in_memory = site.traffic.run.journal.count
    with keep_measuring(site.scenario.world):
        wait_until(lambda: journal_file.read_bytes().count(0) > 5000)
    assert site.traffic.run.journal.count == in_memory
    numbers = [attempt.seq for attempt in site.traffic.stop().attempts()]
    assert sorted(numbers) == list(range(len(numbers)))
    assert len(numbers) >= len(site.lab.shop.orders) - 1, "on a busy host, an attempt may time out before it arrives"
