"""What holdfast concludes without the example's extras: from the service's counter, the databases and OpenSearch."""

from __future__ import annotations

import json
from collections import Counter
from dataclasses import replace
from math import inf
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.checks.web.metrics import parse_counters
from holdfast.observer.clients.http import HttpResponse
from holdfast.plugin.traffic import Attempt, Traffic
from holdfast_examples.common.binding import telemetry
from holdfast_examples.svetu.binding import (
    access_checks,
    api,
    breaker,
    call_counts,
    customers,
    market,
    search_index,
    visits,
)
from holdfast_examples.svetu.binding.api import LISTINGS, MONOLITH
from holdfast_examples.svetu.binding.call_counts import CallCounts
from holdfast_examples.svetu.binding.installation import Svetu
from holdfast_examples.svetu.binding.settings import OpenSearchIndex
from holdfast_examples.svetu.binding.visits import Visit, Visits
from holdfast_examples.svetu.tests.test_market_promises import ANNA, DIRECT, LAMP, OWN, PAGE
from support.tests.controls.control import fake


def calls(received: int, succeeded: int, restarts: int = 0) -> CallCounts:
    """Return a reading with so many calls of GetListing."""
    return CallCounts(frozenset({("a", restarts)}), +Counter(GetListing=received), +Counter(GetListing=succeeded))


def opening(failed_requests: int) -> breaker.BreakerOpening:
    """Return the record of a circuit breaker that opened after so many requests."""
    return breaker.BreakerOpening([breaker.CountedRequest(0, 1, calls(3, 0))] * failed_requests, has_stopped=True)


@pytest.mark.parametrize(
    "page",
    [
        'listings_grpc_requests_total{method="/a.v1.ListingsService/GetListing",status="success"} 4\n'
        'listings_grpc_requests_total{method="/a.v1.ListingsService/GetListing",status="NotFound"} 1\n',
        'grpc_requests_total{code="OK",method="GetListing"} 4.0\n'
        'grpc_requests_total{code="NOT_FOUND",method="GetListing"} 1.0\n',
    ],
)
def test_the_counters_of_the_real_service_and_the_example_are_summed_over_pods(
    monkeypatch: pytest.MonkeyPatch, page: str
) -> None:
    monkeypatch.setattr(telemetry, "scrape_counters", lambda *_: parse_counters(page))
    pods = [fake(uid=uid, restarts=0, leaving=False) for uid in "ab"]
    counts = call_counts.read_call_counts(fake(parts=fake(pods=lambda _: pods)))
    assert (counts.received, counts.succeeded) == ({"GetListing": 10}, {"GetListing": 8})


def test_a_counter_that_was_reset_is_no_evidence() -> None:
    assert calls(7, 5).since(calls(4, 4)) == calls(3, 1)
    with pytest.raises(Unknown, match="restarted"):
        calls(0, 0, restarts=1).since(calls(4, 4))


@pytest.mark.parametrize(
    ("counts", "side", "problem"),
    [
        (calls(3, 3), LISTINGS, ""),
        (calls(0, 0), MONOLITH, ""),
        (calls(5, 2), LISTINGS, "in place of the listings service, which served 2 of 3 requests"),
        (calls(1, 0), MONOLITH, "although the rollout does not allow it: it counted 1 of 3"),
    ],
)
def test_the_counter_shows_the_backend(counts: CallCounts, side: str, problem: str) -> None:
    response = HttpResponse("GET", "/x", 200, json.dumps({"data": PAGE}))
    batch = Visits("", [response] * 3, visits.attribute_calls([Visit(ANNA, api.OPEN, LAMP, response)] * 3, counts))
    complaints = "".join(visits.are_served_by(side).complaints(batch))
    assert problem in complaints
    assert bool(complaints) == bool(problem)


@pytest.mark.parametrize(("counted", "reason"), [(0, "did not count a call"), (2, "while others call")])
def test_a_dead_counter_or_another_caller_is_inconclusive(
    monkeypatch: pytest.MonkeyPatch, counted: int, reason: str
) -> None:
    readings = iter([calls(0, 0), calls(1, 1), calls(0, 0), calls(counted, counted)])
    monkeypatch.setattr(market, "read_call_counts", lambda _: next(readings))
    monkeypatch.setattr(market, "wait_until", lambda *_: None)
    system = fake(people=lambda *_: [DIRECT], new_listing=lambda _: LAMP, send_as_users=list, _world=None)
    Svetu.require_reliable_counter(system)
    with pytest.raises(Unknown, match=reason):
        Svetu.require_reliable_counter(system)


