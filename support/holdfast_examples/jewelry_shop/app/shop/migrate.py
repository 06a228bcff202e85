"""Creates the roles, the database, the tables and the platform administrator. It is safe to run again.

`python -m shop.migrate`; environment: POSTGRES_SUPERUSER_PASSWORD, POSTGRES_OWNER_PASSWORD, POSTGRES_PASSWORD,
POSTGRES_PLATFORM_PASSWORD, POSTGRES_READONLY_PASSWORD, POSTGRES_PROBE_PASSWORD and MIGRATE_TARGET (`app:name`).
"""

import hashlib
import hmac
import logging
import os
import sys
import time
from base64 import b64encode
from typing import Any

import psycopg
from psycopg import sql

_PRIMARY_TIMEOUT_S = 90
_RETRY_INTERVAL_S = 1
_ADVISORY_LOCK_ID = 7_305_001  # arbitrary, but the same for all migration Jobs
_OWNER = "jewelry_owner"
# The role of profiles/published.yaml, which may read only the tables that the published shop has, too.
_TESTER_ROLE = "jewelry_tester"
_COMMON_TABLES = (
    "tenants",
    "branches",
    "users",
    "sales_terminals",
    "inventory_categories",
    "inventory_items",
    "sales",
    "sale_items",
    "django_migrations",
)


def main() -> None:
    """Set up the whole database, under an advisory lock that makes a concurrent run wait."""
    # The tables must belong to the owner; the settings are read when the configuration is imported.
    app_user, app_password = os.environ["POSTGRES_USER"], os.environ["POSTGRES_PASSWORD"]
    os.environ["POSTGRES_USER"], os.environ["POSTGRES_PASSWORD"] = _OWNER, os.environ["POSTGRES_OWNER_PASSWORD"]
    from shop.config import config
    from shop.logs import configure_logging, log_event, log_start

    configure_logging()
    log_start()
    platform = config.postgres_platform_user
    roles = {
        _OWNER: ("", os.environ["POSTGRES_OWNER_PASSWORD"]),
        app_user: ("", app_password),
        platform: ("BYPASSRLS", config.postgres_platform_password),
        "jewelry_readonly": ("BYPASSRLS", _fast_scram_verifier(os.environ["POSTGRES_READONLY_PASSWORD"])),
        _TESTER_ROLE: ("BYPASSRLS", os.environ["POSTGRES_READONLY_PASSWORD"]),
        "holdfast_probe": ("", _fast_scram_verifier(os.environ["POSTGRES_PROBE_PASSWORD"])),
    }
    with _connect_to_primary("postgres") as server:
        server.execute("SELECT pg_advisory_lock(%s)", [_ADVISORY_LOCK_ID])
        log_event("migrate", "leader found, lock taken")
        _ensure_roles(server, roles)
        _ensure_database(server, config.postgres_db)
        with _connect_to_primary(config.postgres_db) as database:
            _prepare_database(database)
        _run_migrations(os.environ.get("MIGRATE_TARGET", ""))
        with _connect_to_primary(config.postgres_db) as database:
            _ensure_administrator(database, config.platform_admin_password)
            _grant_tester_access(database, config.postgres_db)
    log_event("migrate", "the database is complete")


def _connect_to_primary(database: str) -> psycopg.Connection[Any]:
    """Connect to the primary as the superuser, with retries. Exit if there is no primary within 90 seconds."""
    from shop.config import config
    from shop.logs import log_event

    deadline = time.monotonic() + _PRIMARY_TIMEOUT_S
    while True:
        try:
            connection = psycopg.connect(
                host=config.postgres_host,
                port=config.postgres_port,
                dbname=database,
                user="postgres",
                password=os.environ["POSTGRES_SUPERUSER_PASSWORD"],
                connect_timeout=2,
                autocommit=True,
            )
            if not connection.execute("SELECT pg_is_in_recovery()").fetchone()[0]:
                return connection
            connection.close()
            problem = "only a follower answers"
        except psycopg.OperationalError as error:
            problem = str(error).strip().splitlines()[0]
        if time.monotonic() > deadline:
            sys.exit(f"no leader that accepts writes within {_PRIMARY_TIMEOUT_S} s: {problem}")
        log_event("migrate", f"waiting for a leader: {problem}", logging.DEBUG)
        time.sleep(_RETRY_INTERVAL_S)


def _fast_scram_verifier(password: str) -> str:
    """Return a SCRAM password verifier with one iteration, for holdfast's roles, which reconnect for each statement.

    The usual 4096 iterations cost the client up to 20 ms each time, and do not make a random password safer.
    """
    salt = os.urandom(16)
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), salt, 1)
    client, server = (hmac.digest(salted, name, "sha256") for name in (b"Client Key", b"Server Key"))
    parts = (b64encode(value).decode() for value in (salt, hashlib.sha256(client).digest(), server))
    return "SCRAM-SHA-256$1:{}${}:{}".format(*parts)


