"""A real Redis Cluster with two shards, the second of which holds the test keys."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from holdfast.base.errors import AccessDenied
from holdfast.base.waiting import Deadline
from holdfast.stores.redis import shards
from holdfast.stores.redis.memory import evicts_no_keys, read_memory
from support.tests.explained import raises_explained
from support.tests.stores.lab import STORES_NAMESPACE, address, free_port, leadership_problems, wait_until, write
from support.tests.stores.redis_lab import AUTH_CONFIG, LocalRedis, lab, namespace, read_back
from support.tests.verdicts.ledgers import verdict_of

pytestmark = pytest.mark.servers

NODES = [address(number) for number in range(4)]  # two masters, then a replica of each


def cache_of(servers: LocalRedis) -> Any:
    return servers.cache(namespace(NODES), cluster={"shards": 2})


def clustered(servers: LocalRedis) -> LocalRedis:
    bus = free_port()
    for ip in NODES:
        mode = f"cluster-enabled yes\ncluster-port {bus}\ncluster-announce-ip {ip}\ncluster-node-timeout 20000"
        servers.start(ip, servers.port, f"{AUTH_CONFIG}appendonly yes\nappendfsync no\n{mode}")
    for number, (first, last) in enumerate([(0, shards.SLOT - 1), (shards.SLOT, 16383)]):
        servers.execute(NODES[number], "CLUSTER", "ADDSLOTSRANGE", str(first), str(last))
    for number, ip in enumerate(NODES):
        servers.execute(ip, "CLUSTER", "SET-CONFIG-EPOCH", str(number + 1))
    for ip in NODES:
        for other in set(NODES) - {ip}:
            servers.execute(ip, "CLUSTER", "MEET", other, str(servers.port), str(bus))
    for master, replica in zip(NODES[:2], NODES[2:], strict=True):
        command = (replica, "CLUSTER", "REPLICATE", servers.execute(master, "CLUSTER", "MYID"))
        wait_until(lambda command=command: servers.execute(*command), "the replica knows its master")
    wait_until(lambda: not leadership_problems(cache_of(servers)), "the cluster is whole")
    return servers


@pytest.fixture(scope="module")
def whole(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalRedis]:
    with lab(tmp_path_factory.mktemp("cluster")) as local_redis:
        yield clustered(local_redis)


def test_the_view_covers_the_shard_with_the_test_keys(whole: LocalRedis) -> None:
    cache = cache_of(whole)
    assert whole.execute(NODES[0], "CLUSTER", "KEYSLOT", cache.key("any")) == shards.SLOT
    assert (cache.leading_pod().name, [pod.name for pod in cache.followers()]) == ("redis-1", ["redis-3"])
    assert (cache.data_member_count, cache.try_out(), cache.risks(Deadline(1))) == (2, [], [])
    assert evicts_no_keys().complaints(read_memory(cache)) == []
    assert "cluster-node-timeout 20" in str(cache.takeover())


def test_the_master_of_another_shard_is_a_primary_to_the_guards(whole: LocalRedis) -> None:
    cache = cache_of(whole)
    assert [pod.name for pod in cache.pods() if cache.has_primary_among([pod])] == ["redis-0", "redis-1"]


def test_the_writer_finds_the_master_of_its_slot_and_both_servers_are_read_back(whole: LocalRedis) -> None:
    cache = cache_of(whole)
    traffic = cache.write()
    assert {write(traffic)[1] for _ in NODES} == {"redis-1"}, "whichever server is asked first"
    wait_until(lambda: write(traffic)[0] == "ok", "a write is copied")
    for name in ("redis-1", "redis-3"):
        assert verdict_of(read_back(cache, traffic, name), 1, 0).kept


def test_a_profile_that_is_wrong_about_cluster_mode_is_rejected(whole: LocalRedis, servers: LocalRedis) -> None:
    with raises_explained(AccessDenied, observation="is in Cluster mode", remedy="`cluster: true`"):
        whole.cache(namespace(NODES)).try_out()
    servers.start_replicated()
    with raises_explained(AccessDenied, observation="not in Cluster mode", remedy="Remove `cluster`"):
        servers.cache(namespace(), cluster=True).try_out()


def test_a_failover_and_the_loss_of_replicas_and_of_slots(servers: LocalRedis) -> None:
    cache = cache_of(clustered(servers))
    traffic = cache.write()
    wait_until(lambda: write(traffic) == ("ok", "redis-1"), "a write is copied")
    servers.execute(NODES[3], "CLUSTER", "FAILOVER", "TAKEOVER")
    wait_until(
        lambda: not leadership_problems(cache) and cache.leading_pod().name == "redis-3", "the replica has taken over"
    )
    wait_until(lambda: write(traffic) == ("ok", "redis-3"), "the writer follows")
    assert verdict_of(read_back(cache, traffic, "redis-3"), 2, 0).kept

    servers.kill(2)
    wait_until(
        lambda: "the shard of redis-0 has no online replica" in leadership_problems(cache),
        "another shard's loss is seen",
    )
    assert leadership_problems(cache)[0].startswith("redis-2 does not respond")

    servers.kill(1)
    assert [pod.name for pod in cache.holders()] == ["redis-1", "redis-3"], "a silent server is still of its shard"
    cache.system.cluster.delete("pods", "redis-1", STORES_NAMESPACE)
    wait_until(
        lambda: "the shard of redis-3 has no online replica" in leadership_problems(cache), "its own loss is seen"
    )
    assert (cache.data_member_count, write(traffic)) == (2, ("uncopied", "redis-3"))

    servers.execute(NODES[0], "CLUSTER", "DELSLOTS", "0")
    wait_until(lambda: "redis-0 has cluster_state:fail" in cache.try_out(), "a slot is missed")
    assert "the servers disagree about which of them owns which hash slots" in cache.try_out()
