"""Starts the monolith."""

import os
import sys

from ref_common.background import run_periodically
from ref_common.database import Database
from ref_common.pages import application
from ref_common.web import Service

from svetu.health import health_route
from svetu.monolith import metrics
from svetu.monolith.client import ListingsClient
from svetu.monolith.pages import Marketplace
from svetu.monolith.router import Router
from svetu.repository import monolith_repository
from svetu.settings import OUTAGE_MESSAGES, ROLLOUT_OFF, MonolithSettings, connection_params
from svetu.tokens import TokenVerifier

POOL_SIZE = 10  # all are opened at startup, so that load does not change their number
# The wait for a connection while the database is down. It is short, as the request may have waited for the service too.
POOL_TIMEOUT_S = 0.15
# The wait while all connections are in use, as when the listings service crashes and every request falls back at once.
BUSY_POOL_TIMEOUT_S = 2.0
HEALTH_TIMEOUT_S = 0.8  # the timeout of the database's health check; the readiness probe waits 1 s


def main() -> None:
    """Run the monolith until SIGTERM."""
    settings = MonolithSettings.load()
    if settings.coverage and "coverage" not in sys.modules:
        # execv keeps the process id, so the process can still be signalled. SIGUSR1 saves the coverage data.
        # Unbuffered: the signal's handler prints, which raises while a buffered log line is being written.
        coverage_args = ["-u", "-m", "coverage", "run", "--save-signal=USR1", "--source=svetu.monolith"]
        os.execv(sys.executable, [sys.executable, *coverage_args, "-m", "svetu.monolith"])  # noqa: S606
    database = Database(
        connection_params(settings.monolith_database, settings.database_password),
        POOL_SIZE,
        POOL_TIMEOUT_S,
        ROLLOUT_OFF if settings.documented_only and not settings.switched_on else settings.service_name,
        OUTAGE_MESSAGES,
        busy_s=BUSY_POOL_TIMEOUT_S,
        min_size=POOL_SIZE,
    )
    service = Service(settings, lambda: database.ready(HEALTH_TIMEOUT_S))
    listings = ListingsClient(settings)
    marketplace = Marketplace(
        TokenVerifier(settings.jwt_public_key.get_secret_value()),
        Router(settings, settings.marketplace_admin_override),
        listings,
        database,
        monolith_repository(),
        settings.marketplace_fallback_to_monolith,
        settings.documented_only,
    )
    if settings.documented_only:
        metrics.hide_undocumented()
    connection_watcher = run_periodically(listings.watch, pause_s=0.1)
    routes = [*marketplace.routes(), health_route(lambda: database.ready(HEALTH_TIMEOUT_S))]
    service.run((service.wrap(application(routes, database, listings, connection_watcher)), settings.port))


if __name__ == "__main__":
    main()
