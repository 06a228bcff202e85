"""The ledger's verdicts for websites that reuse keys, paginate lists, extend records or show them late."""

import itertools
from dataclasses import replace
from math import inf
from types import SimpleNamespace

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.checks.web import read_back
from support.tests.controls.control import fake
from support.tests.explained import raises_explained
from support.tests.journeys.lab import API, ORDERS, with_action_keys
from support.tests.journeys.shop import ShopResponse
from support.tests.journeys.test_traffic import BY_NUMBER, going, of, wrong

NAMELESS = with_action_keys(BY_NUMBER, ORDERS, json={"reference": "the same", "quantity": "{pieces}"})
LISTED = with_action_keys(API, "sees the order", get="/api/orders", expect={"contains": "{id}"})


def shown_as(lab, page):
    """`page` gets the orders that the shop would list, and returns what is shown."""

    def hook(request):
        return ShopResponse(200, page(lab.shop.respond(request).body)) if request.line == "GET /api/orders" else None

    lab.shop.hook = hook


def stopped(lab, actions, attempts=5):
    scenario = going(lab, actions)
    scenario.wait_for_successes(attempts)
    world, traffic = scenario.world, scenario.world.traffic
    traffic.stop()
    traffic.specification = replace(traffic.specification, min_writes=3)
    world.incident = fake(
        traffic=traffic, stop_all=traffic.stop_all, fault_started_at=traffic.run.marks["now"], impact_ended_at=inf
    )
    return scenario


def test_a_reused_key_reveals_a_lost_write(lab):
    scenario = going(lab, NAMELESS)

    def goes_back(_):
        lab.shop.numbers, lab.shop.hook = itertools.count(2), lambda _: None
        del lab.shop.orders[1:3]

    lab.shop.hook = goes_back
    scenario.wait_for_attempts(1)
    scenario.wait_for_successes(10)
    scenario.world.traffic.stop()
    keys = [write["session"]["values"]["order"] for _, write in scenario.world.traffic.writes(0)]
    assert len(scenario.ledger().lost) == len(keys) - len(set(keys)) > 0


def test_a_key_that_all_writes_share_proves_nothing(lab):
    lab.shop.numbers = itertools.repeat(7)
    (scenario := going(lab, NAMELESS)).wait_for_successes(1)  # so that some were confirmed before the last mark
    with pytest.raises(Unknown) as raised:
        scenario.ledger()
    explanation = raised.value.explanation
    assert "the same request" in explanation.headline
    assert "orders 2 rings" in explanation.remedies[0]


def test_the_record_that_has_the_key_of_a_lost_one_is_not_removed(lab):
    scenario = stopped(lab, BY_NUMBER)
    of(lab, 1)[0]["reference"] = "of a real customer"
    with raises_explained(Broken, headline="1 is missing"):
        read_back.assert_every_write_once(scenario.world)
    assert (scenario.run_clean_ups(), [order["reference"] for order in lab.shop.orders]) == ([], ["of a real customer"])


PAGES = {
    "newest first": lambda rows: rows[-4:],
    "oldest first": lambda rows: rows[:4],
    "by name": lambda rows: sorted(rows, key=lambda order: order["reference"])[-4:],
}


@pytest.mark.parametrize("order", PAGES)
def test_a_record_missing_from_a_paginated_list_is_not_declared_lost(lab, order):
    shown_as(lab, PAGES[order])
    scenario = stopped(lab, LISTED)
    with pytest.raises(Unknown) as raised:
        scenario.ledger()
    explanation = raised.value.explanation
    assert "one page" in explanation.headline
    assert "{id}" in explanation.remedies[0]
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])


def test_a_duplicate_in_a_paginated_list_still_fails(lab, monkeypatch):
    monkeypatch.setattr(read_back, "_LAGGING_S", 0.0)
    shown_as(lab, PAGES["newest first"])
    scenario = stopped(lab, LISTED)
    lab.shop.orders.append(lab.shop.orders[-1])
    with pytest.raises(Broken) as raised:
        read_back.assert_every_write_once(scenario.world)
    explanation = raised.value.explanation
    assert "1 is duplicated" in explanation.headline
    assert "missing" not in explanation.headline


