"""Checks that valid tokens reach the listings service, and that both backends reject invalid tokens and listings."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from holdfast import ComplaintMatcher, Deadline, Unknown, World, without_complaints
from holdfast_examples.common.binding import jwt
from holdfast_examples.common.binding.mistake_tables import read_mistakes
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.common.binding.shared_faults import ProxiedCalls
from holdfast_examples.svetu.binding import api
from holdfast_examples.svetu.binding.api import CHANGE, LISTINGS, OPEN, PRICE, PUBLISH, REMOVE, TITLE, Listing
from holdfast_examples.svetu.binding.market import DATABASES, DIRECT, INVITED, ORDINARY, Marketplace, Person, market_of
from holdfast_examples.svetu.binding.visits import Visits

_OTHER_CUSTOMER = "the sign-in of another customer"
_OTHER_ISSUER = "a sign-in of another issuer"
CREDENTIALS = (_OTHER_CUSTOMER, _OTHER_ISSUER)  # in addition to the invalid credentials that every system must reject
_REPLICATION_WAIT_S = 2.0  # by then, a change that one backend accepted has reached the other
_LOG_TIMEOUT_S = 10.0  # a call usually appears in the pod's log in well under a second
_DIGEST_LENGTH = 16  # the fault proxy logs this many hex digits of a token's digest


def try_wrong_credentials(world: World, credentials: str) -> InvalidRequests:
    """Try to open, change and remove a seller's listing with the named wrong credentials, and return the responses.

    The requests go both through the monolith and directly to the listings service.
    Raises Unknown if the seller's valid token is rejected too, because rejections then prove nothing.
    """
    system = market_of(world)
    seller, other_invited = system.people(INVITED, 2)
    listing = system.publish_and_replicate(seller)
    owners = [seller, replace(seller, direct=True)]
    for owner in owners:
        response = system.send_as_users([(owner, owner.build_request(CHANGE, listing))])[0]
        if response.status == 404 and not system.own.copier:
            raise Unknown(
                "only one backend has the invited seller's new listing, so the other's rejections would prove nothing; "
                "the monolith may have stopped calling the listings service"
            )
        if response.status != 200:
            raise Unknown(
                f"even the seller's own token could not change the test listing (status {response.status}); "
                "check `own.signing_key` in the profile"
            )

    # Without a copier, the backend that serves ordinary customers does not have the listing.
    ordinary = system.people(ORDINARY, 1) if system.own.copier else []
    strangers = [*ordinary, other_invited, *system.people(DIRECT, 1)]  # a gRPC request names the owner's user id
    callers = strangers if credentials == _OTHER_CUSTOMER else owners
    # Anybody may open a listing, unless they send an invalid token.
    operations = [CHANGE, REMOVE] if credentials in (_OTHER_CUSTOMER, "no sign-in") else [OPEN, CHANGE, REMOVE]
    requests: list[InvalidRequest] = []
    for caller in callers:
        backend = "the listings service" if caller.direct else "the monolith"
        if credentials == _OTHER_CUSTOMER:
            if_accepted = f"a customer was able to change another seller's listing through {backend}"
        else:
            if_accepted = f"{credentials} was accepted by {backend}"
        for operation in operations:
            request = caller.build_request(operation, listing)
            (response,) = system.send_as_users([(caller, request)], token=_build_token(system, caller, credentials))
            description = f"the request to {operation} a listing with {credentials}"
            requests.append(InvalidRequest(description, response, if_accepted))
    find_changes = _build_change_detector(system, listing)
    return InvalidRequests(f"Changing a listing with {credentials}", requests, find_changes, _REPLICATION_WAIT_S)


def _build_token(system: Marketplace, person: Person, credentials: str) -> str:
    """Return a token of the kind that `credentials` names, or an empty string if none should be sent."""
    if credentials == _OTHER_CUSTOMER:
        return system.token_for(person)
    if credentials == _OTHER_ISSUER:
        return system.token_for(person, iss="somebody-else")
    forge = jwt.FORGERIES[credentials]
    return (
        forge(system.token_for(person), system.secret(system.own.signing_key), system.platform.now()) if forge else ""
    )


def _build_change_detector(system: Marketplace, listing: Listing) -> Callable[[], Sequence[str]]:
    """Return a function that describes how the rows in the databases differ from `listing`."""

    def find_changes() -> Sequence[str]:
        changes: list[str] = []
        sides = list(DATABASES) if system.own.copier else [LISTINGS]
        for side in sides:
            rows = system.stored(side, "SELECT * FROM {listings} l WHERE id = %s AND NOT is_deleted", listing.id)
            for row in rows:
                changes.extend(
                    f"{side}: {change}"
                    for change in differences(listing.editable_fields, row, list(listing.editable_fields))
                )
            if not rows:
                changes.append(f"the listing is gone from the {side}")
        return changes

    return find_changes


# For each mistake that a feature can name, the fields that it overrides in a valid listing.
_MISTAKES: Mapping[str, Mapping[str, Any]] = {
    "no title": {"title": ""},
    "a title of one letter": {"title": "L"},
    "a price of zero": {"price": 0},
    "a price below zero": {"price": -1},
    "an unknown category": {"category_id": 999_999_999},
}


def publish_invalid_listings(world: World, table: Any) -> InvalidRequests:
    """Try to publish a listing with each mistake in the table, and return the responses.

    Each is sent to the monolith, to the listings service through the monolith, and to the listings service directly.
    """
    system = market_of(world)
    requests: list[InvalidRequest] = []
    marker = f"{api.INVALID_DESCRIPTION} {world.scenario} of {system.run}"
    for mistake in read_mistakes(table, _MISTAKES):
        for kind in (ORDINARY, INVITED, DIRECT):
            (seller,) = system.people(kind, 1)
            listing = Listing(0, f"{TITLE} 1", PRICE, seller.user_id, marker, category=system.own.categories[0])
            request = seller.build_request(PUBLISH, listing)
            (response,) = system.send_as_users(
                [(seller, replace(request, body={**request.body, **_MISTAKES[mistake]}))]
            )
            if response.status in (200, 201):
                system.track_listing(seller, replace(listing, id=int(api.listings_in_response(response)[0]["id"])))
            requests.append(InvalidRequest(f"a listing with {mistake}", response))

    def find_stored_listings() -> Sequence[str]:
        problems: list[str] = []
        for side in DATABASES:
            rows = system.stored(side, "SELECT id FROM {listings} l WHERE description = %s", marker)
            if rows:
                problems.append(f"{len(rows)} invalid listings were stored in the {side}")
        return problems

    return InvalidRequests("An invalid listing", requests, find_stored_listings, _REPLICATION_WAIT_S)


def _token_digest(token: str) -> str:
    """Return the short SHA-256 digest that the fault proxy logs in place of this token."""
    return hashlib.sha256(f"Bearer {token}".encode()).hexdigest()[:_DIGEST_LENGTH]


def assert_tokens_forwarded(world: World) -> None:
    """Raise Broken unless the fault proxy saw the monolith forward each customer's token to the listings service."""
    system, visits = market_of(world), world.things.get(Visits).visits
    sent_digests = {visit.response.request_id: _token_digest(system.token_for(visit.person)) for visit in visits}
    if not sent_digests:
        raise Unknown("no requests were made, so holdfast cannot check that tokens are forwarded")

    def read_forwarded_digests(_: Deadline) -> Mapping[str, str]:
        calls = ProxiedCalls(LISTINGS).recorded(world.installation)
        return {call["request_id"]: call["token"] for call in calls if call["request_id"] in sent_digests}

    def complaints(forwarded_digests: Mapping[str, str]) -> list[str]:
        if forwarded_digests == sent_digests:
            return []
        return [f"the customer's token was not forwarded to the {LISTINGS}"]

    matcher: ComplaintMatcher[Mapping[str, str]] = without_complaints("each customer's own token", complaints)
    world.eventually(
        read_forwarded_digests, matcher, _LOG_TIMEOUT_S, f"The {LISTINGS} does not know who the customer is"
    )
