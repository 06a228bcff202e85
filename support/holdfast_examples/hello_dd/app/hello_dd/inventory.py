"""The stock service, which tracks each product's stock level and the reservations of orders."""

import asyncio
import logging

from psycopg import AsyncConnection
from psycopg.errors import UniqueViolation
from psycopg.rows import DictRow
from ref_common import log
from ref_common.errors import ServiceError
from ref_common.pages import application, model_response, parse_json_body
from ref_common.request import current_request_ids
from ref_common.sabotage import sabotaged
from ref_common.web import Service
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from hello_dd import defects
from hello_dd.database import Database, LookupBatcher
from hello_dd.models import (
    NewProduct,
    Product,
    ProductIds,
    Products,
    Released,
    Reservation,
    ReservationKey,
    Reserved,
    StockLevel,
)
from hello_dd.settings import SettingsWithStaffToken
from hello_dd.web import filter_routes, health, product_id, require_staff_token

SLOW_S = 5  # the duration of a simulated slow response, which exceeds the caller's timeout


class Settings(SettingsWithStaffToken):
    """The stock service's settings."""

    service_name: str = "inventory-service"
    port: int = 8001


class Inventory:
    """The endpoints that read, set, reserve and release stock."""

    def __init__(self, settings: Settings, database: Database) -> None:
        self._settings, self._database = settings, database
        self._batches = LookupBatcher(database, _find_products)

    async def ready(self) -> str:
        """Return "" if the service is ready, and otherwise the reason."""
        if sabotaged("constant-health"):
            return ""
        return await self._database.ready()

    async def simulate(self, request: Request) -> Response:
        """Simulate a failing or slow health check. This needs the staff token."""
        require_staff_token(request, self._settings)
        mode = request.query_params.get("mode")
        if mode == "error":
            raise ServiceError(503, "unhealthy", "This failure is simulated.")
        if mode != "slow":
            raise ServiceError(
                400, "unknown_failure_mode", "No such failure can be simulated.", allowed=["error", "slow"]
            )
        await asyncio.sleep(SLOW_S)
        return await health(self._settings, self.ready)(request)

    async def list_products(self, _request: Request) -> Response:
        """Respond with all products."""
        async with self._database.transaction() as connection:
            cursor = await connection.execute("SELECT product_id FROM inventory.products ORDER BY product_id")
            products = await _find_products(connection, [row["product_id"] for row in await cursor.fetchall()])
        return model_response(Products(products=products))

    async def get_product(self, request: Request) -> Response:
        """Respond with the product whose ID is in the path, or with 404."""
        requested_id = product_id(request)
        return model_response(_first_or_404(await self._batches.find(requested_id), requested_id))

    async def get_products(self, request: Request) -> Response:
        """Respond with the requested products that exist, and the IDs of those that do not."""
        requested_ids = (await parse_json_body(request, ProductIds)).product_ids
        async with self._database.transaction() as connection:
            products = await _find_products(connection, requested_ids)
        existing_ids = {product.product_id for product in products}
        return model_response(
            Products(
                products=products,
                missing=[requested_id for requested_id in requested_ids if requested_id not in existing_ids],
            )
        )

    async def add(self, request: Request) -> Response:
        """Create a product. Respond with 409 if its ID or SKU is taken."""
        product = await parse_json_body(request, NewProduct)
        try:
            async with self._database.transaction() as connection:
                await connection.execute(
                    "INSERT INTO inventory.products (product_id, sku, name, stock_level) VALUES (%s, %s, %s, %s)",
                    [product.product_id, product.sku, product.name, product.stock_level],
                )
                response = model_response(await _get_product(connection, product.product_id), 201)
                if sabotaged("one-in-fifty-lost") and defects.is_fiftieth():
                    await connection.rollback()
                return response
        except UniqueViolation:
            raise ServiceError(409, "product_exists", "There is a product with this id or sku.") from None

    async def set_stock_level(self, request: Request) -> Response:
        """Set a product's stock level. Respond with 409 if that is less than the reserved quantity."""
        requested_id, update = product_id(request), await parse_json_body(request, StockLevel)
        async with self._database.transaction() as connection:
            await _lock_product(connection, requested_id)
            reserved = (await _get_product(connection, requested_id)).reserved_stock
            if update.stock_level < reserved:
                raise ServiceError(409, "stock_reserved", f"{reserved} pieces are reserved.", reserved=reserved)
            await connection.execute(
                "UPDATE inventory.products SET stock_level = %s, updated_at = now() WHERE product_id = %s",
                [update.stock_level, requested_id],
            )
            return model_response(await _get_product(connection, requested_id))

    async def reserve(self, request: Request) -> Response:
        """Reserve stock for an order. Repeating the request returns the existing reservation."""
        reservation = await parse_json_body(request, Reservation)
        log_fields = reservation.model_dump(by_alias=False)
        try:
            async with self._database.transaction() as connection:
                reserved = await _reserve(connection, reservation)
        except ServiceError as refusal:
            if refusal.status < 500:
                log.event("reservation_refused", refusal.message, logging.WARNING, repeated=False, **log_fields)
            raise
        log.event("stock_reserved", "reserved stock for an order", repeated=reserved.repeated, **log_fields)
        return model_response(reserved)

    async def release(self, request: Request) -> Response:
        """Release an order's reservation of a product. The order cannot reserve that product afterwards."""
        reservation = await parse_json_body(request, ReservationKey)
        async with self._database.transaction() as connection:
            await _lock_product(connection, reservation.product_id)
            pieces, already_released = await _reservation_state(connection, reservation)
            quantity = 0 if already_released else pieces
            if not already_released and (products := await _find_products(connection, [reservation.product_id])):
                await _record_stock_change(
                    connection, reservation, "RELEASE", quantity, products[0].reserved_stock - quantity
                )
        log_fields = reservation.model_dump(by_alias=False)
        log.event(
            "stock_released",
            "released an order's reserved stock",
            quantity=quantity,
            repeated=already_released,
            **log_fields,
        )
        return model_response(Released(released=quantity))