def test_a_list_that_is_not_full_proves_the_loss_of_its_newest_record(lab):
    scenario = stopped(lab, LISTED)
    del lab.shop.orders[-2:]
    assert len(scenario.ledger().lost) == 2
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])


def html(rows):
    cells = (f'<tr><td>{order["reference"]}</td><td><a href="{order.get("invoice")}">x</a></td></tr>' for order in rows)
    return f"<table>{''.join(cells)}</table>"


@pytest.mark.parametrize("page", [list, html])
def test_a_repeated_id_within_a_record_is_distinguished_from_a_duplicate(lab, page):
    shown_as(lab, page)
    scenario = stopped(lab, with_action_keys(API, "sees the order", expect={"contains": "{id}"}))
    for order in lab.shop.orders[2:]:
        order["invoice"] = f"/invoices/{order['reference']}.pdf"
    assert wrong(scenario.ledger()) == {}
    lab.shop.orders += of(lab, 3)
    assert wrong(scenario.ledger()) == {"doubled": ["writes-000003"]}


def test_duplicates_are_detected_even_if_every_record_is_duplicated(lab):
    scenario = stopped(lab, API)
    lab.shop.orders *= 2
    verdict = scenario.ledger()
    assert len(verdict.duplicates) == verdict.confirmed


@pytest.mark.parametrize(("path", "decides"), [("$[?@.quantity == 2]", True), ("$[0].lines", False)])
def test_an_expected_count_decides_whether_a_record_is_duplicated(lab, path, decides):
    shown_as(lab, lambda rows: [{**order, "lines": ["ring"]} for order in rows])
    scenario = stopped(lab, with_action_keys(API, "sees the order", expect={"json": {path: {"count": 1}}}))
    lab.shop.orders.append({**of(lab, 1)[0], "quantity": 0})
    assert scenario.ledger().clean is decides


def appearing(lab, monkeypatch, scenario, hidden):
    """Each look takes 11 s, and misses so many of the newest records; the last number stays."""
    clock, compare, rows = SimpleNamespace(at=0.0), read_back._compare, list(lab.shop.orders)
    counts = itertools.chain(hidden, itertools.repeat(hidden[-1]))

    def look(incident):
        clock.at += 11
        lab.shop.orders[:] = rows[: len(rows) - next(counts)]
        return compare(incident)

    monkeypatch.setattr(read_back, "SYSTEM_CLOCK", SimpleNamespace(now=lambda: clock.at))
    monkeypatch.setattr(read_back, "_compare", look)
    monkeypatch.setattr("holdfast.base.waiting._FIRST_INTERVAL_S", 0.001)
    read_back.assert_every_write_once(scenario.world)


@pytest.mark.parametrize("hidden", [[6, 5, 4, 3, 2, 1, 0], [4, 4, 4, 0]])
def test_late_writes_are_not_lost(lab, monkeypatch, hidden):
    monkeypatch.setattr(read_back, "attach_caveat", (caveats := []).append)
    appearing(lab, monkeypatch, stopped(lab, API), hidden)
    assert caveats == [
        f"Nothing was lost, but the last confirmed writes were shown only after {11 * (len(hidden) - 2)} s."
    ]


def test_writes_that_never_appear_are_lost(lab, monkeypatch):
    with pytest.raises(Broken) as raised:
        appearing(lab, monkeypatch, stopped(lab, API), [6, 4, 2])
    explanation = raised.value.explanation
    assert "2 are missing" in explanation.headline
    assert explanation.details[-1].text.startswith("55 s")
    assert "`wait_s`" in explanation.details[-1].text


def test_the_result_is_inconclusive_if_writes_are_still_appearing_at_the_end(lab, monkeypatch):
    def two_looks(_, look, *__, **___):
        look(None)
        look(None)
        raise Broken("The time is over")

    monkeypatch.setattr("holdfast.scenario.world.World.eventually", two_looks)
    with raises_explained(Unknown, headline="still appearing"):
        appearing(lab, monkeypatch, stopped(lab, API), [6, 5])
