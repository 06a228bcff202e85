"""Background traffic for the marketplace: customers open, search for, change and publish listings during a fault."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from holdfast import ComplaintMatcher, Unknown, without_complaints
from holdfast.plugin.traffic import (
    MAX_PROBE_RUN_S,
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
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.rows import Row
from holdfast_examples.svetu.binding.api import (
    CHANGE,
    GRPC_METHODS,
    HTTP_REQUEST_BUILDERS,
    MONOLITH,
    OPEN,
    PRICE,
    PUBLISH,
    SEARCH,
    SERVED_SIDE_HEADER,
    TITLE,
    Listing,
)
from holdfast_examples.svetu.binding.call_counts import CallCounts, read_call_counts
from holdfast_examples.svetu.binding.market import LEFTOVER_LISTINGS, Marketplace, Person

_PUBLISH_PROBE = "publications"
_SERVICE_PROBE = "invited-open"
_MONOLITH_PROBE = "ordinary-open"
_PUBLISH_RATE = 5.0  # new listings per second, on top of the other requests
# The successes needed before and after a fault: four seconds of reads, and a little under four seconds of writes.
_MIN_READS = 80
_MIN_WRITES = 15
_PROBE_TITLES = {
    _PUBLISH_PROBE: "new listings",
    _SERVICE_PROBE: "pages from the listings service",
    _MONOLITH_PROBE: "pages from the monolith",
    f"invited-{SEARCH}": "searches in the listings service",
    f"invited-{CHANGE}": "changes in the listings service",
    f"ordinary-{SEARCH}": "searches in the monolith",
}
_STRICT_ACTIVITY = "using both the monolith and the listings service"
# Requests per second, by activity, customer group and operation. The totals are those that the promises name:
# 50 during a fault, and 40 in a load test.
RATES_BY_ACTIVITY: Mapping[str, Mapping[str, Mapping[str, float]]] = {
    "using the marketplace": {"invited": {OPEN: 20, SEARCH: 2.5, CHANGE: 2.5}, "ordinary": {OPEN: 20, SEARCH: 5}},
    _STRICT_ACTIVITY: {"invited": {OPEN: 15, SEARCH: 5}, "ordinary": {OPEN: 15, SEARCH: 5}},
}
_EXPECTED_BACKENDS = {"invited": "microservice", "ordinary": "monolith"}  # at a rollout of 0 %
# These responses guarantee that nothing was published. After any other failure, the outcome is unknown.
_DEFINITE_REJECTIONS = (ResponsePattern(400, 499), ResponsePattern(503, 503, "error.code", "temporarily_unavailable"))
_SELECT_PUBLISHED = "SELECT id, title, description FROM {listings} l WHERE description LIKE %s AND NOT is_deleted"
_NOT_COUNTED = "the listings service did not count this request"


@dataclass(slots=True)
class MarketplaceTraffic(Traffic):
    """Traffic to both backends. If responses name their backend, the probes record the wrong one as a failure."""

    system: Marketplace = field(kw_only=True)
    strict: bool = False  # whether a response from the wrong backend counts as an error for the customer
    calls_at_start: CallCounts | None = None  # set if the service's counter has to show who served the requests
    uncounted: set[int] = field(default_factory=set)  # sequence numbers of the service's probe

    def stop(self) -> Any:
        """Stop the traffic. If the service has counted fewer pages than its customers got, blame the last ones."""
        journal = super(MarketplaceTraffic, self).stop()
        if self.calls_at_start:
            calls = read_call_counts(self.system).since(self.calls_at_start)
            self.calls_at_start = None
            served = [attempt.seq for attempt in journal.attempts(_SERVICE_PROBE) if attempt.ok]
            self.uncounted.update(served[calls.succeeded[GRPC_METHODS[OPEN]] :])
        return journal

    @property
    def writers(self) -> Sequence[str]:
        """The names of the probes that write data: only the one that publishes listings."""
        return (_PUBLISH_PROBE,)

    def listed(self) -> Iterable[StoredRow] | None:
        """Read back the listings that this traffic published.

        They come from the monolith, which gets a copy of all.
        """
        require_capabilities(self.system.profile, "copier")
        stored_rows: list[StoredRow] = []
        for row in self.rows():
            if note := read_note(str(row["description"])):
                stored_rows.append(row_of_table(note.ledger, note.client, note.seq, str(row["title"]), note.checksum))
        return stored_rows

    def rows(self) -> Sequence[Row]:
        """Return the monolith's database rows for the listings that this traffic published.

        The result is empty if the table itself is gone. Raises SqlError if a query fails.
        """
        table_exists = self.system.stored(
            MONOLITH, "SELECT 1 WHERE to_regclass(%s) IS NOT NULL", self.system.tables(MONOLITH).name
        )
        return self.system.stored(MONOLITH, _SELECT_PUBLISHED, f"lg:{self.ledger}:%") if table_exists else []

    def as_client_sees(self, attempt: Attempt) -> Attempt:
        """Return the attempt as a customer sees it: unless `strict` is set, a response from either backend is fine."""
        if attempt.probe == _SERVICE_PROBE and attempt.seq in self.uncounted:
            return replace(attempt, outcome="fail", error=_NOT_COUNTED)
        return (
            replace(attempt, outcome="ok", error="")
            if SERVED_SIDE_HEADER in attempt.error and not self.strict
            else attempt
        )

    def explain(self, errors: Collection[str]) -> Sequence[str]:
        """Return the likely causes of the error messages, `errors`, that customers received."""
        if not errors:
            return []
        causes = [*self.system.find_corruption(), *self.system.client_errors()]
        if any(SERVED_SIDE_HEADER in error or _NOT_COUNTED in error for error in errors):
            causes.append("the monolith had to respond in place of the listings service")
        if any("temporarily_unavailable" in error for error in errors):
            causes.append("customers got errors instead of a fallback response from the monolith")
        return causes


def start_traffic(system: Marketplace, activity: str) -> MarketplaceTraffic:
    """Start the background traffic for an activity in `RATES_BY_ACTIVITY`, and register the clean-up of its listings.

    Half of the requests come from invited customers and half from ordinary ones, and each group gets its own verdict.
    In addition, an invited seller keeps publishing listings.
    """
    if not system.own.side_headers:
        _require_service_in_use(system)
    people = {group: system.people(group, 1)[0] for group in _EXPECTED_BACKENDS}
    base_url = system.monolith_client.base
    seller = people["invited"]
    own_listing = system.publish_and_replicate(seller)
    # Without a copier, holdfast cannot wait until a new listing is in both backends.
    listing = own_listing if system.own.copier else min(system.for_sale(), key=_needs_json_escapes)
    ledger = new_ledger(system)

    probes: list[HttpProbe | WriteProbe] = []
    for group, rates in RATES_BY_ACTIVITY[activity].items():
        for operation, rate in rates.items():
            request = HTTP_REQUEST_BUILDERS[operation](own_listing if operation == CHANGE else listing)
            probes.append(
                HttpProbe(
                    f"{group}-{operation}",
                    rate,
                    [base_url + request.path],
                    _request_headers(system, people[group]),
                    request.method,
                    request.body,
                    expect_words="" if operation == CHANGE else listing.title,
                    expect_headers={SERVED_SIDE_HEADER: _EXPECTED_BACKENDS[group]} if system.own.side_headers else {},
                )
            )
    groups = {probe.name: probe.name.partition("-")[0] for probe in probes}

    title = f"{TITLE} {{seq}}"
    request = HTTP_REQUEST_BUILDERS[PUBLISH](
        Listing(0, title, PRICE, seller.user_id, "{note}", category=own_listing.category)
    )
    probes.append(
        WriteProbe(
            _PUBLISH_PROBE,
            _PUBLISH_RATE,
            [base_url + request.path],
            _request_headers(system, seller),
            request.body,
            {"id": "id"},
            ledger,
            written_facts={"title": title},
            rejected=_DEFINITE_REJECTIONS,
        )
    )
    tracked_listings = system.left_data.track(LEFTOVER_LISTINGS, counted=False)
    strict = activity == _STRICT_ACTIVITY
    calls = read_call_counts(system) if strict and not system.own.side_headers else None
    run = system.observer.start(ProbePlan(probes, MAX_PROBE_RUN_S))
    spec = TrafficSpec(
        peer_probes=[_MONOLITH_PROBE],
        min_successes=_MIN_READS,
        min_writes=_MIN_WRITES,
        titles=_PROBE_TITLES,
        groups=groups,
    )
    customers = MarketplaceTraffic(
        run, ledger, _SERVICE_PROBE, specification=spec, system=system, strict=strict, calls_at_start=calls
    )

    def remove_listings() -> None:
        _remove_published_listings(customers, seller)
        tracked_listings.set_remaining(0)

    system.clean_up("remove the listings that the test seller published", remove_listings)
    return customers


def _require_service_in_use(system: Marketplace) -> None:
    """Raise Unknown unless invited customers reach the listings service, without which the traffic proves nothing."""
    system.require_reliable_counter()
    if pods := system.pods_that_bypass_service():
        raise Unknown(f"{', '.join(pods)} did not pass the request of an invited customer on to the listings service")
    system.service_was_used = True


def _needs_json_escapes(listing: Listing) -> bool:
    """Return whether a JSON response may spell the listing's title differently."""
    return not (listing.title.isascii() and set(listing.title).isdisjoint('"\\<>&'))


