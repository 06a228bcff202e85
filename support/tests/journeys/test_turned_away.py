"""A response with the sign-in page counts as a failure. Other pages with a password field do not."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from holdfast.base.errors import Broken, Unknown
from support.tests.explained import raises_explained
from support.tests.journeys.lab import Lab, laboratory
from support.tests.journeys.shop import Told, moved

FORM = "<form method=post><input name=user><input type=password name=word></form>"
PAY = Told(200, "<form method=post><input name=sum></form>")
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


def does(lab: Lab, sentence: str, answer: Told, pages: dict[str, Any]) -> None:
    lab.shop.pages = {"GET /pay": PAY, "GET /door": Told(200, FORM), "GET /login": Told(200, FORM)}
    lab.shop.pages |= dict.fromkeys(("POST /pay", "POST /door", "GET /orders", "GET /"), answer)
    lab.shop.pages |= dict.fromkeys(("POST /enter", "POST /signup"), Told(204))
    lab.shop.pages |= {f"GET {path}": Told(200, page) for path, page in pages.items()}
    lab.scenario(ACTIONS).does("Ann", sentence)


@pytest.mark.parametrize(
    ("sentence", "answer", "pages"),
    [
        ("signs in", moved("/door?again"), {}),
        ("signs in", moved("/login?error"), {"/login": "<div id=app>"}),
        ("signs in and goes on", moved("/door"), {}),
        ("signs in directly", moved("/door"), {}),
        ("signs in directly", Told(200, FORM), {}),
        ("looks", moved("/door"), {}),
        ("looks", moved("/gate"), {"/gate": FORM}),
        ("looks", moved("/users/sign_in"), {"/users/sign_in": "<div id=app>"}),
        ("looks", Told(200, f"<title>Log in</title>{FORM}"), {}),
        ("pays", moved("/login"), {}),
        ("pays", moved("/door"), {}),
        ("orders", moved("/login"), {}),
        ("registers", moved("/login?error=taken"), {}),
        ("invites a colleague", moved("/login"), {}),
        ("reads the password rules", moved("/login"), {}),
        ("sees the registrations", moved("/login"), {}),
        ("enters and registers a device", moved("/login"), {}),
        ("enters and activates a licence", moved("/login"), {}),
        ("enters and stores a password", moved("/login"), {}),
        ("enters and rates", moved("/login"), {}),
        ("sees the orders", moved("/login"), IN_FULL),
        ("enters and opens the shop", moved("/login"), IN_FULL),
        ("enters and takes a token", moved("/login"), IN_FULL),
    ],
)
def test_a_sign_in_page_counts_as_a_failure(lab: Lab, sentence: str, answer: Told, pages: dict[str, Any]) -> None:
    with raises_explained(Unknown if "signs in" in sentence else Broken, context="not.*asked to sign in"):
        does(lab, sentence, answer, pages)


@pytest.mark.parametrize(
    ("sentence", "answer", "pages"),
    [
        ("signs in", moved("/door"), {"/door": f'<a href="/?do=logout">Leave</a>{FORM}'}),
        ("signs in", moved("/login/otp"), {"/login/otp": "<form><input name=code></form>"}),
        ("signs in", moved("/jobs?state=failed"), {}),
        ("looks", Told(200, f"<title>Orders</title>{FORM}"), {}),
        ("looks", moved("/orders/open"), {"/orders/open": FORM}),
        ("looks", moved("/start"), {"/start": FORM + "news " * 600}),
        ("looks", moved("/me"), {"/me": "<form><input type=password><input type=password></form>"}),
        ("is asked for a password", moved("/login"), {}),
        ("is sent away", moved("/login"), {}),
        ("cannot pay", moved("/login"), {}),
        ("signs out", moved("/login"), {}),
        ("registers", moved("/login"), {}),
        ("enters, signs out and registers", moved("/login"), {}),
        ("accepts the invitation", moved("/login"), {}),
        ("joins and activates a licence", moved("/login"), {}),
        ("enters and activates the account", moved("/login"), {}),
        ("enters and changes the password", moved("/login"), {}),
        ("enters and cannot rate", moved("/login"), {}),
        ("enters and is not shown the orders", moved("/login"), IN_FULL),
        ("enters and gets the form", moved("/login"), IN_FULL),
        ("opens the shop", moved("/login"), IN_FULL),
        ("takes a token", moved("/login"), IN_FULL),
        ("enters and sees the orders", moved("/sso?next=/orders"), {"/sso": "<h1>Your orders</h1>"}),
    ],
)
def test_a_page_that_only_resembles_the_sign_in_counts_as_a_success(
    lab: Lab, sentence: str, answer: Told, pages: dict[str, Any]
) -> None:
    does(lab, sentence, answer, pages)
    with pytest.raises(Broken):
        does(lab, sentence, Told(500), pages)


def test_an_ordinary_redirect_is_not_fetched(lab: Lab) -> None:
    does(lab, "pays", moved("/thanks"), {})
    assert lab.shop.asked[-1].line == "POST /pay"
