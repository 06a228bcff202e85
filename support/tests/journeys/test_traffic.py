"""A journey as traffic: its ledger reports no loss for a healthy shop, and finds every defect of a broken one."""

from __future__ import annotations

import re
import time
from collections.abc import Callable
from dataclasses import replace
from math import inf
from typing import Any
from unittest.mock import patch

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.checks.web import read_back
from holdfast.scenario.injection.injector import Injector
from holdfast.verdicts.ledger import LedgerVerdict
from support.tests.controls.control import fake
from support.tests.explained import raises_explained
from support.tests.journeys.closed_loop import IN_FLIGHT
from support.tests.journeys.lab import API, FORMS, ORDERS, Lab, Scenario, with_action_keys
from support.tests.journeys.shop import ShopRequest, ShopResponse, redirect_to

BY_NUMBER = with_action_keys(
    API, "sees the order", get="/api/orders/{order}", expect={"json": {"$.quantity": "{pieces}"}}
)
IN_A_LIST = with_action_keys(FORMS, "sees the order", get="/orders", expect=None, follow=True)
BY_HEADER = {
    name: action | ({"then_send": {}} if name == "signs in" else {"headers": {"X-Key": "{token}"}})
    for name, action in API.items()
}
KINDS = {"token": API, "forms": FORMS, "number": BY_NUMBER, "list": IN_A_LIST, "header": BY_HEADER}


def going(lab: Lab, actions: dict[str, Any], again: str = "orders 2 rings", first: str = "signs in") -> Scenario:
    scenario = lab.scenario(actions)
    if first:
        scenario.does("a customer", first)
    scenario.repeats("the customer", again)
    scenario.wait_for_successes()
    return scenario


def wrong(verdict: LedgerVerdict) -> dict[str, list[str]]:
    by_kind = {
        "lost": verdict.lost,
        "doubled": verdict.duplicates,
        "altered": verdict.altered,
        "phantom": verdict.phantom,
    }
    return {name: list(some) for name, some in by_kind.items() if some}


def of(lab: Lab, attempt: int) -> list[dict[str, Any]]:
    return [order for order in lab.shop.orders if order["reference"][10:16] == f"{attempt:06d}"]


def meanwhile(lab: Lab, scenario: Scenario, hook: Callable[[ShopRequest], ShopResponse | None]) -> None:
    """For a few attempts, and then all is well again."""
    sound, lab.shop.hook = lab.shop.hook, hook
    scenario.wait_for_attempts(3)
    lab.shop.hook = sound
    scenario.wait_for_successes(3)


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("in_the_loop", [False, True])
def test_a_healthy_shop_passes_and_a_loss_is_found_even_after_sessions_have_ended(
    lab: Lab, kind: str, *, in_the_loop: bool
) -> None:
    scenario = going(lab, KINDS[kind], *(("signs in and orders 2 rings", "") if in_the_loop else ()))
    verdict = scenario.ledger()
    assert (wrong(verdict), scenario.errors(), verdict.confirmed) == ({}, set(), len(lab.shop.orders) - 1)
    assert (
        len(lab.shop.request_lines("POST /api/login") + lab.shop.request_lines("POST /login/"))
        == 1 + in_the_loop * verdict.confirmed
    )
    lab.shop.orders.remove(*of(lab, 2))
    lab.shop.sessions.clear()
    assert wrong(scenario.ledger()) == {"lost": ["writes-000002"]}
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])


def test_attempts_do_not_pile_up_before_a_shop_that_is_slower_than_their_rate(lab: Lab) -> None:
    scenario = going(lab, API)
    meanwhile(lab, scenario, lambda _: time.sleep(0.1))
    attempts = scenario.world.traffic.stop().attempts()
    assert max(sum(other.start <= attempt.start < other.end for other in attempts) for attempt in attempts) <= IN_FLIGHT
    assert scenario.errors() == set()


@pytest.mark.parametrize("kind", ["token", "forms", "list"])
def test_a_duplicate_record_is_detected(lab: Lab, kind: str) -> None:
    scenario = going(lab, KINDS[kind])
    scenario.ledger()
    lab.shop.orders += of(lab, 1)
    assert wrong(scenario.ledger()) == {"doubled": ["writes-000001"]}


@pytest.mark.parametrize("kind", ["token", "number"])
def test_an_altered_record_is_found(lab: Lab, kind: str) -> None:
    scenario = going(lab, KINDS[kind])
    scenario.ledger()
    of(lab, 1)[0]["quantity"] = 3
    assert wrong(scenario.ledger()) == {"altered": ["writes-000001"]}