def _request_headers(system: Marketplace, person: Person) -> Mapping[str, str]:
    """Return the Host and Authorization headers for this person's requests."""
    return {"Host": system.website.host, "Authorization": f"Bearer {system.token_for(person)}"}


def _remove_published_listings(customers: MarketplaceTraffic, seller: Person) -> None:
    """Delete every listing that the traffic published.

    That includes confirmed listings that have not reached the monolith yet, and stored ones that were never confirmed.
    """
    stored_ids = {int(row["id"]) for row in customers.rows()}
    confirmed_ids = {int(attempt.facts["id"]) for attempt in customers.attempts(_PUBLISH_PROBE) if attempt.ok}
    listings = [Listing(listing_id, "", PRICE, seller.user_id) for listing_id in stored_ids | confirmed_ids]
    customers.system.remove([(seller, listing) for listing in listings])


def attempts_since_fault(incident: Incident) -> Sequence[Attempt]:
    """Stop the traffic, and return its requests for an existing listing that ended after the fault began."""
    incident.stop_all()
    attempts = incident.traffic.attempts(*incident.traffic.specification.groups)
    return [attempt for attempt in attempts if attempt.end >= incident.fault_started_at]


def never_report_listing_missing() -> ComplaintMatcher[Sequence[Attempt]]:
    """Match if no request for an existing listing got a 404, or a page that lacks the listing."""

    def complaints(attempts: Sequence[Attempt]) -> list[str]:
        if not attempts:
            return ["no requests were recorded after the fault"]
        not_found = [attempt for attempt in attempts if attempt.status == 404 or "a page without" in attempt.error]
        if not_found:
            return [f"{len(not_found)} requests for an existing listing got a 404 or a page that lacks it"]
        return []

    return without_complaints("either the listing or an error in every response", complaints)
