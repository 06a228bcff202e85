"""Sends users' requests to the marketplace, and checks which backend served them and which listing they got."""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal

from hamcrest import equal_to

from holdfast import ComplaintMatcher, Deadline, HttpResponse, Unknown, World, expect, without_complaints
from holdfast.plugin.checks import Comparison, RejectionReason
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.rejections import RequestBatch
from holdfast_examples.common.binding.rows import Row, differences
from holdfast_examples.svetu.binding import api, search_index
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
from holdfast_examples.svetu.binding.call_counts import CallCounts, read_call_counts
from holdfast_examples.svetu.binding.market import DATABASES, ORDINARY, Marketplace, Person, market_of
from holdfast_examples.svetu.binding.reasons import OUTCOME_UNKNOWN, REASONS
from holdfast_examples.svetu.binding.settings import OpenSearchIndex

# Special kinds of listing that an action can target. The default, "", is the user's own listing or any for sale.
_UNKNOWN, _WITH_PICTURES, _OF_SHOP, _OF_OTHER_SELLER, _INVALID = (
    "unknown",
    "with pictures",
    "of a shop",
    "foreign",
    "mistaken",
)
# For each action that the features name: its operations in order, and the kind of listing that it targets.
ACTIONS: Mapping[str, tuple[Sequence[str], str]] = {
    "open a listing": ([OPEN], ""),
    "open five listings": ([OPEN] * 5, ""),
    "open an unknown listing": ([OPEN], _UNKNOWN),
    "open a listing with pictures": ([OPEN], _WITH_PICTURES),
    "open a listing of a shop": ([OPEN], _OF_SHOP),
    "open and search for a listing": ([OPEN, SEARCH], ""),
    "ask for the listings of a seller": ([LIST], ""),
    "search for a listing": ([SEARCH], ""),
    "publish a listing": ([PUBLISH], ""),
    "publish a listing without a price": ([PUBLISH], _INVALID),
    "change a listing": ([CHANGE], ""),
    "change a listing of somebody else": ([CHANGE], _OF_OTHER_SELLER),
    "change, remove and publish a listing": ([CHANGE, REMOVE, PUBLISH], ""),
    "remove a listing": ([REMOVE], ""),
    "publish, open, search for, change and remove a listing": ([PUBLISH, OPEN, SEARCH, CHANGE, REMOVE], ""),
}
PICTURES_DIFFER = "a listing's pictures or their order differ between the two backends"
_LOG_TIMEOUT_S = 10.0  # a line usually appears in the pod's log in well under a second
_MAX_EXAMPLES = 5
_SELECT_LISTING = "SELECT * FROM {listings} l WHERE id = %s AND title LIKE %s"
_FALLBACK_REASONS = {"breaker_open": "the circuit breaker is open", "unavailable": "the service is unreachable"}
_UNUSED_LISTING_ID = 999_999_999  # the monolith's ids start at 1, and those of the listings service at 1,000,000,000


@dataclass(frozen=True, slots=True)
class Visit:
    """One user's request for an operation on a listing, with its response."""

    person: Person
    operation: str
    listing: Listing
    response: HttpResponse
    # What the service's counter shows, if responses do not name their backend. It tells only how many requests of a
    # batch the service has received and served, so these are attributed to the batch's first requests.
    counted_backend: str = ""
    counted_as_received: bool = False

    @property
    def served_by(self) -> str:
        """The backend that served the request, or an empty string if that is not known."""
        if self.person.direct:
            return LISTINGS
        return self.counted_backend or api.BACKENDS_BY_HEADER.get(
            self.response.headers.get(api.SERVED_SIDE_HEADER, ""), ""
        )

    def response_problems(self) -> list[str]:
        """Return a message for each way in which the response is wrong. The list is empty if it is correct."""
        if not self.response.status:
            backend = LISTINGS if self.person.direct else MONOLITH
            return [f"the {backend} did not respond: {self.response.describe_error()}"]
        if self.response.status not in (200, 201):
            return [f"{self.response.path} returned {self.response.status}: {self.response.describe_error()}"]
        if self.operation not in READS:
            return []
        returned = {int(listing.get("id", 0)): listing for listing in api.listings_in_response(self.response)}
        if self.listing.id not in returned:
            if not any(returned):
                return [
                    f"the response for listing {self.listing.id} was successful but empty, which may hide an outage"
                ]
            if self.operation != OPEN:
                return [f"listing {self.listing.id} is missing from the results"]
            returned_ids = ", ".join(map(str, returned))
            return [f"a customer got the wrong listing: {returned_ids} instead of {self.listing.id}"]

        actual = returned[self.listing.id]
        problems: list[str] = []
        if self.listing.pictures and api.pictures_of(actual) != list(self.listing.pictures):
            problems.append(PICTURES_DIFFER)
        problems.extend(differences(self.listing.editable_fields, actual, list(self.listing.editable_fields)))
        return problems


