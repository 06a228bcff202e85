"""The real observer reads from and writes to a real website as the profile describes, and detects lost writes."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from holdfast.checks.web import read_back
from support.tests.journeys.lab import Lab, laboratory
from support.tests.journeys.shop import ShopRequest, ShopResponse, redirect_to

WRITE = {"path": "/api/orders", "body": {"reference": "{id}"}, "read": "/api/orders/{id}"}


@pytest.fixture
def lab(tmp_path: Path) -> Iterator[Lab]:
    with laboratory(tmp_path) as found:
        found.shop.public = True
        found.shop.pages = {"GET /": redirect_to("/start?from=here"), "GET /start": ShopResponse(200, "<h1>Notes</h1>")}
        yield found


def test_page_requests_go_to_the_redirects_target(lab: Lab) -> None:
    scenario = lab.scenario(contains="Notes")
    scenario.start_default_traffic("looking at pages")
    scenario.wait_for_successes(20)
    assert scenario.errors() == set()
    assert {request.headers["Host"] for request in lab.shop.received} == {f"127.0.0.1:{lab.shop.port}"}
    assert scenario.world.installation.client_errors() == []


@pytest.mark.parametrize("forgetful", [False, True])
def test_what_customers_wrote_is_read_back(lab: Lab, *, forgetful: bool) -> None:
    def forgets(asked: ShopRequest) -> ShopResponse | None:
        """One in ten of what it confirms."""
        return (
            ShopResponse(201)
            if forgetful and asked.method == "POST" and len(lab.shop.request_lines("POST")) % 10 == 0
            else None
        )

    lab.shop.hook, scenario = forgets, lab.scenario(write=WRITE)
    scenario.start_default_traffic("writing")
    scenario.wait_for_successes(10)
    scenario.wait_for_successes(10)
    read = scenario.ledger()
    assert len(read.lost) == forgetful * (len(lab.shop.request_lines("POST")) // 10)
    assert read_back.has_every_write_once(10).matches(read) is not forgetful
