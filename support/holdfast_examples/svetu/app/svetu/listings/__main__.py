"""Starts the listings service."""

from typing import Literal

from prometheus_client import Gauge
from pydantic import Field
from ref_common.background import again_and_again
from ref_common.database import Database
from ref_common.pages import application
from ref_common.rpc import Server
from ref_common.web import Service

from svetu.listings.auth import Callers
from svetu.listings.health import Health
from svetu.listings.indexer import Indexer
from svetu.listings.service import Listings
from svetu.messages import NAME
from svetu.settings import AWAY, Owner, place
from svetu.side import INDEX, TABLE, of_listings

CONNECTION_S = 0.3  # the longest wait for a database connection
LOOK_S = 2.0  # the interval between health checks of the database
PATIENCE_S = 1.0  # the timeout of each health check
INDEX_S = 0.5  # the poll interval of the indexing queue
# The monolith pings every 5 s, even when idle. Without these options, gRPC would close its connection for that.
PINGS = {"keepalive_permit_without_calls": 1, "http2.min_ping_interval_without_data_ms": 4000}
OPEN = Gauge("listings_db_connections_open", "Connections to the database")


class Settings(Owner):
    """The listings service's settings, from the ConfigMap svetu-listings."""

    service_name: str = "listings"
    port: int = 8086
    rpc_port: int = 50051
    listings_search_index: Literal["postgres", "none"]
    listings_db_pool_max: int = Field(ge=1)


class Look:
    """Holds the result of the periodic database check, so that the HTTP and gRPC health endpoints agree."""

    def __init__(self, database: Database, server: Server) -> None:
        self._database = database
        self._server = server
        self._problem = "the database was not asked yet"

    async def look(self) -> None:
        """Check the database once, and update the gRPC health status."""
        self._problem = await self._database.ready(PATIENCE_S)
        await self._server.tell(healthy=not self._problem)

    async def ready(self) -> str:
        """Return the problem that the last database check found, or an empty string if it passed."""
        return self._problem


def main() -> None:
    """Run the listings service until SIGTERM."""
    settings = Settings.load()
    pool_size = settings.listings_db_pool_max  # all are opened at startup, so that load does not change their number
    database = Database(
        place(settings.listings_database, settings.database_password),
        pool_size,
        CONNECTION_S,
        settings.service_name,
        AWAY,
        min_size=pool_size,
    )
    OPEN.set_function(lambda: database.pool.get_stats()["pool_size"])
    use_index = settings.listings_search_index == "postgres"
    side = of_listings(INDEX if use_index else TABLE)
    listings = Listings(database, Callers(settings.jwt_public_key.get_secret_value()), side)
    address = f"0.0.0.0:{settings.rpc_port}"
    server = Server(settings, address, NAME, listings.methods(), Health(), **PINGS)
    monitor, indexer = Look(database, server), Indexer(database, use_index)
    service = Service(settings, monitor.ready)
    background = again_and_again(monitor.look, LOOK_S), again_and_again(indexer.work, INDEX_S)
    service.run((service.wrap(application([], database, *background)), settings.port), rpc=server)


if __name__ == "__main__":
    main()
