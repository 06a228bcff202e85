"""A real PostgreSQL whose clients list every host, and what holdfast says while it has found no primary."""

from __future__ import annotations

import asyncio
import shutil
import socket
from dataclasses import replace
from pathlib import Path
from typing import Any

import psycopg
import pytest

from holdfast.base.errors import AccessDenied, Unknown
from holdfast.base.waiting import Deadline
from holdfast.observer.agent.probes import probe_from
from holdfast.observer.clients.sql import SqlClient
from holdfast.stores.postgres import rules, writer
from holdfast.stores.postgres.queries import PostgresConnection, PostgresLogin
from holdfast.stores.postgres.view import find_replica_problems, find_sync_problems
from support.tests.discovery.test_host_lists import auto_failover
from support.tests.discovery.trial import DiscoveryRun
from support.tests.explained import raises_explained
from support.tests.patience import HUNG_S
from support.tests.stores.lab import (
    ADDRESSES,
    PASSWORD,
    STORES_NAMESPACE,
    address,
    leadership_problems,
    wait_until,
    write,
)
from support.tests.stores.postgres_lab import PostgresServers, namespace, running, writing

PRIMARY, REPLICA = ADDRESSES
SPARE = address(2)
HOSTS = "db-0.db,db-1.db"


def open_database(members: PostgresServers, folder: Path, writes_to: str = HOSTS, account: Any = ()) -> Any:
    """Return a store whose only Service lists both members."""
    cluster = namespace()
    cluster.add_endpoints("db", "db-0", "db-1")
    cluster.services |= {"db-0.db": PRIMARY, "db-1.db": REPLICA, "other": SPARE}
    world = members.scenario_in(cluster, folder, account, failover_by="pg_auto_failover", writes_to=writes_to)
    return world.installation.database


async def host_chosen_by_observer(hosts: list[str], port: int, host_timeout: float = HUNG_S) -> str | None:
    account = PostgresLogin(",".join(hosts), port, "holdfast", PASSWORD, "postgres")
    try:
        connection = await PostgresConnection.open(account, host_timeout * len(hosts), HUNG_S)
    except psycopg.OperationalError:
        return None
    _, rows = await connection.ask("SELECT host(inet_server_addr())", [], HUNG_S)
    connection.close()
    return str(rows[0][0])


def host_chosen_by_libpq(hosts: list[str], port: int) -> str | None:
    login = f"user=holdfast password={PASSWORD} dbname=postgres target_session_attrs=read-write"
    connection = psycopg.pq.PGconn.connect(f"host={','.join(hosts)} port={port} {login}".encode())
    host = connection.host.decode() if connection.status == psycopg.pq.ConnStatus.OK else None
    connection.finish()
    return host


@pytest.mark.parametrize("hosts", [HOSTS, "db-1.db,db-0.db"])
def test_a_healthy_database_has_no_complaints(members: PostgresServers, tmp_path: Path, hosts: str) -> None:
    database = open_database(members, tmp_path, hosts)
    assert (leadership_problems(database), database.try_out(), database.risks(Deadline(HUNG_S))) == ([], [], [])
    assert (database.leading_pod().name, database.synchronous()) == ("db-0", ["db-1"])


@pytest.mark.servers
def test_leader_ledger_and_clean_up_follow_a_promotion(tmp_path: Path) -> None:
    with running() as members:
        database = open_database(members, tmp_path)
        with writing(database) as traffic:
            assert write(traffic) == ("ok", "db-0")
            assert database.unsettled(Deadline(HUNG_S)) == []
            members.stop(0)
            outcome, error = write(traffic)
            assert (outcome, "refused" in error, "read-only" in error) == ("fail", True, True)
            with raises_explained(Unknown, headline="orders cannot be read from a primary"):
                database.risks(Deadline(0))
            members.execute("SELECT pg_promote()", member=1)
            assert write(traffic) == ("ok", "db-1")
            assert database.leading_pod().name == "db-1"
            assert [row.seq for row in database.stored(database.leading_pod(), traffic)] == [0, 2]
        assert members.execute("SELECT to_regnamespace('holdfast')", member=1) is None

        members.start(0)
        assert "only db-0 should accept writes, but these do: db-0, db-1" in leadership_problems(database)


def test_the_observer_chooses_the_same_host_as_libpq(members: PostgresServers) -> None:
    def assert_both_choose(hosts: list[str], expected: str | None) -> None:
        assert host_chosen_by_libpq(hosts, members.port) == expected
        assert asyncio.run(host_chosen_by_observer(hosts, members.port)) == expected

    assert_both_choose([SPARE, REPLICA, PRIMARY], PRIMARY)
    assert_both_choose([REPLICA, SPARE], None)
    hba_file = members.folder / "1/pg_hba.conf"
    original = hba_file.read_text()
    try:
        hba_file.write_text(f"host all holdfast all reject\n{original}")
        members.execute("SELECT pg_reload_conf()", member=1)
        wait_until(lambda: not host_chosen_by_libpq([REPLICA, PRIMARY], members.port), "the replica rejects the login")
        assert_both_choose([REPLICA, PRIMARY], None)
        assert_both_choose([PRIMARY, REPLICA], PRIMARY)
    finally:
        hba_file.write_text(original)
        members.execute("SELECT pg_reload_conf()", member=1)
        wait_until(lambda: host_chosen_by_libpq([REPLICA, PRIMARY], members.port), "the replica accepts the login")


