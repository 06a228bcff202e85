"""What a scenario has created is removed when it ends, and nothing else is."""

from __future__ import annotations

from typing import Any

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.journeys import records
from support.tests.explained import raises_explained
from support.tests.journeys.lab import API, FORMS, ORDERS, Lab, Scenario, with_action_keys
from support.tests.journeys.shop import ShopRequest, ShopResponse

BY_ID = with_action_keys(API, "cancels the order", delete="/api/orders/{id}")
LOOKS = {"looks at an old order": {"get": "/api/orders/old", "keep": {"order": "$.id"}}}


def signed_in(lab: Lab, actions: dict[str, Any]) -> Scenario:
    """With an order that was there before."""
    lab.shop.order("old", user="clerk")
    scenario = lab.scenario(actions)
    scenario.does("Ann", "signs in")
    return scenario


def left(lab: Lab) -> list[str]:
    return [order["reference"] for order in lab.shop.orders]


def stored_but(lab: Lab, told: ShopResponse) -> None:
    """Orders are stored, and answered so."""

    def hook(request: ShopRequest) -> ShopResponse | None:
        return told if request.line == "POST /api/orders" and lab.shop.respond(request) else None

    lab.shop.hook = hook


def test_each_record_is_removed_also_after_a_failure(lab: Lab) -> None:
    scenario = signed_in(lab, {**API, "fails": {"get": "/api/nothing"}})
    scenario.does("Ann", "orders 1 ring")
    with pytest.raises(Broken):
        scenario.does("Ann", "orders 2 rings, orders 3 rings and fails")
    assert len(left(lab)) == 4
    assert (scenario.run_clean_ups(), left(lab)) == ([], ["old"])


@pytest.mark.parametrize("actions", [API, FORMS])
def test_a_signed_out_customer_signs_in_again_for_clean_up(lab: Lab, actions: dict[str, Any]) -> None:
    leaves = {"post": "/logout", "then_send": {"Authorization": ""}}
    scenario = signed_in(lab, {**actions, "signs out": leaves})
    scenario.does("Ann", "orders 1 ring and signs out")
    assert (scenario.run_clean_ups(), left(lab)) == ([], ["old"])


def test_a_redirect_to_the_sign_in_is_not_taken_for_a_removal(lab: Lab) -> None:
    actions = with_action_keys(FORMS, "cancels the order", delete=None, post="/cancel/{order}", expect={"status": 302})
    scenario = signed_in(lab, with_action_keys(actions, ORDERS, confirmed_by=None))  # the shop has no such route
    scenario.does("Ann", "orders 1 ring")
    lab.shop.sessions.clear()
    assert scenario.run_clean_ups() == []
    assert lab.shop.request_lines("POST")[-3:] == ["POST /cancel/2", "POST /login/", "POST /cancel/2"]


@pytest.mark.parametrize("actions", [API, with_action_keys(API, ORDERS, confirmed_by=None)])
def test_what_the_scenario_has_removed_itself_counts_as_removed(lab: Lab, actions: dict[str, Any]) -> None:
    scenario = signed_in(lab, actions)
    scenario.does("Ann", "orders 1 ring and cancels the order")
    assert (scenario.run_clean_ups(), left(lab)) == ([], ["old"])


def test_leftover_records_are_reported_with_their_prefix(lab: Lab) -> None:
    scenario = signed_in(lab, API)
    scenario.does("Ann", "orders 1 ring")
    lab.shop.pages["DELETE /api/orders/2"] = ShopResponse(409, "shipped")
    (error,) = scenario.run_clean_ups()
    assert f"1 written record could not be deleted; their names begin with {left(lab)[1][:10]}\n" in error
    assert error.endswith("status 409: shipped")


def test_a_removal_that_lacks_a_value_is_reported(lab: Lab) -> None:
    scenario = signed_in(lab, {**with_action_keys(API, ORDERS, keep=None), **LOOKS})
    scenario.does("Ann", "orders 1 ring")
    (error,) = scenario.run_clean_ups()
    assert error.endswith("no response has provided a value for {order}")


@pytest.mark.parametrize("told", [ShopResponse(0), ShopResponse(500), ShopResponse(201, {})])
def test_a_write_whose_response_was_lost_is_removed_by_its_id(lab: Lab, told: ShopResponse) -> None:
    scenario = signed_in(lab, BY_ID)
    stored_but(lab, told)
    with pytest.raises(Broken):
        scenario.does("Ann", "orders 1 ring")
    assert len(left(lab)) == 2
    assert (scenario.run_clean_ups(), left(lab)) == ([], ["old"])


@pytest.mark.parametrize(
    "told",
    [ShopResponse(500), ShopResponse(409, {"id": 1}), ShopResponse(200, {"id": 1}), ShopResponse(201, {"id": ""})],
)
@pytest.mark.parametrize("sentences", [["looks at an old order and orders 1 ring"], [*LOOKS, "orders 1 ring"]])
def test_a_failed_write_does_not_remove_a_record_that_was_only_read(
    lab: Lab, told: ShopResponse, sentences: list[str]
) -> None:
    scenario = signed_in(lab, {**API, **LOOKS})
    lab.shop.pages["POST /api/orders"] = told
    for sentence in sentences[:-1]:
        scenario.does("Ann", sentence)
    with pytest.raises(Broken):
        scenario.does("Ann", sentences[-1])
    assert (scenario.run_clean_ups(), lab.shop.request_lines("DELETE")) == ([], [])


