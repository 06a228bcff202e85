"""The queries of `existing_data` against a real MariaDB."""

from __future__ import annotations

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.checks.existing_data import comparison
from holdfast.profiles.existing_data import ExistingData
from support.tests.stores.mysql_lab import PatientObserver, servers

pytestmark = pytest.mark.stores


@pytest.fixture(scope="module")
def lab():
    with servers(1) as mariadb:
        mariadb.start(0)
        mariadb.do("CREATE DATABASE shop")
        mariadb.account("holdfast", "ALL ON shop.*")
        yield mariadb


@pytest.fixture(params=["in the cluster", "external"])
def snapshot(lab, request):
    """Create 100 orders. Return a function that reads one entry, and returns the function that compares it."""
    lab.do("USE shop", "CREATE OR REPLACE TABLE orders SELECT seq id, 'maria@example.org' `e mail` FROM seq_1_to_100")
    external = {"external": {"host": lab.hosts[0], "port": lab.port}, "tls": False}
    world = lab.scenario(**(external if request.param == "external" else {}))

    def take(query="SELECT * FROM orders", **keys):
        entry = ExistingData(**{"query": query, "database": "shop", **keys})
        world.suite.profile = world.suite.profile.model_copy(update={"existing_data": {"orders": entry}})
        comparison.take_snapshot(world)
        return lambda: comparison.assert_unchanged(world, own_records_remain=False)

    yield take
    world.clean_ups.run()


@pytest.mark.parametrize(
    ("compare", "change", "outcome"),
    [
        ("checksum", "ALTER TABLE orders ORDER BY id DESC", ""),
        ("checksum", "UPDATE orders SET `e mail` = '' WHERE id = 7", "with different content"),
        ("count", "TRUNCATE orders", "100 rows before, 0 after"),
        ("nothing_missing", "INSERT INTO orders VALUES (101, '')", ""),
        ("nothing_missing", "UPDATE orders SET id = id + 100 WHERE id < 4", "3 of 100 rows are missing"),
        ("count", "DROP TABLE orders", "it is gone"),
    ],
)
def test_each_comparison_fails_only_for_its_kind_of_difference(snapshot, lab, compare, change, outcome):
    assert_unchanged = snapshot(compare=compare)
    lab.do("USE shop", change)
    if outcome:
        with pytest.raises(Broken, match=outcome):
            assert_unchanged()
    else:
        assert_unchanged()


def test_text_is_compared_whatever_its_character_set_and_bytes_as_they_are(snapshot, lab):
    table = "CREATE OR REPLACE TABLE orders (name text CHARSET latin1, photo blob, total decimal(5, 2), gone int)"
    lab.do("USE shop", table, "INSERT INTO orders VALUES (_latin1 x'e9', x'ff', 1.5, NULL)")
    assert_unchanged = snapshot()
    lab.do("ALTER TABLE shop.orders CONVERT TO CHARACTER SET utf8mb4")
    assert_unchanged()
    lab.do("UPDATE shop.orders SET photo = x'fe'")
    with pytest.raises(Broken, match="with different content"):
        assert_unchanged()


def test_rows_on_several_pages_are_all_compared(snapshot, lab):
    lab.do("INSERT INTO shop.orders SELECT seq, '' FROM shop.seq_101_to_260000")
    assert_unchanged = snapshot("SELECT id FROM orders", compare="nothing_missing", timeout_s=600)
    lab.do("DELETE FROM shop.orders WHERE id % 100 = 0")
    with pytest.raises(Broken, match="2,600 of 260,000 rows"):
        assert_unchanged()


@pytest.mark.parametrize(
    "query", ["DELETE FROM orders", "SELECT 1) AS team; COMMIT; DELETE FROM orders; SELECT (1", "SELECT wipe()"]
)
def test_a_query_cannot_write(snapshot, lab, query):
    lab.do("CREATE OR REPLACE FUNCTION shop.wipe() RETURNS int BEGIN DELETE FROM shop.orders; RETURN 1; END")
    with pytest.raises(Unknown, match="could not read the existing data"):
        snapshot(query)
    assert lab.do("SELECT COUNT(*) FROM shop.orders") == ((100,),)


def test_an_error_that_quotes_a_row_is_not_shown(snapshot):
    with pytest.raises(Unknown, match="error 1105") as caught:
        snapshot("SELECT EXTRACTVALUE('<a/>', CONCAT('~', `e mail`)) AS found FROM orders")
    assert "maria" not in repr(caught.value.explanation)


def test_a_query_has_a_timeout(snapshot, monkeypatch):
    monkeypatch.setattr(PatientObserver, "patience", 0)
    with pytest.raises(Unknown, match="the query timed out"):
        snapshot("SELECT seq FROM seq_1_to_10000000000", timeout_s=2)
