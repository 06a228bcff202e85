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
from holdfast.checks.diagnosis import faults_of_others
from holdfast.checks.served import statistics_of
from holdfast.checks.web.endurance import MEMORY, Endurance, needs_no_more
from holdfast.clients.sql import place_of
from holdfast.faults.base import Injection
from holdfast.faults.intents import Intent
from holdfast.faults.processes import Place
from holdfast.faults.releases import Released
from holdfast.stores.postgres import tables
from holdfast_examples.common.binding import overrides
from support.tests.controls.control import fake
from support.tests.controls.customers import FAULT, attempts, customers
from support.tests.explained import raises_explained

MEGABYTE = 2**20


def memory(early: float, late: float) -> Endurance:
    return Endurance({"a": {MEMORY: early * MEGABYTE}}, {"a": {MEMORY: late * MEGABYTE}})


@pytest.mark.parametrize(
    ("figure", "words"),
    [
        ("process_open_fds", "a needs more connections and files with every request: 10, then 40"),
        ("process_threads", "a needs more threads"),
        ("process_start_time_seconds", "a was restarted or replaced"),
    ],
)
def test_neither_connections_nor_threads_may_pile_up_and_a_restart_frees_nothing(figure: str, words: str) -> None:
    assert words in mismatch(needs_no_more(), Endurance({"a": {MEMORY: 1, figure: 10}}, {"a": {MEMORY: 1, figure: 40}}))


def test_memory_may_grow_a_little_and_not_more() -> None:
    assert needs_no_more().matches(memory(60, 67))
    assert needs_no_more().matches(memory(200, 219))
    assert "a needs more memory with every request: 60 MB, then 90 MB" in mismatch(needs_no_more(), memory(60, 90))
    assert "a was restarted or replaced" in mismatch(needs_no_more(), Endurance({"a": {MEMORY: 1}}, {}))
    with raises_explained(Unknown, headline="no pod exports"):
        needs_no_more().matches(Endurance({}, {}))


def test_no_group_of_customers_hides_another() -> None:
    """Ten customers of one group are turned away, and nobody of the other."""
    found = [*attempts("old-open"), *attempts("new-open", 1.0)]
    traffic: Any = customers(found)
    traffic.groups = {"old-open": "old", "new-open": "new"}
    seen = statistics_of(traffic, found, FAULT, 150, ())
    told = mismatch(served.turned_away_at_most(0.1), seen)
    assert "new customers: 10 of 900 requests failed" in told
    assert "old customers" not in told
    assert served.were_served_within(99, 0.1).matches(seen)
    assert "old customers: 100 % of the requests took up to 0.05 s" in mismatch(
        served.were_served_within(100, 0.01, "old"), seen
    )
    with raises_explained(Unknown, headline="no invited customers"):
        served.were_served_within(100, 1, "invited").matches(seen)


def proxy(*lines: Mapping[str, object]) -> Any:
    """One in front of a service that speaks gRPC."""
    return CallProxy(fake(), Place("shop", "proxy-0", "proxy"), 9999, {"stock": "stock"}, ["stock"])


def test_a_deadline_of_grpc_is_read_in_any_unit() -> None:
    assert call_counts.are_at_most(0.5).matches(["498m", "501m", "499800u"])
    assert "a deadline of 30 s" in mismatch(call_counts.are_at_most(0.5), ["30S"])
    assert "a deadline of inf s" in mismatch(call_counts.are_at_most(0.5), ["-"])


def test_http_statuses_become_grpc_codes() -> None:
    assert proxy().disturbance("stock", "kind=status,arg=503,count=2", 20).plan == "kind=status,arg=14,count=2"
    assert proxy().disturbance("stock", "kind=latency,arg=350", 20).plan == "kind=latency,arg=350"
    with raises_explained(Unknown, headline="called over gRPC"):
        proxy().disturbance("stock", "kind=cut", 20)