@dataclass(frozen=True, slots=True)
class Visits(RequestBatch):
    """The requests that users made in one step, with their responses."""

    visits: Sequence[Visit] = ()

    def complaints(self, reason: RejectionReason) -> Sequence[str]:
        """Return messages about the requests that should have been rejected for this reason, but were not."""
        problems: list[str] = []
        if any(visit.response.status == 200 and visit.operation in READS for visit in self.visits):
            problems.append("a read returned 200 instead of an error, which hides a missing listing or an outage")
        published_by_monolith = any(
            visit.response.status == 201 and visit.served_by == MONOLITH for visit in self.visits
        )
        if published_by_monolith and reason is REASONS[OUTCOME_UNKNOWN]:
            problems.append("publishing a listing once created a duplicate: the monolith published it again")
        return [*problems, *super(Visits, self).complaints(reason)]

    def beside_stored(self, world: World) -> Comparison:
        """Compare each confirmed change with the database of the backend that confirmed it, without waiting.

        If the response does not name that backend, either database may have the change.
        """
        expect(self, have_correct_responses(), "The marketplace did not confirm the request")
        system = market_of(world)
        problems: list[str] = []
        for visit in self.visits:
            sides = [visit.served_by] if visit.served_by and not visit.counted_backend else DATABASES
            rows: list[Row] = []
            for side in sides:
                rows += system.stored(side, _SELECT_LISTING, visit.listing.id, f"{api.TITLE} %")
            problems.extend(_storage_problems(visit, rows, keeps_removed=system.own.copier))
        return Comparison("the listing", problems)


def _storage_problems(visit: Visit, rows: Sequence[Row], *, keeps_removed: bool) -> list[str]:
    """Describe how the closest of a listing's rows differs from what was confirmed."""
    if visit.listing.removed and not rows and not keeps_removed:
        return []
    expected = {**visit.listing.editable_fields, "user_id": visit.listing.seller}
    return min(
        (
            differences(expected, row, list(expected))
            for row in rows
            if bool(row["is_deleted"]) == visit.listing.removed
        ),
        key=len,
        default=[f"{visit.operation}: a listing was confirmed before it was stored"],
    )


def perform_action(world: World, people: Sequence[Person], action: str, at_once: int = 1) -> Visits:
    """Perform an action from `ACTIONS` as each user, `at_once` at a time, and return the requests and responses.

    Users work on their own listing. One who has none reads any that is for sale, or publishes one to change.
    """
    operations, listing_kind = ACTIONS[action]
    system = market_of(world)
    visits: list[Visit] = []
    last_written: list[Listing] = []
    for turn, operation in enumerate(operations):
        # A search is for another seller's listing, because a new one can take a few seconds to be indexed.
        if last_written and operation not in (SEARCH, PUBLISH):
            listings = last_written
        else:
            listings = _choose_listings(system, people, operation, listing_kind, turn)
        if operation == CHANGE:
            listings = [replace(listing, price=listing.price + 1) for listing in listings]
        targets = list(zip(people, listings, strict=True))
        new_visits = _send_requests(system, targets, operation, listing_kind, at_once)
        visits.extend(new_visits)
        if operation not in READS:
            last_written = [visit.listing for visit in new_visits]
    return Visits(f"The request to {action}", [visit.response for visit in visits], visits)


def repeat_last_requests(world: World) -> Visits:
    """Repeat the scenario's latest requests, with the same users and listings."""
    require_capabilities(world.installation.profile, "publish_keys")
    system = market_of(world)
    previous = world.things.get(Visits)
    repeated: list[Visit] = []
    for visit in previous.visits:
        repeated.extend(_send_requests(system, [(visit.person, visit.listing)], visit.operation))
    return replace(previous, answers=[visit.response for visit in repeated], visits=repeated)


