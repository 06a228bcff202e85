"""Migrates the database that the argument names, "monolith" or "listings". Runs as that program's init container."""

import sys
from pathlib import Path

from psycopg.conninfo import make_conninfo
from pydantic import SecretStr
from ref_common import log, migrations

from svetu.settings import CommonSettings, connection_params

FOLDER = Path(__file__).parent / "migrations"


class Settings(CommonSettings):
    """The settings of the migration program."""

    service_name: str = "migrate"
    port: int = 0
    database_password: SecretStr
    migrate_upto: str = "999"  # the number of the last migration to apply


def main() -> None:
    """Apply the pending migrations, each file in its own transaction. Exit at the first error."""
    settings = Settings.load()
    log.start(settings)
    url = {"monolith": settings.monolith_database, "listings": settings.listings_database}[sys.argv[1]]
    with migrations.connect_with_retries(
        make_conninfo(**connection_params(url, settings.database_password))
    ) as connection:
        files = [*(FOLDER / "both").glob("*.sql"), *(FOLDER / connection.info.dbname).glob("*.sql")]
        migrations.apply(connection, files, settings.migrate_upto)


if __name__ == "__main__":
    main()