def _ensure_roles(server: psycopg.Connection[Any], roles: dict[str, tuple[str, str]]) -> None:
    """Create or update the login roles. `roles` maps each name to its (attributes, password)."""
    existing = {row[0] for row in server.execute("SELECT rolname FROM pg_roles").fetchall()}
    # The statements contain passwords, which must stay out of the server's log.
    server.execute("SET log_statement = 'none'")
    server.execute("SET log_min_error_statement = 'panic'")
    for name, (attributes, password) in roles.items():
        verb = "ALTER" if name in existing else "CREATE"
        server.execute(
            sql.SQL("{} ROLE {} LOGIN {} PASSWORD {}").format(
                sql.SQL(verb), sql.Identifier(name), sql.SQL(attributes), sql.Literal(password)
            )
        )
    server.execute("GRANT pg_monitor TO jewelry_readonly")


def _ensure_database(server: psycopg.Connection[Any], name: str) -> None:
    """Create the database if it does not exist."""
    if server.execute("SELECT 1 FROM pg_database WHERE datname = %s", [name]).fetchone():
        return
    server.execute(
        sql.SQL("CREATE DATABASE {} OWNER {} ENCODING 'UTF8' TEMPLATE template0").format(
            sql.Identifier(name), sql.Identifier(_OWNER)
        )
    )


def _prepare_database(database: psycopg.Connection[Any]) -> None:
    """Set the owner of the public schema, install amcheck, and create the table that holdfast's probes write to."""
    database.execute(
        """
        ALTER SCHEMA public OWNER TO jewelry_owner;
        CREATE EXTENSION IF NOT EXISTS amcheck;
        GRANT EXECUTE ON FUNCTION bt_index_check(regclass, boolean) TO jewelry_readonly;
        GRANT EXECUTE ON FUNCTION verify_heapam(regclass, boolean, boolean, text, bigint, bigint) TO jewelry_readonly;
        CREATE SCHEMA IF NOT EXISTS probe;
        ALTER SCHEMA probe OWNER TO holdfast_probe;
        -- No unique key, so that duplicate writes show. `member` and `timeline` identify the server that wrote the row.
        CREATE TABLE IF NOT EXISTS probe.ledger (
            ledger_id text NOT NULL,
            client text NOT NULL,
            seq bigint NOT NULL,
            payload text NOT NULL,
            checksum text NOT NULL,
            member text NOT NULL
                DEFAULT coalesce(current_setting('shop.member', true), host(inet_server_addr()), 'its own socket'),
            timeline text NOT NULL DEFAULT left(pg_walfile_name(pg_current_wal_lsn()), 8),
            at timestamptz NOT NULL DEFAULT clock_timestamp()
        );
        ALTER TABLE probe.ledger OWNER TO holdfast_probe;
        GRANT USAGE ON SCHEMA probe TO jewelry_readonly;
        GRANT SELECT ON probe.ledger TO jewelry_readonly;
        """
    )


def _run_migrations(target: str) -> None:
    """Apply all Django migrations. If `target` is "app:name", migrate that app only up to the named migration."""
    import django
    from django.apps import apps
    from django.core.management import call_command

    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")
    django.setup()
    from shop.settings import DATABASES

    # Long statements are allowed here, and a pool is of no use.
    DATABASES["default"]["OPTIONS"].pop("options", None)
    DATABASES["default"]["OPTIONS"].pop("pool", None)
    if not target:
        call_command("migrate", verbosity=0, interactive=False)
        return
    target_app, _, name = target.partition(":")
    call_command("migrate", target_app, name, verbosity=0, interactive=False)
    for app in apps.get_app_configs():
        if app.name.startswith("shop.") and app.label != target_app:
            call_command("migrate", app.label, verbosity=0, interactive=False)


def _grant_tester_access(database: psycopg.Connection[Any], name: str) -> None:
    """Let the role of profiles/published.yaml read statistics and the common tables, and create its own schema."""
    tester, tables = sql.Identifier(_TESTER_ROLE), sql.SQL(", ").join(map(sql.Identifier, _COMMON_TABLES))
    database.execute(sql.SQL("GRANT pg_monitor TO {}").format(tester))
    database.execute(sql.SQL("GRANT CREATE ON DATABASE {} TO {}").format(sql.Identifier(name), tester))
    database.execute(sql.SQL("GRANT SELECT ON {} TO {}").format(tables, tester))


def _ensure_administrator(database: psycopg.Connection[Any], password: str) -> None:
    """Create the platform administrator's user, or update its password if that has changed."""
    from django.contrib.auth.hashers import check_password, make_password

    row = database.execute("SELECT password FROM users WHERE username = 'platform'").fetchone()
    if row and check_password(password, row[0]):
        return
    database.execute(
        "INSERT INTO users (username, password, email, role, language, theme, created_at)"
        " VALUES ('platform', %s, '', 'PLATFORM_ADMIN', 'en', 'light', now())"
        " ON CONFLICT (username) DO UPDATE SET password = excluded.password",
        [make_password(password)],
    )


if __name__ == "__main__":
    main()
