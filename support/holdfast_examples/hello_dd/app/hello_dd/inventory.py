"""The stock service: what there is of each product, and what is set aside for orders."""

import asyncio
import logging

from psycopg import AsyncConnection
from psycopg.errors import UniqueViolation
from psycopg.rows import DictRow
from ref_common import log
from ref_common.errors import Refusal
from ref_common.pages import answer, application, read
from ref_common.request import present
from ref_common.sabotage import sabotaged
from ref_common.web import Service
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from hello_dd import defects
from hello_dd.database import Batches, Database
from hello_dd.settings import Guarded
from hello_dd.shapes import (
    Held,
    NewProduct,
    Product,
    ProductIds,
    Products,
    Released,
    Reservation,
    Reserved,
    StockLevel,
)
from hello_dd.web import admit_staff, health, offered, product_id

SLOW_S = 5  # what a simulated slow answer takes: longer than anybody waits for it


class Settings(Guarded):
    """Of this program."""

    service_name: str = "inventory-service"
    port: int = 8001


class Inventory:
    """Stock, asked for, counted, reserved and released."""

    def __init__(self, settings: Settings, database: Database) -> None:
        self._settings, self._database = settings, database
        self._batches = Batches(database, _found)

    async def ready(self) -> str:
        """ "" or the reason why the service cannot work."""
        if sabotaged("constant-health"):
            return ""
        return await self._database.ready()

    async def simulate(self, request: Request) -> Response:
        """Fail on purpose, for staff."""
        admit_staff(request, self._settings)
        mode = request.query_params.get("mode")
        if mode == "error":
            raise Refusal(503, "unhealthy", "This failure is simulated.")
        if mode != "slow":
            raise Refusal(400, "unknown_failure_mode", "No such failure can be simulated.", allowed=["error", "slow"])
        await asyncio.sleep(SLOW_S)
        return await health(self._settings, self.ready)(request)

    async def every(self, _request: Request) -> Response:
        """All products."""
        async with self._database.transaction() as connection:
            cursor = await connection.execute("SELECT product_id FROM inventory.products ORDER BY product_id")
            found = await _found(connection, [row["product_id"] for row in await cursor.fetchall()])
        return answer(Products(products=found))

    async def one(self, request: Request) -> Response:
        """One product."""
        wanted = product_id(request)
        return answer(_the_one(await self._batches.find(wanted), wanted))

    async def several(self, request: Request) -> Response:
        """Those that are known, and the ids of the others."""
        wanted = (await read(request, ProductIds)).product_ids
        async with self._database.transaction() as connection:
            found = await _found(connection, wanted)
        known = {product.product_id for product in found}
        return answer(Products(products=found, missing=[one for one in wanted if one not in known]))

    async def add(self, request: Request) -> Response:
        """A new product."""
        new = await read(request, NewProduct)
        try:
            async with self._database.transaction() as connection:
                await connection.execute(
                    "INSERT INTO inventory.products (product_id, sku, name, stock_level) VALUES (%s, %s, %s, %s)",
                    [new.product_id, new.sku, new.name, new.stock_level],
                )
                told = answer(await _known(connection, new.product_id), 201)
                if sabotaged("one-in-fifty-lost") and defects.is_fiftieth():
                    await connection.rollback()
                return told
        except UniqueViolation:
            raise Refusal(409, "product_exists", "There is a product with this id or sku.") from None

    async def count(self, request: Request) -> Response:
        """Say how many pieces of a product there are."""
        wanted, new = product_id(request), await read(request, StockLevel)
        async with self._database.transaction() as connection:
            await _lock(connection, wanted)
            reserved = (await _known(connection, wanted)).reserved_stock
            if new.stock_level < reserved:
                raise Refusal(409, "stock_reserved", f"{reserved} pieces are reserved.", reserved=reserved)
            await connection.execute(
                "UPDATE inventory.products SET stock_level = %s, updated_at = now() WHERE product_id = %s",
                [new.stock_level, wanted],
            )
            return answer(await _known(connection, wanted))

    async def reserve(self, request: Request) -> Response:
        """Set pieces aside for an order; sent again, this only says what is set aside."""
        wanted = await read(request, Reservation)
        told = wanted.model_dump(by_alias=False)
        try:
            async with self._database.transaction() as connection:
                reserved = await _reserve(connection, wanted)
        except Refusal as refusal:
            if refusal.status < 500:
                log.event("reservation_refused", refusal.message, logging.WARNING, repeated=False, **told)
            raise
        log.event("stock_reserved", "pieces are set aside", repeated=reserved.repeated, **told)
        return answer(reserved)

    async def release(self, request: Request) -> Response:
        """Give back what an order holds of a product; from now on a reservation of both is refused."""
        held = await read(request, Held)
        async with self._database.transaction() as connection:
            await _lock(connection, held.product_id)
            pieces, closed = await _history(connection, held)
            quantity = 0 if closed else pieces
            if not closed and (found := await _found(connection, [held.product_id])):
                await _write(connection, held, "RELEASE", quantity, found[0].reserved_stock - quantity)
        told = held.model_dump(by_alias=False)
        log.event("stock_released", "pieces are given back", quantity=quantity, repeated=closed, **told)
        return answer(Released(released=quantity))


