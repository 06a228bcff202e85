"""The marketplace's matchers tell a kept promise from a broken one, and name the cause."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import replace
from decimal import Decimal
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.feature_files import read
from holdfast.base.matchers import ComplaintMatcher
from holdfast.base.matchers.base import mismatch
from holdfast.base.paths import shipped_dir
from holdfast.observer.clients.http import HttpRequest, HttpResponse
from holdfast.profiles import load_profile
from holdfast_examples.common.binding.rejections import is_rejected_because
from holdfast_examples.svetu.binding import (
    access_checks,
    api,
    consistency,
    readiness,
    reasons,
    rollout,
    routing_logs,
    visits,
    words,
)
from holdfast_examples.svetu.binding.api import LISTINGS, MONOLITH, Listing
from holdfast_examples.svetu.binding.installation import Svetu
from holdfast_examples.svetu.binding.market import Person
from holdfast_examples.svetu.binding.settings import MarketplaceSettings
from holdfast_examples.svetu.binding.visits import Visit, Visits
from support.tests.controls.control import fake

EXAMPLE = load_profile("svetu")
OWN = MarketplaceSettings.model_validate(EXAMPLE.own)
LAMP = Listing(5, "Lamp 5", Decimal("45.50"), 7, "Bright")
PAGE = {"id": 5, "title": "Lamp 5", "price": "45.50", "description": "Bright", "user_id": 7}
PICTURES = [{"url": "a", "is_main": True}, {"url": "b", "is_main": False}]
PICTURED = replace(LAMP, pictures=[("a", True), ("b", False)])
ANNA, DIRECT = Person(7), Person(7, direct=True)


def answer(body: object, status: int = 200, side: str = "microservice") -> HttpResponse:
    return HttpResponse("GET", "/x", status, json.dumps(body), {"x-request-id": "r1", "x-served-side": side})


def refusal(status: int, code: str) -> HttpResponse:
    return answer({"error": {"code": code, "message": "This cannot be done."}}, status)


def visit(response: HttpResponse, deed: str = api.OPEN, who: Person = ANNA, listing: Listing = LAMP) -> Visits:
    """Return a batch of one request that got this response."""
    return Visits("To open a listing", [response], [Visit(who, deed, listing, response)])


RIGHT = visit(answer({"success": True, "data": PAGE}))
OTHERS = visit(answer({"data": PAGE | {"id": 6}}))
BY_MONOLITH = visit(answer({"data": PAGE}, side="monolith"))


HELPED = visit(HttpResponse("GET", "/x", 200, json.dumps({"data": PAGE}), {"x-fallback": "unavailable"}))


def searched(source: str) -> Visits:
    """Return a direct search whose response names this X-Search-Source."""
    return visit(HttpResponse("gRPC", "SearchListings", 200, "{}", {"x-search-source": source}), api.SEARCH, DIRECT)


# Responses


@pytest.mark.parametrize(
    ("actual", "message"),
    [
        (OTHERS, "a customer got the wrong listing: 6 instead of 5"),
        (visit(answer({"listing": {"id": "0"}}), who=DIRECT), "was successful but empty, which may hide an outage"),
        (visit(answer({"data": []}), api.SEARCH), "was successful but empty, which may hide an outage"),
        (visit(answer({"data": PAGE | {"price": "45.00"}})), "price is 45.00 instead of 45.5"),
        (visit(refusal(503, "temporarily_unavailable")), "returned 503: temporarily_unavailable"),
        (visit(answer({"data": PAGE | {"images": PICTURES[::-1]}}), listing=PICTURED), "or their order differ"),
        (visit(answer({"data": [PAGE | {"id": 6}]}), api.SEARCH), "listing 5 is missing from the results"),
        (Visits("Nobody", []), "no requests were made"),
    ],
)
def test_a_wrong_listing_says_what_is_wrong(actual: Visits, message: str) -> None:
    right = visits.have_correct_responses()
    assert right.matches(RIGHT)
    assert right.matches(visit(answer({"data": PAGE | {"images": PICTURES}}), listing=PICTURED))
    assert right.matches(visit(answer({"listing": PAGE | {"id": "5", "price": 45.5}}), who=DIRECT))
    assert right.matches(visit(answer({"success": True}), api.CHANGE))
    assert message in mismatch(right, actual)


def test_the_response_headers_identify_the_backend() -> None:
    assert visits.are_served_by(LISTINGS).matches(RIGHT)
    assert visits.are_served_by(MONOLITH).matches(BY_MONOLITH)
    assert "7 by the monolith" in mismatch(visits.are_served_by(LISTINGS), BY_MONOLITH)
    assert "in place of the listings service: the service is unreachable" in mismatch(
        visits.are_served_by(LISTINGS), HELPED
    )


@pytest.mark.parametrize(
    ("reason", "of_monolith", "of_service"),
    [
        ("there is no such listing", (404, "listing_not_found"), (404, "NOT_FOUND")),
        ("nobody is signed in", (401, "unauthorized"), (401, "UNAUTHENTICATED")),
        ("the listing is unavailable at the moment", (503, "temporarily_unavailable"), (503, "UNAVAILABLE")),
    ],
)
def test_a_rejection_reason_matches_the_error_codes_of_both_backends(
    reason: str, of_monolith: Any, of_service: Any
) -> None:
    refused = is_rejected_because(reasons.REASONS[reason])
    assert refused.matches(visit(refusal(*of_monolith)))
    assert refused.matches(visit(refusal(*of_service)))
    assert not refused.matches(visit(refusal(503, "outcome_unknown")))
    assert "a read returned 200 instead of an error" in mismatch(refused, RIGHT)


def test_a_fallback_after_an_unknown_outcome_is_reported_as_a_duplicate() -> None:
    unsure, published = is_rejected_because(reasons.REASONS[reasons.OUTCOME_UNKNOWN]), answer({}, 201, "monolith")
    assert unsure.matches(visit(refusal(503, "outcome_unknown"), api.PUBLISH))
    assert "publishing a listing once created a duplicate" in mismatch(unsure, visit(published, api.PUBLISH))


# Users' actions


class Market:
    """A fake Marketplace that records the requests, and responds with increasing listing ids."""

    def __init__(self) -> None:
        self.own, self.on_sale = OWN, list[Listing]()
        self.sent: list[tuple[Person, HttpRequest]] = []
        self.latest_by_seller: dict[Person, Listing] = {}
        self.listings_by_id: dict[int, Listing] = {}

    def send_as_users(self, requests: Sequence[tuple[Person, HttpRequest]], _: int = 0) -> list[HttpResponse]:
        self.sent += requests
        return [answer({"success": True, "id": 10 + len(self.sent)}, 201) for _ in requests]

    def new_listing(self, seller: Person) -> Listing:
        return api.new_listing(seller.user_id, 1)

    def put_on_sale(self, published: Sequence[tuple[Person, Listing]]) -> None:
        self.on_sale += [listing for _, listing in published]

    def for_sale(self, **_: bool) -> list[Listing]:
        return [LAMP, replace(LAMP, id=6)]

    def publish_and_replicate(self, seller: Person) -> Listing:
        self.track_listing(seller, LAMP)
        return LAMP

    def track_listing(self, seller: Person, listing: Listing) -> None:
        self.latest_by_seller[seller] = self.listings_by_id[listing.id] = listing


def perform(monkeypatch: pytest.MonkeyPatch, action: str, *people: Person) -> Market:
    """Perform an action as these users on a fake marketplace, and return the fake."""
    market = Market()
    monkeypatch.setattr(visits, "market_of", lambda _: market)
    visits.perform_action(fake(), people, action)
    return market


def test_later_operations_use_the_listing_that_the_user_published(monkeypatch: pytest.MonkeyPatch) -> None:
    market = perform(monkeypatch, "publish, open, search for, change and remove a listing", ANNA)
    assert [call.method for _, call in market.sent] == ["POST", "GET", "GET", "PUT", "DELETE"]
    assert market.sent[1][1].path.startswith("/api/v1/marketplace/listings/11?")
    assert market.listings_by_id[11].removed
    assert [listing.id for listing in market.on_sale] == [11]


def test_whoever_has_no_listing_publishes_one_before_changing_it(monkeypatch: pytest.MonkeyPatch) -> None:
    market = perform(monkeypatch, "change a listing", DIRECT)
    ((_, call),) = market.sent
    assert (call.path, call.body["id"], call.body["price"]) == ("UpdateListing", 5, 46.5)


def test_readers_open_different_listings(monkeypatch: pytest.MonkeyPatch) -> None:
    market = perform(monkeypatch, "open a listing", DIRECT, replace(DIRECT, user_id=8))
    assert [call.body for _, call in market.sent] == [{"id": 5}, {"id": 6}]


def test_singular_step_phrases_map_to_the_plural_actions() -> None:
    deeds: Any = words.WORDS["Deed"]
    assert deeds["publishes, opens, searches for, changes and removes a listing"] in visits.ACTIONS
    assert {"opens an unknown listing", "publishes a listing", "asks for the listings of a seller"} <= set(deeds)


# Consistency between the backends

ROW: Mapping[str, Any] = {"id": 5, "version": 1, "price": Decimal("45.50"), "pictures": "a, b", "title": "Lamp"}
SAME = consistency.BackendComparison(40, {MONOLITH: [], LISTINGS: []}, [])


def other(**change: Any) -> consistency.BackendComparison:
    """Return a comparison in which the service's copy of a listing has these changes."""
    return replace(SAME, differing_rows=[(ROW, {**ROW, **change})])


