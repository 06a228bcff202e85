"""A customer has one sign-in. It alone is sent again, and before its credentials expire."""

from __future__ import annotations

import asyncio
import base64
import json
import time
from types import SimpleNamespace
from typing import Any

import pytest

from holdfast.base.errors import Broken
from holdfast.journeys.customer import Customer
from holdfast.journeys.script import Script, parse_action_call
from holdfast.observer.agent.journeys import sign_in
from holdfast.observer.agent.journeys.expectations import StepResponse
from holdfast.observer.agent.journeys.expiry import credential_lifetime
from holdfast.observer.agent.journeys.performer import Performer
from holdfast.observer.agent.web import Reply
from holdfast.profiles.actions import Action
from support.tests.explained import raises_explained
from support.tests.journeys.lab import API, Lab
from support.tests.journeys.shop import ShopRequest, ShopResponse, redirect_to
from support.tests.journeys.test_traffic import BY_HEADER, going

PASSWORD = {"password": "{secret:clerk/password}"}
ACTIONS: dict[str, Any] = {
    "signs in": {"post": "/in", "json": PASSWORD},
    "enters": {"post": "/enter", "keep": {"ticket": "$.t"}, "then_send": {"X-Ticket": "{ticket}"}},
    "registers": {"post": "/users", "json": PASSWORD},
    "chooses a branch": {"get": "/api/orders", "then_send": {"X-Branch": "{customer}"}},
    "chooses a language": {"post": "/language", "then_send": {"Accept-Language": "de"}},
    "pays": {"post": "/pay", "json": {"card": "{secret:clerk/former}"}},
    "fills the cart": {"post": "/cart"},
    "opens the form": {"get": "/form", "keep": {"csrf": {"field": "csrf"}}},
    "sends the form": {"post": "/form", "form": {"csrf": "{csrf}", **PASSWORD}},
    "checks out": {"steps": ["fills the cart", "signs in", "pays"]},
    "pays as a clerk": {"post": "/pay", "basic": "clerk:{secret:clerk/password}", "keep": {"receipt": "$.id"}},
    "pays with a key": {"post": "/pay", "json": {"api_key": "{secret:clerk/former}"}},
    "stores a card": {"post": "/cards/token", "json": {"card": "{secret:clerk/former}"}},
    "buys a ticket": {"post": "/pay", "json": {"item": "day pass", "card": "{secret:clerk/former}"}},
    "trades its key": {"post": "/trade", "json": {"api_key": "{secret:clerk/former}"}, "keep": {"t": "$.token"}},
    "opens a session": {"post": "/api/session", "json": {"pin": "{secret:clerk/former}"}},
    "kommt herein": {"submit": "/tor", "form": {"kennwort": "{secret:clerk/former}"}},
    "sends the code": {"post": "/code", "json": {"code": "{secret:clerk/former}"}},
    "signs in with a code": {"steps": ["signs in", "sends the code"]},
    "signs in then pays": {"steps": ["signs in", "pays as a clerk"]},
    "signs in as an editor": {"post": "/editors", "json": PASSWORD},
    "signs out": {"post": "/out"},
    "leaves": {"get": "/index.php", "query": {"do": "logout"}},
    "ends the session": {"delete": "/api/session"},
    "forgets the token": {"get": "/", "then_send": {"Authorization": ""}},
    "signs off the invoice": {"post": "/invoices/7/sign-off"},
    "throws Bob out": {"post": "/users/{bob}/logout", "values": {"bob": 7}},
    "changes hats": {"steps": ["signs out", "signs in as an editor"]},
}
NAMED = {"comes in": {"steps": ["fills the cart", "enters"], "sign_in": True}}
NOW = 1_800_000_000


