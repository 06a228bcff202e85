"""Migrates the database named on the command line. It runs as an init container of the service that owns it."""

import socket
import sys
import time
from pathlib import Path

from psycopg.conninfo import make_conninfo
from pydantic import SecretStr
from ref_common import log, migrations

from bud_stack.access import HASHER
from bud_stack.settings import DatabaseSettings

_RETRY_INTERVAL_S = 1.0
FOLDER = Path(__file__).parent / "migrations"
OPERATOR = """INSERT INTO account (email, name, password_hash, role, user_type)
  SELECT %s, 'Operator', %s, 'super_admin', 'admin' WHERE NOT EXISTS (SELECT FROM account WHERE email = %s)"""


class Migrate(DatabaseSettings):
    """The settings of the migration."""

    service_name: str = "migrate"
    operator_password: SecretStr | None = None  # for budapp, whose first account is that of the operator


def _await_cache(settings: Migrate) -> None:
    """Wait until Redis accepts connections, because a Dapr sidecar exits if Redis is down when it starts."""
    while True:
        try:
            return socket.create_connection((settings.redis_host, settings.redis_port), _RETRY_INTERVAL_S).close()
        except OSError:
            time.sleep(_RETRY_INTERVAL_S)


def main() -> None:
    """Apply the migrations, and create budapp's operator account. Exit on the first error."""
    settings, owner = Migrate.load(), sys.argv[1]
    log.start(settings)
    _await_cache(settings)
    with migrations.connect_with_retries(make_conninfo(**settings.connection_parameters(owner))) as connection:
        migrations.apply(connection, (FOLDER / owner).glob("*.sql"))
        if owner == "budapp" and settings.operator_password:
            hashed, email = HASHER.hash(settings.operator_password.get_secret_value()), settings.operator_email
            connection.execute(OPERATOR, [email, hashed, email])


if __name__ == "__main__":
    main()
