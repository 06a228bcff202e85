"""Two stores that must stay in step: every private listing of the monolith and of the listings service, both ways."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast import ComplaintMatcher, Deadline, ScenarioFaults, Unknown, World, throughout, without_complaints
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.rows import Row, differences, plain
from holdfast_examples.svetu.binding.api import HELPED, LISTINGS, MONOLITH, OPEN, SEARCH, Listing, shown
from holdfast_examples.svetu.binding.market import INVITED, MAIN, ORDINARY, TABLES, Marketplace, market_of
from holdfast_examples.svetu.binding.visits import OTHER_PICTURES, Visit

# Everything that both sides know of a listing; those of shops are not copied.
_ALL = """
SELECT l.id, l.uuid::text AS uuid, l.user_id, l.category_id, l.title, l.description, l.price, l.currency, l.status,
  l.quantity, l.version, l.created_at AT TIME ZONE 'UTC' AS created_at, l.updated_at AT TIME ZONE 'UTC' AS updated_at,
  l.is_deleted,
  (SELECT string_agg(concat_ws(' ', url, thumbnail_url, {main}), ', ' ORDER BY display_order)
   FROM listing_images WHERE listing_id = l.id) AS pictures,
  (SELECT string_agg(attribute_key || ' ' || attribute_value, ', ' ORDER BY attribute_key)
   FROM listing_attributes WHERE listing_id = l.id) AS attributes
FROM {table} l WHERE l.storefront_id IS NULL
"""
_DIGESTS = "SELECT id, md5(one::text) AS digest FROM ({all}) AS one"
_SOME = "SELECT * FROM ({all}) AS one WHERE id = ANY(%s)"
_INDEX = """
SELECT coalesce(l.id, d.listing_id) AS id, d.listing_id IS NOT NULL AS found,
  coalesce(l.status = 'active' AND NOT l.is_deleted, false) AS for_sale
FROM listings l FULL JOIN search_documents d ON d.listing_id = l.id
WHERE (coalesce(l.status = 'active' AND NOT l.is_deleted, false)) <> (d.listing_id IS NOT NULL)
  OR (d.price, d.category_id) <> (l.price, l.category_id)
  OR NOT tsvector_to_array(d.document) @> tsvector_to_array(to_tsvector('simple', l.title))
"""
_INDEXED = {  # whether the index has it, and whether it is for sale
    (True, False): "removed listings are still found",
    (False, True): "listings for sale are not found",
    (True, True): "the search index has other words, another price or another category than the listing",
}
_SHOWN = 5  # listings of which each difference is named
_SEEN = 10  # listings that people look at on both sides


@dataclass(frozen=True, slots=True)
class InStep:
    """What is not the same on both sides."""

    number: int  # private listings of the monolith
    missing: Mapping[str, Collection[int]]  # side -> listings that only the other one has
    different: Sequence[tuple[Row, Row]]  # of the monolith, of the listings service
    index: Sequence[Row] = ()  # what the index has otherwise than it is
    seen: Sequence[Visit] = field(default=())  # how people see the listings of the scenario, on either side
    apart: Collection[int] = ()  # every listing of which anything differs

    def __str__(self) -> str:
        return f"{self.number} listings; {'; '.join(complaints(self)) or 'the same on both sides'}"


def look(system: Marketplace, among: Collection[int] | None = None) -> InStep:
    """Both databases, the search index, and what people see of the listings that were made in this scenario.

    `among`: the only listings that count in databases and index.
    """
    both = {side: _ALL.format(table=table, main=MAIN[side]) for side, table in TABLES.items()}
    digests = {
        side: {int(row["id"]): row["digest"] for row in system.stored(side, _DIGESTS.format(all=rows))}
        for side, rows in both.items()
    }
    old, new = ({one: told[one] for one in told if among is None or one in among} for told in digests.values())
    apart = {one for one in old.keys() | new.keys() if old.get(one) != new.get(one)}
    other = sorted(apart & old.keys() & new.keys())[:_SHOWN]
    found = system.stored(LISTINGS, _INDEX) if system.own.search_index else []
    index = [row for row in found if among is None or int(row["id"]) in among]
    rows = {
        side: {int(row["id"]): row for row in system.stored(side, _SOME.format(all=rows), other)} if other else {}
        for side, rows in both.items()
    }
    return InStep(
        len(digests[MONOLITH]),
        {LISTINGS: old.keys() - new.keys(), MONOLITH: new.keys() - old.keys()},
        [(rows[MONOLITH][one], rows[LISTINGS][one]) for one in other],
        index,
        [*_seen(system, list(system.made.values())[-_SEEN:])],
        apart | {int(row["id"]) for row in index},
    )


def _seen(system: Marketplace, made: Sequence[Listing]) -> Iterator[Visit]:
    """An ordinary customer sees the monolith's listings, an invited one those of the listings service."""
    for (who,) in (system.people(ORDINARY, 1), system.people(INVITED, 1)):
        for deed in (OPEN, SEARCH):
            calls = [(who, who.call(deed, one)) for one in made]
            for one, answer in zip(made, system.ask(calls), strict=True):
                yield Visit(who, deed, one, answer)


