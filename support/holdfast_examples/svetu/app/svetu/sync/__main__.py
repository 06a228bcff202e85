"""Starts the copier."""

from pydantic import SecretStr
from ref_common.background import again_and_again
from ref_common.database import Database
from ref_common.pages import application
from ref_common.web import Service

from svetu.settings import AWAY, Rollout, place
from svetu.side import of_listings, of_monolith
from svetu.sync.copy import Copier

PAUSE_S = 0.5  # between two looks for changes
CONNECTIONS = 3  # for each database: one for each direction, and one to look whether it answers
CONNECTION_S = 1.0  # the longest wait for one
PATIENCE_S = 0.4  # for the answer of each to a health page; whoever asks waits 1 s
USER = "sync"  # in both databases


class Settings(Rollout):
    """Of this program."""

    service_name: str = "listings-sync"
    port: int = 9105
    monolith_password: SecretStr
    listings_password: SecretStr


def main() -> None:
    """Copy until SIGTERM, as long as the roll-out is switched on."""
    settings = Settings.load()
    databases = [
        Database(place(url, password, USER), CONNECTIONS, CONNECTION_S, settings.service_name, AWAY)
        for url, password in (
            (settings.monolith_database, settings.monolith_password),
            (settings.listings_database, settings.listings_password),
        )
    ]
    monolith, listings = zip(databases, (of_monolith(), of_listings()), strict=True)

    async def ready() -> str:
        reasons = [await database.ready(PATIENCE_S) for database in databases]
        return "; ".join(filter(None, reasons))

    service = Service(settings, ready)
    work = [
        again_and_again(Copier(direction, *source, *target).copy, PAUSE_S)
        for direction, source, target in (("to-listings", monolith, listings), ("to-monolith", listings, monolith))
        if settings.switched_on and settings.listings_sync_directions in ("both", direction)
    ]
    service.run((service.wrap(application([], *databases, *work)), settings.port))


if __name__ == "__main__":
    main()
