"""The write probe on a primary's node reuses its connection to a real PostgreSQL or Redis for as long as it works."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from support.tests.marks import marks_tests
from support.tests.stores.lab import ADDRESSES, wait_until
from support.tests.stores.postgres_lab import PostgresServers, writing
from support.tests.stores.redis_lab import LocalRedis

Write = Callable[[], Awaitable[str]]


def play(run: Any, story: Callable[[Write], Awaitable[None]]) -> None:
    """In one event loop, as in the observer. The story gets the outcome of each attempt that it asks for."""
    probe, numbers = run._probe, iter(range(99))

    async def write() -> str:
        return str((await probe.attempt(next(numbers))).outcome)

    async def whole() -> None:
        try:
            await story(write)
        finally:
            probe.close()

    asyncio.run(whole())


@pytest.fixture
def traffic(members: PostgresServers, tmp_path: Path) -> Iterator[Any]:
    database = members.scenario(tmp_path).installation.database
    with writing(database) as writer:
        database.write_beside(writer, database.leading_pod())
        try:
            yield writer
        finally:
            members.execute("ALTER ROLE holdfast LOGIN")


SESSIONS = "FROM pg_stat_activity WHERE usename = 'holdfast'"


def test_the_postgres_probe_keeps_writing_when_new_connections_are_rejected(
    members: PostgresServers, traffic: Any
) -> None:
    async def beside(write: Write) -> None:
        assert await write() == "ok"
        members.execute("ALTER ROLE holdfast NOLOGIN")
        await asyncio.sleep(0.6)  # longer than any other writer keeps one
        assert [await write() for _ in range(3)] == ["ok"] * 3
        members.execute("ALTER ROLE holdfast LOGIN")

    async def usual(write: Write) -> None:
        assert await write() == "ok"
        members.execute("ALTER ROLE holdfast NOLOGIN")
        assert await write() == "fail"

    play(traffic.running_probes.extra_runs[-1], beside)
    play(traffic.run, usual)
    wait_until(lambda: members.execute(f"SELECT count(*) {SESSIONS}") == 0, "the kept connection is closed")


def test_a_connection_that_postgres_has_ended_is_replaced(members: PostgresServers, traffic: Any) -> None:
    async def story(write: Write) -> None:
        assert await write() == "ok"
        members.execute(f"SELECT count(pg_terminate_backend(pid, 30000)) {SESSIONS}")
        assert [await write() for _ in range(2)] == ["info", "ok"]

    play(traffic.running_probes.extra_runs[-1], story)


@pytest.fixture
@marks_tests("servers")
def cache(servers: LocalRedis) -> Any:
    servers.start_replicated()
    servers.start_sentinels()
    return servers.scenario().installation.cache


def beside(cache: Any) -> Any:
    traffic = cache.write()
    cache.write_beside(traffic, cache.leading_pod())
    return traffic.running_probes.extra_runs[-1]


def test_the_redis_probe_writes_on_one_connection_until_the_master_requires_a_replica(
    servers: LocalRedis, cache: Any
) -> None:
    run, master = beside(cache), ADDRESSES[0]

    async def do(*command: str) -> Any:
        return await asyncio.to_thread(servers.execute, master, *command)

    async def writers() -> list[str]:
        return [line.split()[0] for line in (await do("CLIENT", "LIST")).splitlines() if " cmd=client|info " in line]

    async def story(write: Write) -> None:
        servers.kill(1)
        assert await write() == "ok"
        (first,) = await writers()
        await do("CONFIG", "SET", "min-replicas-to-write", "2")
        assert await write() == "fail"
        await do("CONFIG", "SET", "min-replicas-to-write", "0")
        assert (await write(), await writers()) == ("ok", [first])
        await do("CLIENT", "KILL", "ID", first.removeprefix("id="))
        assert [await write() for _ in range(2)] == ["info", "ok"]

    play(run, story)


def test_the_cause_names_the_settings_of_the_master(servers: LocalRedis, cache: Any) -> None:
    servers.execute(ADDRESSES[0], "CONFIG", "SET", "min-replicas-max-lag", "30")
    (cause,) = cache.isolated_write_risks(cache.leading_pod())
    assert cause.endswith("without any replica (min-replicas-to-write 0, min-replicas-max-lag 30)")
