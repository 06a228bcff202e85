"""Brings the database that is named to its newest schema; an init container of the program that owns it."""

import sys
import time
from pathlib import Path

import psycopg
from psycopg.conninfo import make_conninfo
from pydantic import SecretStr
from ref_common import log

from svetu.settings import Market, place

FOLDER = Path(__file__).parent / "migrations"
PATIENCE_S = 60  # for a database that is still starting
PAUSE_S = 0.5  # between two attempts to reach it
MIGRATING = 20_260_103  # number of the lock: another instance may be starting, too


class Settings(Market):
    """Of this program."""

    service_name: str = "migrate"
    port: int = 0
    database_password: SecretStr
    migrate_upto: str = "999"  # number of the last migration that is wanted


def connected(conninfo: str) -> psycopg.Connection:
    """As soon as the database answers. Raises OperationalError when it has not within a minute."""
    deadline = time.monotonic() + PATIENCE_S
    while True:
        try:
            return psycopg.connect(conninfo, autocommit=True, connect_timeout=2)  # seconds, the least that there is
        except psycopg.OperationalError:
            if time.monotonic() > deadline:
                raise
            time.sleep(PAUSE_S)


def main() -> None:
    """Apply what is missing, one transaction for each file; the first mistake ends the program."""
    settings = Settings.load()
    log.start(settings)
    url = {"monolith": settings.monolith_database, "listings": settings.listings_database}[sys.argv[1]]
    with connected(make_conninfo(**place(url, settings.database_password))) as connection:
        connection.execute("SELECT pg_advisory_lock(%s)", [MIGRATING])
        connection.execute(
            "CREATE TABLE IF NOT EXISTS schema_migrations"
            " (name text PRIMARY KEY, version text NOT NULL, applied_at timestamptz NOT NULL DEFAULT now())"
        )
        done = {name for (name,) in connection.execute("SELECT name FROM schema_migrations")}
        files = [*(FOLDER / "both").glob("*.sql"), *(FOLDER / connection.info.dbname).glob("*.sql")]
        for file in sorted(files, key=lambda file: file.name):
            version = file.name[:3]
            if file.stem in done or version > settings.migrate_upto:
                continue
            with connection.transaction():
                connection.execute(file.read_text())
                connection.execute("INSERT INTO schema_migrations VALUES (%s, %s)", [file.stem, version])
            log.event("migrated", f"{file.stem} is applied")


if __name__ == "__main__":
    main()
