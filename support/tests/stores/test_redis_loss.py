"""A write that a real Redis has answered with OK is confirmed. Only a step that says so may tolerate its loss."""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.checks.outcomes import assert_no_data_lost
from holdfast.scenario.incident import Incident
from holdfast.stores.common import ledger
from holdfast.stores.redis import tolerated_loss
from holdfast.stores.redis.keys import key_of
from holdfast.stores.redis.tolerated_loss import check_data_on_disk, check_replicated_data
from holdfast.verdicts.checkers import run_checkers
from support.tests.stores import redis_lab
from support.tests.stores.lab import ADDRESSES, wait_until, write

pytestmark = pytest.mark.servers
MASTER, REPLICA = ADDRESSES


class Scenario:
    """Writes to a master with one replica, and reads back from the master."""

    def __init__(self, servers: redis_lab.LocalRedis, monkeypatch: pytest.MonkeyPatch) -> None:
        self.servers, self.monkeypatch = servers, monkeypatch
        servers.start_replicated()
        cluster = redis_lab.namespace()
        cluster.add_endpoints("master", "redis-0")
        self.world = servers.scenario_in(cluster, service="master", failover_by="an operator")
        self.cache = self.world.installation.cache
        self.traffic = self.world.traffic = self.cache.write()
        self.world.incident = Incident(self.world, self.traffic, None)
        self.caveats: list[str] = []
        monkeypatch.setattr(ledger, "attach_caveat", self.caveats.append)
        monkeypatch.setattr(ledger, "run_checkers", lambda read, checkers, **_: run_checkers(read, checkers, 1, 1))
        monkeypatch.setattr(ledger, "read_everywhere", lambda incident, _: ledger._read_primary(incident, self.cache))
        monkeypatch.setattr(type(self.cache), "data_member_count", 1)
        monkeypatch.setattr(Incident, "stop_all", lambda _: None)
        monkeypatch.setattr(Incident, "is_ongoing", False)

    def write(self, outcome: str) -> Any:
        wait_until(lambda: write(self.traffic)[0] == outcome, f"a write is {outcome}")
        return self.traffic.attempts(self.traffic.leading)[-1]

    def mark_fault(self) -> None:
        now = time.monotonic()
        for moment in ("fault_started_at", "injected_at", "impact_ended_at"):
            self.monkeypatch.setattr(Incident, moment, now)

    def lose(self, attempt: Any) -> None:
        assert self.servers.execute(MASTER, "DEL", key_of("hf:", self.traffic.ledger, attempt)) == 1


@pytest.fixture
def scenario(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Scenario]:
    with redis_lab.lab(tmp_path) as servers:
        yield Scenario(servers, monkeypatch)


def test_a_lost_write_that_no_replica_had_fails_unless_the_step_allows_it(scenario: Scenario) -> None:
    scenario.write("ok")
    scenario.mark_fault()
    replicated = scenario.write("ok")
    scenario.servers.kill(1)
    unreplicated = scenario.write("uncopied")
    assert_no_data_lost(scenario.world)

    scenario.lose(unreplicated)
    with pytest.raises(Broken, match=r"1 of \d+ missing"):
        assert_no_data_lost(scenario.world)
    assert not check_replicated_data(scenario.world).differences
    assert scenario.caveats == ["Confirmed writes that were lost, as the scenario allows: 1."]

    scenario.lose(replicated)
    assert "copied to a replica is missing or has changed: 1 of" in check_replicated_data(scenario.world).headline


def test_unreplicated_writes_are_no_evidence_for_a_pass(scenario: Scenario) -> None:
    scenario.write("ok")
    scenario.servers.kill(1)
    scenario.mark_fault()
    scenario.write("uncopied")
    with pytest.raises(Unknown, match="too few confirmed writes"):
        check_replicated_data(scenario.world)


def test_only_the_last_writes_before_the_fault_may_have_missed_the_disk(scenario: Scenario) -> None:
    old = scenario.write("ok")
    last = scenario.write("ok")
    scenario.mark_fault()
    scenario.write("ok")
    window_s = scenario.world.incident.fault_started_at - (old.end + last.end) / 2
    scenario.monkeypatch.setattr(tolerated_loss, "_FSYNC_DELAY_S", window_s)

    scenario.lose(last)
    assert not check_data_on_disk(scenario.world).differences
    with pytest.raises(Broken):
        assert_no_data_lost(scenario.world)

    scenario.servers.execute(MASTER, "CONFIG", "SET", "appendfsync", "always")
    assert check_data_on_disk(scenario.world).differences
    scenario.servers.execute(MASTER, "CONFIG", "SET", "appendfsync", "everysec")
    scenario.lose(old)
    assert check_data_on_disk(scenario.world).differences


def test_the_writes_of_a_client_that_stays_connected_are_read_back(scenario: Scenario) -> None:
    scenario.write("ok")
    scenario.mark_fault()
    scenario.write("ok")
    probe = scenario.cache.write_beside(scenario.traffic, scenario.cache.leading_pod())
    connected = scenario.traffic.running_probes.extra_runs[-1]
    for run in (scenario.traffic.run, connected):
        run.to_suite_time, run.clock = float, SimpleNamespace(uncertainty=0.0)
    connected.journal.attempts = connected.attempts
    scenario.lose(connected.attempt(probe))
    with pytest.raises(Broken, match=r"1 of \d+ missing"):
        assert_no_data_lost(scenario.world)
    assert not check_replicated_data(scenario.world).differences
