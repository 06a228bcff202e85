"""No password, cookie or token reaches a message, an attachment or an error text of the journal."""

from __future__ import annotations

import base64
import html
import json
from typing import Any
from urllib.parse import quote_plus

import allure
import pytest

from holdfast.base.errors import Broken, Unknown
from support.tests.explained import raises_explained
from support.tests.journeys.lab import API, Lab, with_action_keys
from support.tests.journeys.shop import PASSWORDS, ShopRequest, ShopResponse
from support.tests.journeys.test_requests import SIGN_INS
from support.tests.journeys.test_traffic import BY_HEADER, going, meanwhile

WAYS = {**SIGN_INS, "header": BY_HEADER}
PASSWORD = PASSWORDS["clerk"]


@pytest.fixture
def attached(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    bodies: list[str] = []
    monkeypatch.setattr(allure, "attach", lambda body, *_: bodies.append(body))
    return bodies


def shown(lab: Lab, *texts: Any) -> list[str]:
    """Those of which the first half is in the texts."""
    forms = [PASSWORD, html.escape(PASSWORD), quote_plus(PASSWORD), json.dumps(PASSWORD)[1:-1]]
    hidden = [*forms, *lab.shop.issued, base64.b64encode(f"clerk:{PASSWORD}".encode()).decode()]
    return [secret for secret in hidden if any(secret[: len(secret) // 2] in str(text) for text in texts)]


def echo(request: ShopRequest, padding: int = 0) -> ShopResponse:
    """A debug page, in words that no pattern of the redactor knows."""
    values = [header.split()[-1] for name in ("authorization", "x-key") if (header := request.headers[name])]
    echoed = f"oops {'.' * padding} {' '.join([*values, *request.cookies.values()])} {request.body.decode()}"
    return ShopResponse(500, echoed, [("Set-Cookie", "visit=; Max-Age=0")])


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("padding", [0, 268])  # the second cuts a secret in two
@pytest.mark.parametrize("failing", [1, 2])
def test_secrets_echoed_by_a_page_are_masked(
    lab: Lab, attached: list[str], way: str, padding: int, failing: int
) -> None:
    def hook(asked: ShopRequest) -> ShopResponse | None:
        sent = [request for request in lab.shop.received if request.method == "POST" or request.path == "/api/orders"]
        return echo(asked, padding) if len(sent) == failing else None

    lab.shop.hook = hook
    with raises_explained(Broken, observation="status 500: oops") as broken:
        lab.scenario(WAYS[way]).does("Ann", "signs in and orders 1 ring")
    assert attached
    assert shown(lab, broken.value, *attached) == []


@pytest.mark.parametrize(
    "keys",
    [
        {"keep": {"token": "$.typo"}},
        {"expect": {"status": 201}},
        {"expect": {"json": {"$.access": {"matches": "^eyJ"}}}},
        {"expect": {"json": {"$": {"contains": "{secret:clerk/password}"}}}},
    ],
)
def test_a_failed_sign_in_leaks_no_secret(lab: Lab, attached: list[str], keys: dict[str, Any]) -> None:
    with pytest.raises(Unknown) as unknown:
        lab.scenario(with_action_keys(API, "signs in", **keys)).does("Ann", "signs in")
    assert lab.shop.issued
    assert shown(lab, unknown.value, *attached) == []


@pytest.mark.parametrize("way", WAYS)
def test_traffic_errors_leak_no_secret_even_after_a_new_sign_in(lab: Lab, way: str) -> None:
    scenario = going(lab, WAYS[way])
    lab.shop.sessions.clear()
    scenario.wait_for_successes()
    meanwhile(lab, scenario, echo)
    assert any("oops" in error for error in scenario.errors())
    assert shown(lab, *scenario.errors()) == []


@pytest.mark.parametrize("way", WAYS)
def test_a_failed_read_back_or_removal_leaks_no_secret(lab: Lab, way: str) -> None:
    lab.shop.hook = lambda request: echo(request) if request.query or request.method == "DELETE" else None
    with raises_explained(Unknown, headline="cannot be read back") as unknown:
        going(lab, WAYS[way], "signs in and orders 1 ring", "")
    (error,) = lab.scenarios[-1].run_clean_ups()
    assert shown(lab, unknown.value, error) == []


def test_a_variable_is_sent_and_not_shown(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    actions = with_action_keys(API, "signs in", json={"user": "clerk", "password": "{env:SHOP_WORD}"})
    monkeypatch.delenv("SHOP_WORD", raising=False)
    with raises_explained(Unknown, headline="SHOP_WORD.*not set"):
        lab.scenario(actions).does("Ann", "signs in")
    monkeypatch.setenv("SHOP_WORD", "from-the-machine")
    with raises_explained(Unknown, observation=r"\[redacted\] is wrong"):
        lab.scenario(actions).does("Ann", "signs in")
    assert lab.shop.received[-1].json["password"] == "from-the-machine"


def test_a_missing_secret_key_is_reported_with_the_available_keys(lab: Lab) -> None:
    with raises_explained(Unknown, remedy="clerk in x .*former, password"):
        lab.scenario(with_action_keys(API, "signs in", json={"password": "{secret:clerk/pw}"})).does("Ann", "signs in")


@pytest.mark.parametrize("way", WAYS)
def test_the_journal_has_no_session(lab: Lab, way: str) -> None:
    going(lab, WAYS[way], "signs in and orders 1 ring", "").errors()
    (journal,) = (file.read_text() for file in lab.folder.rglob("*.ndjson"))
    assert '"facts"' in journal
    assert shown(lab, journal) == []


def test_a_token_kept_by_another_action_is_masked(lab: Lab) -> None:
    lab.shop.pages["POST /keys"] = ShopResponse(201, {"value": "made-up-for-one-test"})
    lab.shop.hook = lambda request: echo(request) if request.method == "GET" else None
    gets, uses = {"post": "/keys", "keep": {"mine": "$.value"}}, {"get": "/", "headers": {"X-Key": "{mine}"}}
    with raises_explained(Broken, observation=r"oops \[redacted\]"):
        lab.scenario({"gets a key": gets, "uses it": uses}).does("Ann", "gets a key and uses it")
