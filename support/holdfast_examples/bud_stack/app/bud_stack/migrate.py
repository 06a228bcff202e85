"""Brings the database that is named to its newest schema; an init container of the service that owns it."""

import socket
import sys
import time
from pathlib import Path

from psycopg.conninfo import make_conninfo
from pydantic import SecretStr
from ref_common import log, migrations

from bud_stack.access import HASHER
from bud_stack.settings import Stored

_AGAIN_S = 1.0  # between two attempts to reach the cache
FOLDER = Path(__file__).parent / "migrations"
OPERATOR = """INSERT INTO account (email, name, password_hash, role, user_type)
  SELECT %s, 'Operator', %s, 'super_admin', 'admin' WHERE NOT EXISTS (SELECT FROM account WHERE email = %s)"""


class Migrate(Stored):
    """Of this program."""

    service_name: str = "migrate"
    operator_password: SecretStr | None = None  # for budapp, whose first account is that of the operator


def _await_cache(settings: Migrate) -> None:
    """A sidecar that finds none at its start ends."""
    while True:
        try:
            return socket.create_connection((settings.redis_host, settings.redis_port), _AGAIN_S).close()
        except OSError:
            time.sleep(_AGAIN_S)


def main() -> None:
    """The first mistake ends the program."""
    settings, owner = Migrate.load(), sys.argv[1]
    log.start(settings)
    _await_cache(settings)
    with migrations.connected(make_conninfo(**settings.place(owner))) as connection:
        migrations.apply(connection, (FOLDER / owner).glob("*.sql"))
        if owner == "budapp" and settings.operator_password:
            hashed, email = HASHER.hash(settings.operator_password.get_secret_value()), settings.operator_email
            connection.execute(OPERATOR, [email, hashed, email])


if __name__ == "__main__":
    main()
