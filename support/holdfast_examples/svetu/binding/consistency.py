"""Checks that the monolith and the listings service hold the same listings of private sellers."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast import ComplaintMatcher, Deadline, ScenarioFaults, Unknown, World, throughout, without_complaints
from holdfast_examples.common.binding.rows import Row, differences, normalize_value
from holdfast_examples.svetu.binding import search_index
from holdfast_examples.svetu.binding.api import (
    FALLBACK_HEADER,
    LISTINGS,
    MONOLITH,
    OPEN,
    SEARCH,
    Listing,
    listings_in_response,
    summarise_ids,
)
from holdfast_examples.svetu.binding.market import DATABASES, INVITED, ORDINARY, Marketplace, market_of
from holdfast_examples.svetu.binding.visits import PICTURES_DIFFER, Visit

# Selects every field that both backends store. It leaves out the listings of shops, which are not replicated.
_SELECT_ALL_FIELDS = """
SELECT l.id, l.uuid::text AS uuid, l.user_id, l.category_id, l.title, l.description, l.price, l.currency, l.status,
  l.quantity, l.version, l.created_at AT TIME ZONE 'UTC' AS created_at, l.updated_at AT TIME ZONE 'UTC' AS updated_at,
  l.is_deleted,
  (SELECT string_agg(concat_ws(' ', url, thumbnail_url, is_main), ', ' ORDER BY display_order)
   FROM {pictures} p WHERE listing_id = l.id) AS pictures,
  (SELECT string_agg(attribute_key || ' ' || attribute_value, ', ' ORDER BY attribute_key)
   FROM listing_attributes WHERE listing_id = l.id) AS attributes
FROM {listings} l WHERE l.storefront_id IS NULL
"""
# The same for the real backends, which share fewer columns. Only one of them keeps the rows of removed listings.
_SELECT_SHARED_FIELDS = """
SELECT l.id, l.user_id, l.category_id, l.title, coalesce(l.description, '') AS description, l.price, l.status,
  l.created_at AT TIME ZONE 'UTC' AS created_at, l.updated_at AT TIME ZONE 'UTC' AS updated_at,
  (SELECT string_agg(concat_ws(' ', url, is_main), ', ' ORDER BY display_order)
   FROM {pictures} p WHERE listing_id = l.id) AS pictures
