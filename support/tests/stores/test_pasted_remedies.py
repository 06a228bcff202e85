"""Statements in remedies are run on real servers as printed. The check then passes, with the data intact."""

from __future__ import annotations

import re

import pytest

from holdfast.base.errors import AccessDenied, Broken
from holdfast.base.waiting import Deadline
from holdfast.stores.common import health_checks
from support.tests.stores.lab import ADDRESSES, PASSWORD
from support.tests.stores.redis_lab import namespace
from support.tests.stores.test_postgres_outside import rented  # noqa: F401 (a fixture)

pytestmark = pytest.mark.servers

CHECKSUM = "SELECT md5(string_agg(text, '' ORDER BY id)) FROM invoices"
_MOST_ROUNDS = 10


@pytest.fixture
def _invoices(members):
    members.execute("CREATE TABLE invoices AS SELECT id, random()::text AS text FROM generate_series(1, 100) id")
    before = members.execute(CHECKSUM)
    yield
    after = members.execute(CHECKSUM)
    members.execute("DROP TABLE invoices")
    assert after == before


def follow_remedies(check, pattern, execute):
    """Run the statements in each refusal until the check passes, and return them."""
    executed = []
    for _ in range(_MOST_ROUNDS):
        try:
            assert check() == []
        except AccessDenied as refusal:
            message = str(refusal)
        else:
            return executed
        statements = list(dict.fromkeys(re.findall(pattern, message)))
        assert statements, message
        for statement in statements:
            execute(statement)
        executed += statements
    pytest.fail(f"The check still fails after {executed}")


@pytest.mark.usefixtures("_invoices")
def test_the_remedies_let_a_postgresql_account_in(members, tmp_path):
    def check():
        database = members.scenario(tmp_path, {"user": "guest", "database": "closed"}).installation.database
        return database.try_out() or database.risks(Deadline(10))

    members.execute(
        f"CREATE ROLE guest NOLOGIN CONNECTION LIMIT 0 PASSWORD '{PASSWORD}'",
        "ALTER ROLE guest SET synchronous_commit = on",
        "CREATE DATABASE closed",
        "REVOKE CONNECT ON DATABASE closed FROM PUBLIC",
    )
    try:
        executed = " ".join(follow_remedies(check, r"(?:ALTER ROLE|GRANT) [^;\n]+;", members.execute))
    finally:
        members.execute("DROP DATABASE closed WITH (FORCE)", "DROP ROLE guest")
    for expected in ("LOGIN", "CONNECTION LIMIT", "GRANT CONNECT", "GRANT pg_monitor", "GRANT CREATE", "RESET"):
        assert expected in executed


@pytest.mark.usefixtures("_invoices")
def test_the_remedy_creates_a_missing_database(members, tmp_path):
    def check():
        return members.scenario(tmp_path, {"database": "missing"}).installation.database.try_out()

    assert follow_remedies(check, r"CREATE DATABASE [^;]+;", members.execute)
    members.execute("DROP DATABASE missing WITH (FORCE)")


@pytest.mark.usefixtures("_invoices")
def test_an_unlogged_table_survives_a_crash_after_its_fix(members, tmp_path):
    members.execute("ALTER TABLE invoices SET UNLOGGED")
    (finding,) = members.scenario(tmp_path).installation.database.risks(Deadline(10))
    members.execute(re.search("`(.*)`", finding.rule.fix)[1].replace("...", "invoices"))
    assert members.scenario(tmp_path).installation.database.risks(Deadline(10)) == []
    members.stop(0)
    members.start(0)
    members.synchronous()


@pytest.mark.usefixtures("_invoices")
def test_the_fix_for_a_role_of_an_external_postgresql(rented):  # noqa: F811
    def check():
        world = rented.scenario()
        health_checks.require_safe_settings(world, world.installation.database)

    rented.members.execute("ALTER ROLE app SET synchronous_commit = off")
    try:
        with pytest.raises(Broken) as failure:
            check()
        (change,) = failure.value.explanation.advice.changes
        rented.members.execute(change.copy)
        check()
    finally:
        rented.members.execute("ALTER ROLE app RESET synchronous_commit")


def test_the_remedies_let_a_redis_user_in(servers):
    address = ADDRESSES[0]
    servers.start_replicated(f"user app on >{PASSWORD} ~* +@all -info -mget", [address])
    servers.execute(address, "SET", "invoice", "paid")

    def check():
        return servers.cache(namespace([address]), user="app").try_out()

    assert follow_remedies(check, r"ACL SETUSER app \+\w+", lambda command: servers.execute(address, *command.split()))
    assert servers.execute(address, "GET", "invoice") == "paid"
