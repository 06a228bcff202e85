"""Stale and healthy backups on a real PostgreSQL. The copy is a real dump, loaded into a second database."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import psycopg
import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.observer.clients.sql import SqlAccount, SqlClient
from holdfast.stores.postgres.restore import freshness, rules
from holdfast.stores.postgres.restore.judging import RestoreComparison
from holdfast.stores.postgres.restore.loss import RestoreLoss
from holdfast.stores.postgres.restore.restore_method import ArchiveState, LossWindow
from holdfast.stores.postgres.restore.server import DrillServer
from holdfast.stores.postgres.restore.table_queries import compare_tables, read_statistics
from holdfast.verdicts.restore import DurationBounds
from support.tests.stores.lab import ADDRESSES, PASSWORD
from support.tests.stores.postgres_lab import PostgresServers

RPO_S, BACKUP_AGE_S = 90_000, 520
ORDERS = "CREATE TABLE orders (id serial PRIMARY KEY, placed timestamptz DEFAULT now())"
GRANT = "GRANT SELECT ON orders TO holdfast"


def insert(rows: int, age: str = "0 s") -> str:
    return f"INSERT INTO orders (placed) SELECT now() - interval '{age}' FROM generate_series(1, {rows})"


class Shop:
    """The live database `app`, and its copy in `postgres`. The account is the manual's, without SELECT."""

    def __init__(self, members: PostgresServers, observer: Any) -> None:
        self.members = members
        self.job_time = 0.0
        self.live, self.copy = (
            DrillServer(
                SqlClient(observer, SqlAccount("holdfast", PASSWORD, name), members.port), ADDRESSES[0], "ledger"
            )
            for name in ("app", "postgres")
        )

    def run(self, *statements: str) -> None:
        for statement in statements:
            self.members.execute(statement, "SELECT pg_stat_force_next_flush()", "SELECT 1", database="app")

    def dump(self) -> None:
        self.job_time = time.time()
        self.members.run("pg_dump", "-Fc", "-t", "orders*", "-f", "orders.dump", self.members.socket("app"))
        self.members.run("pg_restore", "-d", self.members.socket("postgres"), "orders.dump")
        self.members.execute(GRANT, database="postgres")  # the reader of a restored dump may read everything

    def run_job_on_old_data(self) -> None:
        self.job_time = time.time()

    def drill(self, meanwhile: Sequence[str] = (), tables: Sequence[str] = ("orders",)) -> RestoreComparison:
        at_start = read_statistics(self.live, tables)
        self.run(*meanwhile)
        return RestoreComparison(
            pin=ArchiveState("the dump", taken=datetime.fromtimestamp(self.job_time, UTC)),
            cycle=LossWindow(3600, rules.RARE_BACKUP.found("hourly")),
            loss=RestoreLoss(13, 13, DurationBounds(6), 0, 0, 0),
            damaged=0,
            live=self.live.contents(tables, restored=False),
            copy=self.copy.contents(tables, restored=True),
            tables=tables,
            estimated_backup_age=DurationBounds(BACKUP_AGE_S - 5, BACKUP_AGE_S),
            comparisons=compare_tables(self.live, self.copy, at_start),
            pinned_at=self.job_time + BACKUP_AGE_S,
        )


@pytest.fixture
def shop(members: PostgresServers, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Shop]:
    monkeypatch.setattr(freshness, "_CLOCK_SKEW_S", 0.0)  # there is only one clock here
    yield Shop(members, members.scenario(tmp_path).installation.observer)
    for database in ("app", "postgres"):
        members.execute("DROP TABLE IF EXISTS orders, orders_1 CASCADE", database=database)


@pytest.mark.parametrize(
    ("since", "evidence"),
    [
        ([insert(4900)], "of about 5,000 rows of public.orders"),
        ([insert(4900), "ANALYZE orders"], "had about 5,000 before the backup"),
        ([insert(4900), "ANALYZE orders", "SELECT pg_stat_reset()"], "of about 5,000 rows"),
        ([insert(4900), GRANT, "SELECT pg_stat_reset()"], "of about 5,000 rows"),
    ],
    ids=["never analyzed", "analyzed", "counters lost", "no statistics"],
)
def test_a_new_dump_of_old_data_is_inconclusive(shop: Shop, since: list[str], evidence: str) -> None:
    shop.run(ORDERS, insert(100))
    shop.dump()
    shop.run(*since)
    shop.run_job_on_old_data()
    for tables in (["orders"], []):
        restored = shop.drill(tables=tables)
        error = restored.judge(RPO_S)
        assert isinstance(error, Unknown)
        assert any(evidence in detail.text for detail in error.explanation.details)
        assert error.explanation.remedies
        assert str(restored.age).startswith("more than")


@pytest.mark.parametrize(
    "schema",
    [
        ORDERS,
        "CREATE TABLE orders (placed timestamp DEFAULT CURRENT_TIMESTAMP) PARTITION BY RANGE (placed);"
        "CREATE TABLE orders_all PARTITION OF orders DEFAULT; CREATE INDEX ON orders (placed DESC)",
    ],
    ids=["primary key", "partitioned, with an index on the date"],
)
def test_one_missing_row_beyond_the_limit_is_proof_and_needs_no_scan(shop: Shop, schema: str) -> None:
    shop.run(schema, GRANT, insert(5000, "9 days"))
    shop.dump()
    shop.run(insert(1, "3 days"), insert(1), "ANALYZE orders")
    scanned = "SELECT sum(seq_tup_read) FROM pg_stat_user_tables"
    before = shop.members.execute(scanned, database="app")
    restored = shop.drill()
    assert isinstance(restored.judge(RPO_S), Broken)
    assert "lacks a row of public.orders whose placed is more than" in str(restored.judge(RPO_S))
    assert isinstance(restored.judge(10 * RPO_S), Unknown)
    assert shop.members.execute(scanned, database="app") == before


