"""A team's table, schema or rows stay as they are, also if they have the names that holdfast uses."""

import pytest

from holdfast.base.errors import Refusal
from holdfast.base.ownership import NotOwned
from holdfast.observer.agent.ledger_ids import checksum
from holdfast.stores.postgres import writer

COLUMNS = "ledger_id text, client text, seq bigint, payload text, checksum text, member text, timeline text, at date"
AS_EARLIER_RELEASES = f"""
CREATE SCHEMA IF NOT EXISTS holdfast;
CREATE TABLE holdfast.ledger ({COLUMNS});
COMMENT ON TABLE holdfast.ledger IS 'old-abcdef'
"""
HAS_SCHEMA = "SELECT to_regnamespace('holdfast') IS NOT NULL"


@pytest.fixture
def world(members, tmp_path):
    yield members.scenario(tmp_path, {})
    members.execute("DROP SCHEMA IF EXISTS holdfast CASCADE")


def execute(world, statement):
    """Run a statement under holdfast's account, which may then drop whatever it has created."""
    database = world.installation.database
    database.writer_sql.ask(database.primary_address, statement)


@pytest.mark.parametrize(
    ("columns", "comment"),
    [("seq int", "'the accounts of the project Holdfast'"), ("seq int", "'accounts-202612'"), (COLUMNS, "NULL")],
    ids=["a comment", "a comment like a ledger", "the same columns"],
)
def test_a_teams_table_is_refused_and_stays(members, world, columns, comment):
    execute(world, f"CREATE SCHEMA holdfast; CREATE TABLE holdfast.ledger ({columns})")
    execute(world, f"COMMENT ON TABLE holdfast.ledger IS {comment}")
    execute(world, "INSERT INTO holdfast.ledger (seq) SELECT generate_series(1, 1000)")
    database = world.installation.database
    with pytest.raises(NotOwned, match=r"The table holdfast\.ledger already exists"):
        writer.write(world.installation)
    with pytest.raises(NotOwned):
        database.ledger_table.require_create_privilege(database.name, database.account)
    assert not any(entry.error for entry in world.clean_ups.run())
    execute(world, *database.ledger_table.clean_up_statements("accounts-202612"))
    assert database.remove_own_data() == ""
    assert members.execute("SELECT count(*) FROM holdfast.ledger") == 1000


@pytest.mark.parametrize("teams_schema", [False, True])
@pytest.mark.parametrize("earlier_release", [False, True])
@pytest.mark.parametrize("removed_by", ["uninstall", "the next run"])
def test_a_killed_runs_schema_goes_only_if_it_was_created(members, world, teams_schema, earlier_release, removed_by):
    table = world.installation.database.ledger_table
    if teams_schema:
        execute(world, "CREATE SCHEMA holdfast")
    if earlier_release:
        execute(world, AS_EARLIER_RELEASES)
    else:
        table.create("killed-abcdef")
    if removed_by == "uninstall":
        assert table.remove_all() == "the table holdfast.ledger"
    else:
        table.create("next-abcdef")
        table.remove_ledger("next-abcdef")
    assert members.execute("SELECT to_regclass('holdfast.ledger')") is None
    assert members.execute(HAS_SCHEMA) is teams_schema


@pytest.mark.parametrize("removed_by", ["uninstall", "the next run"])
def test_a_teams_rows_stay_in_a_table_that_the_profile_names(members, world, tmp_path, removed_by):
    execute(world, f"CREATE SCHEMA holdfast; CREATE TABLE holdfast.ledger ({COLUMNS})")
    for proof in ("theirs", checksum("dead-abcdef", "direct", 1, "text")):
        values = f"'dead-abcdef', 'direct', 1, 'text', '{proof}', '', '', '2020-01-01'"
        execute(world, f"INSERT INTO holdfast.ledger VALUES ({values})")
    table = members.scenario(tmp_path, {"table_schema": "holdfast"}).installation.database.ledger_table
    if removed_by == "uninstall":
        table.remove_all()
    else:
        table.remove_orphaned_rows(["dead"])
    assert members.execute("SELECT string_agg(checksum, ' ') FROM holdfast.ledger") == "theirs"


@pytest.mark.parametrize(("table", "refusal"), [("ledger", "The table holdfast"), ("orders", "The schema holdfast")])
def test_a_schema_that_the_account_may_not_use_is_named_in_the_refusal(members, world, table, refusal):
    members.execute("CREATE SCHEMA holdfast", f"CREATE TABLE holdfast.{table} (id int)")
    database = world.installation.database
    with pytest.raises(Refusal, match=refusal):
        database.ledger_table.require_create_privilege(database.name, database.account)
    with pytest.raises(Refusal, match=refusal):
        writer.write(world.installation)
    assert not any(entry.error for entry in world.clean_ups.run())
    assert database.remove_own_data() == ""