async def _reserve(connection: AsyncConnection[DictRow], reservation: Reservation) -> Reserved:
    """Reserve stock, unless the order already has. Raises a 409 `ServiceError` for insufficient stock or a conflict."""
    if sabotaged("read-then-write"):
        product = await _get_product(connection, reservation.product_id)
        await asyncio.sleep(0.02)  # lets concurrent requests read the same stock level
    else:
        await _lock_product(connection, reservation.product_id)
        product = await _get_product(connection, reservation.product_id)
    pieces, already_released = await _reservation_state(connection, reservation)
    if already_released:
        raise ServiceError(409, "order_closed", "This order has given the product back.")
    if pieces not in (0, reservation.quantity):
        raise ServiceError(409, "reservation_conflict", f"This order has reserved {pieces} pieces.", reserved=pieces)
    available, is_repeat = product.available_stock, pieces > 0
    if is_repeat and not sabotaged("reserve-twice"):
        return Reserved(quantity=pieces, available_stock=available, repeated=True)
    if reservation.quantity > available:
        raise ServiceError(
            409,
            "insufficient_stock",
            f"{available} pieces are left.",
            productId=reservation.product_id,
            requested=reservation.quantity,
            available=available,
        )
    await _record_stock_change(
        connection, reservation, "RESERVE", reservation.quantity, product.reserved_stock + reservation.quantity
    )
    return Reserved(quantity=reservation.quantity, available_stock=available - reservation.quantity, repeated=is_repeat)


async def _lock_product(connection: AsyncConnection[DictRow], requested_id: str) -> None:
    """Lock the product's row until the transaction ends."""
    await connection.execute("SELECT 1 FROM inventory.products WHERE product_id = %s FOR UPDATE", [requested_id])


async def _get_product(connection: AsyncConnection[DictRow], requested_id: str) -> Product:
    """Return a product. Raises a 404 `ServiceError` if it does not exist."""
    return _first_or_404(await _find_products(connection, [requested_id]), requested_id)


def _first_or_404(products: list[Product], requested_id: str) -> Product:
    """Return the first product. Raises a 404 `ServiceError` that names `requested_id` if the list is empty."""
    if not products:
        raise ServiceError(404, "product_not_found", "There is no such product.", productId=requested_id)
    return products[0]


async def _find_products(connection: AsyncConnection[DictRow], product_ids: list[str]) -> list[Product]:
    """Return those of the products that exist, ordered by ID."""
    cursor = await connection.execute(
        "SELECT *, stock_level - reserved_stock AS available_stock, stock_level > reserved_stock AS in_stock"
        " FROM inventory.products WHERE product_id = ANY(%s) ORDER BY product_id",
        [product_ids],
    )
    return [Product.model_validate(row) for row in await cursor.fetchall()]


async def _reservation_state(connection: AsyncConnection[DictRow], reservation: ReservationKey) -> tuple[int, bool]:
    """Return how many pieces of the product the order has reserved, and whether it has released them."""
    cursor = await connection.execute(
        "SELECT transaction_type, quantity FROM inventory.stock_transactions"
        " WHERE reference_id = %s AND product_id = %s",
        [reservation.order_id, reservation.product_id],
    )
    quantity_by_type = {row["transaction_type"]: row["quantity"] for row in await cursor.fetchall()}
    return quantity_by_type.get("RESERVE", 0), "RELEASE" in quantity_by_type


async def _record_stock_change(
    connection: AsyncConnection[DictRow], reservation: ReservationKey, kind: str, quantity: int, reserved_stock: int
) -> None:
    """Record a RESERVE or RELEASE transaction, and set the product's reserved stock."""
    request_ids = current_request_ids.get()
    correlation_id = request_ids.correlation_id if request_ids else None
    await connection.execute(
        "INSERT INTO inventory.stock_transactions"
        " (product_id, transaction_type, quantity, reference_id, correlation_id)"
        " VALUES (%s, %s, %s, %s, %s) ON CONFLICT DO NOTHING",
        [reservation.product_id, kind, quantity, reservation.order_id, correlation_id],
    )
    await connection.execute(
        "UPDATE inventory.products SET reserved_stock = %s, updated_at = now() WHERE product_id = %s",
        [reserved_stock, reservation.product_id],
    )


def main() -> None:
    """Serve until SIGTERM."""
    settings = Settings.load()
    database = Database(settings, "inventory")
    stock = Inventory(settings, database)
    service = Service(settings, stock.ready)
    routes = [
        Route("/health", health(settings, stock.ready)),
        Route("/health/simulate", stock.simulate),
        Route("/api/v1/products", stock.list_products),
        Route("/api/v1/products", stock.add, methods=["POST"]),
        Route("/api/v1/products/bulk", stock.get_products, methods=["POST"]),
        Route("/api/v1/products/{product_id}", stock.get_product),
        Route("/api/v1/products/{product_id}/stock", stock.get_product),
        Route("/api/v1/products/{product_id}/stock", stock.set_stock_level, methods=["PUT"]),
        Route("/api/v1/stock/reserve", stock.reserve, methods=["POST"]),
        Route("/api/v1/stock/release", stock.release, methods=["POST"]),
    ]
    service.run((service.wrap(application(filter_routes(settings, routes), database)), settings.port))


if __name__ == "__main__":
    main()