def test_pages_that_the_service_has_not_counted_fail_a_load_test(monkeypatch: pytest.MonkeyPatch) -> None:
    attempts = [Attempt("invited-open", seq, 0, 0, 1, "ok") for seq in range(5)]
    monkeypatch.setattr(Traffic, "stop", lambda _: fake(attempts=lambda _: attempts))
    monkeypatch.setattr(customers, "read_call_counts", lambda _: calls(15, 13))
    traffic = customers.MarketplaceTraffic(fake(), "", "", system=fake(), strict=True, calls_at_start=calls(10, 10))
    traffic.stop()
    assert [traffic.as_client_sees(attempt).ok for attempt in attempts] == [True, True, True, False, False]


def test_a_test_listing_with_the_id_of_a_real_one_is_neither_changed_nor_removed() -> None:
    sent: list[Any] = []
    system: Any = object.__new__(Svetu)
    system.own = fake(copier=False, drafts=True)
    system.stored = lambda side, *_: [{"id": 5, "user_id": 8}] if side == MONOLITH else []

    def send(requests: Any, _: int) -> list[HttpResponse]:
        sent.extend(request.path for _, request in requests)
        return [HttpResponse("DELETE", "/x", 200)] * len(requests)

    system.send_as_users = send
    listings = [(ANNA, LAMP), (ANNA, replace(LAMP, id=6))]
    with pytest.raises(Unknown, match="the test listing 5 has the same id as a real listing"):
        system.put_on_sale(listings)
    with pytest.raises(Unknown, match="1 listings, such as id 5"):
        system.remove(listings)
    assert sent == ["/api/v1/marketplace/listings/6?source_type=c2c"]


@pytest.mark.parametrize(
    ("removed", "deleted_in_rows", "is_stored"),
    [(False, [False], True), (False, [], False), (True, [], True), (True, [False, True], True), (True, [False], False)],
)
def test_either_database_may_have_a_confirmed_change(
    removed: bool, deleted_in_rows: list[bool], is_stored: bool
) -> None:
    visit = Visit(ANNA, api.CHANGE, replace(LAMP, removed=removed), HttpResponse("PUT", "/x", 200))
    rows = [PAGE | {"is_deleted": deleted} for deleted in deleted_in_rows]
    problems = visits._storage_problems(visit, rows, keeps_removed=False)
    assert problems == ([] if is_stored else ["change: a listing was confirmed before it was stored"])
    assert bool(visits._storage_problems(visit, rows, keeps_removed=True)) == (not is_stored or not rows)


def test_the_breaker_must_open_after_exactly_five_failures() -> None:
    five = breaker.opened_after(5)
    assert five.matches(opening(5))
    assert "is still called after 5 failures" in mismatch(five, opening(6))
    assert "stopped too early" in mismatch(five, opening(4))


def test_the_pause_is_broken_only_if_its_bounds_exclude_the_promised_time() -> None:
    thirty = breaker.paused_for(30)
    assert thirty.matches(breaker.BreakerPause(29.5, 31))
    assert "after at most 9.0 s" in mismatch(thirty, breaker.BreakerPause(0, 9))
    assert "not called for at least 33.0 s" in mismatch(thirty, breaker.BreakerPause(33, 34))
    assert "were not back" in mismatch(thirty, breaker.BreakerPause(29, inf))
    with pytest.raises(Unknown, match="the pause was not observed"):
        thirty.matches(breaker.BreakerPause(0, 40))


def test_opensearch_may_hold_drafts_but_no_other_difference() -> None:
    fields = {"title": "Lamp", "price": 45.5, "category_id": 1}
    stored = [fields | {"id": number, "price": "45.50"} for number in (1, 2, 3)]
    documents = {1: fields, 3: fields | {"price": 45}, 4: fields | {"status": "active"}, 5: {"status": "draft"}}
    assert search_index.describe_mismatches(search_index.opensearch_mismatches(stored, documents)) == [
        "removed listings are still in the search index: 1 listings, such as id 4",
        "listings that are for sale are missing from the search index: 1 listings, such as id 2",
        "the search index has a wrong title, price or category: 1 listings, such as id 3",
    ]


