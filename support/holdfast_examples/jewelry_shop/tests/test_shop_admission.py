"""The checks of tokens and tenant isolation accept correct behaviour, and name what is wrong."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.observer.clients.http import HttpResponse
from holdfast_examples.common.binding import jwt
from holdfast_examples.jewelry_shop.binding.reasons import REASONS
from holdfast_examples.jewelry_shop.binding.sign_in import authentication
from holdfast_examples.jewelry_shop.binding.tenants import attaching, isolation, side_by_side, suspension
from holdfast_examples.jewelry_shop.binding.tenants import leaks as tenants

KEY = "k" * 60
NOW = datetime(2026, 1, 1, tzinfo=UTC)
GENUINE = jwt.sign_claims({"user_id": 7, "exp": 2_000_000_000}, KEY)


def test_a_token_can_be_decoded_and_signed_again() -> None:
    assert jwt.claims_of(GENUINE) == {"user_id": 7, "exp": 2_000_000_000}
    assert jwt.sign_claims(jwt.claims_of(GENUINE), KEY) == GENUINE
    with pytest.raises(Unknown, match="is not a JWT"):
        jwt.claims_of("opaque")


@pytest.mark.parametrize("name", [name for name, forge in jwt.FORGERIES.items() if forge])
def test_no_forgery_is_genuine(name: str) -> None:
    forge = jwt.FORGERIES[name]
    assert forge is not None
    forged = forge(GENUINE, KEY, NOW)
    claims = jwt.claims_of(forged)
    genuine = jwt.sign_claims(claims, KEY) == forged and claims["exp"] > NOW.timestamp()
    assert not genuine
    assert forged != GENUINE
    assert claims["user_id"] == 7


def test_an_expired_token_is_otherwise_valid() -> None:
    expired = jwt.expired_token(GENUINE, KEY, NOW)
    claims = jwt.claims_of(expired)
    assert jwt.sign_claims(claims, KEY) == expired
    assert claims["iat"] < claims["exp"] < jwt.claims_of(jwt.extended_token(GENUINE, KEY, NOW))["exp"]
    assert jwt.tampered_token(GENUINE, KEY, NOW).split(".")[2] == GENUINE.split(".")[2]
    assert jwt.unsigned_token(GENUINE, KEY, NOW).endswith(".")


OK, NO = HttpResponse("GET", "/p", 200, "{}"), HttpResponse("GET", "/p", 401, '{"detail": "x"}')
BOTH = [authentication.TokenUse("a", "a", OK, True), authentication.TokenUse("a", "b", OK, True)]


def everywhere(*uses: authentication.TokenUse, missing: str = "") -> authentication.SignInsEverywhere:
    return authentication.SignInsEverywhere(uses or BOTH, 2, missing)


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (
            everywhere(BOTH[0], replace(BOTH[1], response=NO, recognised=False), missing="DJANGO_SECRET_KEY"),
            "DJANGO_SECRET_KEY missing: sign-ins are valid on one instance only; a token from a got 401 at b",
        ),
        (
            everywhere(BOTH[0], replace(BOTH[1], response=NO, recognised=False)),
            "valid on one instance only; a token from a",
        ),
        (everywhere(replace(BOTH[0], response=NO, recognised=False)), "a pod does not accept even its own tokens"),
        (everywhere(replace(BOTH[1], recognised=False)), "got 200 at b"),
    ],
)
def test_a_pod_that_rejects_a_valid_token_is_named(seen: Any, words: str) -> None:
    assert authentication.are_valid_everywhere().matches(everywhere())
    assert words in mismatch(authentication.are_valid_everywhere(), seen)


ITEM = {"tenant_id": "s", "branch_id": "b", "category_id": "c"}


@pytest.mark.parametrize(
    ("foreign", "words"),
    [
        ({"branch": "b"}, ["item stored with a branch of another shop"]),
        ({"category": "c"}, ["item stored with a category of another shop"]),
        ({"branch": "other"}, ["the item is stored, although it should have been rejected"]),
    ],
)
def test_an_item_stored_with_another_shops_reference_is_reported(foreign: dict[str, str], words: list[str]) -> None:
    assert attaching.describe_stored_item(ITEM, foreign) == words


def test_a_change_to_another_shops_item_is_reported() -> None:
    before = {"piece": [{"quantity": 1}], "lines": []}
    assert isolation.describe_changed_rows(before, before) == []
    assert isolation.describe_changed_rows(before, {**before, "piece": []}) == ["piece of another shop changed"]


SUSPENDED = HttpResponse("GET", "/api/sales/", 403, '{"error": "x", "tenant_status": "SUSPENDED"}')
SALE = HttpResponse("POST", "/api/pos/sales/create/", 201, "{}")


def calls(*answers: HttpResponse) -> suspension.CallsEverywhere:
    return suspension.CallsEverywhere(
        "Goldregen", [suspension.TargetResponse("django-a", answer) for answer in answers]
    )


@pytest.mark.parametrize(
    ("answer", "words"),
    [
        (SALE, "suspended shop can still sell: Goldregen at django-a"),
        (replace(SUSPENDED, status=200), "GET /api/sales/ at django-a was accepted"),
        (
            replace(SUSPENDED, text='{"detail": "no"}'),
            "403, but should have been rejected because the shop is suspended",
        ),
    ],
)
def test_a_suspended_shop_that_is_served_is_named(answer: HttpResponse, words: str) -> None:
    reason = REASONS["the shop is suspended"]
    refused, served = (suspension.TargetResponse("django-a", response) for response in (SUSPENDED, answer))
    assert suspension.as_invalid_request("Goldregen", refused).complaints(reason) == []
    assert words in suspension.as_invalid_request("Goldregen", served).complaints(reason)[0]


def test_an_active_shop_that_is_rejected_is_reported() -> None:
    assert suspension.are_all_served().matches(calls(SALE))
    assert "django-a returned 403" in mismatch(suspension.are_all_served(), calls(SALE, SUSPENDED))
    assert "no request was sent" in mismatch(suspension.are_all_served(), calls())


OWN = "11111111-1111-4111-8111-111111111111"
OTHER = "22222222-2222-4222-8222-222222222222"
STRANGE = "33333333-3333-4333-8333-333333333333"  # of no shop
MINE = tenants.TenantIdentifiers(frozenset({OWN}), frozenset({1}), frozenset({"RING-mine"}))
THEIRS = tenants.TenantIdentifiers(frozenset({OTHER}), frozenset({2}), frozenset({"RING-theirs"}))


def tenant_responses_with(text: str, path: str = "/api/sales/") -> tenants.AllTenantResponses:
    """Return one tenant's responses: two correct ones, and a third with this body."""
    answers = [HttpResponse("GET", "/api/sales/", 200, f'{{"id": "{OWN}"}}')] * 2 + [
        HttpResponse("GET", path, 200, text)
    ]
    return tenants.AllTenantResponses(
        [tenants.TenantResponses("Goldregen", answers, MINE, THEIRS, side_by_side._LAYOUT)]
    )


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (
            tenant_responses_with(f'{{"id": "{OTHER}"}}', "/api/pos/search/products/?q=RING"),
            f"Goldregen got cached search results of another shop in 1 of 3 responses, such as the id {OTHER}",
        ),
        (tenant_responses_with(f'{{"id": "{OTHER}"}}'), "Goldregen got rows of another shop in 1 of 3"),
        (tenant_responses_with(f'{{"id": "{OWN}", "content": "RING-theirs"}}'), 'such as "RING-theirs"'),
        (tenant_responses_with(f'{{"results": [{{"id": "{OWN}", "employee": 2}}]}}'), "such as user 2"),
        (tenant_responses_with('{"results": []}'), "1 responses without any of its own data"),
    ],
)
def test_a_response_with_another_shops_data_is_reported(seen: Any, words: str) -> None:
    matcher = tenants.leak_no_tenant_data(3)
    assert matcher.matches(tenant_responses_with(f'{{"id": "{OWN}", "employee": 1}}'))
    assert words in mismatch(matcher, seen)


