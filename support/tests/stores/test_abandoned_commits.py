"""While PostgreSQL waits for a synchronous replica, the write probe leaves no sessions behind."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from itertools import count
from unittest.mock import AsyncMock, Mock

import psycopg
import pytest

from holdfast.stores.postgres.probe import _MAX_PGPOOL_SESSIONS, DirectProbe, _AbandonedCommits
from holdfast.stores.postgres.queries import PostgresConnection, PostgresLogin
from support.tests.patience import HUNG_S
from support.tests.stores.lab import wait_until
from support.tests.stores.postgres_lab import writing

WAITING = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"


@pytest.fixture
def probe(members, tmp_path):
    with writing(members.scenario(tmp_path).installation.database) as traffic:
        yield traffic.run._probe


def test_commits_that_timed_out_are_terminated_and_an_applications_commit_keeps_waiting(members, probe):
    async def write_without_a_replica():
        try:
            results = await asyncio.gather(*(probe.attempt(seq) for seq in range(3)))
            assert [result.outcome for result in results] == ["info"] * 3
            await asyncio.to_thread(wait_until, lambda: members.execute(WAITING) == 1, "only one commit waits")
        finally:
            probe.close()

    with ThreadPoolExecutor() as pool:
        members.configure("synchronous_standby_names", "absent")
        try:
            # It uses the probe's own role, so the probe would be allowed to terminate it.
            application = pool.submit(commit_as_holdfast, members)
            wait_until(lambda: members.execute(WAITING) == 1, "the application's commit waits")
            asyncio.run(write_without_a_replica())
            assert not application.done()
        finally:
            members.configure("synchronous_standby_names", '"db-1"')
            members.synchronous()
            members.execute("CHECKPOINT")  # makes the replica reply, which releases the waiting commit
        application.result()


def commit_as_holdfast(members):
    with psycopg.connect(f"{members.socket('postgres')} user=holdfast", autocommit=True) as connection:
        connection.execute("SELECT pg_logical_emit_message(true, 'application', 'an order')")


def statements_after_a_timeout(monkeypatch, show_pool_version, refused_connections=0):
    """Return what is sent to a fake server that has one abandoned session."""
    statements = []

    async def ask(statement, *_):
        statements.append(statement.partition(" FROM")[0])
        return show_pool_version() if statement == "SHOW pool_version" else (["pid"], [(7,)])

    async def time_out():
        commits = _AbandonedCommits(PostgresLogin("db", 5432, "user", "password", "shop"), 1.0, 2.0)
        commits.record_timeout()
        await commits._task

    refusals = [psycopg.OperationalError("sorry, too many clients already")] * refused_connections
    monkeypatch.setattr(PostgresConnection, "open", AsyncMock(side_effect=[*refusals, Mock(ask=ask)]))
    asyncio.run(time_out())
    return statements


def test_behind_pgpool_nothing_is_terminated_and_only_a_few_sessions_get_stuck(members, probe, monkeypatch):
    real_ask = PostgresConnection.ask

    async def ask_pgpool(connection, statement, *arguments):
        assert "pg_terminate_backend" not in statement
        return await real_ask(connection, statement.replace("pool_version", "server_version"), *arguments)

    async def write_until_the_replica_is_back():
        try:
            attempts = []
            while not probe._abandoned_commits._is_pgpool:
                attempts.append(asyncio.create_task(probe.attempt(len(attempts))))
                await asyncio.sleep(0.2)
            most = max(len(attempts), _MAX_PGPOOL_SESSIONS)
            await asyncio.gather(*attempts, *(probe.attempt(seq) for seq in range(1000, 1040)))
            later = await asyncio.gather(*(probe.attempt(seq) for seq in range(2000, 2040)))
            assert 0 < members.execute(WAITING) <= most
            assert any("stuck behind Pgpool" in result.error for result in later)

            members.configure("synchronous_standby_names", '"db-1"')
            async with asyncio.timeout(HUNG_S):
                for seq in count(3000):
                    if (await probe.attempt(seq)).outcome == "ok":
                        break
        finally:
            probe.close()

    monkeypatch.setattr(PostgresConnection, "ask", ask_pgpool)
    members.configure("synchronous_standby_names", "absent")
    try:
        asyncio.run(write_until_the_replica_is_back())
    finally:
        members.configure("synchronous_standby_names", '"db-1"')
        members.synchronous()


def test_a_write_that_waits_in_vain_behind_a_working_pgpool_is_no_failure(monkeypatch):
    async def write_while_no_session_is_free():
        probe = DirectProbe({"name": "direct", "rate": 20, "table": "test", "ledger": "run"})
        monkeypatch.setattr(probe._abandoned_commits, "reserve_session", wait_in_vain)
        during_an_outage = await probe.attempt(0)
        connection = Mock(ask=AsyncMock(return_value=(["member", "timeline"], [("db-0", "1")])))
        beside_a_success, _ = await asyncio.gather(probe.attempt(1), probe._insert(connection, 2))
        return during_an_outage.outcome, beside_a_success.outcome

    async def wait_in_vain():
        await asyncio.sleep(0)
        return False

    monkeypatch.setattr(PostgresLogin, "from_settings", Mock())
    assert asyncio.run(write_while_no_session_is_free()) == ("fail", "unsent")


def test_the_termination_is_tried_again_if_the_server_is_full(monkeypatch):
    postgres = Mock(side_effect=psycopg.errors.UndefinedObject)
    statements = statements_after_a_timeout(monkeypatch, postgres, refused_connections=2)
    assert statements[-1] == "SELECT pg_terminate_backend(pid)"


def test_closing_lets_the_current_statement_finish_and_starts_no_further_try(monkeypatch):
    commits = _AbandonedCommits(PostgresLogin("db", 5432, "user", "password", "shop"), 1.0, 2.0)
    events = []

    async def ask(*_):
        commits.close()
        commits.record_timeout()  # of a write that was still in flight
        await asyncio.sleep(0)
        events.append("answered")
        return ["pid"], []

    async def time_out():
        commits.record_timeout()
        await commits._task

    connection = Mock(ask=ask, close=lambda: events.append("closed"))
    monkeypatch.setattr(PostgresConnection, "open", AsyncMock(side_effect=[connection]))
    asyncio.run(time_out())
    assert events == ["answered", "closed"]
