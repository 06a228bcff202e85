"""The marketplace's customers: they look at listings, change them and publish new ones while something breaks."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from holdfast import ComplaintMatcher, without_complaints
from holdfast.plugin.traffic import (
    LONGEST_S,
    Attempt,
    HttpProbe,
    Incident,
    ProbePlan,
    ResponsePattern,
    StoredRow,
    Traffic,
    TrafficSpec,
    WriteProbe,
    new_ledger,
    read_note,
    row_of_table,
)
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.rows import Row
from holdfast_examples.svetu.binding.api import (
    CHANGE,
    MONOLITH,
    OPEN,
    OVER_HTTP,
    PRICE,
    PUBLISH,
    SEARCH,
    SIDE,
    TITLE,
    Listing,
)
from holdfast_examples.svetu.binding.market import LISTINGS_LEFT, Marketplace, Person

_NEW, _LEADING, _BESIDE = "publications", "invited-open", "ordinary-open"
_NEW_RATE = 5.0  # publications a second, beside the other requests
# Before and after a fault: pages of four seconds, and somewhat fewer publications than come meanwhile.
_NEEDED, _NEW_NEEDED = 80, 15
_TITLES = {_NEW: "new listings", _LEADING: "pages from the listings service", _BESIDE: "pages from the monolith"}
_STRICT = "using both sides of the marketplace"
# Requests a second of each group of customers, as many as the promises name: 50 around a failure, 40 as a load.
DOING: Mapping[str, Mapping[str, Mapping[str, float]]] = {
    "using the marketplace": {"invited": {OPEN: 20, SEARCH: 2.5, CHANGE: 2.5}, "ordinary": {OPEN: 20, SEARCH: 5}},
    _STRICT: {"invited": {OPEN: 15, SEARCH: 5}, "ordinary": {OPEN: 15, SEARCH: 5}},
}
_SIDES = {"invited": "microservice", "ordinary": "monolith"}  # who is to answer them at a roll-out of 0 %
# What surely was not published; any other failure leaves it open.
_REFUSED = (ResponsePattern(400, 499), ResponsePattern(503, 503, "error.code", "temporarily_unavailable"))
_WRITTEN = "SELECT id, title, description FROM marketplace_listings WHERE description LIKE %s AND NOT is_deleted"


@dataclass(slots=True)
class Customers(Traffic):
    """Traffic of people who are served by either side; an attempt fails, too, that the other side has answered."""

    system: Marketplace = field(kw_only=True)
    strict: bool = False  # whether these count as turned away

    @property
    def writers(self) -> Sequence[str]:
        """See Traffic."""
        return (_NEW,)

    def listed(self) -> Iterable[StoredRow] | None:
        """See Traffic: what they have published, as the monolith has it, to which everything is copied."""
        notes = [(read_note(str(row["description"])), str(row["title"])) for row in self.rows()]
        return [row_of_table(one.ledger, one.client, one.seq, title, one.checksum) for one, title in notes if one]

    def rows(self) -> Sequence[Row]:
        """The same as it is stored; nothing where the table itself is gone. Raises SqlError."""
        there = self.system.stored(MONOLITH, "SELECT 1 WHERE to_regclass('marketplace_listings') IS NOT NULL")
        return self.system.stored(MONOLITH, _WRITTEN, f"lg:{self.ledger}:%") if there else []

    def noticed(self, attempt: Attempt) -> Attempt:
        """See Traffic."""
        return replace(attempt, outcome="ok", error="") if SIDE in attempt.error and not self.strict else attempt

    def explain(self, told: Collection[str]) -> Sequence[str]:
        """See Traffic."""
        helped = ["the monolith had to answer for the listings service"] if any(SIDE in one for one in told) else []
        refused = any("temporarily_unavailable" in one for one in told)
        errors = ["customers get errors instead of the monolith's answer"] if refused else []
        return [*self.system.damage(), *self.system.unserved(), *helped, *errors] if told else []


def come(system: Marketplace, doing: str) -> Customers:
    """Half of them are invited, half ordinary; each group is judged alone. An invited seller publishes beside them."""
    demand_open(system.profile, "side_headers", "copier")
    people, base = {whose: system.people(whose, 1)[0] for whose in _SIDES}, system.door.base
    one, ledger, seller = system.settled_listing(people["invited"]), new_ledger(system), people["invited"]
    probes: list[HttpProbe | WriteProbe] = []
    for whose, rates in DOING[doing].items():
        for deed, rate in rates.items():
            call, words = OVER_HTTP[deed](one), "" if deed == CHANGE else one.title
            asked = ([base + call.path], _headers(system, people[whose]), call.method, call.body)
            probes.append(
                HttpProbe(f"{whose}-{deed}", rate, *asked, expect_words=words, expect_headers={SIDE: _SIDES[whose]})
            )
    groups, title = {probe.name: probe.name.partition("-")[0] for probe in probes}, f"{TITLE} {{seq}}"
    call = OVER_HTTP[PUBLISH](Listing(0, title, PRICE, seller.number, "{note}"))
    new = ([base + call.path], _headers(system, seller), call.body, {"id": "id"}, ledger)
    probes.append(WriteProbe(_NEW, _NEW_RATE, *new, written_facts={"title": title}, rejected=_REFUSED))
    share = system.left_data.expect(LISTINGS_LEFT, counted=False)
    run = system.observer.start(ProbePlan(probes, LONGEST_S))
    spec = TrafficSpec(
        peer_probes=[_BESIDE], min_successes=_NEEDED, min_writes=_NEW_NEEDED, titles=_TITLES, groups=groups
    )
    customers = Customers(run, ledger, _LEADING, specification=spec, system=system, strict=doing == _STRICT)

    def remove_listings() -> None:
        _remove(customers, seller)
        share.stays(0)

    system.clean_up("remove what the seller has published", remove_listings)
    return customers


def _headers(system: Marketplace, who: Person) -> Mapping[str, str]:
    return {"Host": system.website.host, "Authorization": f"Bearer {system.sign_in(who)}"}


def _remove(customers: Customers, seller: Person) -> None:
    """What was confirmed and may not be copied yet, and what is stored although nobody was told."""
    stored = customers.rows()
    numbers = {int(row["id"]) for row in stored} | {int(one.facts["id"]) for one in customers.attempts(_NEW) if one.ok}
    customers.system.remove([(seller, Listing(one, "", PRICE, seller.number)) for one in numbers])


def since_fault(incident: Incident) -> Sequence[Attempt]:
    """What those got who asked for a listing that exists; ends them."""
    incident.stop_all()
    return [
        one for one in incident.traffic.attempts(*incident.traffic.specification.groups) if one.end >= incident.fault
    ]


def deny_no_listing() -> ComplaintMatcher[Sequence[Attempt]]:
    """Matches when nobody was told that it does not exist, or was shown a page without it."""

    def complaints(attempts: Sequence[Attempt]) -> list[str]:
        denied = [one for one in attempts if one.status == 404 or "a page without" in one.error]
        told = [f"an outage looked like a missing listing to {len(denied)} customers"] if denied else []
        return told if attempts else ["nobody asked"]

    return without_complaints("the listing, or an error, for everybody", complaints)