@pytest.mark.parametrize(
    ("more", "done", "repeated"),
    [
        ({}, "enters, chooses a branch, pays, registers", "/enter"),
        ({}, "chooses a language, pays", ""),
        ({}, "registers, signs in, enters", "/in"),
        ({}, "checks out", "/in"),
        ({}, "pays as a clerk", ""),
        ({}, "enters, stores a card", "/enter"),
        ({}, "pays with a key, buys a ticket, trades its key", "/trade"),
        ({}, "opens a session", "/api/session"),
        ({}, "kommt herein", "/tor"),
        ({}, "signs in with a code", "/in /code"),
        ({}, "signs in then pays", "/in"),
        ({}, "opens the form, sends the form", "/form /form"),
        (NAMED, "signs in, comes in, signs in", "/cart /enter"),
        (NAMED, "signs in", ""),
        ({}, "signs in, signs out, signs in as an editor", "/editors"),
        ({}, "signs in, leaves, enters", "/enter"),
        ({}, "signs in, ends the session, signs in as an editor", "/editors"),
        ({}, "signs in, forgets the token, signs in as an editor", "/editors"),
        ({}, "signs in, changes hats", "/editors"),
        ({}, "signs in, signs off the invoice, throws Bob out, signs in as an editor", "/in"),
        ({"registers": ACTIONS["registers"] | {"sign_in": False}}, "registers, enters", "/enter"),
    ],
)
def test_only_the_sign_in_steps_are_replayed(more: dict[str, Any], done: str, repeated: str) -> None:
    journey = Script({name: Action.model_validate(action) for name, action in (ACTIONS | more).items()})
    for sentence in done.split(", "):
        journey.add(parse_action_call(journey.actions, sentence))
    assert [step["target"] for step in journey.sign_in] == repeated.split()


def test_later_steps_go_on_with_the_new_token_of_the_traffic_and_their_own_headers(lab: Lab) -> None:
    lab.shop.pages["POST /pay"] = ShopResponse(200)
    scenario = going(lab, ACTIONS | API, first="signs in, chooses a branch and pays")
    lab.shop.sessions.clear()
    scenario.wait_for_successes()
    assert lab.shop.last("POST /api/orders").headers["x-branch"] == "customer"
    scenario.world.traffic.stop()
    scenario.does("the customer", "orders 1 ring")
    assert (len(lab.shop.request_lines("POST /api/login")), len(lab.shop.request_lines("POST /pay"))) == (2, 1)


def test_a_rejected_payment_is_not_mistaken_for_a_rejected_sign_in(lab: Lab) -> None:
    lab.shop.pages["POST /pay"] = ShopResponse(402)
    with raises_explained(Broken, observation="status 402"):
        lab.scenario(ACTIONS).does("Ann", "pays")


