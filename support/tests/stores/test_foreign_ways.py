"""Nothing is written through an endpoint that routes to a server outside the store. These tests use real servers."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from support.tests.explained import raises_explained
from support.tests.marks import marks_tests
from support.tests.stores import postgres_lab
from support.tests.stores.lab import ADDRESSES, PROXY, FakeStoreCluster, free_port, haproxy
from support.tests.stores.redis_lab import AUTH_CONFIG, LocalRedis, lab, namespace


@pytest.fixture(scope="module")
@marks_tests("servers")
def apart(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalRedis]:
    """Two masters with one password: the first is the profile's."""
    with lab(tmp_path_factory.mktemp("apart")) as local_redis:
        for address in ADDRESSES:
            local_redis.start(address, local_redis.port, AUTH_CONFIG)
        yield local_redis


def two_stores(cluster: FakeStoreCluster, name: str) -> FakeStoreCluster:
    cluster.add_statefulset("neighbour", ADDRESSES[1:], {})
    cluster.add_endpoints("own", f"{name}-0")
    return cluster


@pytest.mark.parametrize(
    ("behind", "expected"),
    [(["neighbour-0"], "not a member of the store"), (["redis-0", "neighbour-0"], "also to neighbour-0")],
)
def test_an_endpoint_that_routes_to_another_redis_is_rejected(
    apart: LocalRedis, behind: list[str], expected: str
) -> None:
    cluster = two_stores(namespace(ADDRESSES[:1]), "redis")
    cluster.add_endpoints("other", *behind)
    cache = apart.cache(cluster, writes_to=["own", "other"])
    for use in (cache.write, cache.try_out):
        with raises_explained(Unknown, observation=expected):
            use()


def test_a_proxy_that_hides_the_server_behind_it_is_rejected(apart: LocalRedis) -> None:
    cluster, port = two_stores(namespace(ADDRESSES[:1]), "redis"), free_port(PROXY)
    cluster.proxy("proxy", port)
    apart.start(PROXY, port, f'{AUTH_CONFIG}rename-command INFO ""')
    with raises_explained(Unknown, observation="not forward INFO"):
        apart.cache(cluster, writes_to=["own", f"proxy:{port}"]).try_out()


@pytest.mark.parametrize("keys", [{"service": "proxy"}, {"service": "own", "writes_to": ["own", "proxy"]}])
def test_an_endpoint_that_routes_to_another_postgresql_is_rejected(
    members: Any, tmp_path: Path, keys: dict[str, Any]
) -> None:
    cluster = FakeStoreCluster()
    cluster.add_statefulset("db", ADDRESSES[1:], {})  # the primary at the first address is not in the profile
    cluster.add_endpoints("own", "db-0")
    cluster.proxy("proxy", members.port)
    with haproxy(tmp_path, PROXY, members.port, f"server other {ADDRESSES[0]}:{members.port}"):
        database = members.scenario_in(cluster, tmp_path, replicas=1, **keys).installation.database
        with raises_explained(Unknown, observation="not a member of the store"), postgres_lab.writing(database):
            pass
