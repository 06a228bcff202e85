"""A cause is reported only if real Sentinels show evidence for it."""

from __future__ import annotations

from typing import Any

import pytest

from holdfast.base.errors import AccessDenied
from support.tests.explained import raises_explained
from support.tests.stores.lab import ADDRESSES, address, leadership_problems, wait_until
from support.tests.stores.redis_lab import AUTH_CONFIG, LocalRedis, namespace

pytestmark = pytest.mark.servers

THREE = [*ADDRESSES, address(5)]


def cache_of(servers: LocalRedis, sentinels: list[str], **keys: str) -> Any:
    cluster = namespace(ADDRESSES[:1])
    cluster.add_statefulset("sentinel", sentinels)
    cluster.logs = lambda *_, **__: (servers.folder / f"{sentinels[0]}-{servers.sentinel_port}" / "log").read_text()
    watching = {"statefulset": "sentinel", "replicas": len(sentinels), "port": servers.sentinel_port, **keys}
    return servers.cache(cluster, sentinel=watching)


def with_replica(servers: LocalRedis, settings: str = "") -> Any:
    servers.start_replicated(addresses=ADDRESSES[:1])
    servers.start(ADDRESSES[1], servers.port, f"{AUTH_CONFIG}replicaof {ADDRESSES[0]} {servers.port}\n{settings}")
    wait_until(
        lambda: "state=online" in str(servers.execute(ADDRESSES[0], "INFO", "replication")), "the replica is online"
    )
    servers.start_sentinels(at=ADDRESSES[:1])
    cache = cache_of(servers, ADDRESSES[:1])
    wait_until(lambda: cache.query_sentinels()[0].master_run_id, "the Sentinel has met its master")
    return cache


def blindness(cache: Any) -> list[str]:
    return [problem for problem in leadership_problems(cache) if "0 replicas" in problem]


def test_a_reset_before_a_crash_is_not_blamed_on_host_names(servers: LocalRedis) -> None:
    cache = with_replica(servers)
    assert blindness(cache) == []
    servers.kill(0)
    cache.send_to_sentinel(cache.sentinels.pods()[0], ["SENTINEL", "RESET", "*"])
    cache.access.proven = True
    assert blindness(cache) == [
        "Sentinels know 0 replicas: "
        "the log of sentinel-0 shows +reset-master (SENTINEL RESET), and no replica found since"
    ]
    assert not cache.never_settles()


def test_host_names_are_blamed_where_a_replica_announces_one(servers: LocalRedis) -> None:
    cache = with_replica(servers, "replica-announce-ip localhost")
    expected = ["Sentinels know 0 replicas: announced host names are not resolved (localhost; resolve-hostnames no)"]
    assert (blindness(cache), cache.never_settles()) == (expected, True)
    servers.kill(0)
    cache.access.proven = True
    assert blindness(cache) == expected, "also when the master is gone"


@pytest.mark.parametrize(
    ("names", "keys", "odd"),
    [
        (["oldmaster", "mymaster", "mymaster"], {}, "sentinel-0 monitors oldmaster instead of mymaster"),
        (["mymaster", "cache", "cache"], {}, "sentinel-0 monitors mymaster instead of cache"),
        (["cache", "cache", "old"], {"master": "cache"}, "sentinel-2 monitors old instead of cache"),
    ],
)
def test_only_the_sentinel_that_monitors_another_master_name_is_blamed(
    servers: LocalRedis, names: list[str], keys: dict[str, str], odd: str
) -> None:
    servers.start_replicated(addresses=ADDRESSES[:1])
    for name, ip in zip(names, THREE, strict=True):
        servers.start_sentinels(name=name, at=[ip])
    cache = cache_of(servers, THREE, **keys)
    assert cache.try_out() == [odd]
    assert cache.down_after() == 30
    with raises_explained(AccessDenied, observation="no master.*name"):
        cache_of(servers, THREE, master="nobodys").try_out()