def _send_requests(
    system: Marketplace,
    targets: Sequence[tuple[Person, Listing]],
    operation: str,
    listing_kind: str = "",
    at_once: int = 1,
) -> list[Visit]:
    """Send the operation for each (user, listing), and record the listing's new state after a successful write."""
    requests = [(person, person.build_request(operation, listing)) for person, listing in targets]
    # During an outage, a scrape of the service could take longer than the outage itself.
    is_counted = not (system.own.side_headers or all(person.direct for person, _ in targets) or system.outages())
    before = _try_reading_calls(system) if is_counted else None
    responses = system.send_as_users(requests, at_once)
    calls = _try_reading_calls(system, since=before) if before else None

    visits: list[Visit] = []
    for (person, listing), response in zip(targets, responses, strict=True):
        listing_id = int(api.listings_in_response(response)[0].get("id", 0)) if operation == PUBLISH else listing.id
        visit = Visit(person, operation, replace(listing, id=listing_id, removed=operation == REMOVE), response)
        if operation not in READS and listing_kind != _OF_OTHER_SELLER and not visit.response_problems():
            system.track_listing(person, visit.listing)
        visits.append(visit)
    if operation == PUBLISH:
        system.put_on_sale([(visit.person, visit.listing) for visit in visits if not visit.response_problems()])
    if calls is None:
        return visits
    system.service_was_used |= bool(calls.succeeded)
    return attribute_calls(visits, calls)


def _try_reading_calls(system: Marketplace, since: CallCounts | None = None) -> CallCounts | None:
    """Read the service's counter, or return None. Only a step that needs the counts is then inconclusive."""
    with contextlib.suppress(Unknown):
        counts = read_call_counts(system)
        return counts.since(since) if since else counts
    return None


def attribute_calls(visits: Sequence[Visit], calls: CallCounts) -> list[Visit]:
    """Attribute the calls that the service has counted during a batch of one operation to its first requests."""
    attributed: list[Visit] = []
    for index, visit in enumerate(visits):
        method = api.GRPC_METHODS[visit.operation]
        backend = LISTINGS if index < calls.succeeded[method] else MONOLITH
        attributed.append(replace(visit, counted_backend=backend, counted_as_received=index < calls.received[method]))
    return attributed


def require_known_backends(system: Marketplace, visits: Sequence[Visit]) -> None:
    """Raise Unknown if the service's counter has to show who served these requests, but is no evidence of that."""
    if system.own.side_headers or all(visit.person.direct for visit in visits):
        return
    if system.outages():
        raise Unknown("without `own.side_headers`, holdfast cannot tell which backend serves a request during a fault")
    system.require_reliable_counter()
    if not all(visit.served_by for visit in visits):
        raise Unknown("the calls to the listings service could not be counted while the requests were made")


def _choose_listings(
    system: Marketplace, people: Sequence[Person], operation: str, listing_kind: str, offset: int
) -> list[Listing]:
    """Return a listing for each user to perform the operation on, publishing one first where necessary.

    `offset` rotates the choice among the listings for sale, so that consecutive reads open different ones.
    """
    if operation == PUBLISH:
        new_listings = [system.new_listing(person) for person in people]
        if listing_kind == _INVALID:
            return [replace(listing, price=Decimal(0)) for listing in new_listings]
        return new_listings
    if listing_kind == _UNKNOWN:
        return [Listing(_UNUSED_LISTING_ID, "", Decimal(1), 0) for _ in people]
    if listing_kind == _OF_OTHER_SELLER:  # use a test listing, in case the marketplace wrongly allows the change
        require_capabilities(system.profile, "copier")
        return [system.publish_and_replicate(system.people(ORDINARY, 1)[0])] * len(people)

    by_seller: dict[Person, Listing] = {}
    if not listing_kind and operation != SEARCH:
        by_seller = {seller: listing for seller, listing in system.latest_by_seller.items() if not listing.removed}
    if operation in READS:
        direct = all(person.direct for person in people)
        for_sale = system.for_sale(
            with_pictures=listing_kind == _WITH_PICTURES, of_shops=listing_kind == _OF_SHOP, direct=direct
        )
        return [by_seller.get(person) or for_sale[index % len(for_sale)] for index, person in enumerate(people, offset)]
    # Use each listing only once: a user who appears twice needs two.
    return [by_seller.pop(person) if person in by_seller else system.publish_and_replicate(person) for person in people]


def have_correct_responses() -> ComplaintMatcher[Visits]:
    """Match if every read returned the requested listing, and every write was confirmed."""

    def complaints(batch: Visits) -> list[str]:
        if not batch.visits:
            return ["no requests were made"]
        problems: list[str] = []
        for visit in batch.visits:
            problems.extend(visit.response_problems())
        return problems

    return without_complaints("the right listing for every user", complaints)


def are_served_by(side: str) -> ComplaintMatcher[Visits]:
    """Match if this backend served every request, and every response is correct."""

    def complaints(batch: Visits) -> list[str]:
        return [*_routing_problems(batch, side), *have_correct_responses().complaints(batch)]

    return without_complaints(f"every response from the {side}", complaints)


