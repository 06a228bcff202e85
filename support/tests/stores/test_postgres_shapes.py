"""A real PostgreSQL observed only through SQL: standalone, with replicas, or with an unsupported failover manager."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import AccessDenied, Unknown
from holdfast.base.waiting import Deadline
from support.tests.explained import raises_explained, texts
from support.tests.marks import marks_tests
from support.tests.stores.lab import (
    ADDRESSES,
    PASSWORD,
    STORES_NAMESPACE,
    FakeStoreCluster,
    address,
    free_port,
    haproxy,
    ipv6_port,
    leadership_problems,
    wait_until,
    write,
)
from support.tests.stores.postgres_lab import PostgresServers, namespace, patroni, running, writing

REPMGR = {"failover_by": "repmgr"}


def database_in(
    members: PostgresServers, cluster: FakeStoreCluster, folder: Path, account: Any = (), **entry: Any
) -> Any:
    return members.scenario_in(cluster, folder, account, **entry).installation.database


def test_a_standalone_server(members: PostgresServers, tmp_path: Path) -> None:
    database = database_in(members, namespace(1), tmp_path, replicas=1)
    assert (leadership_problems(database), database.try_out(), database.risks(Deadline(10))) == ([], [], [])
    assert members.execute("SELECT to_regnamespace('holdfast')") is None, "a check of the profile writes nothing"
    with writing(database) as traffic:
        assert write(traffic) == ("ok", "db-0")
        assert [row.seq for row in database.stored(database.leading_pod(), traffic)] == [0]


def test_a_standalone_server_without_a_persistent_volume(members: PostgresServers, tmp_path: Path) -> None:
    cluster = namespace(1)
    database = database_in(members, cluster, tmp_path, replicas=1)
    database.system.subject = "orders"
    assert database.risks(Deadline(10)) == []
    cluster.objects["pods", STORES_NAMESPACE, "db-0"]["spec"]["volumes"] = [{"name": "data", "emptyDir": {}}]
    assert texts(database.risks(Deadline(10))) == ["database data is not on a persistent volume: db-0"]


@pytest.mark.parametrize("manager", [{}, REPMGR], ids=["no manager", "failover_by"])
@pytest.mark.parametrize(
    ("behind", "expected"),
    [
        (["db-0"], ""),
        (["db-1"], "only db-1 should accept writes, but these do: db-0"),
        (["db-0", "db-1"], "the address for writes leads to a replica, too: db-1"),
    ],
)
def test_the_service_for_writes_must_lead_to_the_primary_alone(
    members: PostgresServers, tmp_path: Path, manager: dict[str, str], behind: list[str], expected: str
) -> None:
    cluster = namespace()
    cluster.add_endpoints("db", *behind)
    database = database_in(members, cluster, tmp_path, **manager)
    assert leadership_problems(database)[:1] == database.try_out()[:1] == ([expected] if expected else [])


def test_an_asynchronous_replica_is_a_risk_only_where_it_would_be_promoted(
    members: PostgresServers, tmp_path: Path
) -> None:
    fixed, managed = (database_in(members, namespace(), tmp_path, **manager) for manager in ({}, REPMGR))
    assert (managed.risks(Deadline(10)), managed.synchronous()) == ([], ["db-1"])
    members.configure("synchronous_standby_names", "")
    try:
        wait_until(lambda: not managed.synchronous(), "no commit waits")
        assert (leadership_problems(fixed), fixed.risks(Deadline(10))) == ([], [])
        expected = "replicas are asynchronous: no synchronous replica (synchronous_standby_names is '')"
        assert leadership_problems(managed) == texts(managed.risks(Deadline(10))) == [expected]
    finally:
        members.configure("synchronous_standby_names", '"db-1"')
        members.synchronous()


def test_one_statefulset_for_each_member(members: PostgresServers, tmp_path: Path) -> None:
    cluster, names = FakeStoreCluster(), ["db-a", "db-b"]
    for name, ip in zip(names, ADDRESSES, strict=True):
        cluster.add_statefulset(name, [ip], {"app": "db", "member": name})
    cluster.add_endpoints("db", "db-a-0")
    database = database_in(members, cluster, tmp_path, statefulset=names, **REPMGR)
    assert (database.problems(Deadline(10)), database.synchronous()) == ([], ["db-b-0"])
    cluster.delete("pods", "db-b-0", STORES_NAMESPACE)
    assert {"orders db-a + db-b has 1 of 2 replicas", "0 replicas instead of 1"} <= {
        *texts(database.problems(Deadline(10)))
    }


def test_patroni_without_records_or_labels_in_kubernetes(members: PostgresServers, tmp_path: Path) -> None:
    with patroni(synchronous="db-1") as port:
        assert leadership_problems(database_in(members, namespace(), tmp_path, patroni={"port": port})) == []
    with patroni(("db-1", "db-1"), synchronous="db-0") as port:
        found = leadership_problems(database_in(members, namespace(), tmp_path, patroni={"port": port}))
    assert found[0] == "the leader record names db-1, but writes go to db-0"


def test_a_member_and_its_patroni_over_ipv6(members: PostgresServers, tmp_path: Path) -> None:
    cluster, port = FakeStoreCluster(), ipv6_port()
    cluster.add_statefulset("db", ["::1"], {})
    cluster.add_endpoints("db", "db-0")
    with (
        haproxy(tmp_path, "::1", port, f"server one {ADDRESSES[0]}:{members.port}"),
        patroni(("db-0",), at=["::1"]) as api,
    ):
        database = database_in(members, cluster, tmp_path, replicas=1, port=port, patroni={"port": api})
        assert database.try_out() == []
        with writing(database) as traffic:
            assert write(traffic)[0] == "ok"


def test_names_from_a_secret_and_a_password_from_a_variable(members: PostgresServers, tmp_path: Path) -> None:
    cluster = namespace()
    cluster.secret("names", user="holdfast", database="app")
    cluster.put("configmaps", {"metadata": {"name": "settings"}, "data": {"WORD": PASSWORD}}, STORES_NAMESPACE)
    kept = {"name": "KEPT", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "WORD"}}}
    cluster.objects["pods", STORES_NAMESPACE, "db-0"]["spec"]["containers"][0] |= {
        "env": [{"name": "PLAIN", "value": PASSWORD}, kept],
        "envFrom": [{"configMapRef": {"name": "settings"}, "prefix": "DB_"}],
    }
    names = {"user": "nobody", "user_from": "names/user", "database_from": "names/database"}
    for variable in ("PLAIN", "KEPT", "DB_WORD"):
        database = database_in(members, cluster, tmp_path, names | {"secret": f"env:{variable}"})
        assert database.writer_sql.value(ADDRESSES[0], "SELECT user || '@' || current_database()") == "holdfast@app"
    for wrong, expected in (({"secret": "env:WORD"}, "env:WORD"), ({"user_from": "names/login"}, "names/login")):
        with raises_explained(Unknown, headline=f"{expected} was not found", remedy="<secret>/<key>"):
            database_in(members, cluster, tmp_path, names | wrong).try_out()


def test_a_check_names_the_privilege_that_the_writers_lack(members: PostgresServers, tmp_path: Path) -> None:
    with raises_explained(AccessDenied, remedy="GRANT CREATE ON DATABASE template1 TO holdfast;"):
        database_in(members, namespace(), tmp_path, {"database": "template1"}).try_out()


@pytest.fixture
@marks_tests("servers")
def trio(tmp_path: Path) -> Iterator[PostgresServers]:
    """Both replicas call themselves `twin`, and reach the primary from their own addresses."""
    with running() as own, ExitStack() as stack:
        own.add_replica(2)
        for member in (1, 2):
            ip, port = address(member), free_port()
            stack.enter_context(haproxy(tmp_path, ip, port, f"server one {ADDRESSES[0]}:{own.port} source {ip}"))
            own.configure("primary_conninfo", f"host={ip} port={port} user=postgres application_name=twin", member)
        own.configure("synchronous_standby_names", "ANY 1 (twin)")
        yield own


def test_replicas_of_one_name_are_told_apart_through_a_failover(trio: PostgresServers, tmp_path: Path) -> None:
    cluster = namespace(3)
    database = database_in(trio, cluster, tmp_path, replicas=3, **REPMGR)
    wait_until(lambda: database.synchronous() == ["db-1", "db-2"], "both stream as twin")
    wait_until(lambda: not database.unsettled(Deadline(10)), "both have caught up")

    trio.configure("primary_conninfo", "", 1)
    wait_until(lambda: database.synchronous() == ["db-2"], "one has stopped streaming")
    assert database.unsettled(Deadline(10)) == ["db-1 does not stream from db-0"]

    traffic = database.write()
    assert write(traffic) == ("ok", "db-0")
    trio.execute("SELECT pg_promote()", member=2)
    assert database.try_out() == ["only db-0 should accept writes, but these do: db-0, db-2"]

    trio.stop(0)
    cluster.delete("pods", "db-0", STORES_NAMESPACE)
    cluster.add_endpoints("db", "db-2")
    trio.configure("primary_conninfo", f"host={address(2)} port={trio.port} user=postgres application_name=twin", 1)
    lacking = ["1 replicas instead of 2"]
    wait_until(lambda: database.unsettled(Deadline(10)) == lacking, "the other follows, from loopback as behind a mesh")
    seen = database.leadership(Deadline(10))
    assert (seen.leader.name, seen.term, seen.disputes) == ("db-2", 2, [])
    assert [row.seq for row in database.stored(seen.leader, traffic)] == [0]
