"""Checks that the monolith and the listings service hold the same listings of private sellers."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast import ComplaintMatcher, Deadline, ScenarioFaults, Unknown, World, throughout, without_complaints
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.rows import Row, differences, plain
from holdfast_examples.svetu.binding.api import HELPED, LISTINGS, MONOLITH, OPEN, SEARCH, Listing, shown
from holdfast_examples.svetu.binding.market import INVITED, MAIN, ORDINARY, TABLES, Marketplace, market_of
from holdfast_examples.svetu.binding.visits import OTHER_PICTURES, Visit

# Selects every field that both backends store. It leaves out the listings of shops, which are not replicated.
_SELECT_LISTINGS = """
SELECT l.id, l.uuid::text AS uuid, l.user_id, l.category_id, l.title, l.description, l.price, l.currency, l.status,
  l.quantity, l.version, l.created_at AT TIME ZONE 'UTC' AS created_at, l.updated_at AT TIME ZONE 'UTC' AS updated_at,
  l.is_deleted,
  (SELECT string_agg(concat_ws(' ', url, thumbnail_url, {main}), ', ' ORDER BY display_order)
   FROM listing_images WHERE listing_id = l.id) AS pictures,
  (SELECT string_agg(attribute_key || ' ' || attribute_value, ', ' ORDER BY attribute_key)
   FROM listing_attributes WHERE listing_id = l.id) AS attributes
FROM {table} l WHERE l.storefront_id IS NULL
"""
_SELECT_DIGESTS = "SELECT id, md5(one::text) AS digest FROM ({all}) AS one"
_SELECT_BY_IDS = "SELECT * FROM ({all}) AS one WHERE id = ANY(%s)"
_SELECT_INDEX_MISMATCHES = """
SELECT coalesce(l.id, d.listing_id) AS id, d.listing_id IS NOT NULL AS found,
  coalesce(l.status = 'active' AND NOT l.is_deleted, false) AS for_sale
FROM listings l FULL JOIN search_documents d ON d.listing_id = l.id
WHERE (coalesce(l.status = 'active' AND NOT l.is_deleted, false)) <> (d.listing_id IS NOT NULL)
  OR (d.price, d.category_id) <> (l.price, l.category_id)
  OR NOT tsvector_to_array(d.document) @> tsvector_to_array(to_tsvector('simple', l.title))