def test_pauses_of_a_failing_service_are_read_from_its_calls(monkeypatch: pytest.MonkeyPatch) -> None:
    seconds = [0.0, 1.0, 1.1, 31.5, 62.0, *(62.1 + index / 10 for index in range(30))]
    fault = proxy().disturbance("stock", "kind=status,arg=500", 39)
    calls = [{"start_ms": start * 1000, "fault": fault.id if 1 <= start < 40 else "-"} for start in [-100.0, *seconds]]
    monkeypatch.setattr(backoff, "proxy_of", lambda _: fake(calls=lambda _: calls))
    tries = backoff.look(fake(installation=fake(), incident=fake(injection=fake(fault=fault))), "stock", 30)
    assert [round(pause, 1) for pause in tries.pauses] == [30.4, 30.5]
    assert backoff.are_kept(30).matches(tries)
    for wrong, since in (([], 900), ([30.4], 50), ([30.4, 35], 50), ([31, 31], 1)):
        assert not backoff.are_kept(30).matches(backoff.Tries(wrong, since))


def test_a_second_change_of_settings_takes_the_place_of_the_first(monkeypatch: pytest.MonkeyPatch) -> None:
    open_: list[Injection] = []
    patched: list[Any] = []
    till = {"metadata": {"name": "till", "uid": "1", "generation": 0}, "spec": {"replicas": 0, "template": {}}}

    def inject(fault: Released, *_: Any, **__: Any) -> None:
        fault.precheck(system.cluster)
        open_.append(Injection(fault, "", "", "", "", "", ""))

    def patch(*asked: Any, **_: Any) -> Any:
        patched.append(asked[2])
        return asked[2]

    injector = fake(open=open_, inject=inject)
    monkeypatch.setattr(overrides, "injector", lambda _: injector)
    monkeypatch.setattr("holdfast.scenario.fault_control.injector", lambda _: injector)
    monkeypatch.setattr(overrides, "look_at", lambda *_: fake(body={}, pods=[]))
    monkeypatch.setattr(overrides, "rolled_out", lambda _: True)
    system = fake(
        profile=fake(entry=lambda _: fake(name="till", container="till")),
        namespace="shop",
        unserved=list,
        cluster=fake(patch=patch, get=lambda *_: till, list=lambda *_: []),
    )
    world: Any = fake(installation=system, eventually=lambda look, matcher, *_, **__: matcher.matches(look(None)))
    overrides.change(world, "till", {"SHARE": "10"}, "a tenth")
    overrides.change(world, "till", {"SHARE": "25"}, "a quarter")
    ((fault,),) = [[injection.fault for injection in open_]]
    assert isinstance(fault, Released)
    assert fault.what == "a quarter"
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
    database: Any = fake(name="orders", entry=fake(tables=AGREED), leader_address="x", sql=sql)
    assert "; ".join(tables.differences(database)) == words


def test_a_service_may_publish_another_port_than_its_members_have() -> None:
    assert place_of("orders.shop:5433", 5432) == ("orders.shop", 5433)
    assert place_of("10.0.0.1", 5432) == ("10.0.0.1", 5432)
    assert place_of("fd00::1", 5432) == ("fd00::1", 5432)


def test_an_open_fault_of_another_run_is_a_cause_where_it_reaches_the_system() -> None:
    faults = [
        ("ours", "released", "shop/till"),
        ("killed", "released", "shop/till"),
        ("of-another-team", "released", "their-shop/till"),
        ("draining", "node-drained", "node two with their-shop/till-0"),
    ]
    bodies = [Intent(run, run, kind, target, "", 60, []).body() for run, kind, target in faults]
    system: Any = fake(run="ours", namespace="shop", cluster=fake(list=lambda *_, **__: bodies))
    assert sorted(faults_of_others(system)) == [
        "run draining has changed node two with their-shop/till-0 on purpose; `holdfast halt` repairs it",
        "run killed has changed shop/till on purpose; `holdfast halt` repairs it",
    ]
