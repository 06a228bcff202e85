"""Soak tests, separately judged groups of customers, changed settings, and database tables."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.checks import served
from holdfast.checks.calls import backoff, call_counts
from holdfast.checks.calls.proxy import CallProxy
from holdfast.checks.diagnosis import describe_faults_of_other_runs
from holdfast.checks.served import statistics_of
from holdfast.checks.web.soak_test import MEMORY, SoakMetrics, has_no_leak
from holdfast.faults.base import Injection
from holdfast.faults.intents import Intent
from holdfast.faults.processes import ContainerRef
from holdfast.faults.releases import RolloutFault
from holdfast.observer.clients.sql import SqlClient
from holdfast.stores.postgres import tables
from holdfast_examples.common.binding import overrides
from support.tests.controls.control import fake
from support.tests.controls.customers import FAULT, attempts, customers, specified
from support.tests.explained import raises_explained
from support.tests.fakes.platforms import on_cluster

MEGABYTE = 2**20


def memory(early: float, late: float) -> SoakMetrics:
    return SoakMetrics({"a": {MEMORY: early * MEGABYTE}}, {"a": {MEMORY: late * MEGABYTE}})


@pytest.mark.parametrize(
    ("figure", "words"),
    [
        ("process_open_fds", "a needs more connections and files with every request: 10, then 40"),
        ("process_threads", "a needs more threads"),
        ("process_start_time_seconds", "a was restarted or replaced"),
    ],
)
def test_neither_connections_nor_threads_may_pile_up_and_a_restart_frees_nothing(figure: str, words: str) -> None:
    assert words in mismatch(has_no_leak(), SoakMetrics({"a": {MEMORY: 1, figure: 10}}, {"a": {MEMORY: 1, figure: 40}}))


def test_memory_may_grow_a_little_and_not_more() -> None:
    assert has_no_leak().matches(memory(60, 67))
    assert has_no_leak().matches(memory(200, 219))
    assert "a needs more memory with every request: 60 MB, then 90 MB" in mismatch(has_no_leak(), memory(60, 90))
    assert "a was restarted or replaced" in mismatch(has_no_leak(), SoakMetrics({"a": {MEMORY: 1}}, {}))
    with raises_explained(Unknown, headline="no pod exports"):
        has_no_leak().matches(SoakMetrics({}, {}))


def test_no_group_of_customers_hides_another() -> None:
    """Ten customers of one group are turned away, and nobody of the other."""
    all_attempts = [*attempts("old-open"), *attempts("new-open", 1.0)]
    traffic: Any = customers(all_attempts)
    specified(traffic, groups={"old-open": "old", "new-open": "new"})
    statistics = statistics_of(traffic, all_attempts, FAULT, 150, ())
    told = mismatch(served.has_error_rate_at_most(0.1), statistics)
    assert "new customers: 10 of 900 requests failed" in told
    assert "old customers" not in told
    assert served.were_served_within(99, 0.1).matches(statistics)
    assert "old customers: 100 % of the requests took up to 0.05 s" in mismatch(
        served.were_served_within(100, 0.01, "old"), statistics
    )
    with raises_explained(Unknown, headline="no invited customers"):
        served.were_served_within(100, 1, "invited").matches(statistics)


def proxy(*lines: Mapping[str, object]) -> Any:
    """One in front of a service that speaks gRPC."""
    system = fake(platform=on_cluster(fake()))
    return CallProxy(system, ContainerRef("shop", "proxy-0", "proxy"), 9999, {"stock": "stock"}, ["stock"])


def test_a_deadline_of_grpc_is_read_in_any_unit() -> None:
    assert call_counts.deadlines_are_at_most(0.5).matches(["498m", "501m", "499800u"])
    assert "a deadline of 30 s" in mismatch(call_counts.deadlines_are_at_most(0.5), ["30S"])
    assert "a deadline of inf s" in mismatch(call_counts.deadlines_are_at_most(0.5), ["-"])


def test_http_statuses_become_grpc_codes() -> None:
    assert proxy().build_fault("stock", "kind=status,arg=503,count=2", 20).plan == "kind=status,arg=14,count=2"
    assert proxy().build_fault("stock", "kind=latency,arg=350", 20).plan == "kind=latency,arg=350"
    with raises_explained(Unknown, headline="called over gRPC"):
        proxy().build_fault("stock", "kind=cut", 20)


def test_pauses_of_a_failing_service_are_read_from_its_calls(monkeypatch: pytest.MonkeyPatch) -> None:
    seconds = [0.0, 1.0, 1.1, 31.5, 62.0, *(62.1 + index / 10 for index in range(30))]
    fault = proxy().build_fault("stock", "kind=status,arg=500", 39)
    calls = [{"start_ms": start * 1000, "fault": fault.id if 1 <= start < 40 else "-"} for start in [-100.0, *seconds]]
    monkeypatch.setattr(backoff, "find_proxy", lambda _: fake(calls=lambda _: calls))
    tries = backoff.read_call_pauses(fake(installation=fake(), incident=fake(injection=fake(fault=fault))), "stock", 30)
    assert [round(pause, 1) for pause in tries.pauses] == [30.4, 30.5]
    assert backoff.backs_off_for(30).matches(tries)
    for wrong, since in (([], 900), ([30.4], 50), ([30.4, 35], 50), ([31, 31], 1)):
        assert not backoff.backs_off_for(30).matches(backoff.CallPauses(wrong, since))


def test_a_second_change_of_settings_takes_the_place_of_the_first(monkeypatch: pytest.MonkeyPatch) -> None:
    open_: list[Injection] = []
    patched: list[Any] = []
    till = {"metadata": {"name": "till", "uid": "1", "generation": 0}, "spec": {"replicas": 0, "template": {}}}

    def inject(fault: RolloutFault, *_: Any, **__: Any) -> None:
        fault.precheck(system.cluster)
        open_.append(Injection(fault, "", "", "", "", "", ""))

    def patch(*asked: Any, **_: Any) -> Any:
        patched.append(asked[2])
        return asked[2]

    injector = fake(active_injections=open_, inject=inject)
    monkeypatch.setattr(overrides, "injector", lambda _: injector)
    monkeypatch.setattr("holdfast.scenario.fault_control.injector", lambda _: injector)
    monkeypatch.setattr(overrides, "read_rollout", lambda *_: fake(body={}, pods=[]))
    monkeypatch.setattr(overrides, "is_rolled_out", lambda _: True)
    system = fake(
        profile=fake(entry=lambda _: fake(name="till", container="till")),
        namespace="shop",
        client_errors=list,
        platform=on_cluster(fake()),
        cluster=fake(patch=patch, get=lambda *_: till, list=lambda *_: []),
    )
    world: Any = fake(installation=system, eventually=lambda look, matcher, *_, **__: matcher.matches(look(None)))
    overrides.override_environment(world, "till", {"SHARE": "10"}, "a tenth")
    overrides.override_environment(world, "till", {"SHARE": "25"}, "a quarter")
    ((fault,),) = [[injection.fault for injection in open_]]
    assert isinstance(fault, RolloutFault)
    assert fault.description == "a quarter"
    (container,) = patched[0]["spec"]["template"]["spec"]["containers"]
    assert container["env"] == [{"name": "SHARE", "value": "25"}]


AGREED = {"sales": "", "lines": "sales"}


@pytest.mark.parametrize(
    ("rows", "lost", "words"),
    [
        ({"sales": None, "lines": "sale_id"}, 0, ""),
        (
            {"sales": None, "lines": "sale_id", "secrets": None},
            0,
            "the read-only account of the orders may change secrets",
        ),
        ({"sales": None}, 0, "the schema of the orders is incomplete: lines missing"),
        (
            {"sales": None, "lines": None},
            0,
            "the schema of the orders is incomplete: lines has no validated foreign key to sales",
        ),
        ({"sales": None, "lines": "sale_id"}, 3, "3 rows of lines in the orders have no parent row in sales"),
    ],
)
def test_a_database_must_have_its_tables_and_constraints(rows: Any, lost: int, words: str) -> None:
    told = [{"name": name, "orphans": key, "others": 1, "open": name == "secrets"} for name, key in rows.items()]
    sql = fake(ask=lambda *_: told, value=lambda *_: lost)
    database: Any = fake(name="orders", entry=fake(tables=AGREED), primary_address="x", sql=sql)
    assert "; ".join(tables.differences(database)) == words


def test_a_service_may_publish_another_port_than_its_members_have() -> None:
    assert SqlClient.split_host_port("orders.shop:5433", 5432) == ("orders.shop", 5433)
    assert SqlClient.split_host_port("10.0.0.1", 5432) == ("10.0.0.1", 5432)
    assert SqlClient.split_host_port("fd00::1", 5432) == ("fd00::1", 5432)


def test_an_open_fault_of_another_run_is_a_cause_where_it_reaches_the_system() -> None:
    faults = [
        ("ours", "released", "shop/till"),
        ("killed", "released", "shop/till"),
        ("of-another-team", "released", "their-shop/till"),
        ("draining", "node-drained", "node two with their-shop/till-0"),
    ]
    bodies = [Intent(run, run, kind, target, "", 60, []).body() for run, kind, target in faults]
    system: Any = fake(run="ours", profile=fake(namespaces=["shop"]), cluster=fake(list=lambda *_, **__: bodies))
    assert sorted(describe_faults_of_other_runs(system)) == [
        "run draining has changed node two with their-shop/till-0 on purpose; `holdfast halt` repairs it",
        "run killed has changed shop/till on purpose; `holdfast halt` repairs it",
    ]