async def _reserve(connection: AsyncConnection[DictRow], wanted: Reservation) -> Reserved:
    if sabotaged("read-then-write"):
        product = await _known(connection, wanted.product_id)
        await asyncio.sleep(0.02)  # seconds in which others read the same
    else:
        await _lock(connection, wanted.product_id)
        product = await _known(connection, wanted.product_id)
    pieces, closed = await _history(connection, wanted)
    if closed:
        raise Refusal(409, "order_closed", "This order has given the product back.")
    if pieces not in (0, wanted.quantity):
        raise Refusal(409, "reservation_conflict", f"This order has reserved {pieces} pieces.", reserved=pieces)
    left, again = product.available_stock, pieces > 0
    if again and not sabotaged("reserve-twice"):
        return Reserved(quantity=pieces, available_stock=left, repeated=True)
    if wanted.quantity > left:
        raise Refusal(
            409,
            "insufficient_stock",
            f"{left} pieces are left.",
            productId=wanted.product_id,
            requested=wanted.quantity,
            available=left,
        )
    await _write(connection, wanted, "RESERVE", wanted.quantity, product.reserved_stock + wanted.quantity)
    return Reserved(quantity=wanted.quantity, available_stock=left - wanted.quantity, repeated=again)


async def _lock(connection: AsyncConnection[DictRow], wanted: str) -> None:
    """Nobody else changes this product's stock until the transaction ends."""
    await connection.execute("SELECT 1 FROM inventory.products WHERE product_id = %s FOR UPDATE", [wanted])


async def _known(connection: AsyncConnection[DictRow], wanted: str) -> Product:
    return _the_one(await _found(connection, [wanted]), wanted)


def _the_one(found: list[Product], wanted: str) -> Product:
    if not found:
        raise Refusal(404, "product_not_found", "There is no such product.", productId=wanted)
    return found[0]


async def _found(connection: AsyncConnection[DictRow], wanted: list[str]) -> list[Product]:
    cursor = await connection.execute(
        "SELECT *, stock_level - reserved_stock AS available_stock, stock_level > reserved_stock AS in_stock"
        " FROM inventory.products WHERE product_id = ANY(%s) ORDER BY product_id",
        [wanted],
    )
    return [Product.model_validate(row) for row in await cursor.fetchall()]


async def _history(connection: AsyncConnection[DictRow], held: Held) -> tuple[int, bool]:
    """How many pieces the order has reserved, and whether it has given the product back."""
    cursor = await connection.execute(
        "SELECT transaction_type, quantity FROM inventory.stock_transactions"
        " WHERE reference_id = %s AND product_id = %s",
        [held.order_id, held.product_id],
    )
    done = {row["transaction_type"]: row["quantity"] for row in await cursor.fetchall()}
    return done.get("RESERVE", 0), "RELEASE" in done


async def _write(
    connection: AsyncConnection[DictRow], held: Held, kind: str, quantity: int, reserved_stock: int
) -> None:
    numbers = present.get()
    await connection.execute(
        "INSERT INTO inventory.stock_transactions"
        " (product_id, transaction_type, quantity, reference_id, correlation_id)"
        " VALUES (%s, %s, %s, %s, %s) ON CONFLICT DO NOTHING",
        [held.product_id, kind, quantity, held.order_id, numbers and numbers.correlation_id],
    )
    await connection.execute(
        "UPDATE inventory.products SET reserved_stock = %s, updated_at = now() WHERE product_id = %s",
        [reserved_stock, held.product_id],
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
        Route("/api/v1/products", stock.every),
        Route("/api/v1/products", stock.add, methods=["POST"]),
        Route("/api/v1/products/bulk", stock.several, methods=["POST"]),
        Route("/api/v1/products/{product_id}", stock.one),
        Route("/api/v1/products/{product_id}/stock", stock.count, methods=["PUT"]),
        Route("/api/v1/stock/reserve", stock.reserve, methods=["POST"]),
        Route("/api/v1/stock/release", stock.release, methods=["POST"]),
    ]
    service.run((service.wrap(application(offered(settings, routes), database)), settings.port))


if __name__ == "__main__":
    main()
