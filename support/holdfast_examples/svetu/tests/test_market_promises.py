"""What the marketplace promises is told from what breaks it, each time with the cause."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import replace
from decimal import Decimal
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher
from holdfast.base.matchers.base import mismatch
from holdfast.clients.http import HttpRequest, HttpResponse
from holdfast.profiles import load_profile
from holdfast_examples.common.binding.rejections import is_refused_because
from holdfast_examples.svetu.binding import (
    api,
    consistency,
    readiness,
    reasons,
    rollout,
    routing_logs,
    signed_in,
    visits,
    words,
)
from holdfast_examples.svetu.binding.api import LISTINGS, MONOLITH, Listing
from holdfast_examples.svetu.binding.installation import Svetu
from holdfast_examples.svetu.binding.market import Person
from holdfast_examples.svetu.binding.settings import Own
from holdfast_examples.svetu.binding.visits import Visit, Visits
from support.tests.controls.control import fake

EXAMPLE = load_profile("svetu")
OWN = Own.model_validate(EXAMPLE.own)
LAMP = Listing(5, "Lamp 5", Decimal("45.50"), 7, "Bright")
PAGE = {"id": 5, "title": "Lamp 5", "price": "45.50", "description": "Bright", "user_id": 7}
PICTURES = [{"url": "a", "is_main": True}, {"url": "b", "is_main": False}]
PICTURED = replace(LAMP, pictures=[("a", True), ("b", False)])
ANNA, DIRECT = Person(7), Person(7, direct=True)


def answer(body: object, status: int = 200, side: str = "microservice") -> HttpResponse:
    return HttpResponse("GET", "/x", status, json.dumps(body), {"x-request-id": "r1", "x-served-side": side})


def refusal(status: int, code: str) -> HttpResponse:
    return answer({"error": {"code": code, "message": "This cannot be done."}}, status)


def visit(came: HttpResponse, deed: str = api.OPEN, who: Person = ANNA, listing: Listing = LAMP) -> Visits:
    return Visits("To open a listing", [came], [Visit(who, deed, listing, came)])


RIGHT = visit(answer({"success": True, "data": PAGE}))
OTHERS = visit(answer({"data": PAGE | {"id": 6}}))
BY_MONOLITH = visit(answer({"data": PAGE}, side="monolith"))


HELPED = visit(HttpResponse("GET", "/x", 200, json.dumps({"data": PAGE}), {"x-fallback": "unavailable"}))


def searched(source: str) -> Visits:
    return visit(HttpResponse("gRPC", "SearchListings", 200, "{}", {"x-search-source": source}), api.SEARCH, DIRECT)


# What people get


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (OTHERS, "customers got the listings that others had asked for: 6 instead of 5"),
        (visit(answer({"listing": {"id": "0"}}), who=DIRECT), "an outage looked like an empty success"),
        (visit(answer({"data": []}), api.SEARCH), "an outage looked like an empty success"),
        (visit(answer({"data": PAGE | {"price": "45.00"}})), "price is 45.00 instead of 45.5"),
        (visit(refusal(503, "temporarily_unavailable")), "was answered 503: temporarily_unavailable"),
        (visit(answer({"data": PAGE | {"images": PICTURES[::-1]}}), listing=PICTURED), "stand in another order"),
        (visit(answer({"data": [PAGE | {"id": 6}]}), api.SEARCH), "listing 5 is not among those that are found"),
        (Visits("Nobody", []), "nobody came"),
    ],
)
def test_a_wrong_listing_says_what_is_wrong(seen: Visits, words: str) -> None:
    right = visits.are_right()
    assert right.matches(RIGHT)
    assert right.matches(visit(answer({"data": PAGE | {"images": PICTURES}}), listing=PICTURED))
    assert right.matches(visit(answer({"listing": PAGE | {"id": "5", "price": 45.5}}), who=DIRECT))
    assert right.matches(visit(answer({"success": True}), api.CHANGE))
    assert words in mismatch(right, seen)


def test_who_has_served_somebody_is_told_by_the_answer() -> None:
    assert visits.are_served_by(LISTINGS).matches(RIGHT)
    assert visits.are_served_by(MONOLITH).matches(BY_MONOLITH)
    assert "7 by the monolith" in mismatch(visits.are_served_by(LISTINGS), BY_MONOLITH)
    assert "in place of the listings service: it cannot be reached" in mismatch(visits.are_served_by(LISTINGS), HELPED)


@pytest.mark.parametrize(
    ("reason", "of_monolith", "of_service"),
    [
        ("there is no such listing", (404, "listing_not_found"), (404, "NOT_FOUND")),
        ("nobody is signed in", (401, "unauthorized"), (401, "UNAUTHENTICATED")),
        ("the listing cannot be looked up at the moment", (503, "temporarily_unavailable"), (503, "UNAVAILABLE")),
    ],
)
def test_both_sides_refuse_for_the_same_reasons(reason: str, of_monolith: Any, of_service: Any) -> None:
    refused = is_refused_because(reasons.REASONS[reason])
    assert refused.matches(visit(refusal(*of_monolith)))
    assert refused.matches(visit(refusal(*of_service)))
    assert not refused.matches(visit(refusal(503, "outcome_unknown")))
    assert "a missing listing or an outage looked like an empty success" in mismatch(refused, RIGHT)


def test_whoever_was_not_told_must_not_be_helped_by_the_monolith() -> None:
    unsure, published = is_refused_because(reasons.REASONS[reasons.UNCERTAIN]), answer({}, 201, "monolith")
    assert unsure.matches(visit(refusal(503, "outcome_unknown"), api.PUBLISH))
    assert "one act of publishing created two listings" in mismatch(unsure, visit(published, api.PUBLISH))


# What people do


class Market:
    """Keeps what it is asked, and publishes under ever higher numbers."""

    def __init__(self) -> None:
        self.asked: list[tuple[Person, HttpRequest]] = []
        self.published: dict[Person, Listing] = {}
        self.made: dict[int, Listing] = {}

    def ask(self, asked: Sequence[tuple[Person, HttpRequest]], _: int = 0) -> list[HttpResponse]:
        self.asked += asked
        return [answer({"success": True, "id": 10 + len(self.asked)}, 201) for _ in asked]

    def for_sale(self, **_: bool) -> list[Listing]:
        return [LAMP, replace(LAMP, id=6)]

    def settled_listing(self, who: Person) -> Listing:
        self.keep(who, LAMP)
        return LAMP

    def keep(self, who: Person, listing: Listing) -> None:
        self.published[who] = self.made[listing.id] = listing


def done(monkeypatch: pytest.MonkeyPatch, deeds: str, *people: Person) -> Market:
    market = Market()
    monkeypatch.setattr(visits, "market_of", lambda _: market)
    visits.come(fake(), people, deeds)
    return market


def test_everybody_deals_with_a_listing_of_their_own(monkeypatch: pytest.MonkeyPatch) -> None:
    market = done(monkeypatch, "publish, open, search for, change and remove a listing", ANNA)
    assert [call.method for _, call in market.asked] == ["POST", "GET", "GET", "PUT", "DELETE"]
    assert market.asked[1][1].path.startswith("/api/v1/marketplace/listings/11?")
    assert market.made[11].removed


def test_whoever_has_no_listing_publishes_one_before_changing_it(monkeypatch: pytest.MonkeyPatch) -> None:
    market = done(monkeypatch, "change a listing", DIRECT)
    ((_, call),) = market.asked
    assert (call.path, call.body["id"], call.body["price"]) == ("UpdateListing", 5, 46.5)


def test_readers_open_different_listings(monkeypatch: pytest.MonkeyPatch) -> None:
    market = done(monkeypatch, "open a listing", DIRECT, replace(DIRECT, number=8))
    assert [call.body for _, call in market.asked] == [{"id": 5}, {"id": 6}]


def test_sentences_about_one_person_are_those_about_several() -> None:
    deeds: Any = words.WORDS["Deed"]
    assert deeds["publishes, opens, searches for, changes and removes a listing"] in visits.DEEDS
    assert {"opens an unknown listing", "publishes a listing", "asks for the listings of a seller"} <= set(deeds)


# Both stores

ROW: Mapping[str, Any] = {"id": 5, "version": 1, "price": Decimal("45.50"), "pictures": "a, b", "title": "Lamp"}
SAME = consistency.InStep(40, {MONOLITH: [], LISTINGS: []}, [])


def other(**change: Any) -> consistency.InStep:
    return replace(SAME, different=[(ROW, {**ROW, **change})])


APART = replace(SAME, missing={MONOLITH: [], LISTINGS: [5, 6]})
REMOVED = replace(LAMP, removed=True)


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (APART, "what is published in the monolith does not arrive in the listings service: 2 listings, such as 5"),
        (replace(SAME, missing={MONOLITH: [7], LISTINGS: []}), "does not arrive in the monolith: 1 listings"),
        (other(price=Decimal(45)), "prices differ between the monolith and the listings service"),
        (other(version=2, price=Decimal(45)), "a changed listing kept its old content on the other side"),
        (other(pictures="b, a"), "the pictures of a listing stand in another order on the other side"),
        (other(title="Lump"), "a listing was copied with another content"),
        (replace(SAME, index=[{"id": 5, "found": True, "for_sale": False}]), "removed listings are still found"),
        (replace(SAME, index=[{"id": 5, "found": False, "for_sale": True}]), "listings for sale are not found"),
        (replace(SAME, index=[{"id": 5, "found": True, "for_sale": True}]), "the search index has other words"),
        (replace(SAME, seen=OTHERS.visits), "sees something else: customers got the listings that others"),
        (replace(SAME, seen=visit(answer({"data": PAGE}), listing=REMOVED).visits), "a removed listing is still there"),
        (replace(SAME, seen=visit(answer({"data": [PAGE, PAGE]}), api.SEARCH).visits), "created two listings"),
        (
            replace(SAME, seen=HELPED.visits),
            "the monolith had to answer for the listings service",
        ),
        (replace(SAME, number=0), "there is no listing"),
    ],
)
def test_two_stores_that_are_not_in_step_say_why(seen: consistency.InStep, words: str) -> None:
    gone = visit(refusal(404, "listing_not_found"), listing=REMOVED).visits
    lost = visit(answer({"data": []}), api.SEARCH, listing=REMOVED).visits
    assert consistency.are_the_same().matches(replace(SAME, seen=[*RIGHT.visits, *gone, *lost]))
    assert words in mismatch(consistency.are_the_same(), seen)


# The roll-out

PEOPLE = [Person(one) for one in range(100)]


def step(share: str, moved: int, switch: str = "true", arrived: int = -1, *, refused: bool = False) -> rollout.Step:
    number = moved if arrived < 0 else arrived
    return rollout.Step(switch, share, PEOPLE, PEOPLE[:moved], number, refused)


def steps(*all_: rollout.Step) -> rollout.Steps:
    return rollout.Steps(all_)


GROWING = steps(step("0", 0), step("10", 11), step("50", 49), step("100", 100))
NOBODY = steps(step("100", 0, "false"), step("150", 0, refused=True))
ANNOUNCED = rollout.move_the_announced_share()
BACK = steps(step("10", 10), rollout.Step("true", "10", PEOPLE, PEOPLE[50:60], 10, refused=False))


@pytest.mark.parametrize(
    ("matcher", "good", "bad", "words"),
    [
        (
            rollout.move_the_announced_share(),
            GROWING,
            steps(step("10", 7)),
            "fewer customers were moved than announced",
        ),
        (
            rollout.move_the_announced_share(),
            GROWING,
            steps(step("0", 1)),
            "more customers were moved than announced: 0",
        ),
        (ANNOUNCED, GROWING, steps(step("10", 10, arrived=9)), "itself has counted 9"),
        (ANNOUNCED, GROWING, steps(), "nobody was answered"),
        (rollout.keep_who_was_moved(), GROWING, BACK, "customers changed sides after a restart: 20"),
        (
            rollout.keep_who_was_moved(),
            GROWING,
            steps(step("10", 10), replace(step("50", 50), wavering=True)),
            "both sides in turn",
        ),
        (ANNOUNCED, GROWING, steps(replace(step("10", 10), shops_moved=True)), "the listing of a shop"),
        (rollout.move_nobody(), NOBODY, steps(step("12.5", 12)), "a mistyped share moved customers"),
        (rollout.move_nobody(), NOBODY, steps(step("100", 0, "false", 3)), "although the roll-out does not allow it"),
        (rollout.are_refused(), NOBODY, steps(step("invalid", 0)), "or not a mistyped one"),
    ],
)
def test_a_roll_out_that_moves_others_says_so(
    matcher: ComplaintMatcher[rollout.Steps], good: rollout.Steps, bad: rollout.Steps, words: str
) -> None:
    assert matcher.matches(good), mismatch(matcher, good)
    assert words in mismatch(matcher, bad)


def test_nobody_can_go_back_who_was_not_moved() -> None:
    with pytest.raises(Unknown, match="nobody was moved"):
        rollout.keep_who_was_moved().matches(steps(step("0", 0), step("0", 0)))


def test_a_misspelt_setting_is_named_first() -> None:
    chosen = dict(zip(rollout._IN_FORCE, (1.0, 0.0, 3.0), strict=True))
    assert not rollout.Settings(chosen, [chosen], 0).differences()
    found = rollout.Settings(chosen, [chosen | {"the number of invited customers": 0.0}], 1).differences()
    assert found[0] == "nobody is invited, and a setting has a name that no program reads"
    assert "the number of invited customers is 0.0 instead of 3.0" in found


# Logs, and readiness


def line(**other: object) -> Mapping[str, object]:
    return {"side": "microservice", "served_side": "microservice", "reason": "canary_user", **other}


def logged(arrived: Sequence[str] = ("r1",), side: str = "microservice", **other: object) -> routing_logs.Told:
    return routing_logs.Told([(RIGHT.visits[0], side, "canary_user")], {"r1": line(**other)}, frozenset(arrived))


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (logged(reason="rollout_percent"), "the reason given is not the rule that decided"),
        (logged(side="monolith"), "requests reached the listings service although the roll-out does not allow it"),
        (logged(arrived=[]), "the log of the listings service says otherwise"),
        (logged(served_side="monolith"), "the log names microservice and monolith"),
        (replace(logged(), lines={}), "is not in the log of the monolith"),
    ],
)
def test_logs_that_are_wrong_say_where(seen: routing_logs.Told, words: str) -> None:
    assert routing_logs.is_true().matches(logged())
    assert words in mismatch(routing_logs.is_true(), seen)


def test_the_operator_is_told_of_nine_checks() -> None:
    well = readiness.Readiness(dict.fromkeys(readiness.CHECKS, ((), 0.5)))
    assert not well.complaints(10)
    late = replace(well, checks={**well.checks, "its address": (["nobody listens there"], 3.5)})
    assert late.complaints(5) == [
        "its address: nobody listens there",
        "its address: it took 3.5 s",
        "all checks together took 7.5 s",
    ]
    assert len(well.checks) == 9


def test_people_of_each_kind_are_always_the_same() -> None:
    market: Any = fake(own=fake(invited=[1, 2, 3]))
    ordinary = Svetu.people(market, "ordinary", 1000)
    assert (ordinary[0].number, ordinary[-1].number, len(set(ordinary))) == (4, 1003, 1000)
    assert [one.number for one in Svetu.people(market, "invited", 4)] == [1, 2, 3, 1]
    assert [one.number for one in Svetu.people(market, "similar", 3)] == [11, 12, 13]
    assert all(one.staff for one in Svetu.people(market, "staff", 2))


@pytest.mark.parametrize(("databases", "listings", "monolith"), [([1], "listings.svetu", "Service"), ([], "ip", "ip")])
def test_a_side_without_its_database_is_asked_at_its_own_address(
    databases: Sequence[int], listings: str, monolith: str
) -> None:
    parts = fake(
        ready_pods=lambda _: databases, pods=lambda _: [fake(ip="old", leaving=True), fake(ip="ip", leaving=False)]
    )
    ways = {"door": "Service", "instance": lambda pod, _: pod.ip, "observer": None, "run": "r", "namespace": "svetu"}
    market: Any = fake(parts=parts, grpc_port=50051, own=OWN, profile=EXAMPLE, **ways)
    assert str(Svetu.way_to(market, MONOLITH)) == monolith
    assert vars(Svetu.way_to(market, LISTINGS))["_base"].startswith(f"http://{listings}:50051/")


def test_what_a_killed_run_has_left_is_removed_by_its_seller() -> None:
    removed, swept = list[Any](), list[Any]()
    market: Any = fake(own=OWN, made={}, remove=removed.extend, stored=lambda *_: [{"id": 9, "user_id": 1}])
    market.left_data = fake(swept=lambda *told: swept.append(told))
    Svetu._remove_made(market)
    assert swept == [("listings", 900.0)]
    assert [(who.number, one.id) for who, one in removed] == [(1, 9)]


def test_where_nobody_came_nobody_knows(monkeypatch: pytest.MonkeyPatch) -> None:
    for module in (consistency, signed_in):
        monkeypatch.setattr(module, "market_of", lambda _: fake(made={}))
    with pytest.raises(Unknown, match="nobody has published"):
        consistency.demand_nothing_copied(fake(installation=fake(profile=EXAMPLE)), 1)
    with pytest.raises(Unknown, match="nobody came"):
        signed_in.demand_passed_on(fake(things=fake(get=lambda _: Visits("Nobody", []))))