@pytest.fixture
def clock(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> SimpleNamespace:
    """The agent's wall clock, before a shop whose tokens last 1,000 s, or until the next one is given."""
    fake_time = SimpleNamespace(now=NOW, given=NOW, monotonic=time.monotonic)
    fake_time.time = lambda: fake_time.now

    def expiring(request: ShopRequest) -> ShopResponse | None:
        if request.path != "/api/login":
            return ShopResponse(401) if fake_time.now > fake_time.given + 1000 else None
        lab.shop.sessions.clear()
        fake_time.given = fake_time.now
        return ShopResponse(200, lab.shop.respond(request).body | {"expires_in": 1000})

    lab.shop.hook = expiring
    monkeypatch.setattr(sign_in, "time", fake_time)
    return fake_time


@pytest.mark.parametrize("actions", [API, BY_HEADER])
def test_an_announced_expiry_fails_no_attempt(lab: Lab, clock: SimpleNamespace, actions: dict[str, Any]) -> None:
    scenario = going(lab, actions)
    for _ in range(2):
        clock.now += 950
        scenario.wait_for_successes()
    assert scenario.errors() == set()
    scenario.does("the customer", "orders 1 ring")
    assert len(lab.shop.request_lines("POST /api/login")) == 3
    assert not scenario.world.traffic.customer.forced_sign_ins()


def test_a_single_step_renews_an_expired_token_unless_it_has_signed_out(lab: Lab, clock: SimpleNamespace) -> None:
    scenario = lab.scenario(API | {"signs out": {"get": "/", "then_send": {"Authorization": ""}}})
    scenario.does("Ann", "signs in")
    clock.now += 2000
    scenario.does("Ann", "orders 1 ring")
    scenario.does("Ann", "orders 1 ring and signs out")
    clock.now += 2000
    with raises_explained(Broken, observation="status 401"):
        scenario.does("Ann", "orders 1 ring")
    assert (len(lab.shop.request_lines("POST /api/login")), len(lab.shop.request_lines("POST /api/orders"))) == (2, 3)


def test_a_write_that_was_accepted_is_not_sent_again_after_a_renewal(lab: Lab, clock: SimpleNamespace) -> None:
    scenario, expiring = lab.scenario(API | {"pays": {"post": "/pay", "follow": True}}), lab.shop.hook

    def receipt(request: ShopRequest) -> ShopResponse | None:
        if request.path == "/pay":
            return redirect_to("/receipt")
        return ShopResponse(401) if request.path == "/receipt" else expiring(request)

    lab.shop.hook = receipt
    customer = Customer(scenario.world.installation, scenario.world.suite.profile.site.actions)
    journey = customer.script().add(parse_action_call(customer.actions, "signs in"))
    customer.update_session(customer.perform(journey.steps), journey)
    clock.now += 950
    payload = customer.build_payload(customer.script().add(parse_action_call(customer.actions, "pays")).steps)
    done = asyncio.run(Performer(payload).perform(payload["steps"], 60, patient=False))
    assert (done.status, len(lab.shop.request_lines("POST /pay")), len(lab.shop.request_lines("POST /api/login"))) == (
        401,
        1,
        2,
    )


@pytest.mark.parametrize(("lasts", "sign_ins"), [(2.5, 2), (1, 1)])
def test_renewals_are_two_seconds_apart(lab: Lab, clock: SimpleNamespace, lasts: float, sign_ins: int) -> None:
    lab.shop.hook = lambda request: (
        ShopResponse(200, lab.shop.respond(request).body | {"expires_in": lasts})
        if request.path == "/api/login"
        else None
    )
    scenario = going(lab, API)
    clock.now += 1.9
    scenario.wait_for_successes()
    assert len(lab.shop.request_lines("POST /api/login")) == 1
    clock.now += 0.2
    scenario.wait_for_successes()
    assert len(lab.shop.request_lines("POST /api/login")) == sign_ins


def jwt(**claims: Any) -> str:
    return f"eyJhbGciOiJub25lIn0.{base64.urlsafe_b64encode(json.dumps(claims).encode()).decode().rstrip('=')}.x"


@pytest.mark.parametrize(
    ("body", "cookie", "seconds"),
    [
        ({"expires_in": "300", "refresh_expires_in": 9}, "", 300),
        ({"data": {"signIn": {"expiresAt": (NOW + 300) * 1000}}}, "", 300),
        ({"expiry": "2027-01-15T08:05:00Z"}, "", 300),
        ({"token": jwt(exp=NOW + 300)}, "", 300),
        ({"token": jwt(iat=NOW - 9000, exp=NOW - 8700)}, "", 300),
        ({}, "flash=welcome-back; Max-Age=5\nsid=0123456789; Max-Age=300; HttpOnly", 300),
        ({}, "sid=0123456789; Expires=Fri, 15 Jan 2027 08:05:00 GMT", 300),
        ({"expires_in": 1, "token": jwt(exp=NOW + 300)}, "", 300),
        ({"expires_in": None, "expires": "never", "token": jwt(exp="soon")}, "old=0123456789; Max-Age=0", 0),
    ],
)
def test_the_expiry_is_read_from_the_sign_in_response(body: dict[str, Any], cookie: str, seconds: float) -> None:
    reply = Reply(status=200, headers={"set-cookie": cookie}, body=json.dumps(body).encode())
    assert credential_lifetime(StepResponse("http://shop/", reply), [body.get("token")], {}, NOW)[0] == seconds
