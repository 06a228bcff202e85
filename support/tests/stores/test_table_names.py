"""The names under `tables`, and the keys between them, against a real PostgreSQL."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import psycopg
import pytest
from psycopg.rows import dict_row

from holdfast.stores.postgres import tables
from support.tests.marks import marks_tests

SCHEMA = """
CREATE TABLE customer (number int PRIMARY KEY);
CREATE TABLE "order" (id int, "customerId" int REFERENCES customer, payer int REFERENCES customer);
CREATE TABLE "user" (id int PRIMARY KEY);
CREATE TABLE note (id int, "user" int REFERENCES "user");
CREATE SCHEMA "Shop";
CREATE TABLE "Shop"."Shelf" (a int, b int, PRIMARY KEY (a, b));
CREATE TABLE "50% off; --" (x int, y int, FOREIGN KEY (y, x) REFERENCES "Shop"."Shelf");
INSERT INTO customer VALUES (1); INSERT INTO "order" VALUES (7, 1, NULL);
INSERT INTO "user" VALUES (2); INSERT INTO note VALUES (8, 2);
INSERT INTO "Shop"."Shelf" VALUES (1, 2); INSERT INTO "50% off; --" VALUES (2, 1), (9, NULL);
CREATE ROLE reader; GRANT pg_monitor, pg_read_all_data TO reader;
"""
AGREED = {"order": "customer", "note": "user", "50% off; --": "Shop.Shelf", "public.NOTE": '"user"', "Customer": ""}


@pytest.fixture(scope="module")
@marks_tests("servers")
def server() -> Iterator[psycopg.Connection[Any]]:
    """Debian's PostgreSQL, on a socket in a folder of its own."""
    programs = sorted(Path("/usr/lib/postgresql").glob("*/bin"))
    assert programs, "PostgreSQL is missing: apt-get install postgresql-15"
    user = "postgres" if os.getuid() == 0 else None  # the server refuses to run as root
    with tempfile.TemporaryDirectory() as folder:
        if user:
            shutil.chown(folder, user)
        how: dict[str, Any] = {"user": user, "cwd": folder, "text": True, "stdout": subprocess.DEVNULL}
        subprocess.run(
            [programs[-1] / "initdb", "--no-sync", "--locale=C", "-EUTF8", "-U", "postgres", folder], check=True, **how
        )
        command = [str(programs[-1] / "postgres"), "-F", "-D", folder, "-k", folder, "-h", ""]
        with subprocess.Popen(command, stderr=subprocess.PIPE, **how) as process:
            try:
                assert any("ready to accept" in line for line in process.stderr or ())
                with psycopg.connect(host=folder, user="postgres", row_factory=dict_row) as connection:
                    connection.execute(SCHEMA)
                    connection.commit()
                    yield connection
            finally:
                process.send_signal(signal.SIGINT)


def differences(server: psycopg.Connection[Any], agreed: dict[str, str], damage: str = "") -> list[str]:
    def ask(_: str, statement: str, params: Sequence[Any] = ()) -> list[Any]:
        return server.execute(statement, tuple(params) or None).fetchall()

    sql = SimpleNamespace(ask=ask, value=lambda *arguments: ask(*arguments)[0]["count"])
    database: Any = SimpleNamespace(name="shop", entry=SimpleNamespace(tables=agreed), primary_address="", sql=sql)
    with server.transaction(force_rollback=True):
        server.execute(f"SET LOCAL session_replication_role = replica; {damage}; SET LOCAL ROLE reader")
        return list(tables.differences(database))


def test_sound_data_has_no_differences(server: psycopg.Connection[Any]) -> None:
    assert differences(server, AGREED) == []


def test_orphaned_rows_are_counted(server: psycopg.Connection[Any]) -> None:
    damage = 'INSERT INTO "order" VALUES (1, 5, 1), (2, 1, 5); INSERT INTO "50% off; --" VALUES (1, 1)'
    assert differences(server, AGREED, damage) == [
        "2 rows of order in the shop have no parent row in customer",
        "1 rows of 50% off; -- in the shop have no parent row in Shop.Shelf",
    ]


@pytest.mark.parametrize("name", ["two words", "a.b.c.d", 'half"', "x'; DROP TABLE note; --", "nowhere.note"])
def test_table_names_cannot_inject_sql(server: psycopg.Connection[Any], name: str) -> None:
    assert differences(server, {name: "", "note": name}) == [
        f"the schema of the shop is incomplete: {name} missing",
        f"the schema of the shop is incomplete: note has no validated foreign key to {name}",
    ]
