"""Brings a database to its newest schema; for the init container of the program that owns it."""

import time
from collections.abc import Iterable
from pathlib import Path

import psycopg
from ref_common import log

PATIENCE_S = 60  # for a database that is still starting
PAUSE_S = 0.5  # between two attempts to reach it
MIGRATING = 20_260_103  # number of the lock: another instance may be starting, too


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


def apply(connection: psycopg.Connection, files: Iterable[Path], upto: str = "999") -> None:
    """What is missing of these files, each in one transaction; their names begin with a version of three digits.

    The first mistake raises. Nobody else migrates until the connection is closed.
    """
    connection.execute("SELECT pg_advisory_lock(%s)", [MIGRATING])
    connection.execute(
        "CREATE TABLE IF NOT EXISTS schema_migrations"
        " (name text PRIMARY KEY, version text NOT NULL, applied_at timestamptz NOT NULL DEFAULT now())"
    )
    done = {name for (name,) in connection.execute("SELECT name FROM schema_migrations")}
    for file in sorted(files, key=lambda file: file.name):
        version = file.name[:3]
        if file.stem in done or version > upto:
            continue
        with connection.transaction():
            connection.execute(file.read_text())
            connection.execute("INSERT INTO schema_migrations VALUES (%s, %s)", [file.stem, version])
        log.event("migrated", f"{file.stem} is applied")
