"""The jewelry shop installation as one scenario uses it, with clients that are created on first use."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import cached_property, partial
from typing import Any, TypeVar

from holdfast import HttpResponse, Installation, Pod, Skipped, Unknown, World, expect
from holdfast.plugin.postgres import ClientTimeouts
from holdfast.plugin.system import Account
from holdfast.plugin.traffic import Leftover
from holdfast_examples.common.binding.stores import OnPostgresAndRedis
from holdfast_examples.common.binding.telemetry import ReportsVersions
from holdfast_examples.jewelry_shop.binding import leftovers, other_shops
from holdfast_examples.jewelry_shop.binding.api import OpenShop, Person, Session
from holdfast_examples.jewelry_shop.binding.corruption import find_corruption
from holdfast_examples.jewelry_shop.binding.rate_limits import (
    TOO_MANY_REQUESTS,
    RateLimitRetrier,
    RetryingIngressClient,
    RetryingPodClient,
)
from holdfast_examples.jewelry_shop.binding.reasons import REASONS
from holdfast_examples.jewelry_shop.binding.sales.books import Books, adds_up, read_books, read_books_for_items
from holdfast_examples.jewelry_shop.binding.settings import JewelryShopSettings
from holdfast_examples.jewelry_shop.binding.shops import ShopManager, SlugGenerator, generate_users, new_shop_body
from holdfast_examples.jewelry_shop.binding.store import TenantShop, with_random_suffix
from holdfast_examples.jewelry_shop.binding.stored_rows import ShopDatabase

ResultT = TypeVar("ResultT")

_MIN_KEY_LENGTH = 50  # in characters, as the application's own check requires
_LATEST_PERIOD_SQL = "SELECT coalesce(max(period_start)::text, '') AS latest FROM gold_prices"
_INGRESS_REQUESTS = 6  # these reach both of two proxy pods in about 29 of 30 cases
_TIMEOUT_S = 12.0  # the same as for a session's requests
_REQUESTS_PER_POD = 4  # a pod has several processes, each with its own database connections


class Shop(OnPostgresAndRedis, ReportsVersions):
    """The multi-tenant application under test, for one scenario.

    The shops that it creates are cleaned up afterwards.
    """

    reasons = {**Installation.reasons, **REASONS}  # noqa: RUF012 (as in its base)
    recovery_promise_id = "JS-1152"
    has_passive_health_check = True

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self._once, self._naming = world.suite.once, SlugGenerator(world.suite.run, world.scenario)
        self.stores: list[TenantShop] = []
        self.retrier = RateLimitRetrier()
        self.search_term = with_random_suffix(
            "RING"
        )  # a search term that matches only the items of this scenario's shops

    @cached_property
    def own(self) -> JewelryShopSettings:
        """The profile's `own` section, with the settings that are specific to the jewelry shop."""
        return JewelryShopSettings.model_validate(self.profile.own)

    @property
    def reader_account(self) -> Account | None:
        """The database account that can read all shops' tables, or None to use the database's default account."""
        return self.own.reader

    @property
    def missing_secret_effects(self) -> Mapping[str, str]:
        """What customers notice if a credential is missing, by "<secret>/<key>"."""
        return {self.own.signing_key: "sign-ins are valid on one instance only"}

    @property
    def secret_lengths(self) -> Mapping[str, int]:
        """Minimum lengths by "<secret>/<key>". Anyone who guesses the token signing key can sign in as any user."""
        return {self.own.signing_key: _MIN_KEY_LENGTH}

    @property
    def responses_name_pod(self) -> bool:
        """Whether each response has a header that names the pod that served it."""
        return self.own.served_by_header

    @cached_property
    def ingress_client(self) -> RetryingIngressClient:
        """The HTTP client for the ingress. It waits out rate limits if the profile says that there are any."""
        client = RetryingIngressClient(self)
        client.retrier = None if self.own.unlimited_requests else self.retrier
        return client

    def pod_client(self, pod: Pod, part: str = "") -> RetryingPodClient:
        """Return an HTTP client for one pod of the workload `part`, by default the application.

        The client waits out rate limits if the profile says that there are any.
        """
        port = self.profile.entry(part or self.application).port
        client = RetryingPodClient(self.observer, pod, port, self.profile.site.host, self.run)
        client.forwarded_headers = self.forwarded_headers
        client.retrier = None if self.own.unlimited_requests else self.retrier
        return client

    @property
    def forwarded_headers(self) -> Mapping[str, str]:
        """The headers that a direct request to a pod needs in order not to be redirected to HTTPS."""
        return {"X-Forwarded-Proto": "https"} if self.profile.site.scheme == "https" else {}

    @cached_property
    def _ingress_without_retries(self) -> RetryingIngressClient:
        """An HTTP client for the ingress that does not wait out rate limits."""
        return RetryingIngressClient(self)

    def clients(self) -> ClientTimeouts:
        """Read the application's database timeouts and start delay from its ConfigMap."""
        settings = self.cluster.get("configmaps", self.own.settings, self.namespace).get("data", {})
        keys = {"deadline": "DB_DEADLINE_S", "pool_wait": "DB_POOL_WAIT_S", "start_delay": "SHOP_START_DELAY_S"}
        return ClientTimeouts(**{name: float(settings[key]) for name, key in keys.items() if key in settings})

    def deployed_version(self) -> str | None:
        """Read the version from the ConfigMap that the profile names."""
        return self.configured(self.own.version) if self.own.version else None

    def client_errors(self) -> list[str]:
        """Send requests that need the database to the ingress and to each pod, and return a message for each failure.

        A pod can report that it is ready and still fail its customers. The requests are sent as the owner of the
        scenario's latest shop, or else as the platform administrator. Without either, they go to the readiness
        endpoint. If the shop has a rate limit, a 429 is neither retried nor counted as a failure.
        """
        try:
            open_stores = [store for store in self.stores if store.shop in self.shops.opened]
            headers: Mapping[str, str] = {}
            path = self.ready_page
            if open_stores:
                path, headers = "/api/branches/", open_stores[-1].owner.authorization
            elif self.own.platform_api:
                path, headers = "/api/platform/shops/?prefix=e2e-none", self.shops.administrator().authorization
        except (AssertionError, Skipped) as error:
            return [str(error).replace("\n", " ")]
        accepted_statuses = (200,) if self.own.unlimited_requests else (200, TOO_MANY_REQUESTS)
        request_count = _INGRESS_REQUESTS if self.own.unlimited_requests else 1  # leave the rate limit to the probes
        responses = [
            ("the ingress", self._ingress_without_retries.send("GET", path, None, headers))
            for _ in range(request_count)
        ]
        for pod in self.parts.ready_pods("application") * _REQUESTS_PER_POD:
            client = self.pod_client(pod)
            client.retrier = None
            responses.append((pod.name, client.send("GET", path, None, headers, _TIMEOUT_S)))
        return [
            f"{target} does not serve requests: {response.describe_error()}"
            for target, response in responses
            if response.status not in accepted_statuses
        ]

    def try_write(self) -> str:
        """Try a write through the API. Return the error, or an empty string if it succeeds.

        The write creates a shop, or a category if there is no platform API.
        """
        if not self.own.platform_api:
            store = self.stores[-1] if self.stores else self.open_store("Diagnosis")
            response = store.owner.add_category(with_random_suffix("Diagnosis"), store.shop.tenant_id)
            return "" if response.status == 201 else response.describe_error()
        response, _ = self.shops.request("Diagnosis")
        return "" if response.status == 201 else response.describe_error()

    def find_corruption(self) -> Sequence[str]:
        """Return the corruption that amcheck finds in the shop's tables and indexes, if the profile enables it."""
        return find_corruption(self) if self.own.amcheck else ()

    def latest_work(self) -> str:
        """Return the timestamp of the latest scheduled gold price update, or an empty string if there is none."""
        return str(self.stored_data.query(_LATEST_PERIOD_SQL)[0]["latest"]) if self.own.gold_price else ""

    def why_idle(self, name: str, pod: Pod, since: str) -> str:
        """Return why a new pod of the workload `name` does no work yet, or an empty string if it does.

        A worker must be listed by the health page. The scheduler must have triggered a gold price update after `since`.
        """
        if name == "background worker":
            checks = self.ingress_client.send("GET", "/health/detailed/").json_field("checks") or {}
            return (
                ""
                if pod.name in listed_worker_pods(checks.get("celery", {}))
                else "is not among the workers that the health page lists"
            )
        if name == "scheduler" and self.own.gold_price:
            return "" if self.latest_work() > since else "has not scheduled a job yet"
        return super().why_idle(name, pod, since)

    def administrator(self) -> Person:
        """Return the platform administrator's credentials. Raise Skipped if the profile names none."""
        if self.own.platform_admin is None:
            raise Skipped(self.profile.unmet_need("own.platform_admin"))
        return self._load_credentials(self.own.platform_admin, "PLATFORM_ADMIN")

    def _load_credentials(self, account: Account, role: str) -> Person:
        """Return the user for an account in the profile, with the password from its Secret."""
        return Person(account.user, self.secret(account.secret), role)

    @cached_property
    def shops(self) -> ShopManager:
        """The manager that creates and removes this scenario's shops."""
        shops = ShopManager(self.ingress_client, self.administrator, self._naming, self._register_removal)
        shops.before_removal = self._assert_books_add_up
        shops.on_administrator_sign_in = self._remove_left_overs
        return shops

    @cached_property
    def stored_data(self) -> ShopDatabase:
        """A reader for the shops' rows on the database primary."""
        return ShopDatabase(self.sql, self.database.primary_address, {*self.own.absent_tables, *self.own.audit_tables})

    def open_store(self, company_name: str) -> TenantShop:
        """Create a shop or claim an existing one, and sign its users in. Raise Broken if a request is rejected."""
        if self.own.platform_api:
            shop = self.shops.open(company_name)
            owner = self.shops.session(shop.owner)
        elif self.own.shops:
            shop, owner = self._claim_existing_shop(company_name)
        else:
            shop, owner = self._create_by_command(company_name)
        till = owner if shop.employee == shop.owner else self.shops.session(shop.employee)
        self.stores.append(TenantShop(shop, owner, till))
        return self.stores[-1]

    def require_new_shops(self) -> None:
        """Raise Skipped if the profile only allows the use of existing shops."""
        if self.own.shops:
            raise Skipped("needs a new shop, and the profile names existing ones only (profile key own.open_shop)")

    def request_shop(self, company_name: str) -> tuple[HttpResponse, OpenShop | None]:
        """Try to create a shop by API or by command. Return the response, and the shop or None if it was rejected."""
        self.require_new_shops()
        if self.own.platform_api:
            return self.shops.request(company_name)
        shop, _ = self._create_by_command(company_name)
        return shop.creation_response, shop

    def clock_without_waits(self) -> float:
        """Return the monotonic time in seconds, minus all time spent waiting for rate limits."""
        return time.monotonic() - self.retrier.waited

    def _create_by_command(self, company_name: str) -> tuple[OpenShop, Session]:
        """Create a shop with the profile's `own.open_shop` command, and return it with its owner's session.

        The response that created its till stands in for the shop's creation, and is timed from the start of the
        command.
        """
        slug, started = self._naming.slug(), self.clock_without_waits()
        people = generate_users(slug)
        other_shops.run_open_shop_command(self, self.own.open_shop, new_shop_body(company_name, slug, *people))
        shop, owner = other_shops.prepare_shop(self.ingress_client, *people, slug, company_name)
        creation = replace(shop.creation_response, seconds=self.clock_without_waits() - started)
        return self._track_shop(replace(shop, creation_response=creation)), owner

    def _claim_existing_shop(self, company_name: str) -> tuple[OpenShop, Session]:
        """Return the profile's next unused shop with its owner's session. Raise Skipped if there is none left."""
        if len(self.stores) >= len(self.own.shops):
            raise Skipped(f"needs {len(self.stores) + 1} shops, and the profile names fewer (profile key own.shops)")
        if not self.stores:
            self.clean_up("let other scenarios use the existing shops", other_shops.lock_existing_shops(self.namespace))
        accounts = self.own.shops[len(self.stores)]
        owner = self._load_credentials(accounts.owner, "TENANT_OWNER")
        employee = self._load_credentials(accounts.salesperson, "TENANT_EMPLOYEE") if accounts.salesperson else owner
        shop, session = other_shops.prepare_shop(
            self.ingress_client, owner, employee, self._naming.slug(), company_name
        )
        if any(store.shop.tenant_id == shop.tenant_id for store in self.stores):
            raise Unknown(f"own.shops names the shop of {owner.username} twice")
        return self._track_shop(replace(shop, existing=True)), session

    def _track_shop(self, shop: OpenShop) -> OpenShop:
        """Register a shop that will not be deleted, so that its books are still checked at clean-up. Return it."""
        self.shops.opened.append(shop)
        self.clean_up(
            f'check the stock and sales of "{shop.company_name}"', lambda: self.shops.check_and_release(shop.slug)
        )
        return shop

    def session_at_pod(self, session: Session, pod: Pod) -> Session:
        """Return a session with the same token that sends its requests directly to one application pod."""
        return session.with_client(self.pod_client(pod))

    def query_every_pod(self, query: Callable[[Pod], ResultT]) -> dict[str, ResultT]:
        """Call `query` for each ready application pod, and return the results by pod name.

        A pod that is terminated in the meantime, for example by the autoscaler, need not respond and is left out. Raise
        Unknown if no pod remains.
        """
        responses = [(pod, query(pod)) for pod in self.parts.ready_pods("application")]
        remaining_uids = {pod.uid for pod in self.parts.pods("application") if not pod.leaving}
        by_pod = {pod.name: response for pod, response in responses if pod.uid in remaining_uids}
        if not by_pod:
            raise Unknown("no pod of the application is ready")
        return by_pod

    def books(self, shop: OpenShop) -> Books:
        """Read a shop's items, sales and sale lines from the database.

        For an existing shop, or without a stock history, only the items that this scenario created can be checked.
        """
        if self.own.stock_history and not shop.existing:
            return read_books(self.stored_data, shop.slug, shop.tenant_id)
        stocked = next((store.stocked for store in self.stores if store.shop == shop), {})
        return read_books_for_items(self.stored_data, shop.slug, shop.tenant_id, stocked)

    def _assert_books_add_up(self, shop: OpenShop) -> None:
        """Raise Broken unless the shop's stored stock and amounts are consistent with its sales."""
        expect(self.books(shop), adds_up(), f'Stock and money of "{shop.company_name}" do not add up (JS-354)')

    def _register_removal(self, name: str, remove: Callable[[], None]) -> None:
        """Schedule a shop's removal for the clean-up, with advice for the user in case it fails."""
        remedy = (
            "Delete these shops as the platform administrator. "
            "A later run that creates a shop also deletes them once they are a day old."
        )
        self.left_data.register_removal(name, remove, Leftover("the shop", "shops", f"e2e-{self.run}-", remedy))

    def _remove_left_overs(self, administrator: Session) -> None:
        """Delete the shops that dead runs have left behind, once per run."""
        if self._once.first("remove left-overs"):
            swept = partial(self.left_data.forget_removed, "shops")
            leftovers.remove(self.cluster, administrator, self.database.ledger_table, self.run, swept)


def listed_worker_pods(check: Mapping[str, Any]) -> list[str]:
    """Return the worker pod names in the health page's Celery check, without any `celery@` prefix."""
    return [str(name).rpartition("@")[2] for name in check.get("workers") or []]


def shop_of(world: World) -> Shop:
    """Return the scenario's installation as a `Shop`. Raise Unknown if the profile is for another system."""
    if not isinstance(world.installation, Shop):
        raise Unknown(f"{world.installation.profile.title} is not the jewelry shop, which this step needs")
    return world.installation