APART = replace(SAME, missing={MONOLITH: [], LISTINGS: [5, 6]})
REMOVED = replace(LAMP, removed=True)


@pytest.mark.parametrize(
    ("actual", "message"),
    [
        (APART, "listings published in the monolith did not reach the listings service: 2 listings, such as id 5"),
        (replace(SAME, missing={MONOLITH: [7], LISTINGS: []}), "did not reach the monolith: 1 listings"),
        (other(price=Decimal(45)), "prices differ between the monolith and the listings service"),
        (other(version=2, price=Decimal(45)), "a change to a listing was not copied to the other backend"),
        (other(pictures="b, a"), "a listing's pictures or their order differ between the two backends"),
        (other(title="Lump"), "the copy of a listing differs from the original"),
        (
            replace(SAME, index_mismatches=[{"id": 5, "found": True, "for_sale": False}]),
            "removed listings are still in the search index",
        ),
        (
            replace(SAME, index_mismatches=[{"id": 5, "found": False, "for_sale": True}]),
            "for sale are missing from the search index",
        ),
        (
            replace(SAME, index_mismatches=[{"id": 5, "found": True, "for_sale": True}]),
            "the search index has a wrong title",
        ),
        (replace(SAME, visits=OTHERS.visits), "wrong response from the listings service: a customer got the wrong"),
        (
            replace(SAME, visits=visit(answer({"data": PAGE}), listing=REMOVED).visits),
            "a removed listing is still there",
        ),
        (replace(SAME, visits=visit(answer({"data": [PAGE, PAGE]}), api.SEARCH).visits), "created a duplicate"),
        (
            replace(SAME, visits=HELPED.visits),
            "the monolith had to respond in place of the listings service",
        ),
        (replace(SAME, listing_count=0), "the monolith has no listings to compare"),
    ],
)
def test_an_inconsistency_between_the_backends_names_its_cause(
    actual: consistency.BackendComparison, message: str
) -> None:
    gone = visit(refusal(404, "listing_not_found"), listing=REMOVED).visits
    lost = visit(answer({"data": []}), api.SEARCH, listing=REMOVED).visits
    assert consistency.are_the_same().matches(replace(SAME, visits=[*RIGHT.visits, *gone, *lost]))
    assert message in mismatch(consistency.are_the_same(), actual)


