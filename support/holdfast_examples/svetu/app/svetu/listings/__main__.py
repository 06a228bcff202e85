"""Starts the listings service."""

from typing import Literal

from prometheus_client import Gauge
from pydantic import Field
from ref_common.background import run_periodically
from ref_common.database import Database
from ref_common.pages import application
from ref_common.rpc import GrpcServer
from ref_common.web import Service

from svetu.health import health_route
from svetu.listings.auth import CallerAuthenticator
from svetu.listings.health import Health, NoHealth
from svetu.listings.indexer import Indexer
from svetu.listings.opensearch import opensearch_routes
from svetu.listings.service import ListingsHandlers
from svetu.messages import GRPC_SERVICE_NAME
from svetu.repository import SEARCH_INDEX, SEARCH_TABLE, service_repository
from svetu.settings import OUTAGE_MESSAGES, DatabaseOwnerSettings, connection_params

POOL_TIMEOUT_S = 0.3  # the longest wait for a database connection
HEALTH_INTERVAL_S = 2.0  # the interval between health checks of the database
HEALTH_TIMEOUT_S = 1.0  # the timeout of each health check
INDEX_INTERVAL_S = 0.5  # the poll interval of the indexing queue
# The monolith pings every 5 s, even when idle. Without these options, gRPC would close its connection for that.
KEEPALIVE_OPTIONS = {"keepalive_permit_without_calls": 1, "http2.min_ping_interval_without_data_ms": 4000}
OPEN_CONNECTIONS = Gauge("listings_db_connections_open", "Connections to the database")


class Settings(DatabaseOwnerSettings):
    """The listings service's settings, from the ConfigMap svetu-listings."""

    service_name: str = "listings"
    port: int = 8086
    rpc_port: int = 50051
    index_api_port: int = 9200  # open only with `documented_only`
    listings_search_index: Literal["postgres", "none"]
    listings_db_pool_max: int = Field(ge=1)


class DatabaseMonitor:
    """Holds the result of the periodic database check, so that the HTTP and gRPC health endpoints agree."""

    def __init__(self, database: Database, server: GrpcServer) -> None:
        self._database = database
        self._server = server
        self._problem = "the database was not asked yet"

    async def check_database(self) -> None:
        """Check the database once, and update the gRPC health status."""
        self._problem = await self._database.ready(HEALTH_TIMEOUT_S)
        await self._server.set_health(healthy=not self._problem)

    async def last_problem(self) -> str:
        """Return the problem that the last database check found, or an empty string if it passed."""
        return self._problem


def main() -> None:
    """Run the listings service until SIGTERM."""
    settings = Settings.load()
    pool_size = settings.listings_db_pool_max  # all are opened at startup, so that load does not change their number
    database = Database(
        connection_params(settings.listings_database, settings.database_password),
        pool_size,
        POOL_TIMEOUT_S,
        settings.service_name,
        OUTAGE_MESSAGES,
        min_size=pool_size,
    )
    OPEN_CONNECTIONS.set_function(lambda: database.pool.get_stats()["pool_size"])
    use_index = settings.listings_search_index == "postgres"
    side = service_repository(SEARCH_INDEX if use_index else SEARCH_TABLE)
    callers = CallerAuthenticator(settings.jwt_public_key.get_secret_value())
    listings = ListingsHandlers(database, callers, side, settings.documented_only)
    health = NoHealth() if settings.documented_only else Health()
    address = f"0.0.0.0:{settings.rpc_port}"
    server = GrpcServer(settings, address, GRPC_SERVICE_NAME, listings.methods(), health, **KEEPALIVE_OPTIONS)
    monitor, indexer = DatabaseMonitor(database, server), Indexer(database, use_index)
    service = Service(settings, monitor.last_problem)
    background = (
        run_periodically(monitor.check_database, HEALTH_INTERVAL_S),
        run_periodically(indexer.drain_queue, INDEX_INTERVAL_S),
    )
    pages = application([health_route(monitor.last_problem)], database, *background)
    ports = [(service.wrap(pages), settings.port)]
    if settings.documented_only:
        ports.append((service.wrap(application(opensearch_routes(database))), settings.index_api_port))
    service.run(*ports, rpc=server)


if __name__ == "__main__":
    main()
