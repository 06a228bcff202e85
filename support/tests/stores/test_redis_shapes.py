"""A real Redis without Sentinels: standalone, replicated, managed by an operator, or behind a proxy."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from holdfast.base.errors import AccessDenied, Broken, Unknown
from holdfast.base.waiting import Deadline
from holdfast.checks.full_recovery import assert_fully_recovered
from holdfast.stores.redis.memory import evicts_no_keys, read_memory
from support.tests.explained import raises_explained
from support.tests.stores.lab import (
    ADDRESSES,
    PROXY,
    STORES_NAMESPACE,
    free_port,
    haproxy,
    ipv6_port,
    leadership_problems,
    wait_until,
    write,
)
from support.tests.stores.redis_lab import LocalRedis, lab, namespace, read_back
from support.tests.verdicts.ledgers import verdict_of

pytestmark = pytest.mark.servers

FIRST, SECOND = ADDRESSES
OPERATED = {"failover_by": "an operator", "service": "master"}


def replicated(servers: LocalRedis, settings: str = "appendonly yes") -> LocalRedis:
    servers.start_replicated(settings)
    wait_until(lambda: not leadership_problems(servers.cache(namespace())), "the replica is online")
    return servers


@pytest.fixture(scope="module")
def pair(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalRedis]:
    """A master and its replica, whose roles no test changes."""
    with lab(tmp_path_factory.mktemp("pair")) as local_redis:
        yield replicated(local_redis)


@pytest.mark.parametrize("ip", [FIRST, "::1"], ids=["IPv4", "IPv6"])
def test_a_standalone_server_confirms_writes_without_a_replica(servers: LocalRedis, ip: str) -> None:
    servers.port = ipv6_port() if ":" in ip else servers.port
    servers.start_replicated(addresses=[ip])
    cache = servers.cache(namespace([ip]))
    assert (leadership_problems(cache), cache.try_out(), cache.risks(Deadline(1))) == ([], [], [])
    assert servers.execute(ip, "DBSIZE") == 0, "a check of the profile writes nothing"
    traffic = cache.write()
    assert [write(traffic)[0] for _ in range(3)] == ["ok"] * 3
    assert verdict_of(read_back(cache, traffic, "redis-0"), 3, 0).kept
    servers.execute(ip, "FLUSHALL")
    assert cache.why_lost([read_back(cache, traffic, "redis-0")]) == [
        "all earlier writes are gone from the cache on redis-0"
    ]
    servers.kill(0)
    assert leadership_problems(cache)[0].startswith("redis-0 does not respond")
    assert write(traffic)[0] == "fail"
    with raises_explained(Unknown, headline="has no master"):
        cache.write()


def test_a_broken_replication_link_and_a_second_master_are_reported(servers: LocalRedis) -> None:
    cache = replicated(servers).cache(namespace())
    assert (cache.leading_pod().name, [pod.name for pod in cache.followers()]) == ("redis-0", ["redis-1"])
    servers.execute(SECOND, "CONFIG", "SET", "appendonly", "no")
    assert cache.risks(Deadline(1)) == [], "nothing promotes the replica, so its disk does not count"
    servers.execute(SECOND, "REPLICAOF", FIRST, str(free_port()))
    lost = ["redis-0 has 0 online replicas instead of 1", "redis-1 has no link to its master"]
    wait_until(lambda: leadership_problems(cache) == lost, "the master misses its replica")
    assert write(cache.write()) == ("ok", "redis-0")
    servers.execute(SECOND, "REPLICAOF", "NO", "ONE")
    assert cache.try_out() == ["2 servers claim to be the master: redis-0, redis-1"]


@pytest.mark.parametrize(
    ("behind", "expected"),
    [
        (["redis-0"], ""),
        (["redis-1"], "redis-0 claims to be the master, but writes go to redis-1"),
        (
            ["redis-0", "redis-1"],
            "the Service master also routes to redis-1; "
            "set `writes_to` in the profile to a Service that selects only the master",
        ),
    ],
)
def test_the_service_of_an_operator_must_select_only_the_master(
    pair: LocalRedis, behind: list[str], expected: str
) -> None:
    cluster = namespace()
    cluster.add_endpoints("master", *behind)
    cache = pair.cache(cluster, **OPERATED)
    assert leadership_problems(cache)[:1] == cache.try_out()[:1] == ([expected] if expected else [])


def test_a_write_to_a_replica_is_a_definite_failure(pair: LocalRedis) -> None:
    cluster = namespace()
    cluster.add_endpoints("master", "redis-1")
    outcome, error = write(pair.cache(cluster, **OPERATED).write())
    assert (outcome, error.split()[0]) == ("fail", "READONLY")


def test_after_an_operator_failover_writes_are_accepted_but_not_replicated(servers: LocalRedis) -> None:
    cluster = namespace()
    cluster.add_endpoints("master", "redis-0")
    cache = replicated(servers).cache(cluster, **OPERATED)
    traffic = cache.write()
    wait_until(lambda: write(traffic) == ("ok", "redis-0"), "a write is copied")
    servers.kill(0)
    servers.execute(SECOND, "REPLICAOF", "NO", "ONE")
    assert "redis-1 claims to be the master, but writes go to redis-0" in leadership_problems(cache)
    cluster.delete("pods", "redis-0", STORES_NAMESPACE)
    cluster.add_endpoints("master", "redis-1")
    assert leadership_problems(cache) == ["redis-1 has 0 online replicas instead of 1"]
    assert write(cache.write()) == ("uncopied", "redis-1")
    kept = read_back(cache, traffic, "redis-1")
    assert (kept.clean, kept.confirmed) == (True, sum(attempt.ok for attempt in traffic.run.attempts()))


@pytest.mark.parametrize(
    ("target", "expected", "outcome"),
    [(FIRST, "", "ok"), (SECOND, "but writes go to redis-1", "fail"), ("", "no server responds through way", "fail")],
    ids=["master", "replica", "nobody"],
)
def test_the_server_behind_a_proxy_is_identified(
    pair: LocalRedis, tmp_path: Path, target: str, expected: str, outcome: str
) -> None:
    cluster, port = namespace(), free_port()
    cluster.proxy("way", port)
    with haproxy(tmp_path, PROXY, port, f"server one {target}:{pair.port}" if target else ""):
        cache = pair.cache(cluster, writes_to=f"way:{port}")
        for found in (leadership_problems(cache), cache.try_out()):
            assert expected in found[0] if expected else found == []
        result = write(traffic := cache.write())
    assert (result[0], traffic.specification.proxied_probes) == (outcome, [traffic.leading])
    assert expected or result[1] == "redis-0", "named by the server itself"


def test_a_proxy_behind_a_network_policy_is_inconclusive(pair: LocalRedis) -> None:
    cluster, port = namespace(), free_port()
    cluster.proxy("way", port)
    cluster.deny_all()
    cache = pair.cache(cluster, writes_to=f"way:{port}")
    cache.system.observer.dropped = {port}
    with raises_explained(AccessDenied, observation="proxy.*Service way", remedy=f"default-deny.*port {port}"):
        cache.try_out()


def test_the_config_command_is_not_required(servers: LocalRedis) -> None:
    cache = replicated(servers, 'appendonly yes\nrename-command CONFIG ""').cache(namespace())
    assert (cache.try_out(), cache.risks(Deadline(1))) == ([], [])
    assert cache.setting(cache.leading_pod(), "appendfsync") is None
    assert evicts_no_keys().complaints(read_memory(cache)) == []
    assert write(cache.write()) == ("ok", "redis-0")
    assert cache.ephemeral_data_risks() == []
    cache.system.cluster.objects["pods", STORES_NAMESPACE, "redis-1"]["spec"]["volumes"] = [
        {"name": "data", "emptyDir": {}}
    ]
    assert cache.ephemeral_data_risks() == ["cache data is not on a persistent volume: redis-1"]
    with_volume = servers.cache(namespace(), volume={"claim": "data", "size": "1Gi", "path": "/data"})
    assert with_volume.data_folders(with_volume.leading_pod()) == ["/data"]


def test_a_connected_replica_that_is_not_ready_makes_the_store_unhealthy(pair: LocalRedis) -> None:
    cluster = namespace()
    world = pair.scenario_in(cluster, writes_to="master")
    cluster.add_endpoints("master", "redis-0", port=pair.port)
    world.installation.subject = "sessions"
    assert_fully_recovered(world, "sessions", 5)
    cluster.objects["pods", STORES_NAMESPACE, "redis-1"]["status"]["conditions"] = [
        {"type": "Ready", "status": "False"}
    ]
    cluster.objects["statefulsets", STORES_NAMESPACE, "redis"]["status"]["readyReplicas"] = 1
    with raises_explained(Broken, observation="1 of 2"):
        assert_fully_recovered(world, "sessions", 0.5)
