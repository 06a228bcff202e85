"""Servers outside the cluster start once, keep their data while stopped, and leave nothing behind when removed."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from subprocess import Popen
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.clusters.base import ImageArchive
from holdfast_lab import delivery
from holdfast_lab.embedded import host, images, network, nodes, platform
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.embedded.podman import Podman
from holdfast_lab.folders import Folders
from holdfast_lab.outside import SystemExternalServers
from holdfast_lab.systems import LABEL, SETUPS, ExampleSystem
from support.tests.lab.cluster_access import fake_cluster_access

SETUP = ExampleSystem("outside", SETUPS)
NAMES = ["pages.outside.test", "sessions.outside.test"]
SECRETS = {"pages": {"password": "s3cret"}}


class Host:
    """Stands for podman, `ip` and `umount`. A container is a real process, and a mount in its storage."""

    def __init__(self, state: Path) -> None:
        self.provider = EmbeddedProvider(Folders(state.with_name("cache"), state))
        self.parts = SystemExternalServers(SETUP, self.provider)
        self.containers: dict[str, tuple[Podman, Popen[bytes]]] = {}
        self.mounts: set[Path] = set()
        self.started: list[list[str]] = []
        self.hosts = state / "nodes/holdfast-1/kubernetes/outside/hosts"
        for number in (1, 2, 3):
            (state / f"nodes/holdfast-{number}/kubernetes").mkdir(parents=True)

    def podman(self, storage: Podman, *words: Any) -> str:
        own = {name: process for name, (where, process) in self.containers.items() if where == storage}
        match words:
            case ("ps", *_):
                return json.dumps(
                    [{"Names": [name], "State": "running", "Pid": container.pid} for name, container in own.items()]
                )
            case ("run", "--detach", "--name", name, *_):
                assert name not in self.containers
                self.containers[name] = storage, Popen(["sleep", "600"])
                self.mounts.add(storage.root / "storage/overlay")
                self.started.append(list(words))
            case ("rm", *_):
                for name in own.keys() if "--all" in words else own.keys() & words:
                    self.end(name)
                    del self.containers[name]
        return ""

    def end(self, name: str) -> None:
        self.containers[name][1].kill()
        self.containers[name][1].wait()

    def unmount_below(self, folder: Path) -> None:
        self.mounts = {mount for mount in self.mounts if not mount.is_relative_to(folder)}

    def disk(self, name: str) -> Path:
        return self.provider.folders.state / "outside" / name

    def bring_up(self) -> None:
        self.parts.start(lambda: SECRETS)
        for name in NAMES:
            (self.disk(name) / "ready").touch()
        self.hosts.write_text(f"198.18.0.101 {NAMES[0]}\n198.18.0.110 other.outside.test\n198.18.0.103 {NAMES[1]}\n")


@pytest.fixture
def here(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[Host]:
    made = Host(tmp_path / "state")
    for module in (nodes, platform, host):
        monkeypatch.setattr(module, "RUN_DIR", tmp_path / "run")
    monkeypatch.setattr(platform, "cancel_all_timers", lambda _: None)
    monkeypatch.setattr(Podman, "__call__", lambda storage, *words, **_: made.podman(storage, *words))
    monkeypatch.setattr(platform.shutil, "which", lambda name: name)
    monkeypatch.setattr(nodes, "unmount_below", made.unmount_below)
    monkeypatch.setattr(nodes, "remove_cgroups", lambda: None)
    monkeypatch.setattr(host, "require_root", lambda: None)
    monkeypatch.setattr(network, "attach_server", lambda *_: None)
    monkeypatch.setattr(network, "down", lambda: None)
    monkeypatch.setattr(images, "archives", lambda sets, *_: [ImageArchive(tmp_path / sets[0].name, "1")])
    yield made
    for name in made.containers:
        made.end(name)


@pytest.mark.process
def test_down_leaves_no_container_no_mount_and_no_data(here: Host) -> None:
    here.bring_up()
    assert (list(here.containers), len(here.mounts)) == (NAMES, 1)
    here.provider.folders.cluster_file.write_text(json.dumps({"nodes": 3, "made_of": "", "complete": True}))
    here.provider.down()
    assert (here.containers, here.mounts, list(here.provider.folders.state.iterdir())) == ({}, set(), [])


@pytest.mark.process
def test_a_setups_servers_are_removed_even_if_its_namespace_is_gone(
    here: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    fake_cluster_access(monkeypatch, lambda *_, **__: '{"items": []}')
    here.bring_up()
    delivery.remove(SETUP, here.provider)
    assert (here.containers, [name for name in NAMES if here.disk(name).exists()]) == ({}, [])
    assert here.hosts.read_text() == "198.18.0.110 other.outside.test\n"


@pytest.mark.process
def test_servers_stop_with_their_setup_and_keep_their_data(here: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    website = {
        "kind": "Deployment",
        "metadata": {"name": "django", "namespace": "outside", "labels": {LABEL: "outside"}},
    }
    website["spec"] = {"replicas": 2, "selector": {"matchLabels": {"app": "django"}}}
    fake_cluster_access(monkeypatch, lambda *_, **__: json.dumps({"items": [website]}))
    here.bring_up()
    (here.disk(NAMES[0]) / "rows").touch()
    delivery.scale_to_zero([SETUP], here.provider, ProgressReporter())
    assert (here.containers, len(here.parts.not_ready())) == ({}, 2)
    here.bring_up()
    assert (here.disk(NAMES[0]) / "rows").exists()


@pytest.mark.process
def test_only_a_server_that_has_exited_is_restarted(here: Host) -> None:
    here.bring_up()
    assert here.parts.not_ready() == []
    here.end(NAMES[1])
    assert here.parts.not_ready() == [f"{NAMES[1]} is not ready (see {here.disk(NAMES[1])}/log)"]
    here.parts.start(lambda: SECRETS)
    assert [words[3] for words in here.started] == [*NAMES, NAMES[1]]
    assert len(here.parts.not_ready()) == 1  # until it says so itself


@pytest.mark.process
def test_servers_are_stopped_before_podmans_state_is_cleared(here: Host) -> None:
    here.bring_up()
    here.provider.outside.stop_all()
    assert here.containers == {}


@pytest.mark.process
def test_secrets_stay_off_command_lines_and_in_a_root_only_folder(here: Host) -> None:
    here.bring_up()
    assert "s3cret" not in str(here.started)
    assert json.loads((here.disk(NAMES[0]) / "secrets.json").read_text()) == SECRETS
    assert here.disk(NAMES[0]).parent.stat().st_mode & 0o077 == 0


@pytest.mark.process
@pytest.mark.parametrize(("new", "left"), [(True, []), (False, NAMES)])
def test_a_new_namespace_gets_new_servers(here: Host, new: bool, left: list[str]) -> None:
    here.bring_up()
    here.parts.prepare(lambda: new)
    assert [name for name in NAMES if here.disk(name).exists()] == left


def test_another_platform_is_refused_with_the_remedy() -> None:
    kind = MagicMock()
    kind.name = "kind"
    with pytest.raises(Refusal, match="servers outside the cluster, which kind cannot run") as refused:
        SystemExternalServers(SETUP, kind).prepare(lambda: True)
    assert "HOLDFAST_PLATFORM=embedded" in refused.value.remedy