def test_a_damaged_server_ends_the_host_list_as_it_does_for_libpq(members: PostgresServers) -> None:
    catalog_map = members.folder / "1/global/pg_filenode.map"
    hidden = catalog_map.rename(catalog_map.with_suffix(".hidden"))
    try:
        assert host_chosen_by_libpq([REPLICA, PRIMARY], members.port) is None
        assert asyncio.run(host_chosen_by_observer([REPLICA, PRIMARY], members.port)) is None
    finally:
        hidden.rename(catalog_map)


def test_a_host_that_hangs_leaves_time_for_the_next(members: PostgresServers) -> None:
    def reaches_primary() -> bool:
        return asyncio.run(host_chosen_by_observer([SPARE, PRIMARY], members.port, host_timeout=1)) == PRIMARY

    with socket.create_server((SPARE, members.port)):
        wait_until(reaches_primary, "the second host is tried")


def test_the_writer_allows_each_host_its_time_and_makes_extra_attempts(
    members: PostgresServers, tmp_path: Path
) -> None:
    database = open_database(members, tmp_path)
    with writing(database) as traffic:
        plan = writer.direct_probe(database.system, "extra", f"{REPLICA},{PRIMARY}", traffic.ledger)
        assert plan.connect_s == 2 * SqlClient.HOST_TIMEOUT_S
        probe = probe_from(replace(plan, rate=1, connect_s=HUNG_S / 2, statement_s=HUNG_S / 2).spec())
        result = asyncio.run(probe.extra(0))
        probe.close()
    assert result.outcome == "ok"


def test_every_host_must_be_a_member(members: PostgresServers, tmp_path: Path) -> None:
    database = open_database(members, tmp_path, f"{HOSTS},other")
    assert database.try_out()[0].startswith("the host other of `writes_to` does not respond")
    members.add_replica(2)
    try:
        with raises_explained(AccessDenied, observation="other routes.*not a member"):
            database.write()
    finally:
        members.stop(2)
        shutil.rmtree(members.folder / "2")


def test_a_wrong_password_is_not_blamed_on_a_pooler(members: PostgresServers, tmp_path: Path) -> None:
    database = open_database(members, tmp_path, account={"secret": "passwords/wrong"})
    with raises_explained(AccessDenied, remedy="password of holdfast"):
        leadership_problems(database)


def test_without_a_primary_replication_is_inconclusive(members: PostgresServers, tmp_path: Path) -> None:
    database = open_database(members, tmp_path, writes_to="")
    assert leadership_problems(database) == ["the address for writes leads to a replica, too: db-1"]
    with raises_explained(Unknown, headline="replication state.*for writes leads"):
        database.risks(Deadline(HUNG_S))

    wrong_service = rules.writes_reach_replicas({"service": "db"})
    database.manifest_findings = [wrong_service, rules.ASYNCHRONOUS_FINDING]
    assert database.findings(Deadline(HUNG_S)) == [wrong_service], "a red result still gets its advice"


def test_a_profile_that_lacks_the_host_list_is_told_what_to_add(members: PostgresServers, tmp_path: Path) -> None:
    database = open_database(members, tmp_path, writes_to="")
    endpoints = database.system.cluster.objects["endpoints", STORES_NAMESPACE, "db"]
    endpoints["metadata"]["labels"] = {"service.kubernetes.io/headless": ""}
    (drafted,) = (found for found in DiscoveryRun(auto_failover(), tmp_path).discovery.components if found.section)
    database.namespace_objects.discovered["postgres"] = {"db": drafted}
    with raises_explained(AccessDenied, remedy=r"add `writes_to: node-0\.node,node-1\.node`"):
        leadership_problems(database)


def test_only_a_primary_s_answer_shows_asynchronous_replicas(members: PostgresServers, tmp_path: Path) -> None:
    view = open_database(members, tmp_path).view(Deadline(HUNG_S))
    unread = replace(view, replication=[], replication_error="no answer")
    assert (find_sync_problems(unread), find_replica_problems(unread, 1)) == (
        [],
        ["db-0 did not list its replicas: no answer"],
    )
    assert find_sync_problems(replace(view, replication=[]))[0].startswith("no synchronous replica is connected")
    for settings in ({}, {"synchronous_mode": False}):
        (complaint,) = find_sync_problems(replace(view, replication=[], settings=settings))
        assert "synchronous_mode" not in complaint