# The roll-out

PEOPLE = [Person(user_id) for user_id in range(100)]


def step(
    share: str, moved: int, switch: str = "true", arrived: int = -1, *, refused: bool = False
) -> rollout.RolloutResult:
    """Return the result of a rollout change that routed `moved` of 100 customers to the listings service."""
    number = moved if arrived < 0 else arrived
    return rollout.RolloutResult(switch, share, PEOPLE, PEOPLE[:moved], number, refused)


def steps(*all_: rollout.RolloutResult) -> rollout.RolloutResults:
    return rollout.RolloutResults(all_)


GROWING = steps(step("0", 0), step("10", 11), step("50", 49), step("100", 100))
NOBODY = steps(step("100", 0, "false"), step("150", 0, refused=True))
ANNOUNCED = rollout.route_configured_share()
BACK = steps(step("10", 10), rollout.RolloutResult("true", "10", PEOPLE, PEOPLE[50:60], 10, logged_as_invalid=False))


@pytest.mark.parametrize(
    ("matcher", "good", "bad", "message"),
    [
        (
            rollout.route_configured_share(),
            GROWING,
            steps(step("10", 7)),
            "fewer customers were routed to the listings service",
        ),
        (
            rollout.route_configured_share(),
            GROWING,
            steps(step("0", 1)),
            "more customers were routed to the listings service than the expected 0",
        ),
        (ANNOUNCED, GROWING, steps(step("10", 10, arrived=9)), "received 9 requests instead of 10"),
        (ANNOUNCED, GROWING, steps(), "no requests were made"),
        (rollout.have_sticky_routing(), GROWING, BACK, "20 customers switched backends after a restart"),
        (
            rollout.have_sticky_routing(),
            GROWING,
            steps(step("10", 10), replace(step("50", 50), served_by_both=True)),
            "served by both backends",
        ),
        (ANNOUNCED, GROWING, steps(replace(step("10", 10), shops_moved=True)), "the listing of a shop"),
        (
            rollout.route_nobody_to_service(),
            NOBODY,
            steps(step("12.5", 12)),
            "although the rollout percentage is invalid",
        ),
        (
            rollout.route_nobody_to_service(),
            NOBODY,
            steps(step("100", 0, "false", 3)),
            "although the rollout does not allow it",
        ),
        (
            rollout.log_invalid_percentages(),
            NOBODY,
            steps(step("invalid", 0)),
            "no warning about an invalid rollout percentage",
        ),
        (
            rollout.log_invalid_percentages(),
            NOBODY,
            steps(step("0", 0, refused=True)),
            "a valid rollout percentage as invalid",
        ),
    ],
)
def test_rollout_matchers_describe_wrong_routing(
    matcher: ComplaintMatcher[rollout.RolloutResults],
    good: rollout.RolloutResults,
    bad: rollout.RolloutResults,
    message: str,
) -> None:
    assert matcher.matches(good), mismatch(matcher, good)
    assert message in mismatch(matcher, bad)


