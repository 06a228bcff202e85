"""Checks searches by word, category and price. It publishes unique listings, so the expected results are known."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal

from holdfast import ComplaintMatcher, World, format_value, without_complaints
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.svetu.binding import api
from holdfast_examples.svetu.binding.api import LISTINGS, MONOLITH, Listing
from holdfast_examples.svetu.binding.market import INVITED, ORDINARY, Marketplace, market_of

_OFFERS = ((0, 10), (0, 30), (1, 50))  # (index in `own.categories`, price) of each test listing
# The filters to add to the search word, and the indexes of the test listings that match them.
# A category is an index again. The last two searches differ only in their price range.
_SEARCHES: Sequence[tuple[Mapping[str, int], Collection[int]]] = (
    ({}, {0, 1, 2}),
    ({"category_id": 1}, {2}),
    ({"min_price": 5, "max_price": 20}, {0}),
    ({"min_price": 20, "max_price": 60}, {1, 2}),
)


@dataclass(frozen=True, slots=True)
class SearchableListings:
    """Test listings whose titles share a unique search word."""

    word: str
    listings: Sequence[Listing]


def publish(system: Marketplace) -> SearchableListings:
    """Publish the listings for the search test as an ordinary seller. Raises Broken if that fails."""
    (seller,) = system.people(ORDINARY, 1)
    title, categories = system.new_listing(seller).title, system.own.categories
    listings = [
        replace(
            system.new_listing(seller),
            title=f"{title} no. {price}",
            category=categories[category],
            price=Decimal(price),
        )
        for category, price in _OFFERS
    ]
    return SearchableListings(title.split()[-1], [system.publish(seller, listing) for listing in listings])


def find_wrong_results(system: Marketplace, offers: SearchableListings) -> list[str]:
    """Run each search against both backends, and return a message for each one with wrong results."""
    require_capabilities(system.profile, "side_headers", "copier")
    searches = [dict(terms) for terms, _ in _SEARCHES]
    for terms in searches:
        if "category_id" in terms:
            terms["category_id"] = system.own.categories[terms["category_id"]]
    problems: list[str] = []
    for kind, side in ((ORDINARY, MONOLITH), (INVITED, LISTINGS)):
        (person,) = system.people(kind, 1)
        responses = system.send_as_users(
            [(person, api.search_request(query=offers.word, **terms)) for terms in searches], at_once=1
        )
        for terms, (_, matching_indexes), response in zip(searches, _SEARCHES, responses, strict=True):
            expected_ids = sorted(offers.listings[index].id for index in matching_indexes)
            actual_ids = sorted(int(listing.get("id", 0)) for listing in api.listings_in_response(response))
            if api.BACKENDS_BY_HEADER.get(response.headers.get(api.SERVED_SIDE_HEADER, "")) != side:
                problems.append(f"the {side} did not serve a search that should have been routed to it")
            elif actual_ids != expected_ids:
                filters = format_value(terms or "keyword only")
                problems.append(
                    f"a search by {filters} in the {side} returned the listings {format_value(actual_ids)} "
                    f"instead of {format_value(expected_ids)}"
                )
    return problems


def assert_searches_correct(world: World, limit: float) -> None:
    """Raise Broken unless every search returns exactly the matching listings within `limit` seconds."""
    offers = world.things.get(SearchableListings)
    matcher: ComplaintMatcher[list[str]] = without_complaints("exactly the matching listings", list)
    world.eventually(
        lambda _: find_wrong_results(market_of(world), offers), matcher, limit, "A search returned the wrong listings"
    )
