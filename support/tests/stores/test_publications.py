"""The test table stays out of a team's logical replication, so a real subscriber keeps working."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.observer.agent.ledger_ids import checksum
from holdfast.stores.postgres import writer
from support.tests.explained import raises_explained
from support.tests.stores.lab import ADDRESSES, wait_until
from support.tests.stores.postgres_lab import PostgresServers

_VALUES = f"'run-abcdef', 'direct', 1, '', '{checksum('run-abcdef', 'direct', 1, '')}'"
_ROW = f"INSERT INTO {{}} (ledger_id, client, seq, payload, checksum) VALUES ({_VALUES})"
_TRIGGER = """
CREATE FUNCTION publish() RETURNS event_trigger SECURITY DEFINER LANGUAGE plpgsql AS
$$ BEGIN ALTER PUBLICATION feed ADD TABLE holdfast.ledger; END $$;
CREATE EVENT TRIGGER publish ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION publish()
"""
Publish = Callable[[str], Callable[[], None]]


@pytest.fixture
def publish(members: PostgresServers) -> Iterator[Publish]:
    """Publishes the database `app` to a subscriber; what it returns demands that a new order arrives there."""
    table, source = "CREATE TABLE orders (id int PRIMARY KEY)", members.socket("app")

    def order_arrives() -> None:
        members.execute("INSERT INTO orders VALUES (1)", database="app")
        wait_until(lambda: members.execute("SELECT count(*) FROM orders"), "the subscriber has the order")

    def subscribe(publication: str) -> Callable[[], None]:
        members.execute(
            table, publication, "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')", database="app"
        )
        options = "create_slot = false"
        members.execute(table, f"CREATE SUBSCRIPTION feed CONNECTION '{source}' PUBLICATION feed WITH ({options})")
        return order_arrives

    yield subscribe
    members.execute("DROP SUBSCRIPTION IF EXISTS feed", "DROP TABLE IF EXISTS orders")
    drop = ("PUBLICATION IF EXISTS feed", "TABLE IF EXISTS orders", "SCHEMA IF EXISTS holdfast CASCADE")
    members.execute(*(f"DROP {what}" for what in (*drop, "FUNCTION IF EXISTS publish CASCADE")), database="app")


@pytest.mark.parametrize(
    "publication",
    [
        "CREATE PUBLICATION feed FOR ALL TABLES",
        "CREATE SCHEMA holdfast AUTHORIZATION holdfast; CREATE PUBLICATION feed FOR TABLES IN SCHEMA public, holdfast",
        f"CREATE PUBLICATION feed FOR TABLE orders; {_TRIGGER}",
    ],
    ids=["all tables", "tables in schema", "event trigger"],
)
def test_nothing_is_written_that_would_be_published(
    members: PostgresServers, publish: Publish, tmp_path: Path, publication: str
) -> None:
    order_arrives, world = publish(publication), members.scenario(tmp_path, {"database": "app"})
    with raises_explained(Refusal, headline=r"publication feed .*database app,.*CREATE DATABASE") as refusal:
        writer.write(world.installation)
    assert refusal.value.exit_code == ExitCode.UNSAFE_TARGET
    world.installation.database.ledger_table.remove_ledger("run-abcdef")
    assert members.execute("SELECT to_regclass('holdfast.ledger')", database="app") is None
    order_arrives()


@pytest.mark.parametrize(
    ("published", "database"), [("ALL TABLES", "postgres"), ("TABLES IN SCHEMA public", "app"), ("TABLE orders", "app")]
)
def test_a_publication_of_other_tables_is_no_obstacle(
    members: PostgresServers, publish: Publish, tmp_path: Path, published: str, database: str
) -> None:
    order_arrives = publish(f"CREATE PUBLICATION feed FOR {published}")
    store = members.scenario(tmp_path, {"database": database}).installation.database
    store.ledger_table.create("run-abcdef")
    store.writer_sql.ask(ADDRESSES[0], _ROW.format(store.table))
    store.ledger_table.remove_ledger("run-abcdef")
    assert members.execute("SELECT to_regnamespace('holdfast')", database=database) is None
    order_arrives()


def test_a_table_that_the_profile_names_is_neither_written_nor_emptied_while_it_is_published(
    members: PostgresServers, publish: Publish, tmp_path: Path
) -> None:
    store = members.scenario(tmp_path, {"database": "app"}).installation.database
    store.ledger_table.create("run-abcdef")
    store.writer_sql.ask(ADDRESSES[0], _ROW.format(store.table))
    order_arrives = publish("CREATE PUBLICATION feed FOR TABLE orders")
    members.execute("ALTER TABLE holdfast.ledger REPLICA IDENTITY FULL", database="app")
    members.execute("ALTER PUBLICATION feed ADD TABLE holdfast.ledger", database="app")
    table = members.scenario(
        tmp_path, {"database": "app", "table_schema": "holdfast"}
    ).installation.database.ledger_table
    with pytest.raises(Refusal, match="the publication feed"):
        table.create("run-abcdef")
    table.remove_ledger("run-abcdef")
    assert table.remove_orphaned_rows(["run"]) == 0
    order_arrives()
    members.execute("ALTER PUBLICATION feed DROP TABLE holdfast.ledger", database="app")
    assert table.remove_orphaned_rows(["run"]) == 1


def test_a_slot_that_decodes_every_table_counts_as_a_publication(members: PostgresServers, tmp_path: Path) -> None:
    members.execute("SELECT pg_create_logical_replication_slot('changes', 'test_decoding')", database="app")
    try:
        with pytest.raises(Refusal, match=r"the logical replication slot changes \(test_decoding\)"):
            writer.write(members.scenario(tmp_path, {"database": "app"}).installation)
    finally:
        members.execute("SELECT pg_drop_replication_slot('changes')", database="app")
