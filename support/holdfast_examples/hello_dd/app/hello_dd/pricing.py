"""The price service."""

from psycopg import AsyncConnection
from psycopg.rows import DictRow
from ref_common.errors import Refusal
from ref_common.pages import answer, application, read
from ref_common.web import Service
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from hello_dd.database import Batches, Database
from hello_dd.settings import Store
from hello_dd.shapes import NewPrice, Price, Prices, ProductIds
from hello_dd.web import health, offered, product_id


class Settings(Store):
    """Of this program."""

    service_name: str = "pricing-service"
    port: int = 8002


class Pricing:
    """Prices, asked for and set."""

    def __init__(self, database: Database) -> None:
        self._database, self._batches = database, Batches(database, _found)

    async def one(self, request: Request) -> Response:
        """One product's price."""
        wanted = product_id(request, "price_not_found")
        found = await self._batches.find(wanted)
        if not found:
            raise Refusal(404, "price_not_found", "This product has no price.", productId=wanted)
        return answer(found[0])

    async def several(self, request: Request) -> Response:
        """The prices of those that have one, and the ids of the others."""
        wanted = (await read(request, ProductIds)).product_ids
        async with self._database.transaction() as connection:
            found = await _found(connection, wanted)
        known = {price.product_id for price in found}
        return answer(Prices(prices=found, missing=[one for one in wanted if one not in known]))

    async def set(self, request: Request) -> Response:
        """Set a price, also a product's first one."""
        wanted, new = product_id(request, "price_not_found"), await read(request, NewPrice)
        async with self._database.transaction() as connection:
            await connection.execute(
                "INSERT INTO pricing.prices (product_id, base_price, currency) VALUES (%s, %s, %s)"
                " ON CONFLICT (product_id)"
                " DO UPDATE SET base_price = excluded.base_price, currency = excluded.currency",
                [wanted, new.base_price, new.currency],
            )
            return answer((await _found(connection, [wanted]))[0])


async def _found(connection: AsyncConnection[DictRow], product_ids: list[str]) -> list[Price]:
    cursor = await connection.execute("SELECT * FROM pricing.prices WHERE product_id = ANY(%s)", [product_ids])
    return [Price.model_validate(row) for row in await cursor.fetchall()]


def main() -> None:
    """Serve until SIGTERM."""
    settings = Settings.load()
    database = Database(settings, "pricing")
    service, prices = Service(settings, database.ready), Pricing(database)
    routes = [
        Route("/health", health(settings, database.ready)),
        Route("/api/v1/prices/bulk", prices.several, methods=["POST"]),
        Route("/api/v1/prices/{product_id}", prices.one),
        Route("/api/v1/prices/{product_id}", prices.set, methods=["PUT"]),
    ]
    service.run((service.wrap(application(offered(settings, routes), database)), settings.port))


if __name__ == "__main__":
    main()
