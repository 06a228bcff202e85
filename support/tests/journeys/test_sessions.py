"""Customers stay signed in, and a new sign-in does not hide that they were signed out."""

from __future__ import annotations

import itertools
import re
from typing import Any

import pytest

from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.base.limits import Limits
from holdfast.checks.web import sessions
from holdfast.journeys import customer
from holdfast.scenario.world import World
from support.tests.explained import raises_explained
from support.tests.journeys.lab import API, Lab
from support.tests.journeys.shop import ShopRequest, ShopResponse
from support.tests.journeys.test_traffic import KINDS, going


@pytest.fixture(autouse=True)
def few(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sessions, "CUSTOMERS", 3)


def signed_in(lab: Lab, actions: dict[str, Any] = API, settle: float = 60) -> World:
    world = lab.scenario(actions, journey={"first": "signs in", "again": "orders 1 ring"}).world
    world.suite.limits = Limits(settle=settle)
    sessions.sign_in(world)
    return world


@pytest.mark.parametrize("kind", KINDS)
def test_one_lost_session_is_found_and_nothing_is_written(lab: Lab, kind: str) -> None:
    world = signed_in(lab, KINDS[kind])
    sessions.assert_still_signed_in(world)
    del lab.shop.sessions[next(token for token, user in lab.shop.sessions.items() if user)]
    with pytest.raises(Broken) as raised:
        sessions.assert_still_signed_in(world)
    explanation = raised.value.explanation
    assert "1 of 3" in explanation.headline
    assert re.search(r"GET .* (401|302)", explanation.observations[0])
    assert "Secret" in explanation.remedies[0]
    assert len(lab.shop.request_lines("POST")) == 3


@pytest.mark.parametrize(
    "leaves", [{"get": "/logout"}, {"get": "/?do=sign_out"}, {"get": "/note/{id}", "undone_by": "cancels the order"}]
)
def test_a_get_that_changes_something_is_not_sent(lab: Lab, leaves: dict[str, Any]) -> None:
    journey = {"first": "signs in", "again": ["orders 1 ring", "leaves"]}
    sessions.sign_in(lab.scenario(API | {"leaves": leaves}, journey=journey).world)
    assert {request.path for request in lab.shop.received} == {"/", "/api/login", "/api/orders"}
    assert not any("do" in request.query for request in lab.shop.received)


def test_sessions_that_only_one_pod_knows_fail_before_the_fault(lab: Lab) -> None:
    turn = itertools.cycle([None, ShopResponse(401)])
    lab.shop.hook = lambda request: next(turn) if request.query else None
    with raises_explained(Broken, headline="although no fault was injected"):
        signed_in(lab)


def test_an_account_with_one_session_at_a_time_is_judged_by_that_one(lab: Lab) -> None:
    lab.shop.hook = lambda request: lab.shop.sessions.clear() if request.method == "POST" else None
    assert sessions.count_ended_sessions(signed_in(lab)) == sessions.SignedOut(0, 1, "")


def test_pages_that_anybody_sees_prove_nothing(lab: Lab) -> None:
    lab.shop.public = True
    with pytest.raises(Skipped, match="requires a session"):
        signed_in(lab)


def test_a_website_that_is_down_is_inconclusive(lab: Lab) -> None:
    world = signed_in(lab, settle=0.01)
    lab.shop.hook = lambda _: ShopResponse(503)
    with raises_explained(Unknown, headline="who.*still signed in"):
        sessions.assert_still_signed_in(world)


def test_a_token_that_expires_as_announced_does_not_break_the_promise(lab: Lab) -> None:
    def announces(request: ShopRequest) -> ShopResponse | None:
        return (
            ShopResponse(200, lab.shop.respond(request).body | {"expires_in": 0.001})
            if request.method == "POST"
            else None
        )

    lab.shop.hook = announces
    world = signed_in(lab)
    lab.shop.sessions.clear()
    with raises_explained(Unknown, headline="expired normally"):
        sessions.assert_still_signed_in(world)


def test_traffic_that_has_signed_in_again_was_signed_out(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    caveats: list[str] = []
    monkeypatch.setattr(customer, "attach_caveat", caveats.append)
    scenario = going(lab, API)
    scenario.world.suite.limits = Limits()
    sessions.assert_still_signed_in(scenario.world)
    lab.shop.sessions.clear()
    scenario.wait_for_successes()
    with raises_explained(Broken, observation="customers were signed out"):
        sessions.assert_still_signed_in(scenario.world)
    assert scenario.run_clean_ups() == []
    assert "lost their session" in caveats[0]