def test_a_reused_key_does_not_hide_a_loss(lab: Lab) -> None:
    scenario = going(lab, BY_NUMBER)
    scenario.ledger()
    of(lab, 1)[0]["reference"] = "of a later order"
    assert wrong(scenario.ledger()) == {"lost": ["writes-000001"]}


@pytest.mark.parametrize(("kind", "remarked"), [("token", False), ("number", True)])
def test_the_step_passes_or_fails_and_warns_if_it_cannot_detect_duplicates(
    lab: Lab, kind: str, *, remarked: bool
) -> None:
    scenario = going(lab, KINDS[kind])
    scenario.wait_for_successes()
    world, traffic = scenario.world, scenario.world.traffic
    traffic.specification = replace(traffic.specification, min_writes=3)
    world.incident = fake(
        traffic=traffic, stop_all=traffic.stop_all, fault_started_at=traffic.run.marks["now"], impact_ended_at=inf
    )
    with patch.object(read_back, "attach_caveat") as told:
        read_back.assert_every_write_once(world)
    assert any("stored twice" in call.args[0] for call in told.call_args_list) is remarked
    lab.shop.orders.remove(*of(lab, 1))
    with pytest.raises(Broken) as red:
        read_back.assert_every_write_once(world)
    explanation = red.value.explanation
    assert "1 is missing" in explanation.headline
    assert "1 before" in explanation.headline
    assert "missing: 1" in explanation.observations[0]
    assert "status 201: {" in explanation.observations[-1]
    assert not explanation.timeline
    assert traffic.step_results.lost_writes == {("writes", 1)}
    assert re.findall(r"hf[0-9a-f]{8}(\d{6})\d{3}", explanation.advice.look_at[0].text) == ["000001"]


def test_the_ledger_is_read_after_a_rollout_without_an_incident(lab: Lab) -> None:
    scenario = going(lab, API)
    scenario.wait_for_successes()
    world = scenario.world
    world.traffic.specification = replace(world.traffic.specification, min_writes=3)
    world.traffic.stop()
    with raises_explained(Unknown, headline="no fault has been injected"):
        read_back.assert_every_write_once(world)
    nothing: Any = None
    world.things.put(Injector(world, nothing, nothing, {}, {}, has_injected=True))
    read_back.assert_every_write_once(world)
    lab.shop.orders.remove(*of(lab, 1))
    with raises_explained(Broken, headline="1 is missing"):
        read_back.assert_every_write_once(world)


@pytest.mark.parametrize("status", [0, 409, 503])
@pytest.mark.parametrize("stored", [False, True])
def test_only_a_refused_write_that_is_there_is_a_phantom(lab: Lab, status: int, *, stored: bool) -> None:
    scenario, hit = going(lab, API), []

    def fails(request: ShopRequest) -> ShopResponse:
        hit.append(stored and lab.shop.respond(request))
        return ShopResponse(status)

    meanwhile(lab, scenario, fails)
    verdict = scenario.ledger()
    phantoms, unknown = (len(hit) * stored, 0) if status == 409 else (0, len(hit))
    assert (wrong(verdict).keys() - {"phantom"}, len(verdict.phantom)) == (set(), phantoms)
    assert (verdict.unknown_stored, verdict.unknown_absent) == ((unknown, 0) if stored else (0, unknown))
    assert len(scenario.errors()) == 1


def test_a_write_that_was_confirmed_counts_although_a_later_step_failed(lab: Lab) -> None:
    scenario, lost = going(lab, API, "orders 2 rings and sees the order"), []

    def forgets(request: ShopRequest) -> ShopResponse | None:
        lost.extend([request] * (request.method == "POST"))
        return ShopResponse(201, {"id": 0}) if request.method == "POST" else None

    meanwhile(lab, scenario, forgets)
    assert len(scenario.ledger().lost) == len(lost) > 0
    assert scenario.errors() == {"sees the order: nothing at that path; status 200: []"}


def test_each_row_of_a_table_is_a_write_of_its_own(lab: Lab) -> None:
    scenario = lab.scenario({**API, "orders": {"steps": ["orders {n} rings"], "values": {"n": 1}}})
    scenario.does("Ann", "signs in")
    scenario.repeats("Ann", "orders", ["n"], ["1"], ["2"])
    scenario.wait_for_successes()
    assert wrong(scenario.ledger()) == {}
    lab.shop.orders.remove(next(order for order in of(lab, 3) if order["quantity"] == 2))
    assert wrong(scenario.ledger()) == {"lost": ["writes-2-000003"]}
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])


