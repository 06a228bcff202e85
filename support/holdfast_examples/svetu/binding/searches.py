"""Searches by word, category and price, of listings that nobody else has: what each must find is known."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal

from holdfast import ComplaintMatcher, World, format_value, without_complaints
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.svetu.binding import api
from holdfast_examples.svetu.binding.api import LISTINGS, MONOLITH, Listing
from holdfast_examples.svetu.binding.market import INVITED, ORDINARY, Marketplace, market_of

_OFFERS = ((1, 10), (1, 30), (2, 50))  # category and price of each
# What is asked for beside the word that they share, and which of them fit; the two ranges differ in nothing else.
_SEARCHES: Sequence[tuple[Mapping[str, int], Collection[int]]] = (
    ({}, {0, 1, 2}),
    ({"category_id": 2}, {2}),
    ({"min_price": 5, "max_price": 20}, {0}),
    ({"min_price": 20, "max_price": 60}, {1, 2}),
)


@dataclass(frozen=True, slots=True)
class Offers:
    """Listings with one word in common."""

    word: str
    listings: Sequence[Listing]


def publish(system: Marketplace) -> Offers:
    """By an ordinary seller. Raises Broken when one is not confirmed."""
    (who,) = system.people(ORDINARY, 1)
    title = api.new_listing(who.number).title
    new = [
        replace(api.new_listing(who.number), title=f"{title} no. {price}", category=category, price=Decimal(price))
        for category, price in _OFFERS
    ]
    return Offers(title.split()[-1], [system.publish(who, one) for one in new])


def wrong(system: Marketplace, offers: Offers) -> list[str]:
    """Each search on either side that finds other listings than fit."""
    demand_open(system.profile, "side_headers", "copier")
    found = []
    for kind, side in ((ORDINARY, MONOLITH), (INVITED, LISTINGS)):
        (who,) = system.people(kind, 1)
        answers = system.ask([(who, api.search(query=offers.word, **terms)) for terms, _ in _SEARCHES], at_once=1)
        for (terms, fitting), answer in zip(_SEARCHES, answers, strict=True):
            wanted = sorted(offers.listings[one].id for one in fitting)
            shown = sorted(int(one.get("id", 0)) for one in api.shown(answer))
            if api.SIDES.get(answer.headers.get(api.SIDE, "")) != side:
                found.append(f"the {side} has not answered a search of its own customer")
            elif shown != wanted:
                by = format_value(terms or "the word alone")
                found.append(f"the {side} finds {format_value(shown)} instead of {format_value(wanted)} by {by}")
    return found


def demand_found(world: World, limit: float) -> None:
    """Raises Broken unless each search comes to find exactly what fits, within so many seconds."""
    offers = world.things.get(Offers)
    exact: ComplaintMatcher[list[str]] = without_complaints("exactly the listings that fit", list)
    world.eventually(lambda _: wrong(market_of(world), offers), exact, limit, "A search does not find what fits it")
