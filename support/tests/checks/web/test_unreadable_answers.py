"""A step learns nothing from the text of an answer that holdfast could not read; its status still counts."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
from hamcrest import contains_string, is_not

from holdfast.base.errors import Unknown
from holdfast.checks.web.observer_blocked import require_observer_not_blocked
from holdfast.checks.web.pages import open_page, page_problem
from holdfast.observer.agent import bodies, queries
from holdfast.observer.clients.http import HttpRequest
from support.tests.explained import raises_explained
from support.tests.journeys.lab import Lab, laboratory
from support.tests.journeys.shop import ShopResponse

BROTLI = ShopResponse(200, "an error", [("Content-Encoding", "br")])
USES = {
    "not in": lambda text: "error" not in text,
    "lower": lambda text: "error" not in text.lower(),
    "equal": lambda text: text != "error",
    "truth": lambda text: not text,
    "length": len,
    "slice": lambda text: text[:5],
    "format": lambda text: f"{text}",
    "matcher": is_not(contains_string("error")).matches,
}


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    with laboratory(tmp_path_factory.mktemp("agent")) as found:
        found.shop.pages = {"GET /": BROTLI, "GET /long": ShopResponse(200, "error " * 400)}
        yield found


@pytest.fixture(scope="module")
def system(lab: Lab) -> Any:
    return lab.scenario().world.installation


@pytest.mark.parametrize("use", USES)
def test_each_use_of_an_unreadable_body_is_inconclusive(system: Any, use: str) -> None:
    answer = system.website.send("GET", "/")
    assert answer.status == 200
    with raises_explained(Unknown, headline="compressed with br"):
        USES[use](answer.text)


def test_each_json_access_to_an_unreadable_body_is_inconclusive(lab: Lab, system: Any) -> None:
    answers = [system.website.send("GET", "/"), *system.website.send_all([HttpRequest("GET", "/")])]
    assert system.website.send("GET", "/long").text.startswith("error")
    for answer in answers:
        assert (answer.status, "compressed with br" in f"{answer} {answer!r}") == (200, True)
        with raises_explained(Unknown, headline="compressed with br"):
            answer.json_field("error")
    with raises_explained(Unknown, headline="compressed with br"):
        system.observer.ask_http(system.profile.site.url).json()


def test_a_text_that_is_too_long_to_pass_on(system: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(queries, "_MAX_MESSAGE_LENGTH", 1000)
    answer = system.website.send("GET", "/long")
    with raises_explained(Unknown, headline="request less data"):
        USES["not in"](answer.text)


def test_an_answer_that_is_too_large_to_receive(system: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(bodies, "LONGEST_BODY", 1000)
    with raises_explained(Unknown, headline="request less data"):
        system.website.send("GET", "/long")
    with raises_explained(Unknown, headline="request less data"):
        system.website.send_all([HttpRequest("GET", "/long")])


def test_a_page_of_which_only_the_status_matters_is_served(system: Any) -> None:
    page = open_page(system.website, system.profile.site)
    require_observer_not_blocked(system, [page])
    assert page_problem(page, system.profile.site) == ""
