"""Who does what with which values: parameters, tables, several customers, steps and waiting."""

from __future__ import annotations

import re
import uuid
from typing import Any

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.journeys.customer import ACTION, EXPECTED
from holdfast.profiles import Profile
from support.tests.explained import raises_explained
from support.tests.journeys.lab import API, FORMS, ORDERS, Lab, with_action_keys
from support.tests.journeys.shop import ShopResponse, running_shop

EACH = with_action_keys(API, "signs in", json={"user": "{customer}", "password": "{secret:passwords/{customer}}"})
EACH["is not shown the order"] = {"get": "/api/orders/{order}", "expect": {"status": 404}}


def bodies(lab: Lab) -> list[Any]:
    return [request.json for request in lab.shop.received if request.method == "POST"]


@pytest.mark.parametrize(
    ("sentence", "sent"),
    [
        ("buys 2 rings", [2]),
        ("buys 1.5 ring", [1.5]),
        ("buys 007 rings", ["007"]),
        ('buys "2" rings', ["2"]),
        ('buys "red, and white" rings and buys gold rings', ["red, and white", "gold"]),
        ('writes an item "salt and pepper", writes a item "", and buys 3 rings', ["salt and pepper", "", 3]),
        ("buys no rings", ["nothing"]),
    ],
)
def test_the_step_text_supplies_placeholder_values(lab: Lab, sentence: str, sent: list[Any]) -> None:
    lab.shop.hook, action = lambda _: ShopResponse(), {"post": "/x", "json": "{it}"}
    actions = {"buys {it} ring(s)": action, 'writes a/an item "{it}"': action}
    lab.scenario({**actions, "buys no rings": {"post": "/x", "json": "nothing"}}).does("Ann", sentence)
    assert bodies(lab) == sent


def test_a_table_is_done_row_by_row_and_wins_over_the_action_s_values(lab: Lab) -> None:
    lab.shop.hook = lambda _: ShopResponse()
    values = {"label": "{pieces} in {ring_colour}", "ring_colour": "brass", "size": 50}
    scenario = lab.scenario({ORDERS: {"post": "/x", "json": ["{label}", "{size}", "{ring_colour}"], "values": values}})
    scenario.does("Ann", "orders 1 ring", ["ring colour", "size"], ["gold", "52"], ["silver", "60"])
    scenario.does("Ann", "orders 2 rings", ["ring colour"], ["tin"])
    assert bodies(lab) == [["1 in gold", 52, "gold"], ["1 in silver", 60, "silver"], ["2 in tin", 50, "tin"]]


def test_one_failing_row_fails_the_step(lab: Lab) -> None:
    scenario = lab.scenario({"reads": {"get": "/", "expect": {"contains": "{word}"}, "values": {"word": "x"}}})
    with raises_explained(Broken, context='with "Bakery"'):
        scenario.does("Ann", "reads", ["word"], ["Shop"], ["Bakery"], ["Shop"])


def test_an_id_stays_until_something_is_created_again(lab: Lab) -> None:
    lab.shop.public = True
    scenario = lab.scenario(with_action_keys(API, ORDERS, headers={"X-Uuid": "{uuid}", "X-Prefix": "{prefix}"}))
    scenario.does("Ann", "orders 1 ring, sees the order and orders 2 rings")
    scenario.does("Ann", "sees the order")
    first, second = (order["reference"] for order in lab.shop.orders)
    assert [request.query["reference"] for request in lab.shop.received if request.query] == [first, second]
    posts = [request.headers for request in lab.shop.received if request.method == "POST"]
    assert len({uuid.UUID(headers["X-Uuid"]) for headers in posts}) == len({first, second}) == 2
    assert all(
        re.fullmatch("hf[a-z0-9]{17}", reference) and reference.startswith(posts[0]["X-Prefix"])
        for reference in (first, second)
    )


def test_each_customer_has_a_session_and_may_ask_for_the_latest_order_of_another(lab: Lab) -> None:
    scenario = lab.scenario({**EACH, "searches": {"get": "/api/orders?reference={id}"}})
    scenario.does("Bob", "signs in")
    scenario.does("Alice", "signs in")
    for number in (1, 2):
        scenario.does("Alice", "orders 1 ring")
        scenario.does("Bob", "is not shown the order and searches")
        assert lab.shop.received[-2].path == f"/api/orders/{number}"
        assert lab.shop.received[-1].query == {"reference": lab.shop.orders[-1]["reference"]}
    with pytest.raises(Broken) as raised:
        scenario.does("Alice", "is not shown the order")
    assert raised.value.explanation.texts(EXPECTED) == ["status 404"]
    scenario.does("Bob", "orders 3 rings")
    scenario.does("Alice", "sees the order")
    assert [order["user"] for order in lab.shop.orders] == ["alice", "alice", "bob"]
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])


