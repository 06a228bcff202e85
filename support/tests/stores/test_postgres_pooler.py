"""Writers that reach a real PostgreSQL through a real PgBouncer in transaction mode."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import AccessDenied
from holdfast.base.waiting import Deadline
from holdfast.plugin.rows import RowQuery
from support.tests.explained import raises_explained
from support.tests.stores.lab import ADDRESSES, PASSWORD, PROXY, free_port, leadership_problems, listening, write
from support.tests.stores.postgres_lab import USER, PostgresServers, namespace, patroni, writing


@pytest.fixture(scope="module")
def pooler(members: PostgresServers) -> Iterator[int]:
    """Its port. It knows the user `holdfast` alone, and leads its database `app` to the replica."""
    assert shutil.which("pgbouncer"), "PgBouncer is missing: apt-get install pgbouncer"
    port, users, file = free_port(), members.folder / "users.txt", members.folder / "pgbouncer.ini"
    users.write_text(f'"holdfast" "{PASSWORD}"\n')
    lines = [
        "[databases]",
        f"postgres = host={ADDRESSES[0]} port={members.port}",
        f"app = host={ADDRESSES[1]} port={members.port}",
        "[pgbouncer]",
        f"listen_addr = {PROXY}\nlisten_port = {port}\nunix_socket_dir =",
        f"auth_type = md5\nauth_file = {users}\npool_mode = transaction\ndefault_pool_size = 1",
    ]
    file.write_text("\n".join(lines))
    with listening(["pgbouncer", "-q", str(file)], PROXY, port, USER):
        yield port


def behind(members: PostgresServers, port: int, folder: Path, account: Any = (), **entry: Any) -> Any:
    cluster = namespace()
    cluster.proxy("pooler", port)
    return members.scenario_in(cluster, folder, account, service=f"pooler:{port}", **entry).installation.database


def test_the_primary_is_identified_through_the_pooler(members: PostgresServers, pooler: int, tmp_path: Path) -> None:
    with patroni(synchronous="db-1") as api:
        for manager in ({}, {"failover_by": "repmgr"}, {"patroni": {"port": api}}):
            database = behind(members, pooler, tmp_path, **manager)
            assert (leadership_problems(database), database.try_out(), database.risks(Deadline(10))) == ([], [], [])
            assert database.leading_pod().name == "db-0"


def test_the_writer_uses_the_pooler_and_leaves_no_session_state(
    members: PostgresServers, pooler: int, tmp_path: Path
) -> None:
    database = behind(members, pooler, tmp_path)
    with writing(database) as traffic:
        assert [write(traffic) for _ in range(7)] == [("ok", "db-0")] * 7  # psycopg would prepare the sixth
        assert len(database.stored(database.leading_pod(), traffic)) == 7
    left = "SELECT current_setting('statement_timeout') || (SELECT count(*) FROM pg_prepared_statements)"
    assert database.writer_sql.value(database.primary_address, left) == "00"
    assert database.writer_sql.value(ADDRESSES[0], left) != "00", "a member itself is given a time limit"


def test_a_pooler_that_routes_to_a_replica_fails(members: PostgresServers, pooler: int, tmp_path: Path) -> None:
    database = behind(members, pooler, tmp_path, {"database": "app"})
    assert database.try_out() == ["only db-1 should accept writes, but these do: db-0"]


def test_an_unreachable_pooler_fails_unless_a_network_policy_explains_it(
    members: PostgresServers, tmp_path: Path
) -> None:
    database = behind(members, free_port(), tmp_path)
    assert database.try_out()[0].startswith("no member responds through the Service pooler: not connected")
    database.system.cluster.deny_all()
    with raises_explained(AccessDenied, observation="proxy.*Service pooler", remedy="default-deny"):
        database.try_out()


@pytest.mark.parametrize(
    ("account", "expected"),
    [
        ({"user": "postgres"}, "postgres and .*database postgres"),
        ({"database": "template1"}, "holdfast and .*template1"),
    ],
)
def test_a_pooler_that_rejects_the_account_is_inconclusive(
    members: PostgresServers, pooler: int, tmp_path: Path, account: dict[str, str], expected: str
) -> None:
    for step in ("try_out", "write"):
        with raises_explained(AccessDenied, observation="Service pooler", remedy=f"Add the user {expected}"):
            getattr(behind(members, pooler, tmp_path, account), step)()


def test_existing_rows_are_read_through_the_pooler_and_no_setting_stays(
    members: PostgresServers, pooler: int, tmp_path: Path
) -> None:
    database = behind(members, pooler, tmp_path)
    assert database.summarize_rows(RowQuery("SELECT generate_series(1, 7)", "", "checksum"), 30).rows == 7
    left = "SELECT current_setting('statement_timeout') || current_setting('transaction_read_only')"
    assert database.writer_sql.value(database.primary_address, left) == "0off"