def opensearch_problems(monkeypatch: pytest.MonkeyPatch, status: int, body: object, failure: str = "") -> str:
    """Return what holdfast says about an OpenSearch that gives this response to every request."""
    response = HttpResponse("POST", "/x", status, json.dumps(body), failure=failure)

    def client(_: object, base: str, host: str, *__: object) -> Any:
        assert (base, host) == ("http://search.market:9200", "search:9200"), "the observer is in another namespace"
        return fake(send=lambda *_: response)

    monkeypatch.setattr(search_index, "HttpClient", client)
    platform = fake(host_of=lambda namespace, service: f"{service}.{namespace}")
    system = fake(
        observer=None, run="r", trust=fake(tls_for_request=None), secret=str, platform=platform, namespace="market"
    )
    return "".join(search_index.opensearch_problems(system, OpenSearchIndex(url="http://search:9200"), [LAMP]))


@pytest.mark.parametrize(
    ("status", "body", "problem"),
    [
        (200, {"hits": {"hits": []}}, "does not find listing 5"),
        (200, {"hits": {"hits": [{}]}, "status": "red"}, "is red"),
        (404, {"error": {"type": "index_not_found_exception"}}, "has no index marketplace_listings"),
        (0, None, "failed"),
    ],
)
def test_a_failing_opensearch_is_described(
    monkeypatch: pytest.MonkeyPatch, status: int, body: object, problem: str
) -> None:
    assert opensearch_problems(monkeypatch, 200, {"hits": {"hits": [{}]}, "status": "yellow"}) == ""
    assert problem in opensearch_problems(monkeypatch, status, body)


@pytest.mark.parametrize(("status", "failure"), [(401, ""), (0, "unresolved"), (200, "")])
def test_a_wrong_address_or_password_of_opensearch_is_inconclusive(
    monkeypatch: pytest.MonkeyPatch, status: int, failure: str
) -> None:
    with pytest.raises(Unknown, match=r"own\.search_index"):
        opensearch_problems(monkeypatch, status, {}, failure)


def test_only_the_activation_of_a_draft_names_a_status() -> None:
    """The real service rejects a change from "active" to "active"."""
    sent: list[Any] = []
    system = fake(own=fake(drafts=True), _ambiguous_ids=lambda _: set())
    system.send_as_users = lambda requests, _: sent.extend(requests) or []
    Svetu.put_on_sale(system, [(ANNA, LAMP), (DIRECT, LAMP)])
    assert [request.body["status"] for _, request in sent] == ["active", "active"]
    assert all("status" not in person.build_request(api.CHANGE, LAMP).body for person in (ANNA, DIRECT))


def test_an_invalid_listing_that_was_accepted_is_removed_afterwards(monkeypatch: pytest.MonkeyPatch) -> None:
    tracked: list[int] = []
    responses = iter([HttpResponse("POST", "/x", status, '{"id": 9}') for status in (400, 201, 400)])
    system = fake(own=OWN, run="r", people=lambda *_: [ANNA], send_as_users=lambda _: [next(responses)])
    system.track_listing = lambda _, listing: tracked.append(listing.id)
    monkeypatch.setattr(access_checks, "market_of", lambda _: system)
    monkeypatch.setattr(access_checks, "read_mistakes", lambda *_: ["a title of one letter"])
    access_checks.publish_invalid_listings(fake(scenario="s"), None)
    assert tracked == [9]


@pytest.mark.parametrize(("status", "advice"), [(404, "only one backend has"), (401, "own.signing_key")])
def test_the_signing_key_is_not_blamed_for_a_missing_listing(
    monkeypatch: pytest.MonkeyPatch, status: int, advice: str
) -> None:
    system = fake(own=fake(copier=False), people=lambda *_: [ANNA, ANNA], publish_and_replicate=lambda _: LAMP)
    system.send_as_users = lambda _: [HttpResponse("PUT", "/x", status)]
    monkeypatch.setattr(access_checks, "market_of", lambda _: system)
    with pytest.raises(Unknown, match=advice):
        access_checks.try_wrong_credentials(fake(), "no sign-in")
