"""What people do at the marketplace: whom they are served by, and whether they get the listing that they mean."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from functools import partial

from support.clients.answers import cause_of
from support.clients.http import Answer
from support.components.comparison import Compared, differences
from support.components.refusals import Asked, Reason
from support.components.web import request_numbers
from support.components.web.request_logs import know_no_question, read_request_logs
from support.expect import expect
from support.matchers import ComplaintMatcher, without_complaints
from support.systems.svetu import api
from support.systems.svetu.api import CHANGE, LISTINGS, MONOLITH, OPEN, PUBLISH, REMOVE, SEARCH, Listing
from support.systems.svetu.market import TABLES, Person, Svetu, market_of
from support.systems.svetu.reasons import REASONS, UNCERTAIN
from support.waiting import throughout
from support.world import World

_UNKNOWN, _PICTURED = "unknown", "with pictures"  # of a listing that is not simply one's own, or any
# What people do, in the words of the features: requests one after the other, and which listing is meant.
DEEDS: Mapping[str, tuple[Sequence[str], str]] = {
    "open a listing": ([OPEN], ""),
    "open an unknown listing": ([OPEN], _UNKNOWN),
    "search for a listing": ([SEARCH], ""),
    "publish a listing": ([PUBLISH], ""),
    "change a listing": ([CHANGE], ""),
    "change a listing with pictures": ([CHANGE], _PICTURED),
    "remove a listing": ([REMOVE], ""),
    "publish, open, search for, change and remove a listing": ([PUBLISH, OPEN, SEARCH, CHANGE, REMOVE], ""),
}
_SIDES = {"monolith": MONOLITH, "microservice": LISTINGS}  # as answers call them
_UNSEEN_S = 2.0  # seconds for which no request may turn up in a log: its line has been written by then
_NOBODYS = 999_999_999  # number of a listing: the monolith counts from 1, the listings service from 1,000,000,000


@dataclass(frozen=True, slots=True)
class Visit:
    """One request: who made it, of what kind it was, and the listing that was meant."""

    who: Person
    deed: str
    listing: Listing
    answer: Answer

    @property
    def side(self) -> str:
        """Who has answered; empty when nobody says so."""
        return LISTINGS if self.who.direct else _SIDES.get(self.answer.headers.get("x-served-side", ""), "")

    def wrong(self) -> list[str]:
        """Why this is not the answer that was to come."""
        if self.answer.status not in (200, 201):  # the statuses that mean "done"
            return [f"{self.answer.path} was answered {self.answer.status or 'not at all'}: {cause_of(self.answer)}"]
        if self.deed not in (OPEN, SEARCH):
            return []
        found = {int(one.get("id", 0)): one for one in api.shown(self.answer)}
        if self.listing.id not in found:
            if not any(found):
                return [f"an outage looked like an empty success, or a listing is not found: {self.listing.id}"]
            told = ", ".join(f"{number}" for number in found)
            return [f"customers got the listings that others had asked for: {told} instead of {self.listing.id}"]
        return differences(self.listing.told, found[self.listing.id], list(self.listing.told))


@dataclass(frozen=True, slots=True)
class Visits(Asked):
    """What several people did at one time."""

    visits: Sequence[Visit] = ()

    def complaints(self, reason: Reason) -> Sequence[str]:
        """See Forbidden: whoever was to be refused must not get an empty success."""
        empty = [one for one in self.visits if one.answer.status == 200 and one.deed in (OPEN, SEARCH)]
        told = ["a missing listing or an outage looked like an empty success"] if empty else []
        published = [one for one in self.visits if one.answer.status == 201 and one.side == MONOLITH]
        if published and reason is REASONS[UNCERTAIN]:
            told.append("one act of publishing created two listings: the monolith published it once more")
        return [*told, *super(Visits, self).complaints(reason)]

    def beside_stored(self, world: World) -> Compared:
        """See Confirmed: in the database of whoever has confirmed it, at once."""
        expect(self, are_right(), "It was not confirmed")
        system, found = market_of(world), []
        for one in self.visits:
            rows = system.stored(one.side, f"SELECT * FROM {TABLES[one.side]} WHERE id = %s", one.listing.id)  # noqa: S608
            if [bool(row["is_deleted"]) for row in rows] != [one.listing.removed]:
                found.append(f"{one.deed}: a listing was confirmed before it was stored")
            wanted = {**one.listing.told, "user_id": one.listing.seller}
            found += [text for row in rows for text in differences(wanted, row, list(wanted))]
        return Compared("the listing", found)


def come(world: World, people: Sequence[Person], what: str, at_once: int = 1) -> Visits:
    """Each of these people does this with a listing of their own, or with any when they have published none."""
    (deeds, which), system = DEEDS[what], market_of(world)
    visits = [one for deed in deeds for one in _do(system, people, deed, which, at_once)]
    return Visits(f"To {what}", [one.answer for one in visits], visits)


def _do(system: Svetu, people: Sequence[Person], deed: str, which: str, at_once: int) -> list[Visit]:
    return _send(system, list(zip(people, _meant(system, people, deed, which), strict=True)), deed, which, at_once)


def again(world: World) -> Visits:
    """Whoever was here last does the same once more, with the same listing."""
    system, last = market_of(world), world.things.get(Visits)
    visits = [one for seen in last.visits for one in _send(system, [(seen.who, seen.listing)], seen.deed)]
    return replace(last, answers=[one.answer for one in visits], visits=visits)


def _send(
    system: Svetu, asked: Sequence[tuple[Person, Listing]], deed: str, which: str = "", at_once: int = 1
) -> list[Visit]:
    calls = [(who, who.call(deed, one)) for who, one in asked]
    visits = []
    for (who, one), answer in zip(asked, system.ask(calls, at_once), strict=True):
        number = int(api.shown(answer)[0].get("id", 0)) if deed == PUBLISH else one.id
        done = Visit(who, deed, replace(one, id=number, removed=deed == REMOVE), answer)
        if deed not in (OPEN, SEARCH) and not (which or done.wrong()):
            system.keep(who, done.listing)
        visits.append(done)
    return visits


def _meant(system: Svetu, people: Sequence[Person], deed: str, which: str) -> list[Listing]:
    """The listing of each."""
    if deed == PUBLISH:
        return [api.new_listing(who.number) for who in people]
    if which == _UNKNOWN:
        return [Listing(_NOBODYS, "", Decimal(1), 0) for _ in people]
    # Somebody else's is searched for: a new listing may take some seconds until it is found.
    own = {} if which or deed == SEARCH else system.published
    known = {who: one for who, one in own.items() if not one.removed}
    others = system.for_sale(with_pictures=which == _PICTURED) if set(people) - set(known) else []
    if deed != OPEN and deed != SEARCH and not which:  # nobody changes what belongs to others
        for who in set(people) - set(known):
            system.settled_listing(who)
        known = system.published
    meant = [known.get(who) or others[number % len(others)] for number, who in enumerate(people)]
    return [replace(one, price=one.price + 1) for one in meant] if deed == CHANGE and not which else meant


def are_right() -> ComplaintMatcher[Visits]:
    """Matches when everybody got the listing that was meant, or had the change of it confirmed."""

    def complaints(seen: Visits) -> list[str]:
        return [text for one in seen.visits for text in one.wrong()] if seen.visits else ["nobody came"]

    return without_complaints("the right listing for everybody", complaints)


def are_served_by(side: str) -> ComplaintMatcher[Visits]:
    """Matches when this side has answered everybody, and well."""

    def complaints(seen: Visits) -> list[str]:
        others = [one for one in seen.visits if one.side != side]
        told = {f"{one.who.number} by the {one.side or 'nobody'}" for one in others}
        return [*([f"customers were served by another side: {', '.join(sorted(told))}"] if told else []), *right(seen)]

    right = are_right().complaints
    return without_complaints(f"every answer by the {side}", complaints)


def demand_side(world: World, side: str) -> None:
    """Raises Broken unless this side has answered everybody: by the answers, and by the log of the listings service."""
    system, seen = world.installation, world.things.get(Visits)
    if side == LISTINGS:
        request_numbers.demand_logged(world, LISTINGS)
    else:
        reason = "Requests reached the listings service although the roll-out does not allow it"
        look = partial(read_request_logs, system, seen, [LISTINGS])
        throughout(lambda _: look(), know_no_question(), _UNSEEN_S, reason, every=1.0)
    expect(seen, are_served_by(side), f"Not everybody was served by the {side}")
