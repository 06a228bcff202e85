"""One scenario's view of the online store: its services, its database, and its products."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from decimal import Decimal
from functools import cached_property
from typing import Any

from holdfast import HttpRequest, Installation, Unknown, World, expect
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.rows import Row
from holdfast_examples.common.binding.stores import OnPostgresAndRedis
from holdfast_examples.hello_dd.binding import api, books
from holdfast_examples.hello_dd.binding.products import FixedProducts
from holdfast_examples.hello_dd.binding.products import Product as Product
from holdfast_examples.hello_dd.binding.reasons import REASONS
from holdfast_examples.hello_dd.binding.settings import Own

GATEWAY, WORKER = "gateway", "report worker"  # as profiles call them
STOCK, PRICE = api.BEHIND
_AT_ONCE = 8  # products that are made at the same time: more would wait for the services' database connections
_SETTLED_S = 25.0  # until nothing is held any more for orders that failed: 20 s of rest, and some for looking
_GOODS, _EACH = 10, 100_000  # for customers who keep buying: orders for the same kind wait for each other
_USUAL_PRICE = Decimal("45.00")
_PRICED = "SELECT product_id FROM pricing.prices WHERE product_id = ANY(%s)"


class OnlineStore(OnPostgresAndRedis):
    """The system under test as one scenario uses it."""

    reasons = {**Installation.reasons, **REASONS}  # noqa: RUF012 (as in its base)
    version_setting, version_page = "SERVICE_VERSION", "/health"

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self._eventually = world.eventually
        self._ordered: list[str] = []  # ids of the products that this scenario may sell

    @cached_property
    def own(self) -> Own:
        """What the profile says of the store alone."""
        return Own.model_validate(self.profile.own)

    @property
    def ready_page(self) -> str:  # type: ignore[override]
        """See Installation."""
        return self.profile.entry(self.application).health or "/readyz"

    @property
    def names_instances(self) -> bool:
        """See Installation."""
        return True

    def unserved(self) -> list[str]:
        """See Installation: each instance of the gateway is asked for the health of what is behind it."""
        answers = {pod.name: self.instance(pod, GATEWAY).ask(api.health()) for pod in self.parts.ready_pods(GATEWAY)}
        return [f"{pod} does not serve: {one.describe_error()}" for pod, one in answers.items() if one.status != 200]

    def stored(self, statement: str, params: Sequence[Any] = ()) -> list[Row]:
        """The rows of any question to the database. Raises SqlError, and Unknown when the profile names none."""
        demand_open(self.profile, "store_tables")
        return self.sql.ask(self.database.leader_address, statement, params)

    def look_up(self, order: str) -> HttpRequest:
        """The call that reads an order by its number."""
        demand_open(self.profile, "order_look_up")
        return api.look_up(order)

    def in_stock(self, pieces: int = 10, price: Decimal = _USUAL_PRICE) -> Product:
        """A product that nobody else buys meanwhile: a new one as described, or a fixed one with as many pieces."""
        return self.take_in(pieces, price) if self.own.new_products else self._watched([self._fixed.one(pieces)])[0]

    def in_plenty(self) -> list[Product]:
        """Products that customers cannot sell out."""
        if self.own.new_products:
            return [self.take_in(_EACH, _USUAL_PRICE) for _ in range(_GOODS)]
        return self._watched(self._fixed.plentiful())

    def take_in(self, pieces: int, price: Decimal) -> Product:
        """A new product that only this scenario sells. Raises Broken when a service refuses it."""
        product = Product(f"{self.own.product_prefix}{self.run}-{secrets.token_hex(4)}", pieces, price)
        demand_open(self.profile, "new_products")
        self._make(self._watched([product]))
        return product

    def shelf(self, number: int) -> list[Product]:
        """Products that nobody buys, each with a stock and a price of its own; made when they are not there yet."""
        if not self.own.new_products:
            return self._fixed.first(number) if number else []
        prefix = f"{self.own.product_prefix}shelf-"
        wanted = [Product(f"{prefix}{one:03}", one, one + Decimal("0.99")) for one in range(1, number + 1)]
        rows = self.stored(_PRICED, [[product.id for product in wanted]]) if self.own.store_tables else []
        known = {str(row["product_id"]) for row in rows}
        self._make([product for product in wanted if product.id not in known])
        return wanted

    def change(self, product: Product, pieces: int, price: Decimal) -> Product:
        """The product with another stock and price. Raises Broken when a service refuses that."""
        demand_open(self.profile, "new_products")
        stock = self.service(STOCK).ask(api.set_stock(product.id, pieces))
        expect(stock, answered(200), "The stock of a product cannot be changed")
        expect(
            self.service(PRICE).ask(api.set_price(product.id, str(price))), answered(200), "A price cannot be changed"
        )
        return Product(product.id, pieces, price)

    @cached_property
    def _fixed(self) -> FixedProducts:
        return FixedProducts(self, self.own.products)

    def _watched(self, products: list[Product]) -> list[Product]:
        """Where the tables can be read, the books of these products must add up when the scenario ends."""
        if not self._ordered and self.own.store_tables and self.profile.section("database"):
            self.clean_up("see that stock and orders add up", self._demand_sound_books)
        self._ordered += [product.id for product in products]
        return products

    def _make(self, products: Sequence[Product]) -> None:
        """Somebody else may have made the same at the same time."""
        stock = [api.add_product(product.id, product.pieces) for product in products]
        prices = [api.set_price(product.id, str(product.price)) for product in products]
        for answer in self.service(STOCK).send_all(stock, _AT_ONCE) if products else ():
            expect(answer, answered(201, 409), "The stock service does not take a new product")
        for answer in self.service(PRICE).send_all(prices, _AT_ONCE) if products else ():
            expect(answer, answered(200), "The price service does not take a new price")

    def _demand_sound_books(self) -> None:
        self._eventually(
            lambda _: books.read(self.stored, self._ordered),
            books.add_up(),
            _SETTLED_S,
            "Stock and orders do not add up",
        )


def store_of(world: World) -> OnlineStore:
    """The online store as this scenario uses it."""
    if not isinstance(world.installation, OnlineStore):
        raise Unknown(f"{world.installation.profile.title} is no online store")
    return world.installation
