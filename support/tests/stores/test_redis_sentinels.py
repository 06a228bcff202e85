"""Real Sentinels that run in the servers' pods, and announce addresses other than the pod IPs, as some charts do."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import AccessDenied, Skipped
from holdfast.base.waiting import Deadline
from holdfast.faults import scripts
from holdfast.faults.node_agent.effects import ContainersFrozen
from holdfast.faults.processes import ProcessesFrozen
from holdfast.faults.sizes import ScaledDown
from holdfast.kube.execution import ExecResult
from holdfast.profiles.overrides import Allow
from holdfast.stores.redis.sentinels import why_no_sentinel_can_stop
from support.tests.explained import raises_explained
from support.tests.stores.lab import (
    ADDRESSES,
    PROXY,
    FakeStoreCluster,
    address,
    free_port,
    haproxy,
    ipv6_port,
    leadership_problems,
    wait_until,
    write,
)
from support.tests.stores.redis_lab import AUTH_CONFIG, LocalRedis, lab, namespace, read_back

pytestmark = pytest.mark.servers

ANNOUNCED = [address(5), address(6)]  # of a Service for each pod
ALONE = ADDRESSES[:1]


def beside(servers: LocalRedis, cluster: FakeStoreCluster | None = None, sentinel: Any = (), **entry: Any) -> Any:
    cluster = cluster or namespace()
    size = len(cluster.list("pods", "stores", "app=redis"))
    watching = {"statefulset": "redis", "replicas": size, "port": servers.sentinel_port, **dict(sentinel)}
    return servers.cache(cluster, sentinel=watching, **entry)


def announce(servers: LocalRedis) -> LocalRedis:
    """The master is called `cache`, and the Sentinels resolve names but announce none."""
    for own, service in zip(ADDRESSES, ANNOUNCED, strict=True):
        servers.stack.enter_context(haproxy(servers.folder, service, servers.port, f"server pod {own}:{servers.port}"))
        role = f"replicaof {ANNOUNCED[0]} {servers.port}" if service != ANNOUNCED[0] else ""
        servers.start(own, servers.port, f"{AUTH_CONFIG}appendonly yes\nreplica-announce-ip {service}\n{role}")
    wait_until(lambda: not leadership_problems(servers.cache(namespace())), "the replica is online")
    servers.start_sentinels("sentinel resolve-hostnames yes", "cache", ANNOUNCED[0])
    wait_until(lambda: not leadership_problems(beside(servers)), "the Sentinels know each other")
    return servers


@pytest.fixture(scope="module")
def chart(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalRedis]:
    with lab(tmp_path_factory.mktemp("chart")) as local_redis:
        yield announce(local_redis)


def test_an_announced_address_is_matched_to_its_pod_by_run_id(chart: LocalRedis) -> None:
    cache = beside(chart)
    assert {sentinel.master for sentinel in cache.query_sentinels()} == {ANNOUNCED[0]}
    assert (cache.leading_pod().name, cache.try_out(), cache.never_settles()) == ("redis-0", [], False)


def test_the_master_name_is_optional_if_only_one_is_monitored(chart: LocalRedis) -> None:
    cache = beside(chart)
    assert (cache.down_after(), cache.sentinels.master) == (30, "cache")
    with raises_explained(AccessDenied, observation="no master.*name", remedy="`sentinel.master`"):
        beside(chart, sentinel={"master": "mymaster"}).try_out()


def test_the_master_name_is_required_if_several_are_monitored(servers: LocalRedis) -> None:
    servers.start_replicated(addresses=ALONE)
    servers.start_sentinels(f"sentinel monitor other {ALONE[0]} {free_port()} 1", "cache", at=ALONE)
    with raises_explained(AccessDenied, observation="no master.*name", remedy="`sentinel.master`"):
        beside(servers, namespace(ALONE)).try_out()
    assert beside(servers, namespace(ALONE), {"master": "cache"}).try_out() == []


def test_a_password_is_ignored_if_the_sentinels_require_none(chart: LocalRedis) -> None:
    cache = beside(chart, sentinel={"password": "passwords/right"})
    assert leadership_problems(cache) == []
    assert write(cache.write())[0] in ("ok", "uncopied")


def test_the_writer_follows_a_failover(servers: LocalRedis) -> None:
    cache = beside(announce(servers))
    traffic = cache.write()
    wait_until(lambda: write(traffic) == ("ok", "redis-0"), "a write is copied")
    servers.kill(0)
    assert write(traffic)[0] == "fail"
    wait_until(lambda: cache.send_to_sentinel(cache.pods()[1], ["SENTINEL", "FAILOVER", "cache"]), "a replica is fit")
    wait_until(
        lambda: all(sentinel.master == ANNOUNCED[1] and sentinel.master_run_id for sentinel in cache.query_sentinels()),
        "both name the replica",
    )
    assert cache.leading_pod().name == "redis-1"
    assert write(traffic) == ("uncopied", "redis-1")
    kept = read_back(cache, traffic, "redis-1")
    assert (kept.clean, kept.confirmed) == (True, sum(attempt.ok for attempt in traffic.run.attempts()))
    servers.kill(2)
    assert [write(traffic)[0] for _ in ADDRESSES] == ["uncopied"] * 2, "whichever Sentinel is asked first"
    servers.kill(3)
    assert write(traffic)[1].startswith("not connected: no Sentinel reports a master")


def test_sentinels_that_report_a_foreign_master_are_a_problem(servers: LocalRedis) -> None:
    for ip in (ALONE[0], ANNOUNCED[0]):
        servers.start_replicated(addresses=[ip])
    servers.start_sentinels(master=ANNOUNCED[0], at=ALONE)
    cache = beside(servers, namespace(ALONE))
    wait_until(lambda: cache.query_sentinels()[0].master_run_id, "the Sentinel has met its master")
    assert cache.try_out() == [
        f"redis-0 claims to be the master, but the Sentinels report a different master: {ANNOUNCED[0]}"
    ]


@pytest.mark.parametrize(
    ("target", "expected"), [(0, []), (1, ["way:{} does not route to the master"])], ids=["master", "replica"]
)
def test_a_proxy_endpoint_is_checked_as_well_as_the_sentinels(
    chart: LocalRedis, tmp_path: Path, target: int, expected: list[str]
) -> None:
    cluster, port = namespace(), free_port()
    cluster.proxy("way", port)
    with haproxy(tmp_path, PROXY, port, f"server one {ADDRESSES[target]}:{chart.port}"):
        cache = beside(chart, cluster, writes_to=f"way:{port}")
        assert (
            cache.try_out()
            == cache.leadership(Deadline(1)).disputes
            == [template.format(port) for template in expected]
        )
        assert (write(cache.write())[0] == "fail") == bool(expected)


def test_the_node_agent_stops_a_sentinel_that_is_process_1(chart: LocalRedis) -> None:
    cache = beside(chart)
    cache.system.profile = cache.system.profile.model_copy(update={"allow": Allow(node_agent="It is for tests.")})
    cache.system.cluster.answer = lambda *_: ExecResult("", "", scripts.PROCESS_1)
    assert why_no_sentinel_can_stop(cache.system.cluster, cache.system.profile) == ""
    assert isinstance(cache.sentinels.scale_down_by_one_fault(5)[0], ContainersFrozen)


def test_a_sentinel_is_stopped_without_the_server_in_its_pod(chart: LocalRedis) -> None:
    cache = beside(chart)
    fault, pod = cache.sentinels.scale_down_by_one_fault(5)
    assert (type(fault), pod.name, cache.sentinels.place(pod).port) == (ProcessesFrozen, "redis-1", chart.sentinel_port)
    assert why_no_sentinel_can_stop(cache.system.cluster, cache.system.profile) == ""
    cache.system.cluster.answer = lambda *_: ExecResult("", "", scripts.PROCESS_1)
    with pytest.raises(
        Skipped, match=r"a single Sentinel cannot be stopped: the server .* runs as PID 1.*shareProcessNamespace"
    ):
        cache.sentinels.scale_down_by_one_fault(5)
    assert "a single Sentinel cannot be stopped" in why_no_sentinel_can_stop(cache.system.cluster, cache.system.profile)
    assert isinstance(chart.scenario().installation.cache.sentinels.scale_down_by_one_fault(5)[0], ScaledDown)


def test_a_sentinel_that_hides_its_settings_still_counts_as_responding(servers: LocalRedis) -> None:
    servers.start_replicated(addresses=ALONE)
    servers.start_sentinels("user default on nopass ~* &* +@all -sentinel|config", at=ALONE)
    cache = beside(servers, namespace(ALONE))
    assert (cache.try_out(), leadership_problems(cache)) == ([], ["Sentinels know 0 replicas"])


def test_sentinels_work_over_ipv6(servers: LocalRedis) -> None:
    servers.port, servers.sentinel_port = ipv6_port(), ipv6_port()
    servers.start_replicated(addresses=["::1"])
    servers.start_sentinels(master="::1", at=["::1"])
    cache = beside(servers, namespace(["::1"]))
    assert cache.try_out() == []
    assert write(cache.write()) == ("uncopied", "redis-0")
