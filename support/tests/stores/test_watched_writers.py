"""The writers of real stores under a watch, while their observer is drained or lost."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import nullcontext
from typing import Any
from unittest.mock import patch

import pytest

from holdfast.base.errors import Refusal
from holdfast.base.settings import settings_from
from holdfast.checks.endurance import handover
from holdfast.checks.endurance.measuring import keep_measuring
from holdfast.facts import folders
from holdfast.faults.base import Injection
from holdfast.observer import presence
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.relay import relay
from holdfast.scenario.traffic.traffic_guard import start_traffic
from holdfast.stores.common import ledger
from holdfast.stores.common.base_store import begin_writing, find_any_store
from holdfast.verdicts.checkers import run_checkers
from holdfast.watch import judging
from holdfast.watch.change import ChangeIncident, TeamChange
from support.tests.checks.watch.test_judging import verdict
from support.tests.fakes.kubelet_fake import real_agent
from support.tests.journeys.lab import Cluster
from support.tests.journeys.test_long_runs import TwoNodes
from support.tests.patience import HUNG_S
from support.tests.stores import postgres_lab, redis_lab
from support.tests.stores.lab import ADDRESSES, InProcessObserver, wait_until

pytestmark = pytest.mark.servers
_SAMPLE = 5


class LoopbackNodes(TwoNodes):
    """Points the probes of each new run at the local servers."""

    def proxy(self, *call: Any) -> tuple[int, bytes]:
        if call[4] == "runs":
            probes = [InProcessObserver()._localise_spec(probe) for probe in call[5]["probes"]]
            call = (*call[:5], call[5] | {"probes": probes, "slow_start": False})
        return super().proxy(*call)

    def stop_traffic_on(self, node: str) -> None:
        self.agents[node].proxy("", node, 0, "POST", "stop", {"of": "run"})


@pytest.fixture
def nodes(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> Iterator[LoopbackNodes]:
    monkeypatch.setattr(relay, "POLL_S", 0.05)
    monkeypatch.setattr(relay, "_TERMINATION_S", 0.0)
    monkeypatch.setattr(handover, "CHECK_S", 0.05)
    monkeypatch.setattr(handover, "SILENCE_S", HUNG_S)
    monkeypatch.setattr(ledger, "run_checkers", lambda read, checkers, **_: run_checkers(read, checkers, 1, 1))
    with real_agent(tmp_path_factory.mktemp("one")) as one, real_agent(tmp_path_factory.mktemp("two")) as two:
        cluster = LoopbackNodes(Cluster(one), Cluster(two))
        monkeypatch.setattr("holdfast.observer.in_cluster.is_being_removed", lambda _, node: node in cluster.cordoned)
        yield cluster
        for node in cluster.agents:
            cluster.stop_traffic_on(node)


def watch(world: Any, nodes: Any, count: Callable[[], int], *, is_sudden: bool) -> None:
    """Write to the world's store while the first observer goes away. `count` returns the number of stored writes."""

    def await_writes(more: int) -> None:
        wanted = count() + more
        wait_until(lambda: count() >= wanted, "further writes")

    world.suite.settings = settings_from({})
    observer: Any = world.installation.observer
    real = ClusterObserver(nodes, "run")
    for name in ("start", "standby_for", "existing_pods", "avoided", "is_being_removed"):
        setattr(observer, name, getattr(real, name))
    ((world.subject, entry),) = world.suite.profile.stores.items()
    start_traffic(world, begin_writing(find_any_store(world.installation, entry.noun)))
    traffic = world.traffic
    traffic.run.brake(armed=False)  # a busy host would trip it
    await_writes(2 * _SAMPLE)
    with keep_measuring(world):
        traffic.run.mark("now")
        if is_sudden:
            nodes.unreachable.add("one")
            await_writes(_SAMPLE)
            nodes.stop_traffic_on("one")
            nodes.nodes.remove("one")
        else:
            nodes.cordoned.add("one")
        wait_until(lambda: traffic.run.node == "two", "the move")
        await_writes(2 * _SAMPLE)
    traffic.stop_all()
    world.incident = ChangeIncident(world, traffic, None)
    world.incident.injection = Injection(TeamChange("a release"), "", "", "", "now", "now", "now")


