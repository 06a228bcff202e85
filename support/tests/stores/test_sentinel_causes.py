"""A cause is reported only if real Sentinels show evidence for it."""

from __future__ import annotations

from typing import Any

import pytest

from holdfast.base.errors import AccessDenied
from support.tests.explained import raises_explained
from support.tests.stores.lab import ADDRESSES, address, until, wrong_with
from support.tests.stores.redis_lab import SIGN_IN, Servers, namespace

pytestmark = pytest.mark.servers

THREE = [*ADDRESSES, address(5)]


def cache_of(servers: Servers, sentinels: list[str], **keys: str) -> Any:
    cluster = namespace(ADDRESSES[:1])
    cluster.run("sentinel", sentinels)
    cluster.logs = lambda *_, **__: (servers.folder / f"{sentinels[0]}-{servers.sentinel}" / "log").read_text()
    watching = {"statefulset": "sentinel", "replicas": len(sentinels), "port": servers.sentinel, **keys}
    return servers.cache(cluster, sentinel=watching)


def with_replica(servers: Servers, settings: str = "") -> Any:
    servers.replicate(addresses=ADDRESSES[:1])
    servers.start(ADDRESSES[1], servers.port, f"{SIGN_IN}replicaof {ADDRESSES[0]} {servers.port}\n{settings}")
    until(lambda: "state=online" in str(servers.do(ADDRESSES[0], "INFO", "replication")), "the replica is online")
    servers.watch(at=ADDRESSES[:1])
    cache = cache_of(servers, ADDRESSES[:1])
    until(lambda: cache.watchers()[0].process, "the Sentinel has met its master")
    return cache


def blindness(cache: Any) -> list[str]:
    return [problem for problem in wrong_with(cache) if "0 replicas" in problem]


def test_a_reset_before_a_crash_is_not_blamed_on_host_names(servers: Servers) -> None:
    cache = with_replica(servers)
    assert blindness(cache) == []
    servers.kill(0)
    cache.ask_sentinel(cache.sentinels.pods()[0], ["SENTINEL", "RESET", "*"])
    cache.access.proven = True
    assert blindness(cache) == [
        "Sentinels know 0 replicas: "
        "the log of sentinel-0 shows +reset-master (SENTINEL RESET), and no replica found since"
    ]
    assert not cache.never_settles()


def test_host_names_are_blamed_where_a_replica_announces_one(servers: Servers) -> None:
    cache = with_replica(servers, "replica-announce-ip localhost")
    told = ["Sentinels know 0 replicas: announced host names are not resolved (localhost; resolve-hostnames no)"]
    assert (blindness(cache), cache.never_settles()) == (told, True)
    servers.kill(0)
    cache.access.proven = True
    assert blindness(cache) == told, "also when the master is gone"


@pytest.mark.parametrize(
    ("names", "keys", "odd"),
    [
        (["oldmaster", "mymaster", "mymaster"], {}, "sentinel-0 monitors oldmaster instead of mymaster"),
        (["mymaster", "cache", "cache"], {}, "sentinel-0 monitors mymaster instead of cache"),
        (["cache", "cache", "old"], {"master": "cache"}, "sentinel-2 monitors old instead of cache"),
    ],
)
def test_only_the_sentinel_that_monitors_another_master_name_is_blamed(
    servers: Servers, names: list[str], keys: dict[str, str], odd: str
) -> None:
    servers.replicate(addresses=ADDRESSES[:1])
    for name, ip in zip(names, THREE, strict=True):
        servers.watch(name=name, at=[ip])
    cache = cache_of(servers, THREE, **keys)
    assert cache.try_out() == [odd]
    assert cache.down_after() == 30
    with raises_explained(AccessDenied, observation="no master.*name"):
        cache_of(servers, THREE, master="nobodys").try_out()
