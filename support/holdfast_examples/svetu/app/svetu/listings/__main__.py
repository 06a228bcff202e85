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

CONNECTION_S = 0.3  # the longest wait for one
LOOK_S = 2.0  # between two looks at the database
PATIENCE_S = 1.0  # for its answer
INDEX_S = 0.5  # between two looks into the queue of the index
# The monolith's pings, which come every 5 s also without calls, would end its connection otherwise.
PINGS = {"keepalive_permit_without_calls": 1, "http2.min_ping_interval_without_data_ms": 4000}
OPEN = Gauge("listings_db_connections_open", "Connections to the database")


class Settings(Owner):
    """Of this program: the ConfigMap svetu-listings."""

    service_name: str = "listings"
    port: int = 8086
    rpc_port: int = 50051
    listings_search_index: Literal["postgres", "none"]
    listings_db_pool_max: int = Field(ge=1)


class Look:
    """At the database, every 2 s: the health page and gRPC's health tell the same."""

    def __init__(self, database: Database, server: Server) -> None:
        self._database, self._server, self._reason = database, server, "the database was not asked yet"

    async def look(self) -> None:
        """Once."""
        self._reason = await self._database.ready(PATIENCE_S)
        await self._server.tell(healthy=not self._reason)

    async def ready(self) -> str:
        """What was seen last."""
        return self._reason


def main() -> None:
    """Serve until SIGTERM."""
    settings = Settings.load()
    whole = settings.listings_db_pool_max  # all from the beginning: a load leaves as many as there were
    database = Database(
        place(settings.listings_database, settings.database_password),
        whole,
        CONNECTION_S,
        settings.service_name,
        AWAY,
        min_size=whole,
    )
    OPEN.set_function(lambda: database.pool.get_stats()["pool_size"])
    indexed = settings.listings_search_index == "postgres"
    side = of_listings(INDEX if indexed else TABLE)
    listings = Listings(database, Callers(settings.jwt_public_key.get_secret_value()), side)
    address = f"0.0.0.0:{settings.rpc_port}"
    server = Server(settings, address, NAME, listings.methods(), Health(), **PINGS)
    look, indexer = Look(database, server), Indexer(database, indexed)
    service = Service(settings, look.ready)
    background = again_and_again(look.look, LOOK_S), again_and_again(indexer.work, INDEX_S)
    service.run((service.wrap(application([], database, *background)), settings.port), rpc=server)


if __name__ == "__main__":
    main()
