"""holdfast reads the connection limits of real servers, and leaves room for their applications."""

from contextlib import ExitStack

import psycopg
import pytest

from holdfast.base.errors import Refusal
from holdfast.base.waiting import Deadline
from holdfast.observer.agent.connection_errors import exhausted_setting
from holdfast.stores.common.base_store import begin_writing
from holdfast.stores.common.connections import FEW_CONNECTIONS, connection_findings, connections_for_further_writer
from support.tests.stores import mongodb_lab, mysql_lab, redis_lab
from support.tests.stores.lab import ADDRESSES, InProcessObserver, wait_until


@pytest.fixture
def plans(monkeypatch):
    """The plans that the observer is given."""
    started, start = [], InProcessObserver.start
    monkeypatch.setattr(
        InProcessObserver, "start", lambda observer, plan: started.append(plan) or start(observer, plan)
    )
    return started


def test_postgres_writers_share_the_last_connections_or_do_not_start(members, tmp_path, plans):
    world = members.scenario(tmp_path)
    database = world.installation.database
    with ExitStack() as pool:

        def leave_free(count):
            wait_until(lambda: database.connection_limits()[0].used == len(held), "earlier sessions have ended")
            while len(held) < int(most) - 3 - count:
                held.append(pool.enter_context(psycopg.connect(members.socket("app"))))

        held, most = [], members.execute("SHOW max_connections")
        leave_free(6)
        begin_writing(database)
        assert plans[0].limits.connections in (1, 2)
        assert connections_for_further_writer(database) == 1
        world.clean_ups.run()
        leave_free(2)
        with pytest.raises(Refusal, match=rf"max_connections of \S+ is {most}, with \d+ in use and 3 reserved"):
            begin_writing(database)
        leave_free(0)
        assert "max_connections is reached" in connection_findings(database)[0].text


@pytest.mark.parametrize("kind", ["role", "database"])
def test_an_unprivileged_role_sees_the_limits_of_its_role_and_database(members, tmp_path, kind):
    database = members.scenario(tmp_path, {"user": "app", "database": "app"}).installation.database
    members.execute(f"ALTER {kind} app CONNECTION LIMIT 2")
    try:
        assert f"CONNECTION LIMIT for the {kind} app" in connection_findings(database)[0].text
        members.execute(f"ALTER {kind} app CONNECTION LIMIT 0")
        assert f"the {kind}'s CONNECTION LIMIT is reached" in connection_findings(database)[0].text
    finally:
        members.execute(f"ALTER {kind} app CONNECTION LIMIT -1")
    with psycopg.connect(members.socket("postgres")):
        assert database.connection_limits()[0].used >= 1


@pytest.mark.servers
def test_redis_reports_maxclients(servers):
    servers.start_replicated("appendonly yes", ADDRESSES[:1])
    cache = servers.scenario_in(redis_lab.namespace(ADDRESSES[:1])).installation.cache
    assert not connection_findings(cache)
    servers.execute(ADDRESSES[0], "CONFIG", "SET", "maxclients", "2")
    assert FEW_CONNECTIONS in [finding.rule for finding in cache.findings(Deadline(10))]
    with pytest.raises(Refusal, match="maxclients"):
        begin_writing(cache)


@pytest.mark.stores
def test_mysql_reports_max_connections():
    with mysql_lab.servers(1) as lab:
        lab.start(0, "--max-connections=20")
        lab.account("holdfast", mysql_lab.TEST_TABLE_GRANT)
        store = lab.store()
        wait_until(lambda: [limit.free for limit in store.connection_limits()] == [20], "all connections are free")


@pytest.mark.stores
def test_mongodb_reports_its_limit(tmp_path):
    with mongodb_lab.lab(tmp_path) as lab:
        lab.start([0], "--maxConns", "30")
        (limit,) = lab.store([0]).connection_limits()
        assert 0 < limit.free <= limit.limit == 30


def test_other_errors_name_no_limit():
    assert not exhausted_setting("not connected: connection refused")
