"""A real Galera cluster of three MariaDB servers, and a standalone MariaDB."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from holdfast.base.errors import AccessDenied, Refusal, Skipped
from holdfast.base.waiting import Deadline
from holdfast.faults.crashes import PodsKilled
from holdfast.scenario.guards.safety import require_safe_fault
from holdfast.stores.common.store import Store
from support.tests.explained import raises_explained
from support.tests.stores.lab import STORES_NAMESPACE, free_port, wait_until, write
from support.tests.stores.mysql_lab import HOSTS, TEST_TABLE_GRANT, MysqlLab, servers
from support.tests.stores.test_mysql_replication import codes, end

pytestmark = pytest.mark.stores


@pytest.fixture(scope="module")
def trio() -> Iterator[MysqlLab]:
    with servers(3) as lab:
        port, state = free_port(), lab.folder / "0/grastate.dat"
        for member, host in enumerate(HOSTS):
            if member:  # with the state of the first, so that it needs no transfer of the data
                ((_, cluster),) = lab.do("SHOW STATUS LIKE 'wsrep_cluster_state_uuid'")
                ((_, last),) = lab.do("SHOW STATUS LIKE 'wsrep_last_committed'")
                known = f"version: 2.1\nuuid: {cluster}\nseqno: {last}\nsafe_to_bootstrap: 0\n"
                (lab.folder / str(member) / state.name).write_text(known)
            lab.start(
                member,
                *("--wsrep-on", "--wsrep-provider=/usr/lib/galera/libgalera_smm.so", "--binlog-format=ROW"),
                f"--wsrep-cluster-address=gcomm://{f'{HOSTS[0]}:{port}' if member else ''}",
                f"--wsrep-node-address={host}:{port}",
                f"--wsrep-provider-options=gcache.size=8M;gmcast.listen_addr=tcp://{host}:{port}",
            )
            wait_until(lambda at=member: synced(lab, at), "it is synced")  # type: ignore[misc]
        lab.account("holdfast", TEST_TABLE_GRANT)
        yield lab


def synced(lab: MysqlLab, member: int) -> bool:
    return bool(lab.do("SHOW STATUS LIKE 'wsrep_local_state_comment'", member=member)[0][1] == "Synced")


def option(lab: MysqlLab, member: int, text: str) -> None:
    lab.do(f"SET GLOBAL wsrep_provider_options = '{text}'", member=member)


@pytest.fixture
def lab(trio: MysqlLab) -> MysqlLab:
    wait_until(lambda: not trio.store(galera=True).unsettled(Deadline(10)), "the cluster is healthy")
    return trio


def test_galera_has_no_leader_and_must_be_declared_in_the_profile(lab: MysqlLab) -> None:
    store = lab.store(galera=True)
    assert (isinstance(store, Store), store.try_out(), codes(store)) == (False, [], [])
    with raises_explained(AccessDenied, remedy="Set `galera: true`"):
        lab.store().try_out()


def test_ddl_that_is_not_replicated_is_refused(lab: MysqlLab) -> None:
    with lab.set(2, wsrep_OSU_method="RSU"), pytest.raises(Refusal, match="orders-2 has wsrep_OSU_method = RSU"):
        lab.store(galera=True).write()
    assert lab.leftovers() == []


def test_a_cluster_that_is_the_replica_of_another_is_refused(lab: MysqlLab) -> None:
    source = f"MASTER_HOST = '{HOSTS[0]}', MASTER_PORT = {free_port()}"
    lab.do(f"CHANGE MASTER TO {source}", "START SLAVE", member=1)
    try:
        with raises_explained(AccessDenied, observation="orders-1 replicates from another server"):
            lab.store(galera=True).write()
    finally:
        lab.do("STOP SLAVE", "RESET SLAVE ALL", member=1)
    assert lab.leftovers() == []


def test_all_members_are_killed_only_if_something_starts_them_again(lab: MysqlLab) -> None:
    everybody = PodsKilled(STORES_NAMESPACE, [f"orders-{member}" for member in range(3)])
    with pytest.raises(Skipped, match="`recovered_by`"):
        require_safe_fault(lab.scenario(galera=True), everybody, [], "nothing was stopped")
    require_safe_fault(lab.scenario(galera=True, recovered_by="an operator"), everybody, [], "")
    require_safe_fault(lab.scenario(galera=True), PodsKilled(STORES_NAMESPACE, ["orders-0"]), [], "")


def test_a_member_that_is_cut_off_confirms_nothing(lab: MysqlLab) -> None:
    world = lab.scenario(galera=True)
    store: Any = world.installation.database
    traffic = store.write()
    name = store.write_beside(traffic, store.pods()[2])
    assert (write(traffic), traffic.running_probes.extra_runs[0].attempt().outcome) == (("ok", "orders-0"), "ok")
    option(lab, 2, "gmcast.isolate=1")
    try:
        wait_until(
            lambda: "orders-2 is non-Primary" in "".join(store.unsettled(Deadline(10))), "the member is isolated"
        )
        assert traffic.running_probes.extra_runs[0].attempt().outcome == "fail"
    finally:
        option(lab, 2, "gmcast.isolate=0")
    wait_until(lambda: not store.unsettled(Deadline(10)), "the cluster is healthy")
    rows_by_member = [{(row.client, row.seq) for row in store.stored(pod, traffic)} for pod in store.pods()]
    assert rows_by_member == [{(traffic.leading, 0), (name, 0)}] * 3
    end(world)
    wait_until(lambda: not any(map(lab.leftovers, range(3))), "nothing is left")


def test_with_ignore_sb_both_sides_confirm(lab: MysqlLab) -> None:
    """This must be the last test with this cluster, because its sides never merge again."""
    world = lab.scenario(galera=True)
    store: Any = world.installation.database
    option(lab, 2, "pc.ignore_sb=true"), option(lab, 2, "pc.ignore_quorum=true")
    assert codes(store) == ["mysql-ignores-quorum"] * 2
    traffic = store.write()
    store.write_beside(traffic, store.pods()[2])
    option(lab, 2, "gmcast.isolate=1")
    wait_until(
        lambda: "orders-1 is in a cluster of 2, orders-2 is in a cluster of 1" in "".join(store.unsettled(None)),
        "split",
    )
    assert (write(traffic)[0], traffic.running_probes.extra_runs[0].attempt().outcome) == ("ok", "ok")
    assert [len(store.stored(pod, traffic)) for pod in store.caught_up_members(world)] == [1, 1, 1]
    end(world)
    wait_until(lambda: not any(map(lab.leftovers, range(3))), "nothing is left on either side")


def test_a_crash_loses_commits_only_if_they_are_not_flushed() -> None:
    with servers(1) as lab:
        lab.start(0, "--innodb-flush-log-at-timeout=2700")
        lab.account("holdfast", TEST_TABLE_GRANT)
        outside = lab.store(external={"host": HOSTS[0], "port": lab.port})
        kept, servers_seen = {}, set()
        for flush in (1, 0):
            lab.do(f"SET GLOBAL innodb_flush_log_at_trx_commit = {flush}")
            store = lab.store()
            traffic = store.write()
            assert {write(traffic) for _ in range(20)} == {("ok", "orders-0")}
            servers_seen.add(outside.identity().server)
            wait_until(lambda: int(lab.do("SHOW STATUS LIKE 'Uptime'")[0][1]), "the second of its start is over")
            lab.kill(0)
            assert (write(traffic)[0], "does not respond" in store.unsettled(None)[0]) == ("fail", True)
            lab.start(0)
            kept[flush] = len(store.stored(store.leading_pod(), traffic))
        servers_seen.add(outside.identity().server)
        assert kept[0] < kept[1] == 20
        assert len(servers_seen) == 3
