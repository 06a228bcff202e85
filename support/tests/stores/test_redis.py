"""Real Redis servers and Sentinels: what a crash would cost, and whether the suite is kept out or a promise broken."""

from __future__ import annotations

import shutil
import signal
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import pytest
import yaml

from holdfast.base.errors import Refusal
from holdfast.base.waiting import AccessDenied, Broken, Deadline, Unknown
from holdfast.scenario.world import World
from holdfast.stores import leaders
from support.tests.components.test_one_database import over
from support.tests.running.test_settings import written
from support.tests.stores.lab import ADDRESSES, PASSWORD, SPACE, Namespace, NearObserver, certificate, free_port, until


class Servers:
    """A master with a replica, and a Sentinel beside each."""

    def __init__(self, folder: Path, stack: ExitStack) -> None:
        self.folder, self._stack, self.port = folder, stack, free_port()
        self.sentinel = next(port for port in iter(free_port, 0) if port != self.port)
        self.processes: list[subprocess.Popen[bytes]] = []

    def start(self, address: str, port: int, lines: str, *flags: str) -> None:
        """One process, which listens when this returns."""
        assert shutil.which("redis-server"), "Redis is missing: apt-get install redis-server"
        home = self.folder / f"{address}-{port}"
        home.mkdir()
        (home / "conf").write_text(f"bind {address}\nport {port}\nlogfile log\n{lines}\n")
        self.processes.append(self._stack.enter_context(subprocess.Popen(["redis-server", "./conf", *flags], cwd=home)))
        self._stack.callback(self.processes[-1].kill)
        until(lambda: "eady to accept" in (log := (home / "log").read_text()) or "+monitor" in log, "Redis listens")

    def scenario(self, sentinel: Any = (), **entry: Any) -> Any:
        """A scenario over them, with the right profile but for these keys."""
        cluster = Namespace()
        cluster.run("redis")
        cluster.run("sentinel")
        watching = {"statefulset": "sentinel", "replicas": 2, "port": self.sentinel, **dict(sentinel)}
        whole = {"statefulset": "redis", "replicas": 2, "port": self.port, "password": "passwords/right", **entry}
        named = {"sessions": whole | {"sentinel": watching}}
        profile = {"promises": ["redis"], "cluster": {"namespace": SPACE}, "redis": named}
        return over(cluster, NearObserver(), written(self.folder, yaml.safe_dump(profile)))


@contextmanager
def running(folder: Path, settings: str = "appendonly yes", sentinels: str = "") -> Iterator[Servers]:
    with ExitStack() as stack:
        made = Servers(folder, stack)
        master = f"{ADDRESSES[0]} {made.port}"
        for address, role in zip(ADDRESSES, ("", f"replicaof {master}"), strict=True):
            lines = f"requirepass {PASSWORD}\nmasterauth {PASSWORD}\n{role}\n{settings.format(port=made.port)}"
            made.start(address, made.port, lines)
        for address in ADDRESSES:
            lines = f"sentinel monitor mymaster {master} 2\nsentinel auth-pass mymaster {PASSWORD}\n"
            lines += sentinels.format(port=made.sentinel)
            made.start(address, made.sentinel, lines, "--sentinel")
        yield made


def one_leads(world: World) -> None:
    leaders.demand_one_leader(world, world.installation.cache)


@pytest.mark.parametrize(
    ("settings", "told"),
    [
        ("", "has snapshots only (save 3600 1"),
        ("save 900 1", "has snapshots only (save 900 1, appendonly no)"),
        ('save ""', "keeps nothing on disk"),
        ('rename-command CONFIG ""', "has no append-only file"),
    ],
)
def test_a_server_without_an_append_only_file_is_not_crashed(tmp_path: Path, settings: str, told: str) -> None:
    with running(tmp_path, settings) as servers:
        world = servers.scenario()
        with pytest.raises(Refusal, match="data_loss") as refusal:
            leaders.refuse_loss(world, world.installation.cache)
    assert f"redis-0 {told}" in str(refusal.value)
    assert f"redis-1 {told}" in str(refusal.value)


@pytest.mark.parametrize("more", ["", 'save ""', 'rename-command CONFIG ""'])
def test_an_append_only_file_is_enough(tmp_path: Path, more: str) -> None:
    with running(tmp_path, f"appendonly yes\n{more}") as servers:
        world = servers.scenario()
        one_leads(world)
        assert world.installation.cache.risks(Deadline(1)) == []


def test_an_append_only_file_that_goes_with_its_pod_is_a_risk(tmp_path: Path) -> None:
    with running(tmp_path, "appendonly yes") as servers:
        system = servers.scenario().installation
        system.cluster.objects["pods", SPACE, "redis-1"]["spec"]["volumes"] = [{"name": "data", "emptyDir": {}}]
        (risk,) = system.cache.risks(Deadline(1))
    assert risk.startswith("redis-1 has its append-only file on no persistent volume")


