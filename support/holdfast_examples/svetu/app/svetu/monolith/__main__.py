"""Starts the monolith."""

import os
import sys

from ref_common.background import again_and_again
from ref_common.database import Database
from ref_common.pages import application
from ref_common.web import Service

from svetu.monolith.client import Listings
from svetu.monolith.pages import Marketplace
from svetu.monolith.router import Router
from svetu.settings import AWAY, Monolith, place
from svetu.side import of_monolith
from svetu.tokens import Tokens

CONNECTIONS = 10  # all from the beginning: a load leaves as many as there were
CONNECTION_S = 0.15  # the wait for one while the database is away: customers may have waited for the service already
BUSY_S = 2.0  # the wait while all are in use, as when a crash of the service sends everybody here at once
PATIENCE_S = 0.8  # for the database's answer to a health page; whoever asks waits 1 s


def main() -> None:
    """Serve until SIGTERM."""
    settings = Monolith.load()
    if settings.coverage and "coverage" not in sys.modules:
        # The same process, so whoever knows its number still does. SIGUSR1 writes down which lines have run.
        # Unbuffered: the signal's handler prints, which raises while a buffered log line is being written.
        measured = ["-u", "-m", "coverage", "run", "--save-signal=USR1", "--source=svetu.monolith"]
        os.execv(sys.executable, [sys.executable, *measured, "-m", "svetu.monolith"])  # noqa: S606
    database = Database(
        place(settings.monolith_database, settings.database_password),
        CONNECTIONS,
        CONNECTION_S,
        settings.service_name,
        AWAY,
        busy_s=BUSY_S,
        min_size=CONNECTIONS,
    )
    service = Service(settings, lambda: database.ready(PATIENCE_S))
    listings = Listings(settings)
    marketplace = Marketplace(
        Tokens(settings.jwt_public_key.get_secret_value()),
        Router(settings, settings.marketplace_admin_override),
        listings,
        database,
        of_monolith(),
        settings.marketplace_fallback_to_monolith,
    )
    connection = again_and_again(listings.watch, pause_s=0.1)
    service.run((service.wrap(application(marketplace.routes(), database, listings, connection)), settings.port))


if __name__ == "__main__":
    main()
