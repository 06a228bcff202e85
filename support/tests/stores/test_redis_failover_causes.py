"""A slow failover is explained by what real Sentinels remember, and by what a real master refuses."""

from __future__ import annotations

from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from holdfast.base.waiting import Deadline
from holdfast.checks.advice import logs_to_read
from holdfast.stores.redis import keys
from holdfast.stores.redis.failover import MasterFailover
from support.tests.stores.lab import ADDRESSES, address, wait_until, write
from support.tests.stores.redis_lab import namespace

pytestmark = pytest.mark.servers

ALONE = ADDRESSES[:1]
DEAD_PEER = f"sentinel known-sentinel mymaster {address(5)} {{port}} {'a' * 40}\n"
DEAD_REPLICA = f"sentinel known-replica mymaster {address(6)} {{port}}\n"
DEAD_MEMBERS = "redis-sentinel-dead-members"


def with_sidecar(servers, settings="", **container):
    """Start a master with a Sentinel in its pod, and return a scenario over them."""
    servers.start_replicated(addresses=ALONE)
    servers.start_sentinels(f"sentinel down-after-milliseconds mymaster 1000\n{settings}", at=ALONE)
    sentinel = {"statefulset": "redis", "replicas": 1, "port": servers.sentinel_port, **container}
    world = servers.scenario_in(namespace(ALONE), sentinel=sentinel)
    wait_until(
        lambda: world.installation.cache.query_sentinels()[0].usable_sentinels < 2, "a dead peer is marked as down"
    )
    return world


def ongoing_outage(traffic):
    return SimpleNamespace(probe=traffic.leading, bounds=SimpleNamespace(recovered=False))


def failover_of(world, traffic=None):
    view = world.installation.cache.view()
    failover = MasterFailover(world, traffic, view.master.pod, view)
    failover.recovery_budget = failover.budget("takeover")
    return failover


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        (DEAD_PEER, "majority for a failover (redis-0 counts 2 instead of 1)"),
        (DEAD_REPLICA, "a failover may wait (redis-0 counts 1 instead of 0)"),
    ],
    ids=["peer", "replica"],
)
def test_a_dead_member_is_blamed_until_the_sentinel_is_reset(servers, settings, expected):
    world = with_sidecar(servers, settings)
    (cause,) = failover_of(world).downtime_causes(30)
    assert expected in cause.text
    assert [finding.rule.code for finding in world.blamed_findings] == [DEAD_MEMBERS]
    cache = world.installation.cache
    assert cause.text in [finding.text for finding in cache.findings(Deadline(10))]
    cache.send_to_sentinel(cache.sentinels.pods()[0], ["SENTINEL", "RESET", "mymaster"])
    assert failover_of(world).downtime_causes(30) == []


def test_a_dead_replica_that_delays_no_other_is_not_blamed(servers):
    world = with_sidecar(servers, DEAD_REPLICA + "sentinel parallel-syncs mymaster 99")
    assert failover_of(world).downtime_causes(30) == []


def test_noreplicas_errors_are_reported_as_a_cause(servers, monkeypatch):
    world = with_sidecar(servers)
    traffic = world.installation.cache.write()
    monkeypatch.setattr(MasterFailover, "fault_started_at", 0.0)
    failover, measurement = failover_of(world, traffic), ongoing_outage(traffic)
    write(traffic)
    assert "NOREPLICAS" not in str(failover.explain(measurement, 30))
    servers.execute(ALONE[0], "CONFIG", "SET", "min-replicas-to-write", "1")
    write(traffic)
    assert "refuse 1 of the writes (NOREPLICAS)" in str(failover.explain(measurement, 30))
    assert [finding.rule.code for finding in world.blamed_findings] == ["redis-waits-for-replica"]


@pytest.mark.parametrize(("container", "count"), [({}, 1), ({"container": "sentinel"}, 2)], ids=["same", "sidecar"])
def test_the_logs_of_shared_pods_are_not_named_twice(servers, container, count):
    texts = [item.text for item in logs_to_read(with_sidecar(servers, **container), datetime.now(UTC))]
    assert len(texts) == len(set(texts)) == count


def test_a_second_master_is_blamed_instead_of_the_missing_replica(servers, monkeypatch):
    pair = ADDRESSES[:2]
    servers.start_replicated(addresses=pair)
    # The Sentinels cannot repair the split, because they send a command that does not exist.
    servers.start_sentinels("sentinel rename-command mymaster SLAVEOF DISABLED\n", at=pair)
    world = servers.scenario_in(
        namespace(pair), sentinel={"statefulset": "redis", "replicas": 2, "port": servers.sentinel_port}
    )
    traffic = world.installation.cache.write()
    monkeypatch.setattr(MasterFailover, "fault_started_at", 0.0)
    failover = failover_of(world, traffic)
    servers.execute(pair[1], "REPLICAOF", "NO", "ONE")
    servers.execute(pair[0], "CONFIG", "SET", "min-replicas-to-write", "2")
    write(traffic)
    assert "2 masters, and most Sentinels report redis-0" in str(failover.explain(ongoing_outage(traffic), 300))
    assert [finding.rule.code for finding in world.blamed_findings] == ["redis-several-masters"]


def test_keys_that_cannot_be_removed_are_reported_with_their_run_prefix(servers, monkeypatch):
    caveats = []
    monkeypatch.setattr(keys, "attach_caveat", caveats.append)
    world = with_sidecar(servers)
    write(world.installation.cache.write())
    servers.execute(ALONE[0], "CONFIG", "SET", "min-replicas-to-write", "1")
    world.clean_ups.run()
    assert f"begin with hf:{world.installation.run}- could not be deleted, and stay" in caveats[0]
