"""A real MariaDB with two replicas: with a fixed primary, failed over by an operator, and as if it were outside."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from typing import Any

import pytest

from holdfast.base.cleaning import raise_cleanup_errors
from holdfast.base.errors import AccessDenied, Refusal, Unknown
from holdfast.base.ownership import NotOwned
from holdfast.base.waiting import Deadline
from holdfast.observer.agent.queries import run_query
from holdfast.stores.mysql import client, in_cluster
from support.tests.explained import raises_explained
from support.tests.patience import HUNG_S
from support.tests.stores.lab import PASSWORD, STORES_NAMESPACE, leadership_problems, wait_until, write
from support.tests.stores.mysql_lab import HOSTS, TEST_TABLE_GRANT, MysqlLab, servers

pytestmark = pytest.mark.stores
OPERATED = {"failover_by": "an operator"}
_SAFE = {"rpl_semi_sync_master_enabled": 1, "rpl_semi_sync_master_timeout": 3_600_000}


def follow(lab: MysqlLab, member: int, source: int) -> None:
    """Make `member` a replica of `source`, on a named connection as mariadb-operator does."""
    login = f"MASTER_USER = 'copier', MASTER_PASSWORD = '{PASSWORD}', MASTER_USE_GTID = current_pos"
    change = f"CHANGE MASTER 'own' TO MASTER_HOST = '{HOSTS[source]}', MASTER_PORT = {lab.port}, {login}"
    lab.do("STOP ALL SLAVES", "SET GLOBAL read_only = ON", change, "START ALL SLAVES", member=member)


def promote(lab: MysqlLab, member: int) -> None:
    lab.do("STOP ALL SLAVES", "RESET SLAVE 'own' ALL", "SET GLOBAL read_only = OFF", member=member)
    for other in {0, 1, 2} - {member}:
        follow(lab, other, member)
    lab.cluster.add_endpoints("orders", f"orders-{member}", port=lab.port)


@pytest.fixture(scope="module")
def trio() -> Iterator[MysqlLab]:
    with servers(3) as lab:
        for member in range(3):
            lab.start(
                member, "--log-bin=bin", "--log-slave-updates", "--sync-binlog=1", "--rpl-semi-sync-slave-enabled"
            )
        lab.account("copier", "REPLICATION SLAVE ON *.*")
        lab.account("holdfast", TEST_TABLE_GRANT, "SLAVE MONITOR ON *.*")
        lab.account("app", "ALL ON `my\\_shop`.*", "SLAVE MONITOR ON *.*")
        lab.account("lister", TEST_TABLE_GRANT, "REFERENCES, SLAVE MONITOR ON *.*")
        lab.account("blind", TEST_TABLE_GRANT)
        lab.account("admin", "ALL ON *.*")
        lab.account("careless", "CREATE, INSERT, SELECT ON holdfast.*", "SLAVE MONITOR ON *.*")
        for user, limit in (("metered", "MAX_CONNECTIONS_PER_HOUR 100"), ("narrow", "MAX_USER_CONNECTIONS 3")):
            lab.account(user, TEST_TABLE_GRANT, "SLAVE MONITOR ON *.*")
            lab.do(f"ALTER USER {user} WITH {limit}")
        lab.do("CREATE DATABASE my_shop")
        for member in (1, 2):
            follow(lab, member, 0)
        yield lab


def caught_up(lab: MysqlLab, source: int = 0) -> None:
    def position(member: int) -> Any:
        return lab.do("SELECT @@gtid_current_pos", member=member)

    wait_until(lambda: all(position(member) == position(source) for member in range(3)), "all have caught up")


@pytest.fixture
def lab(trio: MysqlLab) -> Iterator[MysqlLab]:
    """Each test leaves the replication running, and nothing of holdfast."""
    caught_up(trio)
    yield trio
    trio.cluster.add_endpoints("orders", "orders-0", port=trio.port)
    caught_up(trio)
    assert [trio.leftovers(member) for member in range(3)] == [[], [], []]


def end(world: Any) -> None:
    raise_cleanup_errors(world.clean_ups.run())


def codes(store: Any) -> list[str]:
    return [finding.rule.code for finding in (*store.risks(Deadline(10)), *store.other_risks())]


def test_health_checks_write_nothing(lab: MysqlLab) -> None:
    store, before = lab.store(), lab.do("SELECT @@gtid_binlog_pos")
    assert (store.try_out(), leadership_problems(store), store.primary_name(), codes(store)) == ([], [], "orders-0", [])
    assert lab.do("SELECT @@gtid_binlog_pos") == before


@pytest.mark.parametrize("account", [{}, {"user": "app", "database": "my_shop"}], ids=["own", "the application's"])
def test_confirmed_rows_are_read_back_from_every_member(lab: MysqlLab, account: dict[str, str]) -> None:
    world = lab.scenario(account)
    store: Any = world.installation.database
    traffic = store.write()
    assert [write(traffic) for _ in range(3)] == [("ok", "orders-0")] * 3
    rows_by_member = [[row.seq for row in store.stored(pod, traffic)] for pod in store.caught_up_members(world)]
    assert rows_by_member == [[0, 1, 2]] * 3
    end(world)
    assert lab.do("SHOW DATABASES LIKE 'my_shop'")


@pytest.mark.parametrize(
    ("account", "entry", "observation", "remedy"),
    [
        ({"secret": "passwords/wrong"}, {}, "Access denied", "Correct `account`"),
        ({"user": "admin"}, {}, "bypass `read_only`", "CREATE USER holdfast.*SLAVE MONITOR"),
        ({"user": "blind"}, {}, "", r"GRANT SLAVE MONITOR ON \*\.\* TO 'blind'"),
        ({"user": "careless"}, {}, "", r"GRANT DROP ON `holdfast`\.\* TO 'careless'"),
        ({"user": "app", "database": "myxshop"}, {}, "may not create.*myxshop", ""),
        ({"user": "metered"}, {}, "MAX_CONNECTIONS_PER_HOUR 100,", ""),
        ({"user": "narrow"}, {}, " 3 connections", ""),
        ({}, {"galera": True}, "", "Remove `galera`"),
        ({}, {"tls": True}, "", "Enable TLS"),
    ],
    ids=[
        "password",
        "root",
        "no monitoring",
        "no drop",
        "other database",
        "quota",
        "connections",
        "no galera",
        "no tls",
    ],
)
def test_denied_access_is_reported_with_a_remedy(
    lab: MysqlLab, account: Any, entry: Any, observation: str, remedy: str
) -> None:
    for begin in ("try_out", "write"):
        with raises_explained(AccessDenied, observation=observation, remedy=remedy) as denial:
            getattr(lab.store(account, **entry), begin)()
        assert PASSWORD not in str(denial.value)


@pytest.mark.parametrize("values", [{"sql_select_limit": 2}, {"sql_mode": "ORACLE,EMPTY_STRING_IS_NULL"}], ids=str)
def test_the_servers_defaults_for_sessions_lose_no_row(lab: MysqlLab, values: Any) -> None:
    world = lab.scenario()
    store: Any = world.installation.database
    with lab.set(**values):
        traffic = store.write()
        assert [write(traffic)[0] for _ in range(3)] == ["ok"] * 3
        assert len(store.stored(store.leading_pod(), traffic)) == 3
        end(world)


def test_an_account_at_its_connection_limit_is_not_an_outage(lab: MysqlLab) -> None:
    world = lab.scenario()
    traffic = world.installation.database.write()  # type: ignore[attr-defined]
    lab.do("ALTER USER holdfast WITH MAX_USER_CONNECTIONS -1")
    try:
        assert asyncio.run(traffic.run._probe.attempt(0)).unreadable
        with raises_explained(AccessDenied, remedy="without resource limits"):
            lab.store().try_out()
    finally:
        lab.do("ALTER USER holdfast WITH MAX_USER_CONNECTIONS 0")
    caught_up(lab)
    end(world)


def test_a_role_that_bypasses_read_only_is_rejected(lab: MysqlLab) -> None:
    lab.do("CREATE ROLE mighty", "GRANT READ_ONLY ADMIN ON *.* TO mighty")
    lab.account("acting", TEST_TABLE_GRANT, "mighty")
    lab.do("SET DEFAULT ROLE mighty FOR acting")
    caught_up(lab)
    with raises_explained(AccessDenied, observation="has READ_ONLY ADMIN"):
        lab.store({"user": "acting"}).try_out()


def test_a_writable_replica_gets_no_row(lab: MysqlLab) -> None:
    world = lab.scenario()
    store: Any = world.installation.database
    with lab.set(1, read_only=0):
        traffic = store.write()
        lab.cluster.add_endpoints("orders", "orders-1", port=lab.port)
        assert "the replica orders-1 responds through the Service orders" in store.try_out()[0]
        assert (store.primary_name(), codes(store)) == ("orders-0", ["mysql-writable-replica"])
        with raises_explained(AccessDenied, observation="replicates from another server"):
            lab.store({"user": "blind"}, external={"host": HOSTS[1], "port": lab.port}).write()
        writer = store._table.writer_spec("astray", 1, HOSTS[1], lab.port).spec()
        lab.do("STOP ALL SLAVES", member=1)
        try:
            assert type(traffic.run)(writer).attempt().error.endswith("is read-only, or a replica")
            assert "orders-1 has stopped replicating" in leadership_problems(store)[0]
        finally:
            lab.do("START ALL SLAVES", member=1)
    end(world)


def test_no_table_is_made_where_a_replica_lacks_the_database(lab: MysqlLab) -> None:
    lab.do("SET sql_log_bin = 0", "DROP DATABASE my_shop", member=2)
    try:
        with pytest.raises(Refusal, match="orders-2 has no database my_shop"):
            lab.store({"user": "app", "database": "my_shop"}).write()
    finally:
        lab.do("SET sql_log_bin = 0", "CREATE DATABASE my_shop", member=2)


@pytest.mark.parametrize("filter_", ["replicate_do_db = 'my_shop'", "replicate_wild_do_table = 'my_shop.%'"])
def test_a_replication_filter_is_inconclusive_and_stops_no_replica(
    lab: MysqlLab, monkeypatch: Any, filter_: str
) -> None:
    monkeypatch.setattr(in_cluster, "_REPLICATION_TIMEOUT_S", 0.5)
    world = lab.scenario()
    lab.do("STOP ALL SLAVES", f"SET GLOBAL own.{filter_}", "START ALL SLAVES", member=2)
    try:
        with raises_explained(Unknown, headline="orders-2 lacks the last row", remedy=" filter"):
            world.installation.database.write()  # type: ignore[attr-defined]
        end(world)
        caught_up(lab)
    finally:
        lab.do("STOP ALL SLAVES", f"SET GLOBAL own.{filter_.split()[0]} = ''", "START ALL SLAVES", member=2)


@pytest.mark.parametrize(
    ("values", "entry", "expected_codes"),
    [
        ({"innodb_flush_log_at_trx_commit": 0}, {}, ["mysql-commits-not-flushed"]),
        ({"innodb_flush_log_at_trx_commit": 2}, {}, ["mysql-commits-not-flushed"]),
        ({"sync_binlog": 0}, {}, ["mysql-binlog-not-flushed"]),
        ({"rpl_semi_sync_master_enabled": 0}, OPERATED, ["mysql-async-replicas"]),
        ({"rpl_semi_sync_master_enabled": 1}, OPERATED, ["mysql-semi-sync-gives-up", "mysql-semi-sync-after-commit"]),
        ({**_SAFE, "rpl_semi_sync_master_wait_point": "AFTER_SYNC"}, OPERATED, []),
    ],
)
def test_unsafe_settings_are_findings(lab: MysqlLab, values: Any, entry: Any, expected_codes: list[str]) -> None:
    with lab.set(**values):
        assert codes(lab.store(**entry)) == expected_codes


def test_myisam_application_tables_are_reported_if_visible(lab: MysqlLab, monkeypatch: pytest.MonkeyPatch) -> None:
    caveats: list[str] = []
    monkeypatch.setattr(client, "attach_caveat", caveats.append)
    lab.do("CREATE TABLE my_shop.carts (id INT) ENGINE = MyISAM")
    try:
        (finding,) = lab.store({"user": "app", "database": "my_shop"}).risks(Deadline(10))
        assert (finding.rule.code, "my_shop.carts (MyISAM)" in finding.text) == ("mysql-tables-not-innodb", True)
        assert (lab.store({"user": "lister"}).risks(None), caveats) == ([finding], [])
        assert (lab.store().risks(None), "GRANT REFERENCES ON *.* TO 'holdfast'" in caveats[0]) == ([], True)
    finally:
        lab.do("DROP TABLE my_shop.carts")


def test_a_stopped_replica_is_hidden_only_from_an_account_without_monitoring(lab: MysqlLab) -> None:
    def outside(user: str, member: int) -> Any:
        return lab.store({"user": user}, external={"host": HOSTS[member], "port": lab.port})

    with lab.set(1, read_only=0):
        assert not outside("blind", 1).identity().primary
        lab.do("STOP ALL SLAVES", member=1)
        try:
            (member,), _ = outside("blind", 1).client.fetch_members({"it": HOSTS[1]})
            assert (member.replicates, member.may_replicate) == (False, True)
            assert not outside("holdfast", 1).client.fetch_members({"it": HOSTS[1]})[0][0].may_replicate
        finally:
            lab.do("START ALL SLAVES", member=1)


def test_a_leftover_replication_source_does_not_make_the_primary_a_replica(lab: MysqlLab) -> None:
    lab.do(f"CHANGE MASTER 'old' TO MASTER_HOST = '{HOSTS[1]}', MASTER_PORT = {lab.port}")
    try:
        assert (lab.store().primary_name(), codes(lab.store())) == ("orders-0", [])
    finally:
        lab.do("RESET SLAVE 'old' ALL")


def test_a_commit_that_waits_for_a_replica_is_unknown_and_few_pile_up(lab: MysqlLab) -> None:
    world = lab.scenario(**OPERATED)
    store: Any = world.installation.database
    traffic = store.write()
    with lab.set(**_SAFE), lab.frozen(1), lab.frozen(2):
        traffic.run._probe.within = 3
        assert [write(traffic)[0] for _ in range(3)] == ["info"] * 3
        assert write(traffic) == ("fail", f"earlier commits are still waiting on orders-0:{lab.port}")
    traffic.run._probe.within = HUNG_S
    wait_until(lambda: write(traffic)[0] == "ok", "it confirms again")
    assert [row.seq for row in store.stored(store.leading_pod(), traffic)][:3] == [0, 1, 2]
    end(world)


def test_a_hung_member_does_not_hide_the_others(lab: MysqlLab) -> None:
    store = lab.store()
    assert leadership_problems(store) == []
    store.system.observer.patience = 0
    with lab.frozen(2):
        state = store.leadership(Deadline(10))
    assert (state.leader.name, state.silent) == ("orders-0", ["orders-2"])


def test_a_failover_is_followed_and_lost_rows_are_detected(lab: MysqlLab) -> None:
    world = lab.scenario(**OPERATED)
    store: Any = world.installation.database
    traffic = store.write()
    assert write(traffic) == ("ok", "orders-0")
    caught_up(lab)
    with lab.set(1, read_only=0):
        lab.do("STOP ALL SLAVES", member=1)
        assert "several members accept writes" in leadership_problems(store)[0]
    promote(lab, 1)
    try:
        wait_until(lambda: not leadership_problems(store), "all follow")
        assert (store.primary_name(), write(traffic)) == (
            "orders-1",
            ("fail", f"orders-0:{lab.port} is read-only, or a replica"),
        )
        lab.do(f"DELETE FROM holdfast.{store._table.name}", member=1)
        assert [list(store.stored(pod, traffic)) for pod in store.caught_up_members(world)] == [[], [], []]
        end(world)
        caught_up(lab, 1)
    finally:
        promote(lab, 0)


def test_the_tables_of_a_killed_run_are_removed(lab: MysqlLab) -> None:
    lab.do("CREATE DATABASE IF NOT EXISTS holdfast", "CREATE TABLE holdfast.holdfast_theirs (id INT)")
    caught_up(lab)
    first, second = lab.store(), lab.store()
    first.write(), second.write()
    assert (
        asyncio.run(run_query(first._table.cleanup_request(HOSTS[1], lab.port)))["error"]
        == "the server is read-only, or a replica"
    )
    assert asyncio.run(run_query(first._table.cleanup_request(HOSTS[0], lab.port)))["error"] == ""
    assert lab.store().remove_own_data() == f"the table holdfast.{second._table.name}"
    assert lab.leftovers() == ["holdfast_theirs"]
    lab.do("DROP DATABASE holdfast")


def test_a_teams_database_named_holdfast_stays_although_it_is_empty(lab: MysqlLab) -> None:
    lab.do("CREATE DATABASE IF NOT EXISTS holdfast")
    caught_up(lab)
    killed, later = lab.store(), lab.store()
    killed.write()
    assert later.remove_own_data() == f"the table holdfast.{killed._table.name}"
    assert (lab.leftovers(), list(later.system.left_data.kept_reasons)) == ([], ["the database holdfast"])
    lab.do("DROP DATABASE holdfast")


def test_a_procedure_that_holdfast_cannot_see_survives_in_the_database_that_it_created(lab: MysqlLab) -> None:
    store = lab.store()
    store.write()
    lab.do("CREATE PROCEDURE holdfast.theirs() SELECT 1")
    caught_up(lab)
    assert not store._table._client.run_sql(HOSTS[0], "SHOW PROCEDURE STATUS WHERE Db = 'holdfast'")
    assert asyncio.run(run_query(store._table.cleanup_request(HOSTS[0], lab.port)))["error"] == ""
    lab.store().write()
    assert lab.store().remove_own_data().startswith("the table holdfast.")
    assert lab.leftovers() == []
    assert len(lab.do("SHOW PROCEDURE STATUS WHERE Db = 'holdfast'")) == 1
    lab.do("DROP DATABASE holdfast")


def test_a_teams_table_of_the_same_name_is_neither_written_nor_dropped(lab: MysqlLab, monkeypatch: Any) -> None:
    monkeypatch.setattr("holdfast.stores.mysql.table.new_ledger", lambda _: "r1-abcdef")
    lab.do("CREATE DATABASE IF NOT EXISTS holdfast", "CREATE TABLE holdfast.holdfast_r1_abcdef (id INT)")
    caught_up(lab)
    store = lab.store()
    with pytest.raises(NotOwned):
        store.write()
    assert asyncio.run(run_query(store._table.cleanup_request(HOSTS[0], lab.port)))["error"] == ""
    assert (store.remove_own_data(), lab.leftovers()) == ("", ["holdfast_r1_abcdef"])
    lab.do("DROP DATABASE holdfast")


def test_an_external_database_is_tested_through_its_address_alone(lab: MysqlLab) -> None:
    entry = {"external": {"host": f"orders.{STORES_NAMESPACE}", "port": lab.port}, "tls": False}
    world = lab.scenario({"user": "blind"}, **entry)
    store: Any = world.installation.database
    assert (store.try_out(), store.risks(Deadline(10)), len(store.identities())) == ([], [], 1)
    traffic = store.write()
    assert write(traffic) == ("ok", store.identity().server)
    assert [row.seq for row in store.read_back(traffic)] == [0]
    with raises_explained(Unknown, headline="until.* 20 minutes"):
        lab.store(**entry).remove_own_data()
    lab.cluster.add_endpoints("orders", "orders-1", port=lab.port)
    assert "read-only" in store.try_out()[0]
    with raises_explained(Unknown, headline="read-only"):
        store.read_back(traffic)
    lab.cluster.add_endpoints("orders", "orders-0", port=lab.port)
    end(world)
    with raises_explained(AccessDenied, observation="bypass"):
        lab.store({"user": "admin"}, **entry).write()
