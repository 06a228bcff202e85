"""The real observer reads from and writes to a real website as the profile describes, and detects lost writes."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from holdfast.checks.web import read_back
from support.tests.journeys.lab import Lab, laboratory
from support.tests.journeys.shop import Asked, Told, moved

WRITE = {"path": "/api/orders", "body": {"reference": "{id}"}, "read": "/api/orders/{id}"}


@pytest.fixture
def lab(tmp_path: Path) -> Iterator[Lab]:
    with laboratory(tmp_path) as found:
        found.shop.public = True
        found.shop.pages = {"GET /": moved("/start?from=here"), "GET /start": Told(200, "<h1>Notes</h1>")}
        yield found


def test_page_requests_go_to_the_redirects_target(lab: Lab) -> None:
    scenario = lab.scenario(contains="Notes")
    scenario.comes("looking at pages")
    scenario.served(20)
    assert scenario.errors() == set()
    assert {request.headers["Host"] for request in lab.shop.asked} == {f"127.0.0.1:{lab.shop.port}"}
    assert scenario.world.installation.unserved() == []


@pytest.mark.parametrize("forgetful", [False, True])
def test_what_customers_wrote_is_read_back(lab: Lab, *, forgetful: bool) -> None:
    def forgets(asked: Asked) -> Told | None:
        """One in ten of what it confirms."""
        return Told(201) if forgetful and asked.method == "POST" and len(lab.shop.lines("POST")) % 10 == 0 else None

    lab.shop.hook, scenario = forgets, lab.scenario(write=WRITE)
    scenario.comes("writing")
    scenario.served(10)
    scenario.served(10)
    read = scenario.ledger()
    assert len(read.lost) == forgetful * (len(lab.shop.lines("POST")) // 10)
    assert read_back.is_all_there(10).matches(read) is not forgetful
