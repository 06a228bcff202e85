"""The queries of `existing_data` against a real PostgreSQL."""

from __future__ import annotations

import tracemalloc

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.checks.existing_data import comparison
from holdfast.profiles.existing_data import ExistingData
from support.tests.stores.postgres_lab import namespace

CONTENT = "maria@example.org"
ORDERS = "SELECT id, email, placed FROM orders"


@pytest.fixture
def shop(members):
    """Create 100 orders in the application's database, and return a function that runs statements there."""

    def execute(*statements):
        return members.execute(*statements, database="app")

    execute(
        f"CREATE TABLE orders AS SELECT id, '{CONTENT}' AS email, now() AS placed FROM generate_series(1, 100) id",
        "GRANT ALL ON orders TO holdfast",
    )
    yield execute
    execute("DROP TABLE IF EXISTS orders CASCADE", "ALTER DATABASE app RESET ALL")


@pytest.fixture
def snapshot(members, shop, tmp_path):
    """Return a function that reads one entry, and returns the function that compares it."""
    world = members.scenario_in(namespace(), tmp_path)

    def take(query=ORDERS, **keys):
        entry = ExistingData(**{"query": query, "database": "app", **keys})
        world.suite.profile = world.suite.profile.model_copy(update={"existing_data": {"orders": entry}})
        comparison.take_snapshot(world)
        return lambda own_records_remain=False: comparison.assert_unchanged(
            world, own_records_remain=own_records_remain
        )

    yield take
    world.clean_ups.run()


@pytest.mark.parametrize(
    ("compare", "change", "outcome"),
    [
        ("checksum", "UPDATE orders SET id = id WHERE id < 50", ""),  # which moves these rows to the end
        ("checksum", "ALTER DATABASE app SET TimeZone = 'Asia/Tokyo'", ""),
        ("checksum", "ALTER TABLE orders ADD note text", ""),
        ("checksum", "UPDATE orders SET email = NULL WHERE id = 7", "still 100 rows, but with different content"),
        ("checksum", "TRUNCATE orders", "100 rows before, 0 after"),
        ("count", "UPDATE orders SET email = ''", ""),
        ("count", "INSERT INTO orders VALUES (101)", "100 rows before, 101 after"),
        ("nothing_missing", "INSERT INTO orders VALUES (101)", ""),
        ("nothing_missing", "UPDATE orders SET id = -id WHERE id < 4", "3 of 100 rows are missing or altered"),
        ("nothing_missing", "TRUNCATE orders", "100 of 100 rows are missing"),
        ("count", "DROP TABLE orders", 'it is gone .relation "orders" does not exist'),
        ("count", "ALTER TABLE orders DROP email", 'it is gone .column "email" does not exist'),
    ],
)
def test_each_comparison_fails_only_for_its_kind_of_difference(snapshot, shop, compare, change, outcome):
    assert_unchanged = snapshot(compare=compare)
    shop(change)
    if outcome:
        with pytest.raises(Broken, match=outcome):
            assert_unchanged()
    else:
        assert_unchanged()


def test_a_table_that_is_already_empty_cannot_pass(snapshot, shop):
    shop("TRUNCATE orders")
    with pytest.raises(Unknown, match="no rows to lose"):
        snapshot()


def test_the_count_of_an_aggregate_cannot_pass(snapshot):
    with pytest.raises(Unknown, match="it has a single row"):
        snapshot("SELECT sum(id) FROM orders", compare="count")


def test_a_record_that_holdfast_has_left_does_not_make_up_for_a_lost_row(snapshot, shop):
    assert_unchanged = snapshot(compare="count")
    shop("DELETE FROM orders WHERE id = 1", "INSERT INTO orders VALUES (101)")
    with pytest.raises(Unknown, match="may include test records"):
        assert_unchanged(own_records_remain=True)


