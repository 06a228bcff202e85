"""One scenario's view of the online store: its services, its database, and its products."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from decimal import Decimal
from functools import cached_property
from typing import Any

from holdfast import HttpRequest, Installation, Unknown, World, expect
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.rows import Row
from holdfast_examples.common.binding.stores import OnPostgresAndRedis
from holdfast_examples.hello_dd.binding import api, stock_audit
from holdfast_examples.hello_dd.binding.products import ExistingProducts
from holdfast_examples.hello_dd.binding.products import Product as Product
from holdfast_examples.hello_dd.binding.reasons import REASONS
from holdfast_examples.hello_dd.binding.settings import HelloDDSettings

GATEWAY, WORKER = "gateway", "report worker"  # their names in a profile
STOCK, PRICE = api.BACKEND_SERVICES
_CONCURRENCY = 8  # for creating products; more requests would only queue for database connections
_SETTLE_S = 25.0  # for failed orders to release their stock: 20 s, and a margin for polling
_TRAFFIC_PRODUCTS = 10  # continuous buying uses several products, because orders for the same one block each other
_TRAFFIC_STOCK = 100_000  # pieces of each
_DEFAULT_PRICE = Decimal("45.00")
_PRICED_QUERY = "SELECT product_id FROM pricing.prices WHERE product_id = ANY(%s)"


class OnlineStore(OnPostgresAndRedis):
    """The system under test as one scenario uses it."""

    reasons = {**Installation.reasons, **REASONS}  # noqa: RUF012 (as in its base)
    version_setting, version_page = "SERVICE_VERSION", "/health"

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self._eventually = world.eventually
        self._audited_ids: list[str] = []  # ids of the products that this scenario may sell

    @cached_property
    def own(self) -> HelloDDSettings:
        """The profile's `own` section, with the settings that are specific to this store."""
        return HelloDDSettings.model_validate(self.profile.own)

    @property
    def ready_page(self) -> str:  # type: ignore[override]
        """The path of the application's readiness endpoint."""
        return self.profile.entry(self.application).health or "/readyz"

    @property
    def responses_name_pod(self) -> bool:
        """True, because each response names the pod that served it."""
        return True

    def client_errors(self) -> list[str]:
        """Return a message for each ready gateway pod whose health check of the backend services fails."""
        problems: list[str] = []
        for pod in self.parts.ready_pods(GATEWAY):
            response = self.pod_client(pod, GATEWAY).ask(api.health())
            if response.status != 200:
                problems.append(f"{pod.name} fails its health check: {response.describe_error()}")
        return problems

    def stored(self, statement: str, params: Sequence[Any] = ()) -> list[Row]:
        """Run SQL on the primary database, and return the rows.

        Raises SqlError, or Unknown if there is no database.
        """
        require_capabilities(self.profile, "store_tables")
        return self.sql.ask(self.database.primary_address, statement, params)

    def look_up(self, order_id: str) -> HttpRequest:
        """Build the request that reads an order.

        Raises Skipped if the profile says that the API has no such endpoint.
        """
        require_capabilities(self.profile, "order_look_up")
        return api.get_order(order_id)

    def in_stock(self, pieces: int = 10, price: Decimal = _DEFAULT_PRICE) -> Product:
        """Return a product that only this scenario buys: a new one, or else an existing one with enough stock."""
        if self.own.new_products:
            return self.create_product(pieces, price)
        return self._audit_at_end([self._existing_products.claim_product(pieces)])[0]

    def in_plenty(self) -> list[Product]:
        """Create or claim products with so much stock that continuous buying cannot sell them out."""
        if self.own.new_products:
            return [self.create_product(_TRAFFIC_STOCK, _DEFAULT_PRICE) for _ in range(_TRAFFIC_PRODUCTS)]
        return self._audit_at_end(self._existing_products.claim_well_stocked())

    def create_product(self, pieces: int, price: Decimal) -> Product:
        """Create a product that only this scenario uses. Raises Broken if a service rejects it."""
        product = Product(f"{self.own.product_prefix}{self.run}-{secrets.token_hex(4)}", pieces, price)
        require_capabilities(self.profile, "new_products")
        self._create_products(self._audit_at_end([product]))
        return product

    def read_only_products(self, count: int) -> list[Product]:
        """Return `count` products that nobody buys, each with a different stock and price.

        Create any that are missing.
        """
        if not self.own.new_products:
            return self._existing_products.first(count) if count else []
        prefix = f"{self.own.product_prefix}shelf-"
        products = [Product(f"{prefix}{index:03}", index, index + Decimal("0.99")) for index in range(1, count + 1)]
        rows = self.stored(_PRICED_QUERY, [[product.id for product in products]]) if self.own.store_tables else []
        existing_ids = {str(row["product_id"]) for row in rows}
        self._create_products([product for product in products if product.id not in existing_ids])
        return products

    def update_product(self, product: Product, pieces: int, price: Decimal) -> Product:
        """Set a product's stock and price, and return the updated product. Raises Broken if a service rejects that."""
        require_capabilities(self.profile, "new_products")
        response = self.service(STOCK).ask(api.set_stock(product.id, pieces))
        expect(response, has_http_status(200), "The stock of a product could not be changed")
        response = self.service(PRICE).ask(api.set_price(product.id, str(price)))
        expect(response, has_http_status(200), "The price of a product could not be changed")
        return Product(product.id, pieces, price)

    @cached_property
    def _existing_products(self) -> ExistingProducts:
        """The products that the profile lists for use when holdfast cannot create new ones."""
        return ExistingProducts(self, self.own.products)

    def _audit_at_end(self, products: list[Product]) -> list[Product]:
        """Schedule a check that these products' stock matches their orders when the scenario ends, and return them.

        The check is left out if the database's tables cannot be read.
        """
        if not self._audited_ids and self.own.store_tables and self.profile.section("database"):
            self.clean_up("check that stock and orders are consistent", self._require_consistent_stock)
        self._audited_ids += [product.id for product in products]
        return products

    def _create_products(self, products: Sequence[Product]) -> None:
        """Create the products in both services. A 409 is fine, since another scenario may create the same ones."""
        if not products:
            return
        stock_requests = [api.add_product(product.id, product.pieces) for product in products]
        price_requests = [api.set_price(product.id, str(product.price)) for product in products]
        for response in self.service(STOCK).send_all(stock_requests, _CONCURRENCY):
            expect(response, has_http_status(201, 409), "The stock service did not accept a new product")
        for response in self.service(PRICE).send_all(price_requests, _CONCURRENCY):
            expect(response, has_http_status(200), "The price service did not accept a new price")

    def _require_consistent_stock(self) -> None:
        """Wait until the reserved stock matches the confirmed orders. Raises Broken if it does not in time."""
        self._eventually(
            lambda _: stock_audit.read(self.stored, self._audited_ids),
            stock_audit.is_consistent(),
            _SETTLE_S,
            "The reserved stock or the order totals do not match the confirmed orders",
        )


def store_of(world: World) -> OnlineStore:
    """Return the scenario's installation as an `OnlineStore`. Raises Unknown if it is another system."""
    if not isinstance(world.installation, OnlineStore):
        raise Unknown(
            f"this step needs hello-dd's online store, but the profile describes {world.installation.profile.title}"
        )
    return world.installation
