"""What the advice for MariaDB claims, checked against real servers."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from holdfast.base.waiting import Deadline
from holdfast.stores.mysql import rules
from support.tests.stores.lab import wait_until
from support.tests.stores.mysql_lab import TEST_TABLE_GRANT, servers

pytestmark = pytest.mark.stores


@pytest.fixture
def lab():
    with servers(1) as started:
        started.start(0, "--log-bin=bin")
        started.account("holdfast", TEST_TABLE_GRANT, "SLAVE MONITOR ON *.*")
        yield started


def test_set_global_does_not_lift_the_guard_but_a_start_option_does(lab):
    lab.do("SET GLOBAL sync_binlog = 1")
    (finding,) = lab.store().risks(Deadline(1))
    assert finding.rule is rules.BINLOG_NOT_FLUSHED
    assert "comes from SET GLOBAL" in finding.text

    lab.kill(0)
    lab.start(0, "--log-bin=bin", "--sync-binlog=1")
    assert lab.store().risks(Deadline(1)) == []
    lab.do("SET GLOBAL sync_binlog = 1")
    assert lab.store().risks(Deadline(1)) == []


def test_a_long_semi_sync_timeout_is_not_advised_because_it_blocks_a_new_primary(lab):
    """mariadb-operator sends a GRANT to the new primary before it connects the replicas."""
    waiting = "SELECT 1 FROM information_schema.PROCESSLIST WHERE STATE LIKE 'Waiting for semi-sync ACK%'"
    with (
        ThreadPoolExecutor() as threads,
        lab.set(rpl_semi_sync_master_enabled=1, rpl_semi_sync_master_timeout=rules.SAFE_SEMI_SYNC_TIMEOUT_MS),
    ):
        grant = threads.submit(lab.do, "GRANT REPLICATION SLAVE ON *.* TO holdfast")
        wait_until(lambda: lab.do(waiting), "the statement waits for a replica")
        assert not grant.done()
    assert str(rules.SAFE_SEMI_SYNC_TIMEOUT_MS) not in rules.SEMI_SYNC_FALLBACK.fix
    assert "Galera" in rules.SEMI_SYNC_FALLBACK.fix
