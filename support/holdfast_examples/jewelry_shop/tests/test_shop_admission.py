"""Sign-ins and forgeries, and two shops side by side: what is right is accepted, what is wrong is named."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.clients.http import HttpResponse
from holdfast_examples.common.binding import jwt
from holdfast_examples.jewelry_shop.binding.reasons import REASONS
from holdfast_examples.jewelry_shop.binding.sign_in import authentication
from holdfast_examples.jewelry_shop.binding.tenants import answers as tenants
from holdfast_examples.jewelry_shop.binding.tenants import attaching, isolation, side_by_side, suspension

KEY = "k" * 60
NOW = datetime(2026, 1, 1, tzinfo=UTC)
GENUINE = jwt.signed({"user_id": 7, "exp": 2_000_000_000}, KEY)


def test_a_sign_in_is_read_and_made() -> None:
    assert jwt.claims_of(GENUINE) == {"user_id": 7, "exp": 2_000_000_000}
    assert jwt.signed(jwt.claims_of(GENUINE), KEY) == GENUINE
    with pytest.raises(Unknown, match="is not a JWT"):
        jwt.claims_of("opaque")


@pytest.mark.parametrize("name", [name for name, forge in jwt.FORGERIES.items() if forge])
def test_no_forgery_is_genuine(name: str) -> None:
    forge = jwt.FORGERIES[name]
    assert forge is not None
    forged = forge(GENUINE, KEY, NOW)
    claims = jwt.claims_of(forged)
    genuine = jwt.signed(claims, KEY) == forged and claims["exp"] > NOW.timestamp()
    assert not genuine
    assert forged != GENUINE
    assert claims["user_id"] == 7


def test_an_expired_sign_in_is_wrong_in_nothing_else() -> None:
    expired = jwt.expired(GENUINE, KEY, NOW)
    claims = jwt.claims_of(expired)
    assert jwt.signed(claims, KEY) == expired
    assert claims["iat"] < claims["exp"] < jwt.claims_of(jwt.lasting(GENUINE, KEY, NOW))["exp"]
    assert jwt.altered(GENUINE, KEY, NOW).split(".")[2] == GENUINE.split(".")[2]
    assert jwt.unsigned(GENUINE, KEY, NOW).endswith(".")


OK, NO = HttpResponse("GET", "/p", 200, "{}"), HttpResponse("GET", "/p", 401, '{"detail": "x"}')
BOTH = [authentication.Honoured("a", "a", OK, True), authentication.Honoured("a", "b", OK, True)]


def everywhere(*uses: authentication.Honoured, missing: str = "") -> authentication.SignInsEverywhere:
    return authentication.SignInsEverywhere(uses or BOTH, 2, missing)


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (
            everywhere(BOTH[0], replace(BOTH[1], answer=NO, recognised=False), missing="DJANGO_SECRET_KEY"),
            "DJANGO_SECRET_KEY missing: sign-ins are valid on one instance only; made at a, used at b: answered 401",
        ),
        (everywhere(BOTH[0], replace(BOTH[1], answer=NO, recognised=False)), "valid on one instance only; made at a"),
        (everywhere(replace(BOTH[0], answer=NO, recognised=False)), "sign-ins are not honoured"),
        (everywhere(replace(BOTH[1], recognised=False)), "used at b: answered 200"),
    ],
)
def test_an_instance_that_does_not_honour_a_sign_in_is_named(seen: Any, words: str) -> None:
    assert authentication.are_valid_everywhere().matches(everywhere())
    assert words in mismatch(authentication.are_valid_everywhere(), seen)


ITEM = {"tenant_id": "s", "branch_id": "b", "category_id": "c"}


@pytest.mark.parametrize(
    ("foreign", "words"),
    [
        ({"branch": "b"}, ["item stored with a branch of another shop"]),
        ({"category": "c"}, ["item stored with a category of another shop"]),
        ({"branch": "other"}, ["the refused piece is stored"]),
    ],
)
def test_a_piece_that_was_attached_is_named(foreign: dict[str, str], words: list[str]) -> None:
    assert attaching.stored(ITEM, foreign) == words


def test_a_piece_of_another_shop_that_was_changed_is_named() -> None:
    before = {"piece": [{"quantity": 1}], "lines": []}
    assert isolation.changed(before, before) == []
    assert isolation.changed(before, {**before, "piece": []}) == ["piece of another shop changed"]


SUSPENDED = HttpResponse("GET", "/api/sales/", 403, '{"error": "x", "tenant_status": "SUSPENDED"}')
SALE = HttpResponse("POST", "/api/pos/sales/create/", 201, "{}")


def calls(*answers: HttpResponse) -> suspension.CallsEverywhere:
    return suspension.CallsEverywhere("Goldregen", [suspension.PlacedAnswer("django-a", answer) for answer in answers])


@pytest.mark.parametrize(
    ("answer", "words"),
    [
        (SALE, "suspended shop can still sell: Goldregen at django-a"),
        (replace(SUSPENDED, status=200), "GET /api/sales/ at django-a was accepted"),
        (
            replace(SUSPENDED, text='{"detail": "no"}'),
            "403, which is no refusal because the shop is suspended",
        ),
    ],
)
def test_a_suspended_shop_that_is_served_is_named(answer: HttpResponse, words: str) -> None:
    reason = REASONS["the shop is suspended"]
    refused, served = (suspension.PlacedAnswer("django-a", one) for one in (SUSPENDED, answer))
    assert suspension.tried("Goldregen", refused).complaints(reason) == []
    assert words in suspension.tried("Goldregen", served).complaints(reason)[0]


def test_a_neighbour_that_is_not_served_is_named() -> None:
    assert suspension.are_all_served().matches(calls(SALE))
    assert "django-a answered 403" in mismatch(suspension.are_all_served(), calls(SALE, SUSPENDED))
    assert "nobody called" in mismatch(suspension.are_all_served(), calls())


OWN = "11111111-1111-4111-8111-111111111111"
OTHER = "22222222-2222-4222-8222-222222222222"
STRANGE = "33333333-3333-4333-8333-333333333333"  # of no shop
MINE = tenants.Belongings(frozenset({OWN}), frozenset({1}), frozenset({"RING-mine"}))
THEIRS = tenants.Belongings(frozenset({OTHER}), frozenset({2}), frozenset({"RING-theirs"}))


def heard(text: str, path: str = "/api/sales/") -> tenants.SideBySide:
    answers = [HttpResponse("GET", "/api/sales/", 200, f'{{"id": "{OWN}"}}')] * 2 + [
        HttpResponse("GET", path, 200, text)
    ]
    return tenants.SideBySide([tenants.TenantAnswers("Goldregen", answers, MINE, THEIRS, side_by_side._FORM)])


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (
            heard(f'{{"id": "{OTHER}"}}', "/api/pos/search/products/?q=RING"),
            f"cached search answer of another shop: Goldregen got 1 of 3, such as the id {OTHER}",
        ),
        (heard(f'{{"id": "{OTHER}"}}'), "answer with rows of another shop: Goldregen got 1 of 3"),
        (heard(f'{{"id": "{OWN}", "content": "RING-theirs"}}'), 'such as "RING-theirs"'),
        (heard(f'{{"results": [{{"id": "{OWN}", "employee": 2}}]}}'), "such as person 2"),
        (heard('{"results": []}'), "1 answers without anything of its own"),
    ],
)
def test_an_answer_of_the_neighbour_is_named(seen: Any, words: str) -> None:
    matcher = tenants.carry_only_their_own(3)
    assert matcher.matches(heard(f'{{"id": "{OWN}", "employee": 1}}'))
    assert words in mismatch(matcher, seen)


@pytest.mark.parametrize("text", [f'{{"item": "{OTHER}"}}', '{"detail": "only 1 of RING-theirs"}', '{"employee": 2}'])
def test_a_refusal_that_tells_of_the_neighbour_is_named(text: str) -> None:
    good = heard(f'{{"id": "{OWN}"}}').tenants[0]
    refused = [replace(good.answers[0], status=400, text=said) for said in ('{"request_id": "' + STRANGE + '"}', text)]
    matcher = tenants.carry_only_their_own(3)
    assert matcher.matches(tenants.SideBySide([replace(good, answers=[*good.answers, refused[0]])]))
    leaking = tenants.SideBySide([replace(good, answers=[*good.answers, refused[1]])])
    assert "answer with rows of another shop: Goldregen got 1 of 4" in mismatch(matcher, leaking)


def test_too_few_answers_are_unknown() -> None:
    with pytest.raises(Unknown, match="at least 4 each"):
        tenants.carry_only_their_own(4).matches(heard(f'{{"id": "{OWN}"}}'))
    with pytest.raises(Unknown):
        tenants.carry_only_their_own(1).matches(tenants.SideBySide([]))
    refused = tenants.TenantAnswers("G", [HttpResponse("GET", "/x", 503, "{}")] * 5, MINE, THEIRS, side_by_side._FORM)
    with pytest.raises(Unknown):
        tenants.carry_only_their_own(4).matches(tenants.SideBySide([refused]))