def test_sticky_routing_is_inconclusive_if_no_customer_was_moved() -> None:
    with pytest.raises(Unknown, match="the listings service served no customer"):
        rollout.have_sticky_routing().matches(steps(step("0", 0), step("0", 0)))


def test_a_misspelt_setting_is_named_first() -> None:
    configured = dict(zip(rollout._SETTING_METRICS, (1.0, 0.0, 3.0), strict=True))
    assert not rollout.RolloutSettings(configured, [configured], 0).differences()
    problems = rollout.RolloutSettings(
        configured, [configured | {"the number of invited customers": 0.0}], 1
    ).differences()
    assert problems[0] == "the list of invited customers is empty, and a setting's name may be misspelt"
    assert "the number of invited customers is 0.0 instead of 3.0" in problems


# Logs, and readiness


def line(**other: object) -> Mapping[str, object]:
    return {"side": "microservice", "served_side": "microservice", "reason": "canary_user", **other}


def logged(arrived: Sequence[str] = ("r1",), side: str = "microservice", **other: object) -> routing_logs.RoutingLogs:
    """Return the logs of one canary request. `other` overrides fields of the monolith's log line."""
    return routing_logs.RoutingLogs([(RIGHT.visits[0], side, "canary_user")], {"r1": line(**other)}, frozenset(arrived))


@pytest.mark.parametrize(
    ("actual", "message"),
    [
        (logged(reason="rollout_percent"), "the monolith logged the wrong routing reason"),
        (logged(side="monolith"), "requests reached the listings service although the rollout does not allow it"),
        (logged(arrived=[]), "the log of the listings service says otherwise"),
        (logged(served_side="monolith"), "logged side=microservice and served_side=monolith"),
        (replace(logged(), monolith_lines={}), "is not in the log of the monolith"),
    ],
)
def test_a_wrong_routing_log_is_described(actual: routing_logs.RoutingLogs, message: str) -> None:
    assert routing_logs.show_correct_routing().matches(logged())
    assert message in mismatch(routing_logs.show_correct_routing(), actual)


