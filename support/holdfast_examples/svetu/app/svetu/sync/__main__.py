"""Starts the copier."""

from pydantic import SecretStr
from ref_common.background import run_periodically
from ref_common.database import Database
from ref_common.pages import application
from ref_common.web import Service

from svetu.repository import monolith_repository, service_repository
from svetu.settings import OUTAGE_MESSAGES, RolloutSettings, connection_params
from svetu.sync.copy import Copier

POLL_INTERVAL_S = 0.5  # between two polls for changes
POOL_SIZE = 3  # per database: one for each direction, and one for health checks
POOL_TIMEOUT_S = 1.0  # the longest wait for a connection
HEALTH_TIMEOUT_S = 0.4  # the timeout of each database's health check; the readiness probe waits 1 s
USER = "sync"  # in both databases


class Settings(RolloutSettings):
    """The copier's settings."""

    service_name: str = "listings-sync"
    port: int = 9105
    monolith_password: SecretStr
    listings_password: SecretStr


def main() -> None:
    """Run the copier until SIGTERM. It copies nothing if the rollout is switched off."""
    settings = Settings.load()
    databases = [
        Database(
            connection_params(url, password, USER), POOL_SIZE, POOL_TIMEOUT_S, settings.service_name, OUTAGE_MESSAGES
        )
        for url, password in (
            (settings.monolith_database, settings.monolith_password),
            (settings.listings_database, settings.listings_password),
        )
    ]
    monolith, listings = zip(databases, (monolith_repository(), service_repository()), strict=True)

    async def ready() -> str:
        """Return why a database is unavailable, or an empty string if both respond."""
        reasons = [await database.ready(HEALTH_TIMEOUT_S) for database in databases]
        return "; ".join(filter(None, reasons))

    service = Service(settings, ready)
    copy_loops = [
        run_periodically(Copier(direction, *source, *target).copy, POLL_INTERVAL_S)
        for direction, source, target in (("to-listings", monolith, listings), ("to-monolith", listings, monolith))
        if settings.switched_on and settings.listings_sync_directions in ("both", direction)
    ]
    service.run((service.wrap(application([], *databases, *copy_loops)), settings.port))


if __name__ == "__main__":
    main()