def complaints(both: InStep) -> list[str]:
    """What is wrong, each with its cause."""
    found = [
        f"what is published in the {other} does not arrive in the {side}: {_some(both.missing[side])}"
        for side, other in ((LISTINGS, MONOLITH), (MONOLITH, LISTINGS))
        if both.missing[side]
    ]
    for old, new in both.different:
        told = "; ".join(differences(old, new, list(old)))
        found.append(f"{_cause(old, new)}: listing {old['id']} in the {LISTINGS}: {told}")
    for kind, cause in _INDEXED.items():
        if wrong := [int(row["id"]) for row in both.index if (row["found"], row["for_sale"]) == kind]:
            found.append(f"{cause}: {_some(wrong)}")
    return found + [text for one in both.seen for text in _wrongly_seen(one)]


def _cause(old: Row, new: Row) -> str:
    if old["version"] != new["version"]:
        return "a changed listing kept its old content on the other side"
    if plain(old["price"]) != plain(new["price"]):
        return f"prices differ between the {MONOLITH} and the {LISTINGS}"
    if old["pictures"] != new["pictures"]:
        return OTHER_PICTURES
    return "a listing was copied with another content"


def _wrongly_seen(visit: Visit) -> list[str]:
    """A removed listing is missing, and nothing finds it; every other one is shown as it is, and is there once."""
    if HELPED in visit.answer.headers:
        return [f"the {MONOLITH} had to answer for the {LISTINGS}"]
    if [one.get("title") for one in shown(visit.answer)].count(visit.listing.title) > 1:
        return [f"one act of publishing created two listings: {visit.listing.title}"]
    if not visit.listing.removed:
        return [f"a customer of the {visit.side} sees something else: {text}" for text in visit.wrong()]
    still = not visit.wrong() if visit.deed == SEARCH else visit.answer.status != 404
    return [f"a removed listing is still there for customers of the {visit.side}: {visit.listing.id}"] if still else []


def _some(numbers: Collection[int]) -> str:
    return f"{len(numbers)} listings, such as {min(numbers)}"


def are_the_same() -> ComplaintMatcher[InStep]:
    """Matches two sides with the same listings, all of which can be found; none is not enough."""
    return without_complaints(
        "the same listings on both sides", lambda both: complaints(both) if both.number else ["there is no listing"]
    )


def demand_nothing_copied(world: World, span: float) -> None:
    """Raises Broken when a listing of this scenario turns up in the listings service within so many seconds.

    Raises Unknown when it has published none.
    """
    demand_open(world.installation.profile, "copier")
    system = market_of(world)
    if not system.made:
        raise Unknown("nobody has published a listing that could have been copied")
    nothing: ComplaintMatcher[Sequence[Row]] = without_complaints(
        "no new listing in the listings service",
        lambda rows: [f"listing {row['id']} has left the monolith" for row in rows],
    )
    reason = "Listings are copied although the roll-out is switched off"
    ask = "SELECT id FROM listings WHERE id = ANY(%s)"
    throughout(lambda _: system.stored(LISTINGS, ask, list(system.made)), nothing, span, reason, every=1.0)


def demand_same(world: World, limit: float, *, after_failure: bool = False) -> None:
    """Raises Broken unless both sides hold the same listings in time; the time may begin with the end of a failure.

    What others change meanwhile has its own time, and does not count.
    """
    if after_failure:
        ScenarioFaults(world).wait_for_end()
    reason = f"{MONOLITH.capitalize()} and {LISTINGS} do not hold the same listings"
    reason = f"{reason}: changes made during the outage were never copied" if after_failure else reason
    among: Collection[int] | None = None

    def still(_: Deadline) -> InStep:
        nonlocal among
        seen = look(market_of(world), among)
        among = seen.apart if among is None else among
        return seen

    world.eventually(still, are_the_same(), limit, reason)
