"""The price service."""

from psycopg import AsyncConnection
from psycopg.rows import DictRow
from ref_common.errors import ServiceError
from ref_common.pages import application, model_response, parse_json_body
from ref_common.web import Service
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from hello_dd.database import Database, LookupBatcher
from hello_dd.models import NewPrice, Price, Prices, ProductIds
from hello_dd.settings import StoreSettings
from hello_dd.web import filter_routes, health, product_id


class Settings(StoreSettings):
    """The price service's settings."""

    service_name: str = "pricing-service"
    port: int = 8002


class Pricing:
    """The endpoints that read and set prices."""

    def __init__(self, database: Database) -> None:
        self._database, self._batches = database, LookupBatcher(database, _find_prices)

    async def get_price(self, request: Request) -> Response:
        """Respond with the price of the product whose ID is in the path, or with 404."""
        requested_id = product_id(request, "price_not_found")
        prices = await self._batches.find(requested_id)
        if not prices:
            raise ServiceError(404, "price_not_found", "This product has no price.", productId=requested_id)
        return model_response(prices[0])

    async def get_prices(self, request: Request) -> Response:
        """Respond with the prices of the requested products, and the IDs of those that have none."""
        requested_ids = (await parse_json_body(request, ProductIds)).product_ids
        async with self._database.transaction() as connection:
            prices = await _find_prices(connection, requested_ids)
        priced_ids = {price.product_id for price in prices}
        return model_response(
            Prices(
                prices=prices,
                missing=[requested_id for requested_id in requested_ids if requested_id not in priced_ids],
            )
        )

    async def set(self, request: Request) -> Response:
        """Create or change a product's price."""
        requested_id, price = product_id(request, "price_not_found"), await parse_json_body(request, NewPrice)
        async with self._database.transaction() as connection:
            await connection.execute(
                "INSERT INTO pricing.prices (product_id, base_price, currency) VALUES (%s, %s, %s)"
                " ON CONFLICT (product_id)"
                " DO UPDATE SET base_price = excluded.base_price, currency = excluded.currency",
                [requested_id, price.base_price, price.currency],
            )
            return model_response((await _find_prices(connection, [requested_id]))[0])


async def _find_prices(connection: AsyncConnection[DictRow], product_ids: list[str]) -> list[Price]:
    """Read these products' prices from the database. Products without a price are left out."""
    cursor = await connection.execute("SELECT * FROM pricing.prices WHERE product_id = ANY(%s)", [product_ids])
    return [Price.model_validate(row) for row in await cursor.fetchall()]


def main() -> None:
    """Serve until SIGTERM."""
    settings = Settings.load()
    database = Database(settings, "pricing")
    service, prices = Service(settings, database.ready), Pricing(database)
    routes = [
        Route("/health", health(settings, database.ready)),
        Route("/api/v1/prices/bulk", prices.get_prices, methods=["POST"]),
        Route("/api/v1/prices/{product_id}", prices.get_price),
        Route("/api/v1/prices/{product_id}", prices.set, methods=["PUT"]),
    ]
    service.run((service.wrap(application(filter_routes(settings, routes), database)), settings.port))


if __name__ == "__main__":
    main()
