"""Applies SQL migrations. Runs in the init container of the service that owns the database."""

import time
from collections.abc import Iterable
from pathlib import Path

import psycopg
from ref_common import log

CONNECT_WITHIN_S = 60  # for a database that is still starting
PAUSE_S = 0.5  # between two connection attempts
MIGRATION_LOCK_ID = 20_260_103  # the ID of an advisory lock, because another pod may be starting too


def connect_with_retries(conninfo: str) -> psycopg.Connection:
    """Connect to the database, retrying for up to a minute. Raises OperationalError after that."""
    deadline = time.monotonic() + CONNECT_WITHIN_S
    while True:
        try:
            return psycopg.connect(conninfo, autocommit=True, connect_timeout=2)  # seconds; libpq's minimum
        except psycopg.OperationalError:
            if time.monotonic() > deadline:
                raise
            time.sleep(PAUSE_S)


def apply(connection: psycopg.Connection, files: Iterable[Path], upto: str = "999") -> None:
    """Apply the pending migration files up to version `upto`, each in its own transaction.

    File names start with a three-digit version. The first error is raised. An advisory lock keeps other pods from
    migrating until the connection is closed.
    """
    connection.execute("SELECT pg_advisory_lock(%s)", [MIGRATION_LOCK_ID])
    connection.execute(
        "CREATE TABLE IF NOT EXISTS schema_migrations"
        " (name text PRIMARY KEY, version text NOT NULL, applied_at timestamptz NOT NULL DEFAULT now())"
    )
    applied = {name for (name,) in connection.execute("SELECT name FROM schema_migrations")}
    for file in sorted(files, key=lambda file: file.name):
        version = file.name[:3]
        if file.stem in applied or version > upto:
            continue
        with connection.transaction():
            connection.execute(file.read_text())
            connection.execute("INSERT INTO schema_migrations VALUES (%s, %s)", [file.stem, version])
        log.event("migrated", f"{file.stem} is applied")