def test_without_a_ready_server_nothing_is_known_of_its_settings(tmp_path: Path) -> None:
    world = Servers(tmp_path, ExitStack()).scenario()
    for name in ("redis-0", "redis-1"):
        world.installation.cluster.delete("pods", name, SPACE)
    with pytest.raises(Unknown, match="no server of sessions is ready"):
        world.installation.cache.risks(Deadline(1))


@pytest.mark.parametrize(
    ("settings", "entry", "told"),
    [
        ("", {"password": "passwords/wrong"}, "redis-0 does not accept the password.*WRONGPASS.*key `password`"),
        ("", {"password": ""}, "redis-0 wants a password.*key `password`"),
        ('requirepass ""', {}, "wants no password.*Remove the key `password`"),
        (f"user default off\nuser app on >{PASSWORD} +@all", {}, "ACL user `default`"),
        (f"user default on >{PASSWORD} ~* &* +@all -info", {}, "forbids a command.*ACL SETUSER"),
    ],
)
def test_a_server_that_turns_the_suite_away(tmp_path: Path, settings: str, entry: dict[str, str], told: str) -> None:
    with running(tmp_path, settings) as servers:
        with pytest.raises(AccessDenied, match=f'(?s)cannot get into "sessions".*{told}') as raised:
            one_leads(servers.scenario(**entry))
        assert raised.value.certain, "so that nobody waits for it"
        with pytest.raises(AccessDenied, match=f"(?s){told}"):
            servers.scenario(**entry).installation.cache.risks(Deadline(1))


@pytest.mark.parametrize(
    ("settings", "entry", "told"),
    [
        (f"requirepass {PASSWORD}", {}, "sentinel-0 wants a password.*key `sentinel.password`"),
        (f"requirepass {PASSWORD}", {"password": "passwords/wrong"}, "WRONGPASS.*key `sentinel.password`"),
        ("", {"master": "another"}, "no master of this name.*key `sentinel.master`"),
    ],
)
def test_a_sentinel_that_turns_the_suite_away(tmp_path: Path, settings: str, entry: dict[str, Any], told: str) -> None:
    with running(tmp_path, sentinels=settings) as servers, pytest.raises(AccessDenied, match=f"(?s){told}"):
        one_leads(servers.scenario(entry))


def test_a_port_at_which_no_sentinel_listens(tmp_path: Path) -> None:
    with running(tmp_path) as servers:
        for port, told in ((free_port(), "refuses connections in every pod"), (servers.port, "is no Sentinel")):
            with pytest.raises(AccessDenied, match=f"(?s){told}.*key `sentinel.port`"):
                one_leads(servers.scenario({"port": port, "password": "passwords/right"}))


def test_servers_that_speak_tls_only(tmp_path: Path) -> None:
    file = certificate(tmp_path)
    tls = f"port 0\ntls-port {{port}}\ntls-cert-file {file}\ntls-key-file {file}\ntls-auth-clients no"
    with running(tmp_path, tls, tls) as servers, pytest.raises(AccessDenied, match=r"(?s)wants TLS.*open a plain port"):
        one_leads(servers.scenario())


@pytest.mark.parametrize("closed", [("port",), ("sentinel",), ("port", "sentinel")], ids=" and ".join)
def test_a_network_policy_is_named(tmp_path: Path, closed: tuple[str, ...]) -> None:
    with running(tmp_path) as servers:
        world = servers.scenario()
        until(lambda: not any(one.misses_master for one in world.installation.cache.watchers()), "Sentinels connect")
        world = servers.scenario()
        world.installation.cluster.deny_all()
        world.installation.observer.dropped = {getattr(servers, which) for which in closed}
        with pytest.raises(AccessDenied, match=r"(?s)cannot be reached from the namespace holdfast.*default-deny"):
            one_leads(world)


def test_two_masters_are_red_also_where_the_sentinels_cannot_be_reached(tmp_path: Path) -> None:
    with running(tmp_path) as servers:
        NearObserver().ask_redis(ADDRESSES[1], servers.port, PASSWORD, [["REPLICAOF", "NO", "ONE"]])
        for dropped in (set(), {servers.sentinel}):
            world = servers.scenario()
            world.installation.observer.dropped = dropped
            with pytest.raises(Broken, match="2 servers take themselves for the master"):
                one_leads(world)


@pytest.mark.parametrize("lost", [(0,), (1,), (0, 1), (2,)], ids=["master", "replica", "both", "sentinel"])
def test_a_server_that_is_down_is_red(tmp_path: Path, lost: tuple[int, ...]) -> None:
    with running(tmp_path) as servers:
        for number in lost:
            servers.processes[number].kill()
            servers.processes[number].wait()
        with pytest.raises(Broken, match=r"(?s)not certain who leads.*does not answer"):
            one_leads(servers.scenario())


def test_a_server_that_hangs_is_not_taken_for_a_closed_door(tmp_path: Path) -> None:
    with running(tmp_path) as servers:
        servers.processes[1].send_signal(signal.SIGSTOP)
        disputes = servers.scenario().installation.cache.leadership(Deadline(1)).disputes
    assert [text.partition(":")[0] for text in disputes] == ["redis-1 does not answer"]