"""
_INDEX_PROBLEMS = {  # by (whether the listing is in the index, whether it is for sale)
    (True, False): "removed listings are still in the search index",
    (False, True): "listings that are for sale are missing from the search index",
    (True, True): "the search index has a wrong title, price or category",
}
_MAX_DETAILED_LISTINGS = 5  # how many differing listings are compared field by field
_MAX_VISITED_LISTINGS = 10  # how many listings are also requested from both backends


@dataclass(frozen=True, slots=True)
class InStep:
    """The result of comparing the listings in the monolith with those in the listings service."""

    number: int  # how many listings of private sellers the monolith has
    missing: Mapping[str, Collection[int]]  # for each backend, the ids that only the other backend has
    different: Sequence[tuple[Row, Row]]  # (the monolith's row, the listings service's row)
    index: Sequence[Row] = ()  # listings whose entry in the search index is wrong
    seen: Sequence[Visit] = field(default=())  # requests to both backends for the scenario's listings
    apart: Collection[int] = ()  # the ids of all listings with any difference

    def __str__(self) -> str:
        summary = "; ".join(complaints(self)) or "identical in both backends"
        return f"{self.number} listings; {summary}"


def look(system: Marketplace, only_ids: Collection[int] | None = None) -> InStep:
    """Compare both databases and the search index, and request the scenario's listings from both backends.

    If `only_ids` is given, differences in the databases and the index count only for those listings.
    """

    def is_selected(listing_id: int) -> bool:
        return only_ids is None or listing_id in only_ids

    queries = {side: _SELECT_LISTINGS.format(table=table, main=MAIN[side]) for side, table in TABLES.items()}
    digests: dict[str, dict[int, str]] = {}
    for side, query in queries.items():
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

    index_rows = system.stored(LISTINGS, _SELECT_INDEX_MISMATCHES) if system.own.search_index else []
    index_mismatches = [row for row in index_rows if is_selected(int(row["id"]))]

    detailed_ids = sorted(differing_ids & monolith_ids & service_ids)[:_MAX_DETAILED_LISTINGS]
    rows: dict[str, dict[int, Row]] = {}
    if detailed_ids:
        for side, query in queries.items():
            rows[side] = {
                int(row["id"]): row for row in system.stored(side, _SELECT_BY_IDS.format(all=query), detailed_ids)
            }

    latest_listings = list(system.made.values())[-_MAX_VISITED_LISTINGS:]
    return InStep(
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
            requests = [(person, person.call(operation, listing)) for listing in listings]
            for listing, response in zip(listings, system.ask(requests), strict=True):
                yield Visit(person, operation, listing, response)


def complaints(comparison: InStep) -> list[str]:
    """Return a message for each inconsistency between the two backends, starting with its likely cause."""
    problems: list[str] = []
    for target, source in ((LISTINGS, MONOLITH), (MONOLITH, LISTINGS)):
        if missing_ids := comparison.missing[target]:
            problems.append(
                f"listings published in the {source} did not reach the {target}: {_summarise_ids(missing_ids)}"
            )
    for monolith_row, service_row in comparison.different:
        details = "; ".join(differences(monolith_row, service_row, list(monolith_row)))
        cause = _classify_difference(monolith_row, service_row)
        problems.append(f"{cause}: listing {monolith_row['id']} in the {LISTINGS}: {details}")
    for state, cause in _INDEX_PROBLEMS.items():
        listing_ids = [int(row["id"]) for row in comparison.index if (row["found"], row["for_sale"]) == state]
        if listing_ids:
            problems.append(f"{cause}: {_summarise_ids(listing_ids)}")
    for visit in comparison.seen:
        problems.extend(_visibility_problems(visit))
    return problems


def _classify_difference(monolith_row: Row, service_row: Row) -> str:
    """Return a message that says in which way two copies of a listing differ."""
    if monolith_row["version"] != service_row["version"]:
        return "a change to a listing was not copied to the other backend"
    if plain(monolith_row["price"]) != plain(service_row["price"]):
        return f"prices differ between the {MONOLITH} and the {LISTINGS}"
    if monolith_row["pictures"] != service_row["pictures"]:
        return OTHER_PICTURES
    return "the copy of a listing differs from the original"


def _visibility_problems(visit: Visit) -> list[str]:
    """Return a message for each way in which a response does not show a listing as expected.

    A removed listing must return 404 and be absent from searches. Any other must appear once, with the right content.
    """
    if HELPED in visit.answer.headers:
        return [f"the {MONOLITH} had to respond in place of the {LISTINGS}"]
    titles = [listing.get("title") for listing in shown(visit.answer)]
    if titles.count(visit.listing.title) > 1:
        return [f"publishing a listing once created a duplicate: {visit.listing.title}"]
    if not visit.listing.removed:
        return [f"a customer got a wrong response from the {visit.side}: {problem}" for problem in visit.wrong()]
    still_visible = not visit.wrong() if visit.deed == SEARCH else visit.answer.status != 404
    if still_visible:
        return [f"a removed listing is still there for customers of the {visit.side}: {visit.listing.id}"]
    return []


def _summarise_ids(listing_ids: Collection[int]) -> str:
    """Return the number of listings and an example, such as "2 listings, such as id 5"."""
    return f"{len(listing_ids)} listings, such as id {min(listing_ids)}"


def are_the_same() -> ComplaintMatcher[InStep]:
    """Match if both backends hold the same listings, at least one, and searches find them."""
    return without_complaints(
        "the same listings in both backends",
        lambda comparison: complaints(comparison) if comparison.number else ["the monolith has no listings to compare"],
    )


def demand_nothing_copied(world: World, duration_s: float) -> None:
    """Raise Broken if one of the scenario's listings reaches the listings service within `duration_s` seconds.

    Raises Unknown if the scenario has published no listing.
    """
    demand_open(world.installation.profile, "copier")
    system = market_of(world)
    if not system.made:
        raise Unknown("no listing was published, so none could be copied; publish one in an earlier step")
    nothing_copied: ComplaintMatcher[Sequence[Row]] = without_complaints(
        "no new listing in the listings service",
        lambda rows: [f"listing {row['id']} was copied to the listings service" for row in rows],
    )
    headline = "Listings were copied to the listings service although the rollout is switched off"
    query = "SELECT id FROM listings WHERE id = ANY(%s)"
    throughout(
        lambda _: system.stored(LISTINGS, query, list(system.made)), nothing_copied, duration_s, headline, every=1.0
    )


def demand_same(world: World, limit: float, *, after_failure: bool = False) -> None:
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

    def compare(_: Deadline) -> InStep:
        nonlocal initially_differing_ids
        comparison = look(market_of(world), initially_differing_ids)
        if initially_differing_ids is None:
            initially_differing_ids = comparison.apart
        return comparison

    world.eventually(compare, are_the_same(), limit, headline)