def test_each_copy_of_a_repeated_row_counts(snapshot, shop):
    assert_unchanged = snapshot("SELECT email FROM orders WHERE email LIKE '%@%' -- all;", compare="nothing_missing")
    shop("DELETE FROM orders WHERE id = 1")
    with pytest.raises(Broken, match="1 of 100 rows is missing"):
        assert_unchanged()


def test_records_that_holdfast_has_left_can_explain_only_new_rows(snapshot, shop):
    assert_unchanged = snapshot()
    shop("INSERT INTO orders VALUES (101)")
    with pytest.raises(Unknown, match="may include test records"):
        assert_unchanged(own_records_remain=True)
    shop("DELETE FROM orders WHERE id < 3")
    with pytest.raises(Broken, match="100 rows before, 99 after"):
        assert_unchanged(own_records_remain=True)


@pytest.mark.parametrize(
    "query",
    [
        "DELETE FROM orders RETURNING id",
        "WITH gone AS (DELETE FROM orders RETURNING id) SELECT id FROM gone",
        "SELECT 1; DELETE FROM orders",
        "SELECT 1) AS team; COMMIT; DELETE FROM orders; SELECT team.* FROM (SELECT 1",
        "SELECT purge()",
    ],
)
def test_a_query_cannot_write(snapshot, shop, query):
    shop("CREATE OR REPLACE FUNCTION purge() RETURNS int LANGUAGE sql AS 'DELETE FROM orders RETURNING 1'")
    with pytest.raises(Unknown, match="could not read the existing data") as caught:
        snapshot(query)
    assert "one SELECT statement" in caught.value.explanation.remedies[0]
    assert shop("DROP FUNCTION purge", "SELECT count(*) FROM orders") == 100


@pytest.mark.parametrize("query", ["SELECT email::int FROM orders", "SELECT email::regclass FROM orders"])
def test_an_error_that_quotes_a_row_reaches_neither_holdfast_nor_the_servers_log(snapshot, members, query):
    with pytest.raises(Unknown, match="SQLSTATE") as caught:
        snapshot(query)
    assert "maria" not in repr(caught.value.explanation) + (members.folder / "0.log").read_text()


@pytest.mark.parametrize(
    ("keys", "change", "advice"),
    [
        ({"database": "postgres"}, "SELECT", "set its `database`"),
        ({"database": "absent"}, "SELECT", "set its `database`"),
        ({}, "REVOKE ALL ON orders FROM holdfast", "grant it SELECT"),
        ({}, "ALTER TABLE orders ENABLE ROW LEVEL SECURITY", "read every row"),
        ({"query": "SELECT pg_sleep(60)::text", "timeout_s": 2}, "SELECT", "raise its `timeout_s`"),
    ],
)
def test_a_query_that_cannot_run_is_an_error_with_a_remedy(snapshot, shop, keys, change, advice):
    shop(change)
    with pytest.raises(Unknown, match="nothing was changed") as caught:
        snapshot(**keys)
    assert advice in caught.value.explanation.remedies[0]


def test_a_query_that_fails_only_afterwards_is_inconclusive(snapshot, shop):
    assert_unchanged = snapshot()
    shop("REVOKE ALL ON orders FROM holdfast")
    with pytest.raises(Unknown, match="could not be checked: permission denied"):
        assert_unchanged()


def test_one_row_in_a_million_is_missed_and_memory_stays_flat(snapshot, shop):
    shop("INSERT INTO orders SELECT generate_series(101, 1000000)")
    peaks = []
    for rows in (500_000, 1_000_000):
        tracemalloc.start()  # the observer runs in this process, so the peak includes its memory
        try:
            query = f"SELECT id FROM orders WHERE id <= {rows}"
            assert_unchanged = snapshot(query, compare="nothing_missing", timeout_s=600)
            shop(f"UPDATE orders SET id = -id WHERE id = {rows}")
            with pytest.raises(Broken, match=f"1 of {rows:,} rows is missing"):
                assert_unchanged()
            peaks.append(tracemalloc.get_traced_memory()[1])
        finally:
            tracemalloc.stop()
    assert peaks[1] < 1.1 * peaks[0] < 64 * 2**20
