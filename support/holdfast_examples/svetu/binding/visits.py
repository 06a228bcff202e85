"""What people do at the marketplace: whom they are served by, and whether they get the listing that they mean."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal

from hamcrest import equal_to

from holdfast import ComplaintMatcher, Deadline, HttpResponse, World, expect, without_complaints
from holdfast.plugin.checks import Comparison, RejectionReason
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.rejections import RequestBatch
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.svetu.binding import api
from holdfast_examples.svetu.binding.api import (
    CHANGE,
    LIST,
    LISTINGS,
    MONOLITH,
    OPEN,
    PUBLISH,
    READS,
    REMOVE,
    SEARCH,
    Listing,
)
from holdfast_examples.svetu.binding.market import ORDINARY, TABLES, Marketplace, Person, market_of
from holdfast_examples.svetu.binding.reasons import REASONS, UNCERTAIN

# Of a listing that is not simply one's own, or any.
_UNKNOWN, _PICTURED, _OF_SHOP, _FOREIGN, _MISTAKEN = "unknown", "with pictures", "of a shop", "foreign", "mistaken"
# What people do, in the words of the features: requests one after the other, and which listing is meant.
DEEDS: Mapping[str, tuple[Sequence[str], str]] = {
    "open a listing": ([OPEN], ""),
    "open five listings": ([OPEN] * 5, ""),
    "open an unknown listing": ([OPEN], _UNKNOWN),
    "open a listing with pictures": ([OPEN], _PICTURED),
    "open a listing of a shop": ([OPEN], _OF_SHOP),
    "open and search for a listing": ([OPEN, SEARCH], ""),
    "ask for the listings of a seller": ([LIST], ""),
    "search for a listing": ([SEARCH], ""),
    "publish a listing": ([PUBLISH], ""),
    "publish a listing without a price": ([PUBLISH], _MISTAKEN),
    "change a listing": ([CHANGE], ""),
    "change a listing of somebody else": ([CHANGE], _FOREIGN),
    "change, remove and publish a listing": ([CHANGE, REMOVE, PUBLISH], ""),
    "remove a listing": ([REMOVE], ""),
    "publish, open, search for, change and remove a listing": ([PUBLISH, OPEN, SEARCH, CHANGE, REMOVE], ""),
}
OTHER_PICTURES = "the pictures of a listing stand in another order on the other side, or are others"
_WRITTEN_S = 10.0  # seconds until a line is in the log that the cluster shows; usually well below one
_SHOWN = 5  # customers that show the pattern
_WHY_HELPED = {"breaker_open": "the circuit breaker is open", "unavailable": "it cannot be reached"}
_NOBODYS = 999_999_999  # number of a listing: the monolith counts from 1, the listings service from 1,000,000,000


@dataclass(frozen=True, slots=True)
class Visit:
    """One request: who made it, of what kind it was, and the listing that was meant."""

    who: Person
    deed: str
    listing: Listing
    answer: HttpResponse

    @property
    def side(self) -> str:
        """Who has answered; empty when nobody says so."""
        return LISTINGS if self.who.direct else api.SIDES.get(self.answer.headers.get(api.SIDE, ""), "")

    def wrong(self) -> list[str]:
        """Why this is not the answer that was to come."""
        if not self.answer.status:
            asked = LISTINGS if self.who.direct else MONOLITH
            return [f"the {asked} does not answer at its address: {self.answer.describe_error()}"]
        if self.answer.status not in (200, 201):  # the statuses that mean "done"
            return [f"{self.answer.path} was answered {self.answer.status}: {self.answer.describe_error()}"]
        if self.deed not in READS:
            return []
        found = {int(one.get("id", 0)): one for one in api.shown(self.answer)}
        if self.listing.id not in found:
            if not any(found):
                return [f"an outage looked like an empty success, or a listing is not found: {self.listing.id}"]
            if self.deed != OPEN:
                return [f"listing {self.listing.id} is not among those that are found"]
            told = ", ".join(f"{number}" for number in found)
            return [f"customers got the listings that others had asked for: {told} instead of {self.listing.id}"]
        shown, wanted = found[self.listing.id], list(self.listing.pictures)
        other = [OTHER_PICTURES] if wanted and api.pictures_of(shown) != wanted else []
        return [*other, *differences(self.listing.told, shown, list(self.listing.told))]


@dataclass(frozen=True, slots=True)
class Visits(RequestBatch):
    """What several people did at one time."""

    visits: Sequence[Visit] = ()

    def complaints(self, reason: RejectionReason) -> Sequence[str]:
        """See Forbidden: whoever was to be refused must not get an empty success."""
        empty = [one for one in self.visits if one.answer.status == 200 and one.deed in READS]
        told = ["a missing listing or an outage looked like an empty success"] if empty else []
        published = [one for one in self.visits if one.answer.status == 201 and one.side == MONOLITH]
        if published and reason is REASONS[UNCERTAIN]:
            told.append("one act of publishing created two listings: the monolith published it once more")
        return [*told, *super(Visits, self).complaints(reason)]

    def beside_stored(self, world: World) -> Comparison:
        """See Confirmed: in the database of whoever has confirmed it, at once."""
        if not all(one.who.direct for one in self.visits):
            demand_open(world.installation.profile, "side_headers")
        expect(self, are_right(), "It was not confirmed")
        system, found = market_of(world), []
        for one in self.visits:
            rows = system.stored(one.side, f"SELECT * FROM {TABLES[one.side]} WHERE id = %s", one.listing.id)  # noqa: S608
            if [bool(row["is_deleted"]) for row in rows] != [one.listing.removed]:
                found.append(f"{one.deed}: a listing was confirmed before it was stored")
            wanted = {**one.listing.told, "user_id": one.listing.seller}
            found += [text for row in rows for text in differences(wanted, row, list(wanted))]
        return Comparison("the listing", found)


def come(world: World, people: Sequence[Person], what: str, at_once: int = 1) -> Visits:
    """Each of these people does this with a listing of their own, or with any when they have published none."""
    (deeds, which), system = DEEDS[what], market_of(world)
    visits, own = list[Visit](), list[Listing]()
    for turn, deed in enumerate(deeds):
        # Somebody else's is searched for: a new listing may take some seconds until it is found.
        meant = own if own and deed not in (SEARCH, PUBLISH) else _meant(system, people, deed, which, turn)
        meant = [replace(one, price=one.price + 1) for one in meant] if deed == CHANGE else meant
        visits += (done := _send(system, list(zip(people, meant, strict=True)), deed, which, at_once))
        own = own if deed in READS else [one.listing for one in done]
    return Visits(f"The request to {what}", [one.answer for one in visits], visits)


def again(world: World) -> Visits:
    """Whoever was here last does the same once more, with the same listing."""
    demand_open(world.installation.profile, "publish_keys")
    system, last = market_of(world), world.things.get(Visits)
    visits = [one for seen in last.visits for one in _send(system, [(seen.who, seen.listing)], seen.deed)]
    return replace(last, answers=[one.answer for one in visits], visits=visits)


def _send(
    system: Marketplace, asked: Sequence[tuple[Person, Listing]], deed: str, which: str = "", at_once: int = 1
) -> list[Visit]:
    calls = [(who, who.call(deed, one)) for who, one in asked]
    visits = []
    for (who, one), answer in zip(asked, system.ask(calls, at_once), strict=True):
        number = int(api.shown(answer)[0].get("id", 0)) if deed == PUBLISH else one.id
        done = Visit(who, deed, replace(one, id=number, removed=deed == REMOVE), answer)
        if deed not in READS and which != _FOREIGN and not done.wrong():
            system.keep(who, done.listing)
        visits.append(done)
    return visits


def _meant(system: Marketplace, people: Sequence[Person], deed: str, which: str, turn: int) -> list[Listing]:
    """The listing of each."""
    if deed == PUBLISH:
        new = [api.new_listing(who.number) for who in people]
        return [replace(one, price=Decimal(0)) for one in new] if which == _MISTAKEN else new
    if which == _UNKNOWN:
        return [Listing(_NOBODYS, "", Decimal(1), 0) for _ in people]
    if which == _FOREIGN:  # the suite's own all the same: it may be changed after all
        demand_open(system.profile, "copier")
        return [system.settled_listing(system.people(ORDINARY, 1)[0])] * len(people)
    own = {who: one for who, one in system.published.items() if not (one.removed or which or deed == SEARCH)}
    if deed in READS:
        direct = all(who.direct for who in people)
        others = system.for_sale(with_pictures=which == _PICTURED, of_shops=which == _OF_SHOP, direct=direct)
        return [own.get(who) or others[(number + turn) % len(others)] for number, who in enumerate(people)]
    return [own.pop(who) if who in own else system.settled_listing(who) for who in people]  # who comes twice needs two


def are_right() -> ComplaintMatcher[Visits]:
    """Matches when everybody got the listing that was meant, or had the change of it confirmed."""

    def complaints(seen: Visits) -> list[str]:
        return [text for one in seen.visits for text in one.wrong()] if seen.visits else ["nobody came"]

    return without_complaints("the right listing for everybody", complaints)


def are_served_by(side: str) -> ComplaintMatcher[Visits]:
    """Matches when this side has answered everybody, and well."""
    right = are_right().complaints
    return without_complaints(f"every answer by the {side}", lambda seen: [*_by_others(seen, side), *right(seen)])


def _by_others(seen: Visits, side: str) -> list[str]:
    others = [one for one in seen.visits if one.side != side]
    why = {_WHY_HELPED.get(told, told) for one in others if (told := one.answer.headers.get(api.HELPED))}
    helped = [f"the monolith answered in place of the listings service: {', '.join(sorted(why))}"] if why else []
    who = sorted({f"{one.who.number} by the {one.side or 'nobody'}" for one in others})
    return [*helped, *([f"customers were served by another side: {', '.join(who[:_SHOWN])}"] if who else [])]


def demand_side(world: World, side: str) -> None:
    """Raises Broken unless this side has answered everybody: by the answers, and by the log of the listings service."""
    system, seen = world.installation, world.things.get(Visits)
    demand_open(system.profile, "side_headers", "market_telemetry")
    if side == MONOLITH:
        reason = "Requests reached the listings service although the roll-out does not allow it"
        telemetry.require_not_logged(system, seen, LISTINGS, reason)
    expect(seen, are_served_by(side), f"Not everybody was served by the {side}")
    if side == LISTINGS:
        telemetry.require_logged(world, LISTINGS)


def demand_asked_once(world: World) -> None:
    """Raises Broken unless the listings service has given each answer, whatever it says, and was asked once for it."""
    demand_open(world.installation.profile, "side_headers", "market_telemetry")
    system, seen = market_of(world), world.things.get(Visits)
    itself: ComplaintMatcher[Visits] = without_complaints("its own answers", lambda seen: _by_others(seen, LISTINGS))
    expect(seen, itself, "Refused requests were taken for failures of the listings service")

    def look(_: Deadline) -> list[int]:
        calls = Counter(line.get("request_id") for line in system.events(LISTINGS, "call"))
        return sorted({calls[one] for one in seen.ids})

    world.eventually(look, equal_to([1]), _WRITTEN_S, "The listings service was not called once for each request")


def demand_from_index(world: World) -> None:
    """Raises Broken unless the index has answered each of the latest searches."""
    demand_open(world.installation.profile, "search_index")
    expect(world.things.get(Visits), come_from_index(), "The search does without its index")


def come_from_index() -> ComplaintMatcher[Visits]:
    """Matches when the listings service says of each search that its index has answered it."""

    def complaints(seen: Visits) -> list[str]:
        sources = {one.answer.headers.get("x-search-source") for one in seen.visits if one.deed == SEARCH}
        return [] if sources == {"index"} else ["the search index was not asked"]

    return without_complaints("answers from the search index", complaints)
