"""Persistence risks, and the difference between denied access and downtime, on real Redis servers and Sentinels."""

from __future__ import annotations

import signal
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import AccessDenied, Broken, Refusal, Unknown
from holdfast.base.waiting import Deadline
from holdfast.scenario.world import World
from holdfast.stores.common import health_checks
from support.tests.explained import raises_explained
from support.tests.stores.lab import ADDRESSES, PASSWORD, STORES_NAMESPACE, InProcessObserver, free_port, wait_until
from support.tests.stores.redis_lab import LocalRedis, running


def one_leads(world: World) -> None:
    health_checks.require_one_primary(world, world.installation.cache)


@pytest.mark.servers
@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        ("", "has snapshots only (save 3600 1"),
        ("save 900 1", "has snapshots only (save 900 1, appendonly no)"),
        ('save ""', "keeps nothing on disk"),
        ('rename-command CONFIG ""', "has no append-only file"),
    ],
)
def test_a_server_without_an_append_only_file_is_not_crashed(tmp_path: Path, settings: str, expected: str) -> None:
    with running(tmp_path, settings) as servers:
        world = servers.scenario()
        with pytest.raises(Refusal, match="data_loss") as refusal:
            health_checks.reject_data_loss_risk(world, world.installation.cache)
    assert f"redis-0 {expected}" in str(refusal.value)
    assert f"redis-1 {expected}" in str(refusal.value)


@pytest.mark.servers
@pytest.mark.parametrize("more", ["", 'save ""', 'rename-command CONFIG ""'])
def test_an_append_only_file_is_enough(tmp_path: Path, more: str) -> None:
    with running(tmp_path, f"appendonly yes\n{more}") as servers:
        world = servers.scenario()
        one_leads(world)
        assert world.installation.cache.risks(Deadline(1)) == []


@pytest.mark.servers
def test_an_append_only_file_outside_a_persistent_volume_is_a_risk(tmp_path: Path) -> None:
    with running(tmp_path, "appendonly yes") as servers:
        system = servers.scenario().installation
        system.cluster.objects["pods", STORES_NAMESPACE, "redis-1"]["spec"]["volumes"] = [
            {"name": "data", "emptyDir": {}}
        ]
        (risk,) = system.cache.risks(Deadline(1))
    assert str(risk).startswith("redis-1 does not keep its append-only file on a persistent volume")


def test_the_settings_check_is_inconclusive_without_a_ready_server(tmp_path: Path) -> None:
    world = LocalRedis(tmp_path, ExitStack()).scenario()
    for name in ("redis-0", "redis-1"):
        world.installation.cluster.delete("pods", name, STORES_NAMESPACE)
    with raises_explained(Unknown, headline="no server.*sessions.*ready"):
        world.installation.cache.risks(Deadline(1))


@pytest.mark.servers
@pytest.mark.parametrize(
    ("settings", "entry", "observation", "remedy"),
    [
        ("", {"password": "passwords/wrong"}, "redis-0 .*not accept.*WRONGPASS", "Set `password`"),
        ("", {"password": ""}, "redis-0 requires a password", "Set `password`"),
        ('requirepass ""', {}, "has no password configured", "Remove.*`password`"),
        (f"user default off\nuser app on >{PASSWORD} +@all", {}, "", "ACL user `default`"),
        (f"user default on >{PASSWORD} ~* &* +@all -info", {}, "forbids a command", "ACL SETUSER"),
    ],
)
def test_a_server_that_denies_access_is_reported_with_a_remedy(
    tmp_path: Path, settings: str, entry: dict[str, str], observation: str, remedy: str
) -> None:
    with running(tmp_path, settings) as servers:
        with raises_explained(AccessDenied, headline='"sessions"', observation=observation, remedy=remedy) as raised:
            one_leads(servers.scenario(**entry))
        assert raised.value.certain, "so that nobody waits for it"
        with raises_explained(AccessDenied, observation=observation, remedy=remedy):
            servers.scenario(**entry).installation.cache.risks(Deadline(1))


@pytest.mark.servers
@pytest.mark.parametrize(
    ("settings", "entry", "observation", "remedy"),
    [
        (f"requirepass {PASSWORD}", {}, "sentinel-0 requires a password", "Set `sentinel.password`"),
        (f"requirepass {PASSWORD}", {"password": "passwords/wrong"}, "WRONGPASS", "Set `sentinel.password`"),
        ("", {"master": "another"}, "no master.*name", "Set `sentinel.master`"),
    ],
)
def test_a_sentinel_that_denies_access_is_reported_with_a_remedy(
    tmp_path: Path, settings: str, entry: dict[str, Any], observation: str, remedy: str
) -> None:
    with (
        running(tmp_path, sentinels=settings) as servers,
        raises_explained(AccessDenied, observation=observation, remedy=remedy),
    ):
        one_leads(servers.scenario(entry))


@pytest.mark.servers
def test_a_wrong_sentinel_port_is_reported(tmp_path: Path) -> None:
    with running(tmp_path) as servers:
        for port, expected in ((free_port(), "refuses.*every pod"), (servers.port, "is not a Sentinel")):
            with raises_explained(AccessDenied, observation=expected, remedy="`sentinel.port`"):
                one_leads(servers.scenario({"port": port, "password": "passwords/right"}))


@pytest.mark.servers
@pytest.mark.parametrize("closed", [("port",), ("sentinel_port",), ("port", "sentinel_port")], ids=" and ".join)
def test_a_blocking_network_policy_is_reported(tmp_path: Path, closed: tuple[str, ...]) -> None:
    with running(tmp_path) as servers:
        world = servers.scenario()
        wait_until(
            lambda: not any(sentinel.master_unreachable for sentinel in world.installation.cache.query_sentinels()),
            "Sentinels connect",
        )
        world = servers.scenario()
        world.installation.cluster.deny_all()
        world.installation.observer.dropped = {getattr(servers, which) for which in closed}
        with raises_explained(AccessDenied, observation="reached from.*holdfast", remedy="default-deny"):
            one_leads(world)


@pytest.mark.servers
def test_two_masters_break_the_promise_even_if_the_sentinels_are_unreachable(tmp_path: Path) -> None:
    with running(tmp_path) as servers:
        InProcessObserver().ask_redis(ADDRESSES[1], servers.port, PASSWORD, [["REPLICAOF", "NO", "ONE"]])
        for dropped in (set(), {servers.sentinel_port}):
            world = servers.scenario()
            world.installation.observer.dropped = dropped
            with raises_explained(Broken, observation="2 servers.*master"):
                one_leads(world)


@pytest.mark.servers
@pytest.mark.parametrize("lost", [(0,), (1,), (0, 1), (2,)], ids=["master", "replica", "both", "sentinel"])
def test_a_server_that_is_down_breaks_the_promise(tmp_path: Path, lost: tuple[int, ...]) -> None:
    with running(tmp_path) as servers:
        for number in lost:
            servers.processes[number].kill()
            servers.processes[number].wait()
        with raises_explained(Broken, headline="do not agree on a single primary", observation="does not respond"):
            one_leads(servers.scenario())


@pytest.mark.servers
def test_a_hung_server_is_not_mistaken_for_denied_access(tmp_path: Path) -> None:
    with running(tmp_path) as servers:
        servers.processes[1].send_signal(signal.SIGSTOP)
        disputes = servers.scenario().installation.cache.leadership(Deadline(1)).disputes
    assert [text.partition(":")[0] for text in disputes] == ["redis-1 does not respond"]
