"""`existing_data` in a watch and in a scenario, with a real website and a real PostgreSQL."""

import pytest

from holdfast.base.errors import ExitCode
from support.tests.marks import marks_tests
from support.tests.stores.lab import ADDRESSES, PASSWORD
from support.tests.stores.postgres_lab import running

CONTENT = "maria@example.org"
WRITE = {"path": "/notes", "body": {"id": "{id}"}, "read": "/notes/{id}", "remove": "/notes/{id}"}
NOTES = {"action": "lists the notes", "rows": "$[*]"}
FEATURE = """Feature: Releases
  @disruptive
  Scenario: A release keeps our data
    Given customers are using the website
    When the command "deploy" is run
    Then no data is lost
    And the existing data is unchanged
"""


@pytest.fixture(scope="module")
@marks_tests("servers")
def postgres():
    with running() as servers:
        yield servers


@pytest.fixture
def shop(team, site):
    """Return a function that writes the profile of a website that has one note of the team's, and a journey."""
    site.notes["ours"] = f'{{"id": "ours", "text": "{CONTENT}"}}'.encode()
    actions = {"lists the notes": {"get": "/notes"}, "deletes our note": {"delete": "/notes/ours"}}

    def write_profile(existing_data, write=WRITE, **keys):
        web = {"notes": {"url": site.url, "write": write, "actions": actions}}
        team.profile(promises=[], web=web, existing_data=existing_data, **keys)

    return write_profile


@pytest.fixture
def watch_migration(team, shop, postgres):
    """Return a function that watches a SQL statement, with a query of the orders and a listing of the notes."""
    postgres.execute(
        "DROP TABLE IF EXISTS orders",
        f"CREATE TABLE orders AS SELECT id, '{CONTENT}' AS email FROM generate_series(1, 1000) id",
        "GRANT SELECT ON orders TO holdfast",
        database="app",
    )
    account = {"user": "holdfast", "database": "postgres", "secret": "env:DB_PASSWORD"}
    store = {"external": {"host": ADDRESSES[0], "port": postgres.port}, "tls": False, "account": account}

    def watch(statement, query="SELECT id, email FROM orders"):
        shop({"orders": {"query": query, "database": "app"}, "notes": NOTES}, postgres={"db": store})
        command = ("psql", postgres.socket("app"), "-c", statement)
        return team.watch("--max-downtime", "30s", "--", *command, DB_PASSWORD=PASSWORD)

    return watch


def test_a_harmless_migration_passes_although_the_journey_writes_to_the_compared_data(watch_migration, team):
    code, output = watch_migration("ALTER TABLE orders ADD note text")
    assert code == ExitCode.OK, output
    assert output.count("notes: still 1 row\n  orders: still 1,000 rows\n") == 1, output
    assert 'did not write directly to the store "db"' in output
    assert CONTENT not in output + team.all_written()


def test_a_migration_that_empties_a_table_fails(watch_migration, team):
    code, output = watch_migration("TRUNCATE orders")
    assert code == ExitCode.PROMISE_BROKEN, output
    assert 'The existing data "orders" has changed: 1,000 rows before, 0 after.' in output
    assert CONTENT not in output + team.all_written()


def test_the_command_is_not_run_if_a_query_fails_before_it(watch_migration, postgres, site):
    code, output = watch_migration("TRUNCATE orders", query="SELECT id FROM odrers")
    assert code == ExitCode.COMMAND_NOT_RUN, output
    assert 'relation "odrers" does not exist' in output
    assert postgres.execute("SELECT count(*) FROM orders", database="app") == 1000
    assert not site.requests


def test_records_that_the_journey_leaves_are_not_blamed_on_the_change(team, shop):
    shop({"notes": NOTES}, WRITE | {"remove": ""}, allow={"test_data": {"127.0.0.1": "only tests use it"}})
    code, output = team.watch("--max-downtime", "30s", "--", "true")
    assert code == ExitCode.PROMISE_BROKEN, output
    assert 'The existing data "notes" could not be checked' in output


@pytest.mark.parametrize("is_lost", [False, True])
def test_the_step_compares_after_the_journeys_records_are_removed(team, site, shop, is_lost):
    deploy = ["curl", "-sf", "--noproxy", "*", "-X", "DELETE" if is_lost else "GET", "-o", "/dev/null"]
    shop({"notes": NOTES}, commands={"deploy": [*deploy, f"{site.url}/notes/ours"]})
    team.write("features/releases.feature", FEATURE)
    code, output = team.test()
    assert code == (ExitCode.PROMISE_BROKEN if is_lost else ExitCode.OK), output
    assert ('"notes" has changed: 1 row before, 0 after' in output) == is_lost, output
    assert CONTENT not in output + team.all_written()


@pytest.mark.parametrize(
    ("entry", "reason"),
    [
        ({"action": "deletes our note and lists the notes"}, '"deletes our note" may change data'),
        (NOTES | {"rows": "$[*].titel"}, "`rows` selects nothing"),
    ],
)
def test_an_action_that_changes_data_or_finds_none_stops_the_watch(team, site, shop, entry, reason):
    shop({"notes": entry})
    code, output = team.watch("--", "true")
    assert code == ExitCode.COMMAND_NOT_RUN, output
    assert reason in output
    assert "ours" in site.notes


@pytest.mark.parametrize(
    ("existing_data", "next_step", "remedy"),
    [({}, "", "Add `existing_data:"), ({"notes": NOTES}, "    And no requests fail\n", "Make it the last step")],
)
def test_a_step_that_could_not_compare_is_rejected_before_the_run(team, shop, existing_data, next_step, remedy):
    shop(existing_data, commands={"deploy": ["true"]})
    team.write("features/releases.feature", FEATURE + next_step)
    code, output = team.test("--dry-run")
    assert (code, remedy in output) == (ExitCode.USAGE, True), output
