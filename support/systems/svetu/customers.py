"""The marketplace's customers: they look at listings, change them and publish new ones while something breaks."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from support.components.traffic import LONGEST_S, Traffic, new_ledger
from support.observers.agent.notes import read_note
from support.observers.ledger import StoredRow, row_of_table
from support.observers.plan import HttpProbe, ProbePlan, ProbeSpec, Sign, WriteProbe
from support.systems.svetu.api import CHANGE, MONOLITH, OPEN, OVER_HTTP, PRICE, PUBLISH, SEARCH, Listing

if TYPE_CHECKING:  # the marketplace knows its customers
    from support.systems.svetu.market import Person, Svetu

_NEW = "publications"
_RATE = 10.0  # requests a second of each kind: with four kinds as many as the marketplace has promised to stand
_NEW_RATE = 20.0  # publications a second: a tenth of a second shows how long the marketplace is away
_TITLES = {_NEW: "new listings", "invited-open": "pages for invited customers"}
_SIDE = "x-served-side"
# What surely was not published; any other failure leaves it open.
_REFUSED = (Sign(400, 499), Sign(503, 503, "error.code", "temporarily_unavailable"))
_WRITTEN = "SELECT title, description FROM marketplace_listings WHERE description LIKE %s"


@dataclass(slots=True)
class Customers(Traffic):
    """Traffic of people who are served by either side."""

    system: Svetu | None = None

    def listed(self) -> Iterable[StoredRow] | None:
        """See Traffic: what they have published, as the monolith has it, to which everything is copied."""
        if not self.ledger:
            return None
        assert self.system is not None
        rows = self.system.stored(MONOLITH, _WRITTEN, f"lg:{self.ledger}:%")
        notes = [(read_note(str(row["description"])), str(row["title"])) for row in rows]
        return [row_of_table(one.ledger, one.client, one.seq, title, one.checksum) for one, title in notes if one]

    def explain(self, told: Collection[str]) -> Sequence[str]:
        """See Traffic."""
        return ["the monolith had to answer for the listings service"] if any(_SIDE in one for one in told) else []


def _publish(system: Svetu) -> Customers:
    """An invited customer, whose listings concern both sides."""
    (who,), ledger = system.people("invited", 1), new_ledger(system)
    title = "Lamp {seq}"
    call = OVER_HTTP[PUBLISH](Listing(0, title, PRICE, who.number, "{note}"))
    urls, told = [system.website.base + call.path], {"id": "id"}
    probe = WriteProbe(
        _NEW, _NEW_RATE, urls, _headers(system, who), call.body, told, ledger, wrote={"title": title}, refused=_REFUSED
    )
    customers = _come(system, [probe], ledger)

    def remove() -> None:
        numbers = [int(one.facts["id"]) for one in customers.attempts(_NEW) if one.ok]
        system.remove([Listing(one, "", PRICE, who.number) for one in numbers])

    system.clean_up("remove what customers have published", remove)
    return customers


def _use(system: Svetu, *, strictly: bool = False) -> Customers:
    """Half of them are invited, half ordinary; each group is judged alone.

    `strictly`: whoever is answered by the monolith in the place of the listings service counts as turned away.
    """
    (invited,), (ordinary,) = system.people("invited", 1), system.people("ordinary", 1)
    one = system.settled_listing(invited)
    calls = {
        ("invited", "open"): (invited, OVER_HTTP[OPEN](one), "microservice"),
        ("invited", "search"): (invited, OVER_HTTP[SEARCH](one), "microservice"),
        ("invited", "change"): (invited, OVER_HTTP[CHANGE](one), "microservice"),
        ("ordinary", "open"): (ordinary, OVER_HTTP[OPEN](one), "monolith"),
        ("ordinary", "search"): (ordinary, OVER_HTTP[SEARCH](one), "monolith"),
    }
    probes = [
        HttpProbe(
            f"{whose}-{deed}",
            _RATE,
            [system.website.base + call.path],
            _headers(system, who),
            call.method,
            call.body,
            expect_words="" if deed == "change" else one.title,
            expect_headers={_SIDE: side} if strictly else {},
        )
        for (whose, deed), (who, call, side) in calls.items()
        if not (strictly and deed == "change")
    ]
    return _come(system, probes)


def _headers(system: Svetu, who: Person) -> Mapping[str, str]:
    return {"Host": system.website.host, "Authorization": f"Bearer {system.sign_in(who)}"}


def _come(system: Svetu, probes: Sequence[ProbeSpec], ledger: str = "") -> Customers:
    run = system.observer.start(ProbePlan(probes, LONGEST_S))
    groups = {} if ledger else {one.name: one.name.partition("-")[0] for one in probes}
    return Customers(run, ledger, probes[0].name, titles=_TITLES, groups=groups, system=system)


DOING: Mapping[str, Callable[[Svetu], Customers]] = {
    "publishing listings": _publish,
    "using the marketplace": _use,
    "using both sides of the marketplace": lambda system: _use(system, strictly=True),
}


def come(system: Svetu, doing: str) -> Customers:
    """Customers who do this all the time, whatever happens to the marketplace."""
    return DOING[doing](system)