FROM {listings} l WHERE l.storefront_id IS NULL AND NOT l.is_deleted
"""
_SELECT_DIGESTS = "SELECT id, md5(one::text) AS digest FROM ({all}) AS one"
_SELECT_BY_IDS = "SELECT * FROM ({all}) AS one WHERE id = ANY(%s)"
_MAX_DETAILED_LISTINGS = 5  # how many differing listings are compared field by field
_MAX_VISITED_LISTINGS = 10  # how many listings are also requested from both backends


@dataclass(frozen=True, slots=True)
class BackendComparison:
    """The result of comparing the listings in the monolith with those in the listings service."""

    listing_count: int  # how many listings of private sellers the monolith has
    missing: Mapping[str, Collection[int]]  # for each backend, the ids that only the other backend has
    differing_rows: Sequence[tuple[Row, Row]]  # (the monolith's row, the listings service's row)
    index_mismatches: Sequence[Row] = ()  # listings whose entry in the search index is wrong
    visits: Sequence[Visit] = field(default=())  # requests to both backends for the scenario's listings
    differing_ids: Collection[int] = ()  # the ids of all listings with any difference

    def __str__(self) -> str:
        summary = "; ".join(describe_inconsistencies(self)) or "identical in both backends"
        return f"{self.listing_count} listings; {summary}"


def compare_backends(system: Marketplace, only_ids: Collection[int] | None = None) -> BackendComparison:
    """Compare both databases and the example's index, and request the scenario's listings from both backends.

    If `only_ids` is given, differences in the databases and the index count only for those listings.
    """

    def is_selected(listing_id: int) -> bool:
        return only_ids is None or listing_id in only_ids

    query = _SELECT_ALL_FIELDS if system.own.copier else _SELECT_SHARED_FIELDS
    digests: dict[str, dict[int, str]] = {}
    for side in DATABASES:
        digests[side] = {
            int(row["id"]): row["digest"] for row in system.stored(side, _SELECT_DIGESTS.format(all=query))
        }
    monolith_ids = set(filter(is_selected, digests[MONOLITH]))
    service_ids = set(filter(is_selected, digests[LISTINGS]))
    differing_ids = {
        listing_id
        for listing_id in monolith_ids | service_ids
        if digests[MONOLITH].get(listing_id) != digests[LISTINGS].get(listing_id)
    }

    index_rows = search_index.table_mismatches(system) if system.own.search_index is True else []
    index_mismatches = [row for row in index_rows if is_selected(int(row["id"]))]

    detailed_ids = sorted(differing_ids & monolith_ids & service_ids)[:_MAX_DETAILED_LISTINGS]
    rows: dict[str, dict[int, Row]] = {}
    if detailed_ids:
        for side in DATABASES:
            rows[side] = {
                int(row["id"]): row for row in system.stored(side, _SELECT_BY_IDS.format(all=query), detailed_ids)
            }

    latest_listings = list(system.listings_by_id.values())[-_MAX_VISITED_LISTINGS:]
    return BackendComparison(
        len(digests[MONOLITH]),
        {LISTINGS: monolith_ids - service_ids, MONOLITH: service_ids - monolith_ids},
        [(rows[MONOLITH][listing_id], rows[LISTINGS][listing_id]) for listing_id in detailed_ids],
        index_mismatches,
        list(_request_from_both_backends(system, latest_listings)),
        differing_ids | {int(row["id"]) for row in index_mismatches},
    )


def _request_from_both_backends(system: Marketplace, listings: Sequence[Listing]) -> Iterator[Visit]:
    """Open and search for each listing in both backends, and yield each request with its response.

    An ordinary customer is served by the monolith, and an invited customer by the listings service.
    """
    for (person,) in (system.people(ORDINARY, 1), system.people(INVITED, 1)):
        for operation in (OPEN, SEARCH):
            requests = [(person, person.build_request(operation, listing)) for listing in listings]
            for listing, response in zip(listings, system.send_as_users(requests), strict=True):
                yield Visit(person, operation, listing, response)


def describe_inconsistencies(comparison: BackendComparison) -> list[str]:
    """Return a message for each inconsistency between the two backends, starting with its likely cause."""
    problems: list[str] = []
    for target, source in ((LISTINGS, MONOLITH), (MONOLITH, LISTINGS)):
        if missing_ids := comparison.missing[target]:
            problems.append(
                f"listings published in the {source} did not reach the {target}: {summarise_ids(missing_ids)}"
            )
    for monolith_row, service_row in comparison.differing_rows:
        details = "; ".join(differences(monolith_row, service_row, list(monolith_row)))
        cause = _classify_difference(monolith_row, service_row)
        problems.append(f"{cause}: listing {monolith_row['id']} in the {LISTINGS}: {details}")
    problems.extend(search_index.describe_mismatches(comparison.index_mismatches))
    for visit in comparison.visits:
        problems.extend(_visibility_problems(visit))
    return problems


def _classify_difference(monolith_row: Row, service_row: Row) -> str:
    """Return a message that says in which way two copies of a listing differ."""
    if any(monolith_row.get(column) != service_row.get(column) for column in ("version", "updated_at")):
        return "a change to a listing was not copied to the other backend"
    if normalize_value(monolith_row["price"]) != normalize_value(service_row["price"]):
        return f"prices differ between the {MONOLITH} and the {LISTINGS}"
    if monolith_row["pictures"] != service_row["pictures"]:
        return PICTURES_DIFFER
    return "the copy of a listing differs from the original"


def _visibility_problems(visit: Visit) -> list[str]:
    """Return a message for each way in which a response does not show a listing as expected.

    A removed listing must return 404 and be absent from searches. Any other must appear once, with the right content.
    """
    if FALLBACK_HEADER in visit.response.headers:
        return [f"the {MONOLITH} had to respond in place of the {LISTINGS}"]
    backend = visit.served_by or "marketplace"
    titles = [listing.get("title") for listing in listings_in_response(visit.response)]
    if titles.count(visit.listing.title) > 1:
        return [f"publishing a listing once created a duplicate: {visit.listing.title}"]
    if not visit.listing.removed:
        return [
            f"a customer got a wrong response from the {backend}: {problem}" for problem in visit.response_problems()
        ]
    still_visible = not visit.response_problems() if visit.operation == SEARCH else visit.response.status != 404
    if still_visible:
        return [f"a removed listing is still there for customers of the {backend}: {visit.listing.id}"]
    return []


def are_the_same() -> ComplaintMatcher[BackendComparison]:
    """Match if both backends hold the same listings, at least one, and searches find them."""
    return without_complaints(
        "the same listings in both backends",
        lambda comparison: (
            describe_inconsistencies(comparison)
            if comparison.listing_count
            else ["the monolith has no listings to compare"]
        ),
    )


def assert_nothing_copied(world: World, duration_s: float) -> None:
    """Raise Broken if one of the scenario's listings reaches the listings service within `duration_s` seconds.

    Raises Unknown if the scenario has published no listing.
    """
    system = market_of(world)
    if not system.listings_by_id:
        raise Unknown("no listing was published, so none could be copied; publish one in an earlier step")
    nothing_copied: ComplaintMatcher[Sequence[Row]] = without_complaints(
        "no new listing in the listings service",
        lambda rows: [f"listing {row['id']} was copied to the listings service" for row in rows],
    )
    headline = "Listings were copied to the listings service although the rollout is switched off"
    titles = [listing.title for listing in system.listings_by_id.values()]  # each database may have ids of its own
    throughout(
        lambda _: system.stored(LISTINGS, "SELECT id FROM listings WHERE title = ANY(%s)", titles),
        nothing_copied,
        duration_s,
        headline,
        every=1.0,
    )


def assert_backends_in_sync(world: World, limit: float, *, after_failure: bool = False) -> None:
    """Raise Broken unless both backends hold the same listings within `limit` seconds.

    With `after_failure`, the time starts when the scenario's faults end. Listings that other users change during the
    wait are ignored, because they have had less time to replicate.
    """
    if after_failure:
        ScenarioFaults(world).wait_for_end()
    headline = f"The {MONOLITH} and the {LISTINGS} do not hold the same listings"
    if after_failure:
        headline += ": changes made during the outage were never copied"
    initially_differing_ids: Collection[int] | None = None

    def compare(_: Deadline) -> BackendComparison:
        nonlocal initially_differing_ids
        comparison = compare_backends(market_of(world), initially_differing_ids)
        if initially_differing_ids is None:
            initially_differing_ids = comparison.differing_ids
        return comparison

    world.eventually(compare, are_the_same(), limit, headline)