def test_the_feature_lists_all_nine_smoke_checks() -> None:
    feature = read(shipped_dir() / "features/svetu/operating/readiness.feature")
    tables = [step.table for scenario in feature.walk_scenarios() for step in scenario.steps if step.table]
    names = [readiness.read_check_names(table) for table in tables]
    assert names == [list(readiness.CHECKS), list(readiness.HEALTH_CHECKS), list(readiness.CHECKS)[1:3]]


@pytest.mark.parametrize("table", [None, [], [{"check": "a typo"}], [{"other": "a search finds a listing"}]])
def test_a_table_without_known_checks_is_refused(table: Any) -> None:
    with pytest.raises(Unknown, match="values from this list"):
        readiness.read_check_names(table)


def test_the_nine_smoke_checks_report_failures_and_delays() -> None:
    passing = readiness.SmokeCheckResults(dict.fromkeys(readiness.CHECKS, ((), 0.5)))
    assert not passing.complaints(10)
    late = replace(
        passing,
        checks={
            **passing.checks,
            "the listings service can be reached at its internal address": (["nobody listens there"], 3.5),
        },
    )
    assert late.complaints(5) == [
        "the listings service can be reached at its internal address: nobody listens there",
        "the listings service can be reached at its internal address: the check took 3.5 s, and the limit is 3 s",
        "all checks together took 7.5 s, and the limit is 5 s",
    ]
    assert len(passing.checks) == 9


def test_people_of_each_kind_are_always_the_same() -> None:
    market: Any = fake(own=fake(invited=[1, 2, 3]))
    ordinary = Svetu.people(market, "ordinary", 1000)
    assert (ordinary[0].user_id, ordinary[-1].user_id, len(set(ordinary))) == (4, 1003, 1000)
    assert [person.user_id for person in Svetu.people(market, "invited", 4)] == [1, 2, 3, 1]
    assert [person.user_id for person in Svetu.people(market, "similar", 3)] == [11, 12, 13]
    assert all(person.staff for person in Svetu.people(market, "staff", 2))


@pytest.mark.parametrize(("databases", "listings", "monolith"), [([1], "listings.svetu", "Service"), ([], "ip", "ip")])
def test_a_backend_whose_database_is_down_is_called_at_its_pod_ip(
    databases: Sequence[int], listings: str, monolith: str
) -> None:
    parts = fake(
        ready_pods=lambda _: databases, pods=lambda _: [fake(ip="old", leaving=True), fake(ip="ip", leaving=False)]
    )
    members = {
        "monolith_client": "Service",
        "pod_client": lambda pod, _: pod.ip,
        "observer": None,
        "run": "r",
        "namespace": "svetu",
        "platform": fake(host_of=lambda namespace, service: f"{service}.{namespace}"),
    }
    market: Any = fake(parts=parts, grpc_port=50051, own=OWN, profile=EXAMPLE, **members)
    assert str(Svetu.backend_client(market, MONOLITH)) == monolith
    assert vars(Svetu.backend_client(market, LISTINGS))["_base"].startswith(f"http://{listings}:50051/")


def test_listings_left_by_a_killed_run_are_removed_as_their_seller() -> None:
    removed, forgotten = list[Any](), list[Any]()
    market: Any = fake(own=OWN, listings_by_id={}, remove=removed.extend, stored=lambda *_: [{"id": 9, "user_id": 1}])
    market.left_data = fake(forget_removed=lambda *args: forgotten.append(args))
    Svetu._remove_test_listings(market)
    assert forgotten == [("listings", 900.0)]
    assert [(seller.user_id, listing.id) for seller, listing in removed] == [(1, 9)]


def test_checks_are_inconclusive_without_listings_or_requests(monkeypatch: pytest.MonkeyPatch) -> None:
    for module in (consistency, access_checks):
        monkeypatch.setattr(module, "market_of", lambda _: fake(listings_by_id={}))
    with pytest.raises(Unknown, match="no listing was published"):
        consistency.assert_nothing_copied(fake(installation=fake(profile=EXAMPLE)), 1)
    with pytest.raises(Unknown, match="no requests were made"):
        access_checks.assert_tokens_forwarded(fake(things=fake(get=lambda _: Visits("Nobody", []))))