def test_phrases_for_the_same_customer_share_a_session(lab: Lab) -> None:
    lab.shop.hook = lambda asked: ShopResponse(200, "", [("Set-Cookie", "known=1")] * (asked.method == "POST"))
    scenario = lab.scenario({"calls": {"post": "/x", "json": "{customer}"}})
    for who in ("a customer", "The customer", "another customer", "the other customer", "an editor", "Zoë"):
        scenario.does(who, "calls")
    assert bodies(lab) == ["customer", "customer", "othercustomer", "othercustomer", "editor", "zoë"]
    assert [bool(request.cookies) for request in lab.shop.received[1:]] == [False, True, False, True, False, False]


def test_what_a_sign_in_keeps_is_never_shared(lab: Lab) -> None:
    scenario = lab.scenario({**API, "lists": {"get": "/api/orders", "headers": {"X-Key": "{token}"}}})
    scenario.does("Alice", "signs in and lists")
    with raises_explained(Unknown, headline=r'needs \{token\}.*"signs in".*before'):
        scenario.does("Bob", "lists")


def test_an_action_of_several_steps_passes_its_values_on(lab: Lab) -> None:
    actions = {**API, "shops for {n}": {"steps": ["signs in", "orders {n} rings", "sees the order", "orders 9 rings"]}}
    lab.scenario(actions).does("Ann", "shops for 4")
    assert [order["quantity"] for order in lab.shop.orders] == [4, 9]
    assert len({order["reference"] for order in lab.shop.orders}) == 2


def test_the_first_unexpected_response_ends_the_step(lab: Lab) -> None:
    with pytest.raises(Broken) as raised:
        lab.scenario(API).does("Ann", "orders 1 ring and signs in")
    assert raised.value.explanation.texts(ACTION)[0].startswith("orders 1 ring")
    assert lab.shop.request_lines("POST") == ["POST /api/orders"]


@pytest.mark.parametrize("by_sentence", [False, True])
def test_work_in_the_background_is_waited_for(lab: Lab, *, by_sentence: bool) -> None:
    lab.shop.hook = lambda _: ShopResponse(200, {"done": len(lab.shop.request_lines("GET /job")) > 2})

    def waits(seconds: float, path: str) -> None:
        looks = {"get": path, "expect": {"json": {"$.done": path == "/job"}}, "wait_s": seconds * (not by_sentence)}
        scenario = lab.scenario({"begins": {"post": "/job"}, "looks": looks})
        scenario.does("Ann", "begins and looks", within=seconds * by_sentence)

    waits(30, "/job")
    assert [line for line in lab.shop.request_lines() if "job" in line] == ["POST /job", *["GET /job"] * 3]
    with pytest.raises(Broken) as raised:
        waits(0.2, "/never")
    explanation = raised.value.explanation
    assert "false within 0.2 s" in explanation.texts(EXPECTED)[0]
    assert explanation.observations[0].startswith("true")


def test_an_action_goes_to_the_first_website_that_defines_it(lab: Lab) -> None:
    with running_shop() as other:
        sites = {
            "shop": {"url": f"http://127.0.0.1:{lab.shop.port}", "actions": {"looks": {"get": "/login/"}}},
            "office": {"url": f"http://127.0.0.1:{other.port}", "actions": {"looks": {"get": "/x"}, **API}},
        }
        scenario = lab.scenario_of(
            Profile.model_validate({"promises": [], "cluster": {"namespace": "x"}, "web": sites})
        )
        scenario.does("Ann", "looks")
        scenario.does("Ann", "signs in")
    assert (lab.shop.request_lines()[1:], other.request_lines()[1:]) == (["GET /login/"], ["POST /api/login"])


def test_a_cell_stays_a_string_if_the_default_value_is_a_string(lab: Lab) -> None:
    notes = {"notes": {"post": "/notes", "json": ["{text}", "{size}"], "values": {"text": "none", "size": 1}}}
    lab.shop.hook = lambda _: ShopResponse(200)
    lab.scenario(notes).does("Ann", "notes", ["text", "size"], ["52", "52"])
    assert lab.shop.received[-1].json == ["52", 52]


def test_a_field_that_the_form_lacks_is_named_when_the_form_is_refused(lab: Lab) -> None:
    actions = with_action_keys(FORMS, "signs in", form={"username": "clerk", "password": "{secret:clerk/password}"})
    with raises_explained(Unknown, observation="no field username.*csrf, password, user;"):
        lab.scenario(actions).does("Ann", "signs in")