def paying(lab: Lab, **expect: Any) -> dict[str, Any]:
    """Orders are paid for under the same {id}."""

    def pays(request: ShopRequest) -> ShopResponse | None:
        if request.path != "/pay":
            return None
        next(order for order in lab.shop.orders if order["reference"] == request.json)["paid"] = True
        return ShopResponse()

    lab.shop.hook = pays
    actions = {**API, "pays": {"post": "/pay", "json": "{id}", "confirmed_by": "sees the payment"}}
    return actions | {"sees the payment": {"get": "/api/orders/{id}", "expect": expect}}


def test_a_second_write_to_one_record_is_not_taken_for_the_first(lab: Lab) -> None:
    scenario = going(lab, paying(lab, json={"$.paid": True}), "orders 2 rings and pays")
    pays = lab.shop.hook
    meanwhile(lab, scenario, lambda request: ShopResponse(402) if request.path == "/pay" else pays(request))
    assert wrong(scenario.ledger()) == {}
    del of(lab, 1)[0]["paid"]
    assert wrong(scenario.ledger()) == {"lost": ["writes-2-000001"]}
    lab.shop.orders += of(lab, 2)
    assert wrong(scenario.ledger())["doubled"] == ["writes-000002"]
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])


def test_a_reading_action_that_cannot_see_the_second_write_is_refused(lab: Lab) -> None:
    with raises_explained(Unknown, observation='"sees the payment".*not distinguish'):
        going(lab, paying(lab), "orders 2 rings and pays")


@pytest.mark.parametrize("reading", [{"get": "/"}, {"get": "/echo?q={id}", "expect": {"contains": "{id}"}}])
def test_a_read_back_that_always_succeeds_is_rejected(lab: Lab, reading: dict[str, Any]) -> None:
    lab.shop.hook = lambda request: (
        ShopResponse(200, f"Nothing about {request.query['q']}") if request.path == "/echo" else None
    )
    with raises_explained(Unknown, observation="not distinguish.*never written"):
        going(lab, {**API, "sees the order": reading})


@pytest.mark.parametrize("in_the_loop", [False, True])
def test_a_flash_message_is_not_mistaken_for_the_record(lab: Lab, *, in_the_loop: bool) -> None:
    messages: dict[str, list[str]] = {}

    def flashes(request: ShopRequest) -> ShopResponse:
        response, flash_messages = lab.shop.respond(request), messages.setdefault(request.cookies.get("visit", ""), [])
        if request.line == "POST /orders/new":
            flash_messages.append(f"{request.form['reference'][0]} was added")
        return (
            ShopResponse(200, f"{messages.pop(request.cookies['visit'])}{response.body}")
            if request.path == "/orders"
            else response
        )

    lab.shop.hook = flashes
    scenario = going(lab, IN_A_LIST, "signs in and " * in_the_loop + "orders 2 rings")
    scenario.world.traffic.stop()
    lab.shop.orders.remove(*of(lab, 2))
    assert wrong(scenario.ledger()) == {"lost": ["writes-000002"]}


def test_the_cart_of_a_guest_is_read_with_the_cookie_that_came_with_it(lab: Lab) -> None:
    carts: dict[str, str] = {}

    def cart(request: ShopRequest) -> ShopResponse:
        if request.method == "GET":
            return ShopResponse(200, [carts.get(request.cookies.get("cart", ""))])
        carts[name := f"c{len(carts)}"] = request.json
        return ShopResponse(200, "", [("Set-Cookie", f"cart={name}")])

    lab.shop.hook = cart
    actions = {"adds": {"post": "/cart", "json": "{id}", "confirmed_by": "looks"}, "looks": {"get": "/cart"}}
    scenario = going(lab, actions, "adds", "")
    assert wrong(scenario.ledger()) == {}
    del carts["c2"]
    assert len(scenario.ledger().lost) == 1


def test_a_list_for_everybody_is_not_fetched_for_each_guest(lab: Lab) -> None:
    def sticky(request: ShopRequest) -> ShopResponse:
        response = lab.shop.respond(request)
        return ShopResponse(response.status, response.body, [("Set-Cookie", f"route={len(lab.shop.received)}")])

    lab.shop.public, lab.shop.hook = True, sticky
    scenario = going(lab, with_action_keys(API, "sees the order", get="/api/orders", expect=None), first="")
    before = len(lab.shop.request_lines("GET"))
    assert wrong(scenario.ledger()) == {}
    assert len(lab.shop.request_lines("GET")) - before == 2