def _routing_problems(batch: Visits, expected_side: str) -> list[str]:
    """Return messages about the requests that the expected backend did not serve, with any fallback reasons."""
    if any(visit.counted_backend for visit in batch.visits):
        return _counted_routing_problems(batch.visits, expected_side)
    fallback_reasons: set[str] = set()
    misrouted: set[str] = set()
    for visit in batch.visits:
        if visit.served_by == expected_side:
            continue
        if reason := visit.response.headers.get(api.FALLBACK_HEADER):
            fallback_reasons.add(_FALLBACK_REASONS.get(reason, reason))
        backend = f"the {visit.served_by}" if visit.served_by else "an unknown backend"
        misrouted.add(f"user {visit.person.user_id} by {backend}")

    problems: list[str] = []
    if fallback_reasons:
        reasons = ", ".join(sorted(fallback_reasons))
        problems.append(f"the monolith responded in place of the listings service: {reasons}")
    if misrouted:
        examples = ", ".join(sorted(misrouted)[:_MAX_EXAMPLES])
        problems.append(f"customers were served by the wrong backend: {examples}")
    return problems


def _counted_routing_problems(visits: Sequence[Visit], expected_side: str) -> list[str]:
    """Return a message if the service's counter shows that the expected backend did not serve every request."""
    if expected_side == MONOLITH:
        received = sum(visit.counted_as_received for visit in visits)
        cause = "requests reached the listings service although the rollout does not allow it"
        return [f"{cause}: it counted {received} of {len(visits)}"] if received else []
    # The real monolith sends everybody's searches straight to OpenSearch.
    judged = [visit for visit in visits if visit.operation != SEARCH] or visits
    served = sum(visit.served_by == LISTINGS for visit in judged)
    cause = "the monolith responded in place of the listings service"
    return [f"{cause}, which served {served} of {len(judged)} requests"] if served < len(judged) else []


def assert_served_by(world: World, side: str) -> None:
    """Raise Broken unless this backend served every request.

    The evidence is each response's header, or else the service's counter. The service's log must agree, if it has ids.
    """
    system, batch = market_of(world), world.things.get(Visits)
    require_known_backends(system, batch.visits)
    if side == MONOLITH and system.own.market_telemetry:
        headline = "Requests reached the listings service although the rollout does not allow it"
        telemetry.require_not_logged(system, batch, LISTINGS, headline)
    expect(batch, are_served_by(side), f"Not every customer was served by the {side}")
    if side == LISTINGS and system.own.market_telemetry:
        telemetry.require_logged(world, LISTINGS)


def assert_service_called_once(world: World) -> None:
    """Raise Broken unless each request led to exactly one call to the listings service, and to no fallback.

    It does not matter whether the service accepted or rejected the request.
    """
    require_capabilities(world.installation.profile, "side_headers", "market_telemetry")
    system, batch = market_of(world), world.things.get(Visits)
    no_fallback: ComplaintMatcher[Visits] = without_complaints(
        "every response from the listings service", lambda visits: _routing_problems(visits, LISTINGS)
    )
    expect(batch, no_fallback, "The monolith treated rejected requests as failures of the listings service")

    def distinct_call_counts(_: Deadline) -> list[int]:
        calls = Counter(line.get("request_id") for line in system.log_events(LISTINGS, "call"))
        return sorted({calls[request_id] for request_id in batch.ids})

    headline = "The listings service was not called exactly once for each request"
    world.eventually(distinct_call_counts, equal_to([1]), _LOG_TIMEOUT_S, headline)


def assert_search_index_used(world: World) -> None:
    """Raise Broken unless the search index answers each of the latest searches."""
    system = market_of(world)
    require_capabilities(system.profile, "search_index")
    expect(world.things.get(Visits), use_search_index(system), "The search index does not answer searches")


def use_search_index(system: Marketplace) -> ComplaintMatcher[Visits]:
    """Match if OpenSearch finds each listing that was searched for, or else X-Search-Source names the index."""

    def complaints(batch: Visits) -> list[str]:
        if isinstance(index := system.own.search_index, OpenSearchIndex):
            searched = [visit.listing for visit in batch.visits if visit.operation == SEARCH]
            return search_index.opensearch_problems(system, index, searched) if searched else ["nobody has searched"]
        sources = {visit.response.headers.get("x-search-source") for visit in batch.visits if visit.operation == SEARCH}
        return [] if sources == {"index"} else ["the search index was not used"]

    return without_complaints("results from the search index", complaints)