def test_a_multi_step_write_that_fails_before_getting_its_key_removes_nothing(lab: Lab) -> None:
    actions = {**with_action_keys(API, ORDERS, confirmed_by=None, undone_by=None), **LOOKS, "reserves": {"post": "/x"}}
    actions["buys"] = {"steps": ["reserves", "orders 1 ring"], "undone_by": "cancels the order"}
    scenario, lab.shop.pages["POST /x"] = signed_in(lab, actions), ShopResponse(500)
    with pytest.raises(Broken):
        scenario.does("Ann", "looks at an old order and buys")
    assert (scenario.run_clean_ups(), left(lab)) == ([], ["old"])


def test_a_name_that_was_taken_already_is_not_removed(lab: Lab) -> None:
    creates = {"submit": "/orders/new", "form": {"reference": "{name}"}, "undone_by": "removes it"}
    scenario = signed_in(lab, {**FORMS, "creates {name}": creates, "removes it": {"delete": "/api/orders/{name}"}})
    scenario.does("Ann", "creates new")
    with raises_explained(Broken, observation="That exists already"):
        scenario.does("Ann", "creates old")
    assert (scenario.run_clean_ups(), left(lab)) == ([], ["old"])


def test_the_copy_is_removed_and_not_the_original(lab: Lab) -> None:
    copies = {**API[ORDERS], "json": {"reference": "{id}", "of": "{order}"}, "confirmed_by": ""}
    scenario = signed_in(lab, {**API, "copies order {order}": copies})
    scenario.does("Ann", "copies order 1")
    assert (scenario.run_clean_ups(), left(lab)) == ([], ["old"])


@pytest.mark.parametrize("in_the_loop", [False, True])
def test_traffic_is_removed_at_once_by_its_prefix(lab: Lab, *, in_the_loop: bool) -> None:
    actions = with_action_keys(FORMS, "cancels the order", delete="/api/orders?reference={prefix}")
    scenario = signed_in(lab, with_action_keys(actions, ORDERS, values={"title": "Ring {id}"}))
    scenario.repeats("Ann", "signs in and " * in_the_loop + "orders 1 ring")
    scenario.wait_for_successes()
    assert (scenario.run_clean_ups(), left(lab), len(lab.shop.request_lines("DELETE"))) == ([], ["old"], 1)


@pytest.mark.parametrize(("actions", "all_go"), [(BY_ID, True), (API, False)])
def test_lost_responses_do_not_fail_the_clean_up(lab: Lab, actions: Any, *, all_go: bool) -> None:
    scenario = signed_in(lab, actions)
    scenario.repeats("Ann", "orders 1 ring")
    scenario.wait_for_successes()
    stored_but(lab, ShopResponse(0))
    scenario.wait_for_attempts()
    unknown = scenario.ledger().unknown_stored
    assert unknown >= 5
    assert (scenario.run_clean_ups(), len(left(lab))) == ([], 1 if all_go else 1 + unknown)


def test_the_trial_of_a_journey_that_cannot_begin_is_removed(lab: Lab) -> None:
    scenario = signed_in(lab, {**API, "fails": {"get": "/api/nothing"}})
    with raises_explained(Unknown, headline="fails before any fault"):
        scenario.repeats("Ann", "orders 1 ring and fails")
    assert (scenario.run_clean_ups(), left(lab)) == ([], ["old"])


@pytest.mark.parametrize("status", [0, 500])
def test_clean_up_gives_up_early_if_the_website_is_down(lab: Lab, status: int) -> None:
    scenario = signed_in(lab, API)
    scenario.repeats("Ann", "orders 1 ring")
    scenario.wait_for_successes(25)
    scenario.world.traffic.stop()
    lab.shop.hook = lambda _: ShopResponse(status)
    (error,) = scenario.run_clean_ups()
    assert error.startswith(f"{len(left(lab)) - 1} written records could not be deleted")
    assert len(lab.shop.request_lines("DELETE")) < 20


def test_a_wrong_path_does_not_count_as_removal(lab: Lab) -> None:
    scenario = signed_in(lab, with_action_keys(API, "cancels the order", delete="/api/order/{order}"))
    scenario.does("Ann", "orders 1 ring")
    (error,) = scenario.run_clean_ups()
    assert (error.startswith("1 written record could not be deleted"), "status 404" in error) == (True, True), error


@pytest.mark.parametrize("keeps", [True, False])
def test_a_write_whose_response_was_lost_is_looked_up_and_removed_or_else_reported(
    lab: Lab, monkeypatch: pytest.MonkeyPatch, *, keeps: bool
) -> None:
    caveats: list[str] = []
    monkeypatch.setattr(records, "attach_caveat", caveats.append)
    lost = with_action_keys(API, ORDERS, expect={"status": 200})  # it is stored, and answered otherwise
    scenario = signed_in(lab, with_action_keys(lost, "sees the order", keep={"order": "$[0].id"} if keeps else None))
    with pytest.raises(Broken):
        scenario.does("Ann", "orders 1 ring")
    assert (scenario.run_clean_ups(), len(left(lab))) == ([], 1 if keeps else 2)
    assert [caveat.partition(" of ")[0] for caveat in caveats] == ([] if keeps else ["Up to 1 record"])
