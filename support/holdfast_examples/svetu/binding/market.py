"""The marketplace during one scenario: its two backends, its test users, and the listings that they have published."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from decimal import Decimal
from functools import cached_property, partial
from typing import Any

from hamcrest import equal_to

from holdfast import (
    Broken,
    Deadline,
    HttpClient,
    HttpRequest,
    HttpResponse,
    Installation,
    Pod,
    ScenarioFaults,
    SqlError,
    Unknown,
    World,
    eventually,
    expect,
)
from holdfast.plugin.checks import RejectionReason
from holdfast.plugin.traffic import MAX_PROBE_RUN_S, Leftover
from holdfast_examples.common.binding import jwt, stores, telemetry
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.overrides import changes_settings, override_environment
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.rows import Row
from holdfast_examples.common.binding.waiting import wait_until
from holdfast_examples.svetu.binding import api
from holdfast_examples.svetu.binding.api import (
    CHANGE,
    COPIER,
    DESCRIPTION,
    LIST,
    LISTINGS,
    MONOLITH,
    OPEN,
    PUBLISH,
    REMOVE,
    TITLE,
    Listing,
)
from holdfast_examples.svetu.binding.call_counts import COUNTERS, read_call_counts
from holdfast_examples.svetu.binding.grpc import GrpcService
from holdfast_examples.svetu.binding.reasons import REASONS
from holdfast_examples.svetu.binding.settings import MarketplaceSettings
from holdfast_examples.svetu.binding.tables import C2C_TABLES, MONOLITH_TABLES, SERVICE_TABLES, ListingTables

DATABASES = {MONOLITH: "monolith database", LISTINGS: "listings database"}
# Kinds of users. A "similar" user's id resembles that of an invited (canary) customer. A "direct" user calls the
# listings service without the monolith.
ORDINARY, INVITED, STAFF, SIMILAR, DIRECT = "ordinary", "invited", "staff", "similar", "direct"
VISITOR, MIXED = "visitor", "mixed"
FEATURE_FLAG = "USE_MARKETPLACE_MICROSERVICE"
BREAKER_STATE_METRIC = "marketplace_circuit_breaker_state"  # a metric of each monolith pod; 0 means closed
_FIRST_STAFF_ID = 900_000  # higher than any customer's id
_CLEANUP_CONCURRENCY = 8
_REPLICATION_TIMEOUT_S = 5.0  # the promised time for a change to reach the other backend
_QUIET_S = 1.0  # for which nobody else may call the listings service, if its counter is to be evidence
_LOG_WINDOW_S = 120  # long enough to cover a scenario's requests
_TOKEN_LIFETIME = timedelta(hours=2)  # longer than any scenario
# Leaves out test listings, because the scenarios that run in parallel will change and remove theirs.
_SELECT_FOR_SALE = """
SELECT id, title, price, user_id, coalesce(description, '') AS description, storefront_id,
  (SELECT array_agg(url ORDER BY display_order) FROM {pictures} p WHERE listing_id = l.id) AS pictures,
  (SELECT array_agg(is_main ORDER BY display_order) FROM {pictures} p WHERE listing_id = l.id) AS main
FROM {listings} l
WHERE (storefront_id IS NOT NULL) = %s AND status = 'active' AND NOT is_deleted AND title NOT LIKE %s
  AND (NOT %s OR EXISTS (SELECT FROM {pictures} p WHERE listing_id = l.id)) ORDER BY id LIMIT 100
"""
_SELECT_OTHERS = """
SELECT id FROM {listings} l
WHERE id = ANY(%s) AND NOT is_deleted AND title NOT LIKE %s AND NOT starts_with(coalesce(description, ''), %s)
"""
# Selects listings that have holdfast's title and description, and are too old to belong to a running scenario.
# The background traffic writes a description that starts with "lg:".
_SELECT_ABANDONED = """
SELECT id, user_id FROM marketplace_listings WHERE NOT is_deleted AND title LIKE %s
  AND (description = %s OR starts_with(description, 'lg:')) AND created_at < now() - make_interval(secs => %s)