@pytest.mark.parametrize(("kind", "way_back"), [("token", True), ("header", True), ("forms", True), ("list", False)])
def test_a_customer_whose_session_has_ended_signs_in_again(lab: Lab, kind: str, *, way_back: bool) -> None:
    scenario, lab.shop.redirects_with_next = going(lab, KINDS[kind]), way_back
    lab.shop.sessions.clear()
    scenario.wait_for_successes()
    assert scenario.errors()
    assert list(filter(None, lab.shop.sessions.values())) == ["clerk"]
    assert wrong(scenario.ledger()) == {}


def test_a_sign_in_that_needs_a_token_from_an_earlier_step_is_replayed(lab: Lab) -> None:
    form = {**FORMS["signs in"]["form"], "csrf": "{csrf}"}
    actions = {**FORMS, "signs in": {"post": "/login/", "form": form, "expect": {"status": 302}}}
    scenario = lab.scenario({**actions, "looks": {"get": "/login/", "keep": {"csrf": {"field": "csrf"}}}})
    scenario.does("Ann", "looks")
    scenario.does("Ann", "signs in and orders 1 ring")
    lab.shop.sessions.clear()
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])


def test_a_redirect_to_the_sign_in_confirms_no_write(lab: Lab) -> None:
    actions = with_action_keys(FORMS, "cancels the order", delete="/api/orders/{id}")
    scenario = going(lab, with_action_keys(actions, ORDERS, expect={"status": 302}, keep=None))
    sent_away = redirect_to("/login/?next=/orders/new")
    meanwhile(lab, scenario, lambda request: sent_away if request.line == "POST /orders/new" else None)
    assert wrong(scenario.ledger()) == {}
    assert scenario.errors() == {"orders 2 rings: status 302, a redirect to /login/"}


@pytest.mark.parametrize("kind", ["token", "list"])
def test_records_unreadable_without_a_sign_in_are_not_declared_lost(lab: Lab, kind: str) -> None:
    scenario, lab.shop.redirects_with_next = going(lab, KINDS[kind]), False
    scenario.ledger()
    lab.shop.sessions.clear()
    lab.shop.pages = dict.fromkeys(("POST /api/login", "POST /login/"), ShopResponse(403))
    with raises_explained(Unknown, headline=r"not be read.*could not sign in again"):
        scenario.ledger()


def test_a_redirect_for_a_missing_record_reveals_a_loss(lab: Lab) -> None:
    lab.shop.hook = lambda request: (
        redirect_to("/") if request.method == "GET" and lab.shop.respond(request).status == 404 else None
    )
    scenario = going(lab, BY_NUMBER)
    scenario.ledger()
    lab.shop.orders.remove(*of(lab, 1))
    assert wrong(scenario.ledger()) == {"lost": ["writes-000001"]}


@pytest.mark.parametrize("limited", ["POST", "GET"])
def test_a_rate_limit_is_no_outage_and_hides_no_write(lab: Lab, limited: str) -> None:
    scenario, refused = going(lab, API, "orders 2 rings and sees the order"), list[ShopRequest]()

    def limits(request: ShopRequest) -> ShopResponse | None:
        refused.extend([request] * (request.method == limited and len(refused) < 2))
        return ShopResponse(429) if refused and refused[-1] is request else None

    lab.shop.hook = limits
    scenario.wait_for_successes()
    verdict = scenario.ledger()
    assert (len(refused), scenario.errors(), wrong(verdict), verdict.confirmed) == (
        2,
        set(),
        {},
        len(lab.shop.orders) - 1,
    )
    assert any("with status 429" in reason for reason in scenario.world.traffic.rate_limit()) is (limited == "POST")


def test_a_journey_that_only_reads_has_no_ledger_and_is_the_only_traffic(lab: Lab) -> None:
    scenario = going(lab, API, "sees the order", "signs in and orders 2 rings")
    with raises_explained(Unknown, headline="has its traffic already"):
        scenario.repeats("the customer", "orders 1 ring")
    with raises_explained(Unknown, headline="an action needs `confirmed_by`"):
        scenario.ledger()
    assert scenario.errors() == set()


def test_the_journey_of_the_profile_also_goes_through_each_ingress(lab: Lab) -> None:
    scenario = lab.scenario(API, journey={"first": "signs in", "again": "orders 1 ring"})
    traffic = scenario.start_default_traffic("writing")
    traffic.probe_ingress_nodes({"one": f"127.0.0.1:{lab.shop.port}"})
    traffic.running_probes.extra_runs[0].wait_confirmed(1, "through-one", 30)
    verdict = scenario.ledger()
    assert (wrong(verdict), verdict.confirmed) == ({}, len({order["reference"] for order in lab.shop.orders}) - 1)
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])
