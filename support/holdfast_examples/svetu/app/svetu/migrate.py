"""Brings the database that is named to its newest schema; an init container of the program that owns it."""

import sys
from pathlib import Path

from psycopg.conninfo import make_conninfo
from pydantic import SecretStr
from ref_common import log, migrations

from svetu.settings import Market, place

FOLDER = Path(__file__).parent / "migrations"


class Settings(Market):
    """Of this program."""

    service_name: str = "migrate"
    port: int = 0
    database_password: SecretStr
    migrate_upto: str = "999"  # number of the last migration that is wanted


def main() -> None:
    """Apply what is missing, one transaction for each file; the first mistake ends the program."""
    settings = Settings.load()
    log.start(settings)
    url = {"monolith": settings.monolith_database, "listings": settings.listings_database}[sys.argv[1]]
    with migrations.connected(make_conninfo(**place(url, settings.database_password))) as connection:
        files = [*(FOLDER / "both").glob("*.sql"), *(FOLDER / connection.info.dbname).glob("*.sql")]
        migrations.apply(connection, files, settings.migrate_upto)


if __name__ == "__main__":
    main()