@pytest.mark.parametrize("text", [f'{{"item": "{OTHER}"}}', '{"detail": "only 1 of RING-theirs"}', '{"employee": 2}'])
def test_an_error_response_that_leaks_another_shops_data_is_reported(text: str) -> None:
    good = tenant_responses_with(f'{{"id": "{OWN}"}}').tenants[0]
    refused = [
        replace(good.responses[0], status=400, text=body) for body in ('{"request_id": "' + STRANGE + '"}', text)
    ]
    matcher = tenants.leak_no_tenant_data(3)
    assert matcher.matches(tenants.AllTenantResponses([replace(good, responses=[*good.responses, refused[0]])]))
    leaking = tenants.AllTenantResponses([replace(good, responses=[*good.responses, refused[1]])])
    assert "Goldregen got rows of another shop in 1 of 4" in mismatch(matcher, leaking)


def test_too_few_responses_are_inconclusive() -> None:
    with pytest.raises(Unknown, match="each tenant needs at least 4"):
        tenants.leak_no_tenant_data(4).matches(tenant_responses_with(f'{{"id": "{OWN}"}}'))
    with pytest.raises(Unknown):
        tenants.leak_no_tenant_data(1).matches(tenants.AllTenantResponses([]))
    refused = tenants.TenantResponses(
        "G", [HttpResponse("GET", "/x", 503, "{}")] * 5, MINE, THEIRS, side_by_side._LAYOUT
    )
    with pytest.raises(Unknown):
        tenants.leak_no_tenant_data(4).matches(tenants.AllTenantResponses([refused]))