def test_dates_slightly_out_of_order_are_proof_unless_the_table_may_be_an_archive(shop: Shop) -> None:
    shop.run(ORDERS, GRANT, insert(5000, "3 days"))
    shop.dump()
    shop.run("INSERT INTO orders (placed) SELECT max(placed) - interval '20 ms' FROM orders")
    assert isinstance(shop.drill().judge(RPO_S), Unknown)
    shop.run(insert(1))
    assert isinstance(shop.drill().judge(RPO_S), Broken)


HEALTHY = {
    "grown": ([insert(2000), "ANALYZE orders"], [insert(4000), "ANALYZE orders"], []),
    "grown fiftyfold, with dates": ([GRANT, insert(100, "9 days")], [insert(4900)], []),
    "grown fiftyfold, and still growing": ([insert(100)], [insert(4900)], [insert(5000)]),
    "queue": ([insert(9000), "DELETE FROM orders WHERE id > 10"], [insert(5000)], []),
    "bloated": ([insert(20000), "ANALYZE orders", "DELETE FROM orders WHERE id % 100 > 0"], [], []),
    "no statistics": ([insert(5000)], ["SELECT pg_stat_reset()"], []),
    "old records imported": ([GRANT, insert(5000)], [insert(100, "300 days")], []),
    "migrated": ([GRANT, insert(5000)], ['ALTER TABLE orders RENAME placed TO "100% new"', "ANALYZE orders"], []),
}


@pytest.mark.parametrize("case", HEALTHY)
def test_a_healthy_backup_is_not_suspected_and_its_age_is_marked_as_inferred(shop: Shop, case: str) -> None:
    before, after, during_drill = HEALTHY[case]
    shop.run(ORDERS, *before)
    shop.dump()
    shop.run(*after)
    restored = shop.drill(during_drill)
    assert [table.name for table in restored.comparisons] == ["public.orders"]
    assert restored.shortfalls == []
    assert restored.age_inferred_from == "the time of the backup's Job"


@pytest.mark.parametrize(
    ("before", "after"),
    [(insert(100, "9 days"), insert(5)), (insert(100, "9 days"), "SELECT 1"), (insert(100, "1 hour"), "SELECT 1")],
    ids=["written to since", "idle for days", "idle for an hour"],
)
def test_a_backup_that_only_its_job_dates_passes_only_with_dated_rows(shop: Shop, before: str, after: str) -> None:
    shop.run(ORDERS, before)
    shop.dump()
    shop.run(after)
    error = shop.drill().judge(RPO_S)
    assert isinstance(error, Unknown)
    assert "SELECT" in error.explanation.remedies[0]
    shop.run(GRANT)
    assert shop.drill().judge(RPO_S) is None


def test_a_table_that_receives_no_rows_does_not_vouch_for_one_that_cannot_be_read(shop: Shop) -> None:
    shop.run(ORDERS, GRANT, insert(100, "9 days"), "CREATE TABLE orders_1 AS SELECT generate_series(1, 1000) AS id")
    shop.dump()
    shop.run("INSERT INTO orders_1 SELECT generate_series(1, 30)")
    shop.run_job_on_old_data()
    assert isinstance(shop.drill(tables=["orders", "orders_1"]).judge(RPO_S), Unknown)


def test_test_writes_in_the_copy_measure_its_age_whatever_was_loaded_since(shop: Shop) -> None:
    shop.run(ORDERS, insert(100))
    shop.dump()
    shop.run(insert(4900))
    restored = replace(shop.drill(), loss=RestoreLoss(100, 10, DurationBounds(5, 6), 0, 0, 0))
    assert restored.judge(RPO_S) is None
    assert restored.age_inferred_from == ""


@pytest.mark.parametrize(("rows", "verdict"), [(0, Broken), (100, Unknown), (5000, Unknown)])
def test_the_rows_of_child_tables_count_for_their_parent(shop: Shop, rows: int, verdict: type) -> None:
    shop.run(ORDERS, "CREATE TABLE orders_1 () INHERITS (orders)", insert(rows).replace("orders", "orders_1"))
    shop.dump()
    shop.run(insert(5000 - rows).replace("orders", "orders_1"))
    shop.run_job_on_old_data()
    restored = shop.drill()
    assert isinstance(restored.judge(RPO_S), verdict)
    assert bool(restored.shortfalls) == (rows == 100)
    assert restored.live.named == {"orders": True}


def test_a_lock_on_another_table_does_not_prevent_the_verdict(shop: Shop) -> None:
    shop.run(ORDERS, GRANT, insert(100), "CREATE TABLE reports AS SELECT 1 AS total")
    shop.dump()
    try:
        with psycopg.connect(shop.members.socket("app")) as migration:
            migration.execute("LOCK reports")
            assert shop.drill().judge(RPO_S) is None
    finally:
        shop.run("DROP TABLE reports")


def test_a_named_unlogged_table_is_found_in_the_copy(shop: Shop) -> None:
    shop.run(ORDERS.replace("TABLE", "UNLOGGED TABLE"), GRANT, insert(100))
    shop.dump()
    assert shop.drill().judge(RPO_S) is None
    shop.members.execute("TRUNCATE orders", database="postgres")
    assert isinstance(shop.drill().judge(RPO_S), Broken)
