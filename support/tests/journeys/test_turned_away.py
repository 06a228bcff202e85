"""A response with the sign-in page counts as a failure. Other pages with a password field do not."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from holdfast.base.errors import Broken, Unknown
from support.tests.explained import raises_explained
from support.tests.journeys.lab import Lab, laboratory
from support.tests.journeys.shop import ShopResponse, redirect_to

FORM = "<form method=post><input name=user><input type=password name=word></form>"
PAY = ShopResponse(200, "<form method=post><input name=sum></form>")
ACCOUNT = {"user": "clerk", "word": "{secret:clerk/password}"}
ACTIONS = {
    "signs in": {"submit": "/door", "form": ACCOUNT},
    "signs in and goes on": {"submit": "/door", "form": ACCOUNT, "follow": True},
    "signs in directly": {"post": "/door", "form": ACCOUNT, "expect": {"status": [200, 302]}},
    "looks": {"get": "/orders", "follow": True},
    "is asked for a password": {"get": "/orders", "follow": True, "expect": {"contains": "type=password"}},
    "is sent away": {"get": "/orders", "expect": {"status": 302}},
    "pays": {"submit": "/pay", "form": {"sum": 5}},
    "cannot pay": {"submit": "/pay", "form": {"sum": 5}, "expect": {"headers": {"Location": "/login"}}},
    "orders": {"post": "/pay", "form": {"name": "{id}"}, "expect": {"status": 302}, "confirmed_by": "looks"},
    "signs out": {"submit": "/pay"},
    "registers": {"submit": "/pay", "form": {"sum": 5}, "follow": True},
    "enters": {"post": "/enter", "json": ACCOUNT},
    "joins": {"post": "/signup", "json": ACCOUNT},
    "invites a colleague": {"submit": "/pay", "form": {"sum": 5}},
    "accepts the invitation": {"submit": "/pay", "form": {"sum": 5}},
    "registers a device": {"submit": "/pay", "form": {"sum": 5}},
    "activates a licence": {"submit": "/pay", "form": {"sum": 5}},
    "activates the account": {"get": "/orders", "follow": True},
    "changes the password": {"submit": "/pay", "form": {"sum": 5}},
    "stores a password": {"submit": "/pay", "form": {"sum": 5}},
    "reads the password rules": {"get": "/orders", "follow": True},
    "sees the registrations": {"get": "/orders", "follow": True},
    "rates": {"post": "/pay", "expect": {"status": 302}},
    "cannot rate": {"post": "/pay", "expect": {"status": 302}},
    "sees the orders": {"get": "/orders", "follow": True, "expect": {"contains": "orders"}},
    "is not shown the orders": {"get": "/orders", "follow": True, "expect": {"contains": "orders"}},
    "gets the form": {"get": "/orders", "follow": True, "expect": {"contains": "Remember me"}},
    "opens the shop": {"get": "/", "follow": True, "expect": {"contains": "orders"}},
    "takes a token": {"get": "/orders", "follow": True, "keep": {"token": {"field": "next"}}},
}
IN_FULL = {"/login": f"<nav>My orders</nav>{FORM[:-7]}<input type=hidden name=next value=/orders>Remember me</form>"}


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    with laboratory(tmp_path_factory.mktemp("agent")) as found:
        yield found


def does(lab: Lab, sentence: str, answer: ShopResponse, pages: dict[str, Any]) -> None:
    lab.shop.pages = {"GET /pay": PAY, "GET /door": ShopResponse(200, FORM), "GET /login": ShopResponse(200, FORM)}
    lab.shop.pages |= dict.fromkeys(("POST /pay", "POST /door", "GET /orders", "GET /"), answer)
    lab.shop.pages |= dict.fromkeys(("POST /enter", "POST /signup"), ShopResponse(204))
    lab.shop.pages |= {f"GET {path}": ShopResponse(200, page) for path, page in pages.items()}
    lab.scenario(ACTIONS).does("Ann", sentence)


@pytest.mark.parametrize(
    ("sentence", "answer", "pages"),
    [
        ("signs in", redirect_to("/door?again"), {}),
        ("signs in", redirect_to("/login?error"), {"/login": "<div id=app>"}),
        ("signs in and goes on", redirect_to("/door"), {}),
        ("signs in directly", redirect_to("/door"), {}),
        ("signs in directly", ShopResponse(200, FORM), {}),
        ("looks", redirect_to("/door"), {}),
        ("looks", redirect_to("/gate"), {"/gate": FORM}),
        ("looks", redirect_to("/users/sign_in"), {"/users/sign_in": "<div id=app>"}),
        ("looks", ShopResponse(200, f"<title>Log in</title>{FORM}"), {}),
        ("pays", redirect_to("/login"), {}),
        ("pays", redirect_to("/door"), {}),
        ("orders", redirect_to("/login"), {}),
        ("registers", redirect_to("/login?error=taken"), {}),
        ("invites a colleague", redirect_to("/login"), {}),
        ("reads the password rules", redirect_to("/login"), {}),
        ("sees the registrations", redirect_to("/login"), {}),
        ("enters and registers a device", redirect_to("/login"), {}),
        ("enters and activates a licence", redirect_to("/login"), {}),
        ("enters and stores a password", redirect_to("/login"), {}),
        ("enters and rates", redirect_to("/login"), {}),
        ("sees the orders", redirect_to("/login"), IN_FULL),
        ("enters and opens the shop", redirect_to("/login"), IN_FULL),
        ("enters and takes a token", redirect_to("/login"), IN_FULL),
    ],
)
def test_a_sign_in_page_counts_as_a_failure(
    lab: Lab, sentence: str, answer: ShopResponse, pages: dict[str, Any]
) -> None:
    with raises_explained(Unknown if "signs in" in sentence else Broken, context="not.*asked to sign in"):
        does(lab, sentence, answer, pages)


@pytest.mark.parametrize(
    ("sentence", "answer", "pages"),
    [
        ("signs in", redirect_to("/door"), {"/door": f'<a href="/?do=logout">Leave</a>{FORM}'}),
        ("signs in", redirect_to("/login/otp"), {"/login/otp": "<form><input name=code></form>"}),
        ("signs in", redirect_to("/jobs?state=failed"), {}),
        ("looks", ShopResponse(200, f"<title>Orders</title>{FORM}"), {}),
        ("looks", redirect_to("/orders/open"), {"/orders/open": FORM}),
        ("looks", redirect_to("/start"), {"/start": FORM + "news " * 600}),
        ("looks", redirect_to("/me"), {"/me": "<form><input type=password><input type=password></form>"}),
        ("is asked for a password", redirect_to("/login"), {}),
        ("is sent away", redirect_to("/login"), {}),
        ("cannot pay", redirect_to("/login"), {}),
        ("signs out", redirect_to("/login"), {}),
        ("registers", redirect_to("/login"), {}),
        ("enters, signs out and registers", redirect_to("/login"), {}),
        ("accepts the invitation", redirect_to("/login"), {}),
        ("joins and activates a licence", redirect_to("/login"), {}),
        ("enters and activates the account", redirect_to("/login"), {}),
        ("enters and changes the password", redirect_to("/login"), {}),
        ("enters and cannot rate", redirect_to("/login"), {}),
        ("enters and is not shown the orders", redirect_to("/login"), IN_FULL),
        ("enters and gets the form", redirect_to("/login"), IN_FULL),
        ("opens the shop", redirect_to("/login"), IN_FULL),
        ("takes a token", redirect_to("/login"), IN_FULL),
        ("enters and sees the orders", redirect_to("/sso?next=/orders"), {"/sso": "<h1>Your orders</h1>"}),
    ],
)
def test_a_page_that_only_resembles_the_sign_in_counts_as_a_success(
    lab: Lab, sentence: str, answer: ShopResponse, pages: dict[str, Any]
) -> None:
    does(lab, sentence, answer, pages)
    with pytest.raises(Broken):
        does(lab, sentence, ShopResponse(500), pages)


def test_an_ordinary_redirect_is_not_fetched(lab: Lab) -> None:
    does(lab, "pays", redirect_to("/thanks"), {})
    assert lab.shop.received[-1].line == "POST /pay"
