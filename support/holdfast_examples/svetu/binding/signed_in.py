"""Who may do what: genuine sign-ins that arrive at the listings service, and others that are refused everywhere."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from holdfast import ComplaintMatcher, Deadline, Unknown, World, without_complaints
from holdfast_examples.common.binding import jwt
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.former_cells import mistakes_of
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.common.binding.shared_faults import ProxiedCalls
from holdfast_examples.svetu.binding.api import CHANGE, LISTINGS, OPEN, PRICE, PUBLISH, REMOVE, TITLE, Listing
from holdfast_examples.svetu.binding.market import DIRECT, INVITED, ORDINARY, TABLES, Marketplace, Person, market_of
from holdfast_examples.svetu.binding.visits import Visits

_STRANGER = "the sign-in of another customer"
_ELSEWHERE = "a sign-in of another issuer"
CREDENTIALS = (_STRANGER, _ELSEWHERE)  # beside those that any system refuses
_SETTLED_S = 2.0  # seconds: whatever was accepted on one side is on the other by then
_WRITTEN_S = 10.0  # seconds until a call is in the log that the cluster shows; usually well below one
_DIGITS = 16  # of the digest by which the fault proxy tells a sign-in


def pretend(world: World, what: str) -> InvalidRequests:
    """Somebody changes and removes the listing of a seller, through the monolith and past it, and looks at it.

    Raises Unknown when the seller's own sign-in is refused, too: then nothing is proved.
    """
    system, tried = market_of(world), list[InvalidRequest]()
    seller, other = system.people(INVITED, 2)
    one, past = system.settled_listing(seller), replace(seller, direct=True)
    for who in (seller, past):
        if system.ask([(who, who.call(CHANGE, one))])[0].status != 200:  # the only status of a change
            raise Unknown("the suite cannot make a sign-in that the marketplace accepts")
    ordinary = system.people(ORDINARY, 1) if system.own.copier else []  # else their side does not have the listing
    strangers = [*ordinary, other, *system.people(DIRECT, 1)]  # who name the owner's number
    for who in strangers if what == _STRANGER else (seller, past):
        deeds = [CHANGE, REMOVE] if what in (_STRANGER, "no sign-in") else [OPEN, CHANGE, REMOVE]
        way = "by the listings service" if who.direct else "by the monolith"
        accepted = f"a customer changed somebody else's listing by naming the owner's number ({way})"
        for deed in deeds:  # anybody may look without a sign-in
            (answer,) = system.ask([(who, who.call(deed, one))], token=_token(system, who, what))
            told = accepted if what == _STRANGER else f"{what} was accepted {way}"
            tried.append(InvalidRequest(f"to {deed} a listing with {what}", answer, told))
    return InvalidRequests(f"Changing a listing with {what}", tried, _watch(system, one), _SETTLED_S)


def _token(system: Marketplace, who: Person, what: str) -> str:
    """What somebody comes with; empty: nothing."""
    if what in (_STRANGER, _ELSEWHERE):
        return system.sign_in(who, **({"iss": "somebody-else"} if what == _ELSEWHERE else {}))
    forge = jwt.FORGERIES[what]
    return forge(system.sign_in(who), system.secret(system.own.signing_key), system.cluster.now()) if forge else ""


def _watch(system: Marketplace, one: Listing) -> Any:
    """What is stored of a listing on either side, beside what it should be."""

    def changes() -> Sequence[str]:
        found = []
        for side in TABLES if system.own.copier else [LISTINGS]:
            table = TABLES[side]
            rows = system.stored(side, f"SELECT * FROM {table} WHERE id = %s AND NOT is_deleted", one.id)  # noqa: S608
            found += [f"{side}: {text}" for row in rows for text in differences(one.told, row, list(one.told))]
            found += [] if rows else [f"the listing is gone from the {side}"]
        return found

    return changes


# By the words of the feature: what makes a good listing one with this mistake.
_MISTAKES: Mapping[str, Mapping[str, Any]] = {
    "no title": {"title": ""},
    "a title of one letter": {"title": "L"},
    "a price of zero": {"price": 0},
    "a price below zero": {"price": -1},
    "an unknown category": {"category_id": 999},
}


def enter_mistakes(world: World, table: Any) -> InvalidRequests:
    """A seller publishes a listing with each mistake of the table, on either side and past the monolith."""
    system, tried = market_of(world), list[InvalidRequest]()
    demand_open(system.profile, "copier")
    mark = f"With a mistake, by {world.scenario} of {system.run}"
    for name in mistakes_of(table, _MISTAKES):
        for (who,) in (system.people(kind, 1) for kind in (ORDINARY, INVITED, DIRECT)):
            call = who.call(PUBLISH, Listing(0, f"{TITLE} 1", PRICE, who.number, mark))
            (answer,) = system.ask([(who, replace(call, body={**call.body, **_MISTAKES[name]}))])
            tried.append(InvalidRequest(f"a listing with {name}", answer))

    def changes() -> Sequence[str]:
        found = {
            side: len(system.stored(side, f"SELECT id FROM {name} WHERE description = %s", mark))  # noqa: S608
            for side, name in TABLES.items()
        }
        return [
            f"{number} listings with a mistake are stored in the {side}" for side, number in found.items() if number
        ]

    return InvalidRequests("A listing with a mistake", tried, changes, _SETTLED_S)


def _digest(token: str) -> str:
    """As the fault proxy tells a sign-in that it has seen."""
    return hashlib.sha256(f"Bearer {token}".encode()).hexdigest()[:_DIGITS]


def demand_passed_on(world: World) -> None:
    """Raises Broken unless the fault proxy has seen the sign-in of each customer on its way to the listings service."""
    system, visits = market_of(world), world.things.get(Visits).visits
    given = {one.answer.request_id: _digest(system.sign_in(one.who)) for one in visits}
    if not given:
        raise Unknown("nobody came whose sign-in could have been passed on")

    def look(_: Deadline) -> Mapping[str, str]:
        calls = ProxiedCalls(LISTINGS).recorded(world.installation)
        return {call["request_id"]: call["token"] for call in calls if call["request_id"] in given}

    def complaints(seen: Mapping[str, str]) -> list[str]:
        return [] if seen == given else [f"the customer's sign-in did not arrive at the {LISTINGS}"]

    matcher: ComplaintMatcher[Mapping[str, str]] = without_complaints("each customer's own sign-in", complaints)
    world.eventually(look, matcher, _WRITTEN_S, f"The {LISTINGS} does not know who the customer is")