@pytest.mark.parametrize(("is_sudden", "expected"), [(False, "kept"), (True, "inconclusive")])
def test_redis(servers, nodes, is_sudden, expected):
    servers.start_replicated(addresses=ADDRESSES[:1])
    cluster = redis_lab.namespace(ADDRESSES[:1])
    cluster.add_endpoints("redis", "redis-0", port=servers.port)
    world = servers.scenario_in(cluster, service="redis")
    watch(world, nodes, lambda: servers.execute(ADDRESSES[0], "DBSIZE"), is_sudden=is_sudden)

    assert verdict(judging.assert_no_lost_writes, world) == expected
    servers.execute(ADDRESSES[0], "DEL", min(servers.execute(ADDRESSES[0], "KEYS", "*")))
    assert verdict(judging.assert_no_lost_writes, world) == "broken"
    assert [result.error for result in world.clean_ups.run() if result.error] == []
    assert servers.execute(ADDRESSES[0], "DBSIZE") == 0


@pytest.mark.parametrize(("is_sudden", "expected"), [(False, "kept"), (True, "inconclusive")])
def test_postgres(members, nodes, tmp_path, is_sudden, expected):
    world = members.scenario_in(postgres_lab.namespace(), tmp_path)
    watch(world, nodes, lambda: members.execute("SELECT count(*) FROM holdfast.ledger"), is_sudden=is_sudden)

    assert verdict(judging.assert_no_lost_writes, world) == expected
    members.execute("DELETE FROM holdfast.ledger WHERE seq = 0")
    assert verdict(judging.assert_no_lost_writes, world) == "broken"
    assert [result.error for result in world.clean_ups.run() if result.error] == []
    assert not members.execute("SELECT 1 FROM pg_namespace WHERE nspname = 'holdfast'")


def become_a_watch(run_dir, monkeypatch):
    monkeypatch.setenv(folders.RUN_DIR_VARIABLE, str(run_dir))
    folders.watch_marker_file(run_dir).touch()


def test_a_watch_leaves_the_table_of_another_run_that_is_writing(members, tmp_path, monkeypatch):
    become_a_watch(tmp_path, monkeypatch)
    database = find_any_store(members.scenario_in(postgres_lab.namespace(), tmp_path).installation, "database")
    database.ledger_table.create("other1-abcdef")
    try:
        members.execute("INSERT INTO holdfast.ledger VALUES ('', '', 0, '', '', '', '', now() + interval '1 hour')")
        with pytest.raises(Refusal, match="other1"):
            begin_writing(database)
        assert members.execute("SELECT 1 FROM holdfast.ledger")
    finally:
        database.ledger_table.remove_all()


@pytest.mark.parametrize(
    ("own_kind", "other_kind", "heartbeat_age_s", "is_refused"),
    [
        ("drill", "watch", 0, True),
        ("watch", "drill", 0, True),
        ("watch", "watch", 0, True),
        ("drill", "watch", 60, False),
        ("watch", "drill", 60, False),
        ("drill", "drill", 0, True),
        ("drill", "drill", 60, False),
    ],
)
def test_no_run_shares_the_table_with_a_live_one(
    members, tmp_path, monkeypatch, own_kind, other_kind, heartbeat_age_s, is_refused
):
    if own_kind == "watch":
        become_a_watch(tmp_path, monkeypatch)
    database = find_any_store(members.scenario_in(postgres_lab.namespace(), tmp_path).installation, "database")
    heartbeat = presence.HeartbeatEntry("other1", [], [], False, heartbeat_age_s, is_watch=other_kind == "watch")
    database.ledger_table.create("other1-abcdef")
    try:
        with (
            patch.object(presence, "entries", return_value=[heartbeat]),
            pytest.raises(Refusal, match="other1") if is_refused else nullcontext(),
        ):
            begin_writing(database)
        assert (database.ledger_table.owning_run() == "other1") is is_refused
    finally:
        database.ledger_table.remove_all()


def test_two_scenarios_of_one_watch_share_no_table(members, tmp_path, monkeypatch):
    become_a_watch(tmp_path, monkeypatch)
    database = find_any_store(members.scenario_in(postgres_lab.namespace(), tmp_path).installation, "database")
    database.ledger_table.create(f"{database.system.run}-abcdef")
    try:
        with pytest.raises(Refusal, match="Two entries"):
            begin_writing(database)
    finally:
        database.ledger_table.remove_all()


def test_a_table_that_another_run_has_replaced_is_no_data_loss(members, nodes, tmp_path, monkeypatch):
    become_a_watch(tmp_path, monkeypatch)
    world = members.scenario_in(postgres_lab.namespace(), tmp_path)
    watch(world, nodes, lambda: members.execute("SELECT count(*) FROM holdfast.ledger"), is_sudden=False)
    table = find_any_store(world.installation, "database").ledger_table
    table.create("other1-abcdef")
    monkeypatch.setattr(ledger, "_REJOIN_LIMIT_S", 2.0)  # the read is retried for this long
    try:
        assert verdict(judging.assert_no_lost_writes, world) == "inconclusive"
    finally:
        table.remove_all()
