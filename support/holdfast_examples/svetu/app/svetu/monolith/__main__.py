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

CONNECTIONS = 10  # all are opened at startup, so that load does not change their number
# The wait for a connection while the database is down. It is short, as the request may have waited for the service too.
CONNECTION_S = 0.15
# The wait while all connections are in use, as when the listings service crashes and every request falls back at once.
BUSY_S = 2.0
PATIENCE_S = 0.8  # the timeout of the database's health check; the readiness probe waits 1 s


def main() -> None:
    """Run the monolith until SIGTERM."""
    settings = Monolith.load()
    if settings.coverage and "coverage" not in sys.modules:
        # execv keeps the process id, so the process can still be signalled. SIGUSR1 saves the coverage data.
        # Unbuffered: the signal's handler prints, which raises while a buffered log line is being written.
        coverage_args = ["-u", "-m", "coverage", "run", "--save-signal=USR1", "--source=svetu.monolith"]
        os.execv(sys.executable, [sys.executable, *coverage_args, "-m", "svetu.monolith"])  # noqa: S606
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
    connection_watcher = again_and_again(listings.watch, pause_s=0.1)
    service.run(
        (service.wrap(application(marketplace.routes(), database, listings, connection_watcher)), settings.port)
    )


if __name__ == "__main__":
    main()
