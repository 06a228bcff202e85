"""A customer who has signed out is not signed in again, and what each account wrote stays with that account."""

from __future__ import annotations

from typing import Any

import pytest

from support.tests.journeys.lab import API, Lab
from support.tests.journeys.shop import ShopRequest, ShopResponse
from support.tests.journeys.test_traffic import going, wrong

AS_BOB = API["signs in"] | {"json": {"user": "bob", "password": "{secret:passwords/bob}"}}
ACTIONS: dict[str, Any] = API | {
    "signs out": {"post": "/logout"},
    "signs in as Bob": AS_BOB,
    "looks": {"get": "/api/orders"},
}


def signed_in(lab: Lab) -> list[str]:
    return [request.json["user"] for request in lab.shop.received if request.path == "/api/login"]


def only_their_own(lab: Lab) -> None:
    def hook(request: ShopRequest) -> ShopResponse | None:
        user = lab.shop.sessions.get(request.headers.get("authorization", "").removeprefix("Bearer "))
        return ShopResponse(403) if request.method == "DELETE" and user == "bob" else None

    lab.shop.hook = hook


def test_the_second_account_is_renewed(lab: Lab) -> None:
    scenario = lab.scenario(ACTIONS)
    for sentence in ("signs in", "signs out", "signs in as Bob"):
        scenario.does("Ann", sentence)
    scenario.repeats("Ann", "looks")
    scenario.wait_for_successes()
    lab.shop.sessions.clear()
    scenario.wait_for_successes()
    assert signed_in(lab) == ["clerk", "bob", "bob"]


def test_no_sign_in_is_renewed_if_the_profile_marks_only_the_first_account(lab: Lab) -> None:
    named = ACTIONS | {"signs in": API["signs in"] | {"sign_in": True}}
    scenario = going(lab, named, "looks", "signs in, signs out and signs in as Bob")
    lab.shop.sessions.clear()
    scenario.wait_for_attempts(10)
    assert signed_in(lab) == ["clerk", "bob"]


@pytest.mark.parametrize(
    "steps",
    [
        ["signs in, orders 1 ring, signs out and signs in as Bob"],
        ["signs in", "orders 1 ring, signs out and signs in as Bob"],
        ["signs in", "orders 1 ring and signs out"],
        ["signs in", "orders 1 ring", "signs out", "signs in as Bob"],
    ],
    ids="; ".join,
)
def test_a_record_is_removed_by_the_account_that_wrote_it(lab: Lab, steps: list[str]) -> None:
    only_their_own(lab)
    scenario = lab.scenario(ACTIONS)
    for sentence in steps:
        scenario.does("Ann", sentence)
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])


def test_traffic_records_are_removed_by_their_account_without_affecting_the_second(lab: Lab) -> None:
    only_their_own(lab)
    scenario = going(lab, ACTIONS)
    scenario.does("the customer", "signs out and signs in as Bob")
    scenario.wait_for_successes()
    assert wrong(scenario.ledger()) == {}
    scenario.does("the customer", "looks")
    assert lab.shop.sessions[lab.shop.last("GET /api/orders").headers["authorization"].split()[1]] == "bob"
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])
