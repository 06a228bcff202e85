"""One scenario's view of the jewelry shop: every domain object, made when it is first needed."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import cached_property, partial
from typing import Any, TypeVar

from holdfast import HttpResponse, Installation, Pod, Skipped, Unknown, World, expect
from holdfast.plugin.postgres import Clients
from holdfast.plugin.system import Account as Kept
from holdfast.plugin.traffic import Leftover
from holdfast_examples.common.binding.stores import OnPostgresAndRedis
from holdfast_examples.common.binding.telemetry import ReportsVersions
from holdfast_examples.jewelry_shop.binding import leftovers, other_shops
from holdfast_examples.jewelry_shop.binding.api import OpenShop, Person, Session
from holdfast_examples.jewelry_shop.binding.rate_limits import TOO_MANY, AtInstance, Entrance, Patience
from holdfast_examples.jewelry_shop.binding.reasons import REASONS
from holdfast_examples.jewelry_shop.binding.sales.books import Books, adds_up, read_books, read_books_of
from holdfast_examples.jewelry_shop.binding.settings import Own
from holdfast_examples.jewelry_shop.binding.shops import Naming, Shops, description, new_people
from holdfast_examples.jewelry_shop.binding.soundness import soundness
from holdfast_examples.jewelry_shop.binding.store import Store, unique
from holdfast_examples.jewelry_shop.binding.stored_rows import Truth

Told = TypeVar("Told")

_KEY_LENGTH = 50  # characters, as the application's own check wants it
_PERIODS = "SELECT coalesce(max(period_start)::text, '') AS latest FROM gold_prices"
_ASKED_FRONT = 6  # questions through the entrance: with two fronts each is asked, all but once in thirty times
_SERVED_S = 12.0  # as for every call of a session
_ASKED_EACH = 4  # an instance has several processes, each with connections of its own


class Shop(OnPostgresAndRedis, ReportsVersions):
    """The system under test as one scenario uses it. What it opens is removed through `clean_up`."""

    reasons = {**Installation.reasons, **REASONS}  # noqa: RUF012 (as in its base)
    always = "JS-1152"

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self._once, self._naming = world.suite.once, Naming(world.suite.run, world.scenario)
        self.stores: list[Store] = []
        self.patience = Patience()
        self.word = unique("RING")  # in the goods of all shops of this scenario, and in no others

    @cached_property
    def own(self) -> Own:
        """What the profile says of the shop alone."""
        return Own.model_validate(self.profile.own)

    @property
    def reader(self) -> Kept | None:
        """The account that reads the shop's tables, too."""
        return self.own.reader

    @property
    def effects(self) -> Mapping[str, str]:
        """What customers notice when a secret is not there."""
        return {self.own.signing_key: "sign-ins are valid on one instance only"}

    @property
    def secret_lengths(self) -> Mapping[str, int]:
        """Whoever guesses the key that signs the sign-ins can sign in as anybody."""
        return {self.own.signing_key: _KEY_LENGTH}

    @property
    def names_instances(self) -> bool:
        """Whether an answer names the instance that gave it."""
        return self.own.served_by_header

    @cached_property
    def way(self) -> Entrance:
        """The Ingress; where the profile tells of rate limits, they are waited out."""
        way = self._entrance()
        way.patience = None if self.own.unlimited_requests else self.patience
        return way

    def instance(self, pod: Pod, part: str = "") -> AtInstance:
        """See Installation, and `way`."""
        port = self.profile.entry(part or self.application).port
        way = AtInstance(self.observer, pod, port, self.profile.site.host, self.run)
        way.forwarded, way.patience = self.forwarded, None if self.own.unlimited_requests else self.patience
        return way

    @property
    def forwarded(self) -> Mapping[str, str]:
        """The header without which an instance behind HTTPS answers with a redirect."""
        return {"X-Forwarded-Proto": "https"} if self.profile.site.scheme == "https" else {}

    def _entrance(self) -> Entrance:
        site = self.profile.site
        way = Entrance(site.scheme, self.entrance_addresses[0], site.host, self.run)
        self._opened.append(way)
        return way

    @cached_property
    def _impatient(self) -> Entrance:
        return self._entrance()

    def clients(self) -> Clients:
        """The application's settings."""
        told = self.cluster.get("configmaps", self.own.settings, self.namespace).get("data", {})
        keys = {"deadline": "DB_DEADLINE_S", "pool_wait": "DB_POOL_WAIT_S", "start_delay": "SHOP_START_DELAY_S"}
        return Clients(**{name: float(told[key]) for name, key in keys.items() if key in told})

    def deployed_version(self) -> str | None:
        """Read the version from the ConfigMap that the profile names."""
        return self.configured(self.own.version) if self.own.version else None

    def unserved(self) -> list[str]:
        """Readiness is what an instance says of itself; an answer out of the database is what its customers get.

        Asked by the owner of the scenario's last shop, or by the platform administrator when there is none. Without
        both, the readiness page is asked. A rate limit is not waited for, and its 429 says nothing.
        """
        try:
            open_stores = [store for store in self.stores if store.shop in self.shops.opened]
            headers: Mapping[str, str] = {}
            path = self.ready_page
            if open_stores:
                path, headers = "/api/branches/", open_stores[-1].owner.authorization
            elif self.own.platform_api:
                path, headers = "/api/platform/shops/?prefix=e2e-none", self.shops.administrator().authorization
        except (AssertionError, Skipped) as refused:
            return [str(refused).replace("\n", " ")]
        fine = (200,) if self.own.unlimited_requests else (200, TOO_MANY)
        asked = _ASKED_FRONT if self.own.unlimited_requests else 1  # the customers need the front's allowance
        answers = [("the entrance", self._impatient.send("GET", path, None, headers)) for _ in range(asked)]
        for pod in self.parts.ready_pods("application") * _ASKED_EACH:
            way = self.instance(pod)
            way.patience = None
            answers.append((pod.name, way.send("GET", path, None, headers, _SERVED_S)))
        return [
            f"{who} does not serve: {answer.describe_error()}" for who, answer in answers if answer.status not in fine
        ]

    def refused_write(self) -> str:
        """A new shop is opened; without the platform's API, a category is added to one."""
        if not self.own.platform_api:
            store = self.stores[-1] if self.stores else self.open_store("Diagnosis")
            answer = store.owner.add_category(unique("Diagnosis"), store.shop.tenant_id)
            return "" if answer.status == 201 else answer.describe_error()
        answer, _ = self.shops.request("Diagnosis")
        return "" if answer.status == 201 else answer.describe_error()

    def damage(self) -> Sequence[str]:
        """Of the shop's tables and their indexes, as the database itself checks them."""
        return soundness(self) if self.own.amcheck else ()

    def latest_work(self) -> str:
        """The last period for which the scheduler had the price of gold recorded."""
        return str(self.truth.ask(_PERIODS)[0]["latest"]) if self.own.gold_price else ""

    def is_idle(self, name: str, pod: Pod, since: str) -> str:
        """A worker works when the health page counts it, the scheduler when another period has come."""
        if name == "background worker":
            checks = self.way.send("GET", "/health/detailed/").json_field("checks") or {}
            return "" if pod.name in workers_in(checks.get("celery", {})) else "is not among the workers"
        if name == "scheduler" and self.own.gold_price:
            return "" if self.latest_work() > since else "has sent nothing yet"
        return super().is_idle(name, pod, since)

    def administrator(self) -> Person:
        """The platform administrator. Raises Skipped when the profile names none."""
        if self.own.platform_admin is None:
            raise Skipped(self.profile.lacking("own.platform_admin"))
        return self._person(self.own.platform_admin, "PLATFORM_ADMIN")

    def _person(self, account: Kept, role: str) -> Person:
        return Person(account.user, self.secret(account.secret), role)

    @cached_property
    def shops(self) -> Shops:
        """Shops of this scenario's own."""
        shops = Shops(self.way, self.administrator, self._naming, self._remove_later)
        shops.before_removal = self._check_books
        shops.signed_in = self._remove_left_overs
        return shops

    @cached_property
    def truth(self) -> Truth:
        """What is stored, read from the leader."""
        return Truth(self.sql, self.database.leader_address, {*self.own.absent_tables, *self.own.audit_tables})

    def open_store(self, company_name: str) -> Store:
        """A shop for this scenario, its people signed in. Raises Broken with the cause when the shop refuses."""
        if self.own.platform_api:
            shop = self.shops.open(company_name)
            owner = self.shops.session(shop.owner)
        else:
            shop, owner = self._existing(company_name) if self.own.shops else self._by_command(company_name)
        till = owner if shop.employee == shop.owner else self.shops.session(shop.employee)
        self.stores.append(Store(shop, owner, till))
        return self.stores[-1]

    def demand_new_shops(self) -> None:
        """Raises Skipped where only existing shops may be used."""
        if self.own.shops:
            raise Skipped("needs a new shop, and the profile names existing ones only (profile key own.open_shop)")

    def request_shop(self, company_name: str) -> tuple[HttpResponse, OpenShop | None]:
        """One attempt to open a new shop in the way that the profile names; the shop is None when it was refused."""
        self.demand_new_shops()
        if self.own.platform_api:
            return self.shops.request(company_name)
        shop, _ = self._by_command(company_name)
        return shop.opening, shop

    def busy_seconds(self) -> float:
        """A clock that stands still while a rate limit is waited out."""
        return time.monotonic() - self.patience.waited

    def _by_command(self, company_name: str) -> tuple[OpenShop, Session]:
        """Its opening is the confirmation of its till, with the time from the start of the command."""
        slug, started = self._naming.slug(), self.busy_seconds()
        people = new_people(slug)
        other_shops.run_command(self, self.own.open_shop, description(company_name, slug, *people))
        shop, owner = other_shops.move_in(self.way, *people, slug, company_name)
        return self._keep(replace(shop, opening=replace(shop.opening, seconds=self.busy_seconds() - started))), owner

    def _existing(self, company_name: str) -> tuple[OpenShop, Session]:
        """The next shop of the profile. Raises Skipped when it has no more."""
        if len(self.stores) >= len(self.own.shops):
            raise Skipped(f"needs {len(self.stores) + 1} shops, and the profile names fewer (profile key own.shops)")
        if not self.stores:
            self.clean_up("let other scenarios use the existing shops", other_shops.take_turn(self.namespace))
        named = self.own.shops[len(self.stores)]
        owner = self._person(named.owner, "TENANT_OWNER")
        employee = self._person(named.salesperson, "TENANT_EMPLOYEE") if named.salesperson else owner
        shop, session = other_shops.move_in(self.way, owner, employee, self._naming.slug(), company_name)
        if any(store.shop.tenant_id == shop.tenant_id for store in self.stores):
            raise Unknown(f"own.shops names the shop of {owner.username} twice")
        return self._keep(replace(shop, existing=True)), session

    def _keep(self, shop: OpenShop) -> OpenShop:
        self.shops.opened.append(shop)
        self.clean_up(f'read the books of "{shop.company_name}"', lambda: self.shops.leave(shop.slug))
        return shop

    def at_instance(self, session: Session, pod: Pod) -> Session:
        """A session used straight at one instance of the application."""
        return session.over(self.instance(pod))

    def every_instance(self, ask: Callable[[Pod], Told]) -> dict[str, Told]:
        """What each instance of the application answers, by its name.

        Whoever is taken away while it is asked, as an autoscaler may do at any time, is left out: it need not answer.
        Raises Unknown when none is ready, or none stays.
        """
        answers = [(pod, ask(pod)) for pod in self.parts.ready_pods("application")]
        staying = {pod.uid for pod in self.parts.pods("application") if not pod.leaving}
        told = {pod.name: answer for pod, answer in answers if pod.uid in staying}
        if not told:
            raise Unknown("no instance of the application is ready")
        return told

    def books(self, shop: OpenShop) -> Books:
        """Stock and money of a shop as they are stored.

        Of an existing shop, and without a history of stock, only the scenario's own goods can be recomputed.
        """
        if self.own.stock_history and not shop.existing:
            return read_books(self.truth, shop.slug, shop.tenant_id)
        stocked = next((store.stocked for store in self.stores if store.shop == shop), {})
        return read_books_of(self.truth, shop.slug, shop.tenant_id, stocked)

    def _check_books(self, shop: OpenShop) -> None:
        expect(self.books(shop), adds_up(), f'Stock and money of "{shop.company_name}" do not add up (JS-354)')

    def _remove_later(self, name: str, remove: Callable[[], None]) -> None:
        remedy = "Delete them as the platform administrator; a later run does once they are a day old, or sooner."
        self.left_data.removed_by(name, remove, Leftover("the shop", "shops", f"e2e-{self.run}-", remedy))

    def _remove_left_overs(self, administrator: Session) -> None:
        if self._once.first("remove left-overs"):
            swept = partial(self.left_data.swept, "shops")
            leftovers.remove(self.cluster, administrator, self.database.own_table, self.run, swept)


def workers_in(check: Mapping[str, Any]) -> list[str]:
    """The pods that the health page names as workers, with or without Celery's `celery@` before them."""
    return [str(name).rpartition("@")[2] for name in check.get("workers") or []]


def shop_of(world: World) -> Shop:
    """The jewelry shop as this scenario uses it."""
    if not isinstance(world.installation, Shop):
        raise Unknown(f"{world.installation.profile.title} is no jewelry shop")
    return world.installation