"""
LEFTOVER_LISTINGS = Leftover(
    "the marketplace",
    "listings",
    TITLE,
    "Delete them. If `own.copier` is true, a later run deletes those that are over 15 minutes old.",
)


@dataclass(frozen=True, slots=True)
class Person:
    """A test user of the marketplace. User id 0 is a visitor who is not signed in."""

    user_id: int
    staff: bool = False
    direct: bool = False  # calls the listings service without the monolith

    def build_request(self, operation: str, listing: Listing) -> HttpRequest:
        """Build this user's request for an operation on a listing: gRPC for a direct caller, and otherwise HTTP."""
        builders = api.GRPC_REQUEST_BUILDERS if self.direct else api.HTTP_REQUEST_BUILDERS
        return builders[operation](listing)


class Marketplace(Installation):
    """The marketplace under test, with its clients and the test data of one scenario."""

    reasons = {**Installation.reasons, **REASONS}  # noqa: RUF012 (as in its base)
    version_setting = "SERVICE_VERSION"

    def __init__(self, world: World) -> None:
        super().__init__(world)
        listings = self.profile.workloads.get(LISTINGS)
        self.grpc_port = listings.grpc if listings else 0
        if listings and not self.own.grpc_health:  # the shared checks call grpc.health.v1 if `grpc` is set
            http_only = listings.model_copy(update={"grpc": 0, "health_port": listings.health_port or listings.port})
            self.profile = self.profile.model_copy(
                update={"workloads": {**self.profile.workloads, LISTINGS: http_only}}
            )
        self.latest_by_seller: dict[Person, Listing] = {}  # each seller's latest listing, in its expected state
        self.listings_by_id: dict[int, Listing] = {}  # all of the scenario's listings, by id
        self.settings: dict[str, str] = {}  # the monolith's settings that this scenario has overridden
        # If set, the index of the monolith pod that gets all requests. Each pod has its own circuit breaker.
        self.pinned_pod_index: int | None = None
        self.service_was_used = False  # whether the service's counter has shown calls from the monolith
        self._world = world
        self._settings_changes: list[object] = []  # the injections that `change_environment` has made
        self._tokens: dict[Person, str] = {}
        self._sellers: dict[int, Person] = {}

    def people(self, kind: str, number: int) -> list[Person]:
        """Return `number` test users of a kind, always the same ones. Users repeat if the kind has too few."""
        if kind == MIXED:
            groups = [self.people(group, number) for group in (INVITED, STAFF, ORDINARY)]
            return [groups[index % len(groups)][index // len(groups)] for index in range(number)]
        invited_ids = self.own.invited
        ordinary_ids = [user_id for user_id in range(1, 1001 + len(invited_ids)) if user_id not in invited_ids]
        users_by_kind = {
            INVITED: [Person(user_id) for user_id in invited_ids],
            STAFF: [Person(_FIRST_STAFF_ID + index, staff=True) for index in range(number)],
            SIMILAR: [Person(int(f"1{user_id}")) for user_id in invited_ids],
            VISITOR: [Person(0)],
            DIRECT: [Person(user_id, direct=True) for user_id in ordinary_ids],
        }
        users = users_by_kind.get(kind) or [Person(user_id) for user_id in ordinary_ids]
        return [users[index % len(users)] for index in range(number)]

    def new_listing(self, seller: Person) -> Listing:
        """Return an unpublished listing of this seller, with a unique title."""
        return api.new_listing(seller.user_id, self.own.categories[0])

    def track_listing(self, seller: Person, listing: Listing) -> None:
        """Record the expected state of a seller's latest listing, and have it deleted after the scenario."""
        if not self.listings_by_id:
            self.left_data.register_removal("remove the test listings", self._remove_test_listings, LEFTOVER_LISTINGS)
        self.latest_by_seller[seller] = self.listings_by_id[listing.id] = listing
        self._sellers[listing.id] = seller

    def _remove_test_listings(self) -> None:
        """Delete this scenario's listings, and any that killed runs have left behind."""
        self.remove(
            [(self._sellers[listing.id], listing) for listing in self.listings_by_id.values() if not listing.removed]
        )
        abandoned = (
            self.stored(MONOLITH, _SELECT_ABANDONED, f"{TITLE} %", DESCRIPTION, MAX_PROBE_RUN_S)
            if self.own.copier
            else []
        )
        self.remove([(Person(row["user_id"]), Listing(row["id"], "", Decimal(0), row["user_id"])) for row in abandoned])
        if self.own.copier:
            self.left_data.forget_removed(LEFTOVER_LISTINGS.what, MAX_PROBE_RUN_S)

    def publish(self, seller: Person, listing: Listing) -> Listing:
        """Publish a listing, and return it with its new id. Raises Broken if the request fails."""
        (response,) = self.send_as_users([(seller, seller.build_request(PUBLISH, listing))])
        expect(response, has_http_status(200, 201), "A listing could not be published while preparing the test")
        published = replace(listing, id=int(api.listings_in_response(response)[0]["id"]))
        self.track_listing(seller, published)
        self.put_on_sale([(seller, published)])
        return published

    def put_on_sale(self, published: Sequence[tuple[Person, Listing]]) -> None:
        """Activate new listings, if they are drafts. Raises Broken if that fails.

        Raises Unknown if one has the id of a real listing, which a later step could then overwrite.
        """
        if ambiguous := self._ambiguous_ids(published):
            raise Unknown(
                f"the test listing {min(ambiguous)} has the same id as a real listing in the other database, "
                "so holdfast will not change or remove it; give the two databases separate ranges of ids"
            )
        if self.own.drafts:
            requests: list[tuple[Person, HttpRequest]] = []
            for seller, listing in published:
                change = seller.build_request(CHANGE, listing)
                requests.append((seller, replace(change, body={**change.body, "status": "active"})))
            for response in self.send_as_users(requests, _CLEANUP_CONCURRENCY):
                expect(response, has_http_status(200), "A new listing could not be put on sale")

    def _ambiguous_ids(self, listings: Sequence[tuple[Person, Listing]]) -> set[int]:
        """Return the ids under which a request through the monolith could reach a real listing.

        Without a copier, each database may count its ids by itself. Another seller's listing is at risk too: the
        monolith checks the owner in one database, and can then fall back to the other.
        """
        ids = [listing.id for seller, listing in listings if not seller.direct]
        if self.own.copier or not ids:
            return set()
        ambiguous: set[int] = set()
        for side in DATABASES:
            rows = self.stored(side, _SELECT_OTHERS, ids, f"{TITLE} %", api.INVALID_DESCRIPTION)
            ambiguous.update(int(row["id"]) for row in rows)
        return ambiguous

    def publish_and_replicate(self, seller: Person) -> Listing:
        """Publish a new listing, and return it once it is in both databases and in the search index.

        Raises Broken if it does not arrive in time. Without a copier, it is only in the backend that serves the seller.
        """
        listing = self.publish(seller, self.new_listing(seller))
        locations: list[tuple[str, str, str]] = []
        if self.own.copier:
            locations.extend((side, self.tables(side).name, "id") for side in DATABASES)
        if self.own.search_index is True and (self.own.copier or seller.direct):
            locations.append((LISTINGS, "search_documents", "listing_id"))
        for side, table, column in locations:
            source = MONOLITH if side == LISTINGS else LISTINGS
            headline = f"Listings published in the {source} did not reach the {side}, or cannot be found there"
            query = f"SELECT 1 FROM {table} WHERE {column} = {listing.id}"  # noqa: S608
            self._world.eventually(
                partial(self._count_rows, side, query), equal_to(1), _REPLICATION_TIMEOUT_S, headline
            )
        return listing

    def _count_rows(self, side: str, query: str, _: Deadline) -> int:
        """Return the number of rows that a query finds in one backend's database."""
        return len(self.stored(side, query))

    def remove(self, listings: Iterable[tuple[Person, Listing]]) -> None:
        """Delete each listing as its seller. Raises Broken if a request fails with anything but 404.

        A 404 is retried for a while, because the listing may still be replicating. If it never arrives, it is skipped.
        """
        remaining = list(listings)
        ambiguous = self._ambiguous_ids(remaining)
        remaining = [(seller, listing) for seller, listing in remaining if listing.id not in ambiguous]
        failures: list[HttpResponse] = []

        def delete_remaining(_: Deadline) -> int:
            """Try to delete the remaining listings, and return how many to retry."""
            for direct in (False, True):
                batch = [(seller, listing) for seller, listing in remaining if seller.direct is direct]
                requests = [(seller, seller.build_request(REMOVE, listing)) for seller, listing in batch]
                for pair, response in zip(batch, self.send_as_users(requests, _CLEANUP_CONCURRENCY), strict=True):
                    if response.status == 200:
                        remaining.remove(pair)
                    elif response.status != 404:
                        failures.append(response)
            return 0 if failures else len(remaining)

        with contextlib.suppress(Broken):
            eventually(delete_remaining, equal_to(0), _REPLICATION_TIMEOUT_S, "Every listing must be removed")
        for failure in failures:
            expect(failure, has_http_status(200), "A test listing could not be removed")
        if ambiguous:
            raise Unknown(f"test listings were left, as real ones have their ids: {api.summarise_ids(ambiguous)}")

    @cached_property
    def own(self) -> MarketplaceSettings:
        """The marketplace-specific settings, from the profile's `own` section."""
        return MarketplaceSettings.model_validate(self.profile.own)

    @property
    def ready_page(self) -> str:  # type: ignore[override]
        """The path of the application's readiness endpoint."""
        return self.profile.entry(self.application).health or "/readyz"

    def reason(self, text: str) -> RejectionReason:
        """Return the expected error response for a rejection reason that a feature names.

        If `own.error_codes` is false, the monolith's error code is not checked. gRPC codes always are, as they are
        standard.
        """
        rejection = super().reason(text)
        return rejection if self.own.error_codes else replace(rejection, json_fields={})

    @cached_property
    def rollout(self) -> Mapping[str, str]:
        """The rollout settings that the operator has configured."""
        return self.platform.settings(self.namespace, self.own.rollout)

    def override_settings(self, world: World, settings: Mapping[str, str], description: str) -> None:
        """Override settings of the monolith until the scenario ends. `description` names the change in messages.

        If this turns the rollout's feature flag on or off, the copier gets the new value too.
        """
        was_enabled = {**self.rollout, **self.settings}.get(FEATURE_FLAG) == "true"
        self.settings |= settings
        self.change_environment(world, MONOLITH, self.settings, description)
        if self.own.copier and FEATURE_FLAG in settings and was_enabled != (settings[FEATURE_FLAG] == "true"):
            self.change_environment(world, COPIER, {FEATURE_FLAG: settings[FEATURE_FLAG]}, description)

    def change_environment(self, world: World, workload: str, settings: Mapping[str, str], description: str) -> None:
        """Restart one workload with these variables until the scenario ends, and wait until it serves requests."""
        outages = self.outages()
        is_pinned = workload == MONOLITH and self.pinned_pod_index is not None
        override_environment(world, workload, settings, description, ignore_old_pods=is_pinned)
        self._settings_changes = [change for change in ScenarioFaults(world).active() if change not in outages]

    def outages(self) -> list[Any]:
        """Return the injections of the scenario's active faults, other than changes of settings."""
        faults = ScenarioFaults(self._world)
        return (
            [fault for fault in faults.active() if fault not in self._settings_changes] if faults.is_ongoing() else []
        )

    @property
    def monolith_client(self) -> HttpClient:
        """The HTTP client for the monolith: its website, or a single pod if `pinned_pod_index` is set."""
        return (
            self.website
            if self.pinned_pod_index is None
            else self.pod_client(self.monolith_pods[self.pinned_pod_index], MONOLITH)
        )

    @property
    def monolith_pods(self) -> Sequence[Pod]:
        """The monolith's ready pods, sorted by name. Raises Unknown if there are none."""
        if pods := sorted(self.parts.ready_pods(MONOLITH), key=lambda pod: pod.name):
            return pods
        raise Unknown("no pod of the monolith is ready")

    def backend_client(self, side: str) -> GrpcService | HttpClient:
        """Return a client for a backend, normally through its Service.

        While the backend's database is down, its pods are not ready, so the client connects directly to a pod.
        """
        database_down = not self.parts.ready_pods(DATABASES[side])
        direct_pod = next((pod for pod in self.parts.pods(side) if database_down and not pod.leaving), None)
        if side == MONOLITH:
            return self.pod_client(direct_pod, side) if direct_pod else self.monolith_client
        service = next(iter(self.profile.entry(side).services))
        host = direct_pod.ip if direct_pod else self.platform.host_of(self.namespace, service)
        base_url = f"http://{host}:{self.grpc_port}"
        return GrpcService(self.observer, base_url, api.DESCRIPTOR_SET, api.SERVICE, self.run, self.own.grpc_package)

    def token_for(self, person: Person, **claim_overrides: object) -> str:
        """Return a signed JWT for the person, with any claims overridden. For a visitor, return an empty string."""
        if not person.user_id:
            return ""
        if claim_overrides or person not in self._tokens:
            claims = {
                "iss": "svetu",
                "sub": str(person.user_id),
                "user_id": person.user_id,
                "email": f"customer-{person.user_id}@example.org",
                "roles": ["admin"] if person.staff else [],
                "exp": int((self.platform.now() + _TOKEN_LIFETIME).timestamp()),
            }
            token = jwt.sign_claims({**claims, **claim_overrides}, self._signing_key)
            return token if claim_overrides else self._tokens.setdefault(person, token)
        return self._tokens[person]

    @cached_property
    def _signing_key(self) -> str:
        """The private key that signs the test users' tokens."""
        return self.secret(self.own.signing_key)

    def send_as_users(
        self, requests: Sequence[tuple[Person, HttpRequest]], at_once: int = 0, token: str | None = None
    ) -> Sequence[HttpResponse]:
        """Send each request as its user, `at_once` at a time (0 means all together), and return the responses.

        Each request carries its user's token, unless `token` is given. If the first user is a direct caller, all
        requests go to the listings service, and otherwise to the monolith.
        """
        if not requests:
            return ()
        first_person, _ = requests[0]
        client = self.backend_client(LISTINGS if first_person.direct else MONOLITH)
        authorized: list[HttpRequest] = []
        for person, request in requests:
            bearer_token = self.token_for(person) if token is None else token
            authorization = f"Bearer {bearer_token}" if bearer_token else ""  # an empty header is not sent at all
            authorized.append(replace(request, headers={**request.headers, "Authorization": authorization}))
        return client.send_all(authorized, at_once)

    def tables(self, side: str) -> ListingTables:
        """Return the tables with a backend's listings. For the monolith, the profile's list of tables decides."""
        if side == LISTINGS:
            return SERVICE_TABLES
        return C2C_TABLES if C2C_TABLES.name in stores.postgres(self, DATABASES[side]).entry.tables else MONOLITH_TABLES

    def stored(self, side: str, statement: str, *params: object) -> list[Row]:
        """Run an SQL statement in the database of one backend (`MONOLITH` or `LISTINGS`), and return the rows.

        In the statement, {listings} and {pictures} stand for that backend's tables.
        """
        database = stores.postgres(self, DATABASES[side])
        return database.sql.ask(database.primary_address, self.tables(side).fill_in(statement), list(params))

    def log_events(self, workload: str, event: str) -> list[Mapping[str, Any]]:
        """Return the recent JSON log lines of a workload's ready pods whose `event` field has this value."""
        require_capabilities(self.profile, "market_telemetry")
        container, pods = self.profile.entry(workload).container, self.parts.ready_pods(workload)
        logs = [self.platform.logs(self.namespace, pod.name, container, since_s=_LOG_WINDOW_S) for pod in pods]
        lines = telemetry.json_lines("\n".join(logs), containing=f'"{event}"')
        return [line for line in lines if line.get("event") == event]

    def monolith_metrics(self, pod: Pod) -> Mapping[str, float]:
        """Return the Prometheus metrics of a monolith pod, by name."""
        return telemetry.metric_totals(self, MONOLITH, pod)

    def for_sale(self, *, with_pictures: bool = False, of_shops: bool = False, direct: bool = False) -> list[Listing]:
        """Return up to 100 active listings that are not test data. Raises Unknown if there are none.

        They are those of private sellers, unless `of_shops` is set. Set `direct` if they will be requested from the
        listings service: without a copier, they must then come from its database.
        """
        side = LISTINGS if direct and not self.own.copier else MONOLITH
        rows = self.stored(side, _SELECT_FOR_SALE, of_shops, f"{TITLE} %", with_pictures)
        if not rows:
            raise Unknown(
                "the marketplace has no active listing of the kind that this step needs; add one outside the tests"
            )
        return [
            Listing(
                row["id"],
                row["title"],
                Decimal(row["price"]),
                row["user_id"],
                row["description"],
                pictures=list(zip(row["pictures"] or (), row["main"] or (), strict=True)),
                belongs_to_shop=of_shops,
            )
            for row in rows
        ]

    def require_reliable_counter(self) -> None:
        """Raise Unknown unless the listings service counts a call of holdfast's, and no other call for a moment."""
        (caller,) = self.people(DIRECT, 1)
        before = read_call_counts(self)
        self.send_as_users([(caller, caller.build_request(LIST, self.new_listing(caller)))])
        wait_until(self._world, time.monotonic() + _QUIET_S, "The wait for other callers did not end")
        calls = read_call_counts(self).since(before).received.total()
        if not calls:
            raise Unknown(
                f"holdfast cannot tell which backend served a request, because the metric {COUNTERS[0]} "
                "of the listings service did not count a call to it"
            )
        if calls > 1:
            raise Unknown(
                "holdfast cannot tell which backend served a request while others call the listings service. "
                "Stop their traffic. If they are scenarios of this run, tag this one @serial"
            )

    def pods_that_bypass_service(self) -> list[str]:
        """Open a listing at each monolith pod as an invited customer, and name those that do not call the service."""
        (person,) = self.people(INVITED, 1)
        request = person.build_request(OPEN, self.for_sale(direct=True)[0])
        request = replace(request, headers={"Authorization": f"Bearer {self.token_for(person)}"})
        bypassing: list[str] = []
        for pod in self.parts.ready_pods(MONOLITH):
            before = read_call_counts(self)
            self.pod_client(pod, MONOLITH).ask(request)
            if not read_call_counts(self).since(before).succeeded:
                bypassing.append(pod.name)
        return bypassing

    def client_errors(self) -> list[str]:
        """Return a message for each monolith pod that is not calling the listings service.

        A pod whose circuit breaker is not closed also gets a request, because only requests can close the breaker.
        """
        if not self.own.market_telemetry:
            if self.settings or not self.service_was_used:  # restoring the settings restarts the monolith anyway
                return []
            try:
                return [f"{pod} does not call the listings service" for pod in self.pods_that_bypass_service()]
            except (SqlError, Unknown) as error:
                return [str(error)]
        problems: list[str] = []
        for pod in self.parts.ready_pods(MONOLITH):
            metrics = self.monolith_metrics(pod)
            if not metrics.get("marketplace_microservice_connected"):
                suffix = " again although it is ready" if self.parts.ready_pods(LISTINGS) else ""
                problems.append(f"the monolith did not connect to the listings service{suffix} ({pod.name})")
            elif metrics.get(BREAKER_STATE_METRIC):
                problems.append(f"the circuit breaker of {pod.name} is not closed")
                headers = {"Authorization": f"Bearer {self.token_for(self.people(INVITED, 1)[0])}"}
                self.pod_client(pod, MONOLITH).ask(replace(api.search_request(query=TITLE), headers=headers))
        return problems

    def find_corruption(self) -> Sequence[str]:
        """Return a message for each schema problem in the two databases. An unreachable database is skipped."""
        problems: list[str] = []
        for name in DATABASES.values():
            with contextlib.suppress(SqlError):
                problems += stores.schema_problems(stores.postgres(self, name))
        return problems

    @changes_settings(MONOLITH)
    def route_through_proxy(self, world: World, service: str) -> None:
        """Route the monolith's calls to `service` through the fault proxy until the scenario ends.

        Normally the monolith connects directly, because it uses the state of that connection to tell if the service is
        up.

        With the proxy, all requests go to one pod, because each pod has its own circuit breaker. If traffic still runs
        when the clean-up replaces that pod, the report shows an outage. So a scenario with traffic needs a step that
        stops the traffic, such as "no requests fail".
        """
        proxy = self.profile.fault_proxy
        if proxy is None:
            raise Unknown("this step needs a fault proxy; set `fault_proxy` in the profile")
        self.pinned_pod_index = 0
        self.override_settings(
            world, {"LISTINGS_GRPC_URL": f"{proxy.service}:{proxy.routes[service]}"}, "calls through the proxy"
        )


def market_of(world: World) -> Marketplace:
    """Return the scenario's Marketplace. Raises Unknown if the profile describes another system."""
    if not isinstance(world.installation, Marketplace):
        raise Unknown(f"this step needs the svetu marketplace, but the profile is {world.installation.profile.title}")
    return world.installation
