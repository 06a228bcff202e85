"""While a real PostgreSQL waits for a synchronous replica, the write probe leaves no server processes behind."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

import psycopg
import pytest

from support.tests.stores.lab import wait_until
from support.tests.stores.postgres_lab import writing

WAITING = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"


@pytest.fixture
def probe(members, tmp_path):
    with writing(members.scenario(tmp_path).installation.database) as traffic:
        yield traffic.run._probe


def test_commits_that_timed_out_are_ended_and_an_applications_commit_keeps_waiting(members, probe):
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
            # It uses the probe's own role, so the probe would be allowed to end it.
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
