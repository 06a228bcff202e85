"""One scenario's view of the jewelry shop: every domain object, made when it is first needed."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import cached_property
from typing import TypeVar

from holdfast.base.expect import expect
from holdfast.base.waiting import Unknown
from holdfast.clients.answers import cause_of
from holdfast.profiles.model import Account as Kept
from holdfast.scenario.installation import Clients, Installation, Versions
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.workloads import Pod
from holdfast.scenario.world import World
from holdfast_examples.common.binding.stores import OnPostgresAndRedis
from holdfast_examples.jewelry_shop.binding import customers, leftovers
from holdfast_examples.jewelry_shop.binding.api import OpenShop, Person, Session
from holdfast_examples.jewelry_shop.binding.reasons import REASONS
from holdfast_examples.jewelry_shop.binding.sales.books import Books, adds_up, read_books
from holdfast_examples.jewelry_shop.binding.settings import Own
from holdfast_examples.jewelry_shop.binding.shops import Naming, Shops
from holdfast_examples.jewelry_shop.binding.soundness import soundness
from holdfast_examples.jewelry_shop.binding.store import Store
from holdfast_examples.jewelry_shop.binding.stored_rows import Truth

Told = TypeVar("Told")

_KEY_LENGTH = 50  # characters, as the application's own check wants it
_PERIODS = "SELECT coalesce(max(period_start)::text, '') AS latest FROM gold_prices"
_ASKED_FRONT = 6  # questions through the entrance: with two fronts each is asked, all but once in thirty times
_ASKED_EACH = 4  # an instance has several processes, each with connections of its own


class JewelryShop(OnPostgresAndRedis):
    """The system under test as one scenario uses it. What it opens is removed through `clean_up`."""

    reasons = {**Installation.reasons, **REASONS}  # noqa: RUF012 (as in its base)
    always = "JS-1152"

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self._once, self._naming = world.suite.once, Naming(world.suite.run, world.scenario)
        self.stores: list[Store] = []

    @cached_property
    def own(self) -> Own:
        """What the profile says of the shop alone."""
        return Own.model_validate(self.profile.own)

    @property
    def reader(self) -> Kept:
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

    def clients(self) -> Clients:
        """The application's settings."""
        told = self.cluster.get("configmaps", self.own.settings, self.namespace).get("data", {})
        keys = {"deadline": "DB_DEADLINE_S", "pool_wait": "DB_POOL_WAIT_S", "start_delay": "SHOP_START_DELAY_S"}
        return Clients(**{name: float(told[key]) for name, key in keys.items() if key in told})

    def versions(self) -> Versions:
        """As the health page of each instance tells it."""
        pods = self.parts.ready_pods("application")
        answers = {pod.name: self.instance(pod).send("GET", "/health/") for pod in pods}
        told = {name: str(one.told("version")) if one.status == 200 else cause_of(one) for name, one in answers.items()}
        return Versions(self.configured(self.own.version), told)

    def unserved(self) -> list[str]:
        """Readiness is what an instance says of itself; an answer out of the database is what its customers get.

        Asked by the owner of the scenario's last shop, or by the platform administrator when there is none.
        """
        try:
            open_stores = [store for store in self.stores if store.shop in self.shops.opened]
            path = "/api/branches/" if open_stores else "/api/platform/shops/?prefix=e2e-none"
            session = open_stores[-1].owner if open_stores else self.shops.administrator()
        except AssertionError as refused:
            return [str(refused).replace("\n", " ")]
        answers = [session.send("GET", path) for _ in range(_ASKED_FRONT)]
        found = [f"the entrance does not serve: {cause_of(answer)}" for answer in answers if answer.status != 200]
        for pod in self.parts.ready_pods("application") * _ASKED_EACH:
            answer = self.at_instance(session, pod).send("GET", path)
            found += [] if answer.status == 200 else [f"{pod.name} does not serve: {cause_of(answer)}"]
        return found

    def customers(self, doing: str) -> Traffic:
        """See Installation: they come to a shop of their own."""
        return customers.come(self, doing)

    def refused_write(self) -> str:
        """A new shop is opened."""
        answer, _ = self.shops.request("Diagnosis")
        return "" if answer.status == 201 else cause_of(answer)

    def damage(self) -> Sequence[str]:
        """Of the shop's tables and their indexes, as the database itself checks them."""
        return soundness(self)

    def latest_work(self) -> str:
        """The last period for which the scheduler had the price of gold recorded."""
        return str(self.truth.ask(_PERIODS)[0]["latest"])

    def is_idle(self, name: str, pod: Pod, since: str) -> str:
        """A worker works when the health page counts it, the scheduler when another period has come."""
        if name == "background worker":
            checks = self.way.send("GET", "/health/detailed/").told("checks") or {}
            return "" if pod.name in checks.get("celery", {}).get("workers", []) else "is not among the workers"
        if name == "scheduler":
            return "" if self.latest_work() > since else "has sent nothing yet"
        return super().is_idle(name, pod, since)

    @cached_property
    def shops(self) -> Shops:
        """Shops of this scenario's own."""
        credential = self.own.platform_admin
        administrator = Person(credential.user, self.secret(credential.secret), "PLATFORM_ADMIN")
        shops = Shops(self.way, administrator, self._naming, self.clean_up)
        shops.before_removal = self._check_books
        shops.signed_in = self._remove_left_overs
        return shops

    @cached_property
    def truth(self) -> Truth:
        """What is stored, read from the leader."""
        return Truth(self.sql, self.database.leader_address)

    def open_store(self, company_name: str) -> Store:
        """A new shop with its people signed in. Raises Broken with the cause when the shop refuses."""
        shop = self.shops.open(company_name)
        self.stores.append(Store(shop, self.shops.session(shop.owner), self.shops.session(shop.employee)))
        return self.stores[-1]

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
        """Stock and money of a shop as they are stored."""
        return read_books(self.truth, shop.slug, shop.tenant_id)

    def _check_books(self, shop: OpenShop) -> None:
        expect(self.books(shop), adds_up(), f'Stock and money of "{shop.company_name}" do not add up (JS-354)')

    def _remove_left_overs(self, administrator: Session) -> None:
        if self._once.first("remove left-overs"):
            leftovers.remove(self.cluster, administrator, self.database.own_table, self.run)


def shop_of(world: World) -> JewelryShop:
    """The jewelry shop as this scenario uses it."""
    if not isinstance(world.installation, JewelryShop):
        raise Unknown(f"{world.installation.profile.title} is no jewelry shop")
    return world.installation
