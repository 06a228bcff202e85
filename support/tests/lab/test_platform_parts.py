"""The embedded platform's parts that need no cluster."""

from __future__ import annotations

import contextlib
import os
import time
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest
import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters.base import ImageArchive
from holdfast.programs import cache, commands
from holdfast.programs.commands import CommandFailed
from holdfast_lab import kubeconfigs, platforms, readiness
from holdfast_lab.commands import local_platform
from holdfast_lab.embedded import host, kubeadm, network
from holdfast_lab.embedded.cluster import EmbeddedCluster
from holdfast_lab.embedded.layout import EmbeddedNode
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.folders import Folders

NOW = 1_760_000_000.0  # some moment of the wall clock
STAMP = "2025-10-09T08:53:20Z"  # the same moment as the API writes it


def test_an_interrupted_build_leaves_nothing_that_looks_finished(tmp_path: Path) -> None:
    target = tmp_path / "thing"

    def breaks(unfinished: Path) -> None:
        unfinished.write_text("half")
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        cache.build_once(target, breaks)
    assert not target.exists()
    assert cache.build_once(target, lambda unfinished: unfinished.write_text("whole")).read_text() == "whole"  # type: ignore[arg-type]


def test_what_is_built_is_not_built_again(tmp_path: Path) -> None:
    target = tmp_path / "thing"
    target.write_text("there")
    cache.build_once(target, lambda _: pytest.fail("built again"))


def test_a_digest_depends_on_names_contents_and_order(tmp_path: Path) -> None:
    (tmp_path / "a").write_text("1")
    first = cache.digest([tmp_path, "x"])
    assert first == cache.digest([tmp_path, "x"])
    assert first != cache.digest(["x", tmp_path])
    (tmp_path / "a").rename(tmp_path / "b")
    assert first != cache.digest([tmp_path, "x"])


def test_running_without_root_is_rejected(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("os.geteuid", lambda: 1000)
    with pytest.raises(Refusal) as refused:
        host.require_root()
    assert refused.value.exit_code == ExitCode.NOT_ROOT
    assert "sudo" in refused.value.remedy


def test_a_full_disk_is_reported_with_needed_and_free_space(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(host, "free_gib", lambda _: 1.5)
    with pytest.raises(Refusal, match=r"needs 12 GiB .* 1\.5 GiB are free") as refused:
        host.require_disk(Folders(tmp_path / "cache", tmp_path / "state"), warm=False)
    assert refused.value.exit_code == ExitCode.NO_DISK_SPACE


def test_a_conflicting_network_interface_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    answer = '[{"ifname": "lab0", "addr_info": [{"local": "198.18.7.1", "prefixlen": 16}]}]'
    monkeypatch.setattr(network, "run", lambda *_, **__: type("Done", (), {"stdout": answer}))
    with pytest.raises(Refusal, match=r"lab0 has 198\.18\.7\.1") as refused:
        network.require_free_address_range()
    assert refused.value.exit_code == ExitCode.CONFLICT


def test_an_interface_beside_the_clusters_addresses_is_accepted(monkeypatch: pytest.MonkeyPatch) -> None:
    answer = '[{"ifname": "lab0", "addr_info": [{"local": "198.18.130.1", "prefixlen": 30}]}]'
    asked = MagicMock(return_value=MagicMock(stdout=answer))
    monkeypatch.setattr(network, "run", asked)
    network.require_free_address_range()
    asked.assert_called_once()


def test_ulimits_never_exceed_the_hosts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("resource.getrlimit", lambda _: (64, 4096))
    assert host.ulimits() == ["nofile=4096:4096", "nproc=4096:4096"]


def test_the_nodes_share_the_hosts_resources(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("os.cpu_count", lambda: 2)
    monkeypatch.setattr(host, "memory_gib", lambda: 24.0)
    memory = "16384Mi"  # each node gets 8 of the 24 GiB, and 1526m; the first gets 220m more
    assert kubeadm.kubelet_settings(3)["systemReserved"] == {"cpu": "474m", "memory": memory}
    assert kubeadm.kubelet_patch(3) == {"systemReserved": {"cpu": "254m", "memory": memory}}
    assert kubeadm.kubelet_patch(1)["systemReserved"]["cpu"] == "0m"


def test_no_node_garbage_collects_a_crashed_container_during_its_restart() -> None:
    first = kubeadm.init_settings(EmbeddedNode(1), "token", "v1.34.3", "3.4")
    joining = kubeadm.join_settings(EmbeddedNode(2), EmbeddedNode(1), "token", "hash")
    for settings in (first, joining):
        registration = next(yaml.safe_load_all(settings))["nodeRegistration"]
        assert {"name": "minimum-container-ttl-duration", "value": "1m"} in registration["kubeletExtraArgs"]


@pytest.mark.parametrize(("patience", "expected"), [("0.5", "240s"), ("1", "240s"), ("10", "2400s")])
def test_patience_lengthens_kubeadms_own_timeouts(patience, expected, monkeypatch) -> None:
    monkeypatch.setenv("HOLDFAST_PATIENCE", patience)
    first = kubeadm.init_settings(EmbeddedNode(1), "token", "v1.34.3", "3.4")
    joining = kubeadm.join_settings(EmbeddedNode(2), EmbeddedNode(1), "token", "hash")
    for settings in (first, joining):
        assert next(yaml.safe_load_all(settings))["timeouts"]["kubeletHealthCheck"] == expected


def test_nodes_have_fixed_names_and_addresses() -> None:
    assert (EmbeddedNode(2).name, EmbeddedNode(2).address) == ("holdfast-2", "198.18.0.12")


def test_the_library_gets_the_kubeconfig_path_of_each_provider() -> None:
    assert {provider.name: provider.kubeconfig for provider in map(platforms.by_name, kubeconfigs())} == kubeconfigs()


def test_an_unknown_platform_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOLDFAST_PLATFORM", "moon")
    with pytest.raises(Refusal, match="kind, k3d, embedded, existing"):
        local_platform()


@pytest.mark.process
def test_a_failed_command_reports_the_end_of_its_output() -> None:
    with pytest.raises(commands.CommandFailed, match="failed with exit code 3: no space left"):
        commands.run(["sh", "-c", "echo no space left >&2; exit 3"])


@pytest.mark.process
def test_a_missing_program_is_named() -> None:
    with pytest.raises(commands.CommandFailed, match="no-such-program is not installed"):
        commands.run(["no-such-program"])


def _node(heartbeat: str = STAMP, ready: str = "True") -> dict[str, Any]:
    conditions = [{"type": "Ready", "status": ready, "lastHeartbeatTime": heartbeat}]
    return {"kind": "Node", "metadata": {"name": "holdfast-1"}, "status": {"conditions": conditions}}


def _workload(name: str, ready: int = 1) -> dict[str, Any]:
    return {
        "kind": "Deployment",
        "metadata": {"name": name, "namespace": "projectcontour" if name == "f" else "kube-system"},
        "spec": {"replicas": 1},
        "status": {"readyReplicas": ready},
    }


def _pod(started: str = STAMP) -> dict[str, Any]:
    return {
        "kind": "Pod",
        "metadata": {"name": "coredns-1", "namespace": "kube-system"},
        "status": {
            "phase": "Running",
            "conditions": [{"type": "Ready", "status": "True"}],
            "containerStatuses": [{"state": {"running": {"startedAt": started}}}],
        },
    }


WORKLOADS = [_workload(name) for name in ("a", "b", "c", "f")]


def test_a_healthy_cluster_has_nothing_unready() -> None:
    assert readiness.unready_components([_node(), *WORKLOADS, _pod()], ["holdfast-1"], since=NOW) == []


@pytest.mark.parametrize(
    ("items", "lacking"),
    [
        ([_node(ready="Unknown"), *WORKLOADS], ["node holdfast-1"]),
        (WORKLOADS, ["node holdfast-1"]),
        ([_node(heartbeat="2025-10-09T08:50:00Z"), *WORKLOADS], ["node holdfast-1"]),
        ([_node(), *WORKLOADS[:3]], ["add-ons"]),
        ([_node(), *WORKLOADS[:3], _workload("f", ready=0)], ["f"]),
        ([_node(), *WORKLOADS, _pod(started="2025-10-09T08:50:00Z")], ["coredns-1"]),
    ],
    ids=[
        "not ready",
        "no machine",
        "not heard of since the start",
        "no add-on",
        "not complete",
        "pod of before the cut",
    ],
)
def test_what_is_not_ready_is_named(items: list[dict[str, Any]], lacking: list[str]) -> None:
    assert readiness.unready_components(items, ["holdfast-1"], since=NOW) == lacking


@pytest.mark.parametrize(
    ("fails", "message", "good", "times"),
    [
        (0, "", True, 1),
        (2, "parent snapshot x does not exist", True, 3),
        (3, "parent snapshot x does not exist", False, 3),
        (1, "no space left on device", False, 1),
    ],
)
def test_an_image_is_imported_again_when_its_layers_vanish_meanwhile(
    fails: int, message: str, good: bool, times: int
) -> None:
    calls = []

    def command(*words: Any, **_: Any) -> str:
        calls.append(words)
        if len(calls) <= fails:
            raise CommandFailed(["ctr"], 1, message)
        return ""

    node, archive = MagicMock(), ImageArchive(Path("shop.tar"), "d1")
    cluster = EmbeddedCluster(MagicMock(podman=MagicMock(exec=command)))
    with contextlib.nullcontext() if good else pytest.raises(CommandFailed):
        cluster._import_archive(node, archive)
    assert len(calls) == times


def test_going_back_to_an_earlier_image_of_the_same_name_imports_it_again(tmp_path: Path) -> None:
    """Or the machines would go on with the later one under that name."""
    imported: list[str] = []

    def command(_: str, words: Any, **__: Any) -> str:
        imported.append(str(words[-1]).rpartition("/")[2])
        return ""

    machines = MagicMock(podman=MagicMock(return_value="v2", exec=command), nodes=[MagicMock()])
    machines.nodes[0].folder.return_value = tmp_path
    (tmp_path / "containerd").mkdir()
    cluster = EmbeddedCluster(machines)
    old, new, other = (ImageArchive(Path(f"{name}.tar"), "") for name in ("shop-0a", "shop-1b", "shop-front-0a"))
    for archive in (old, other, old, new, new, other, old):
        cluster.load([archive])
    assert imported == ["shop-0a.tar", "shop-front-0a.tar", "shop-1b.tar", "shop-0a.tar"]


def test_the_cluster_stop_time_is_etcds_last_write(tmp_path: Path) -> None:
    platform = EmbeddedProvider(Folders(tmp_path / "cache", tmp_path))
    assert platform._last_etcd_write() == pytest.approx(time.time(), abs=60)
    wal = EmbeddedNode(1).folder(platform.folders) / "etcd/member/wal"
    wal.mkdir(parents=True)
    for name, written in (("0.wal", 1000), ("1.wal", 2000), ("1.tmp", 3000)):
        (wal / name).touch()
        os.utime(wal / name, (written, written))
    assert platform._last_etcd_write() == 2000


def test_the_digests_of_a_cluster_read_files_that_exist(tmp_path: Path) -> None:
    """They name source files by hand, so a rename would otherwise first be noticed in `holdfast up`."""
    platform = EmbeddedProvider(Folders(tmp_path / "cache", tmp_path))
    assert platform._add_ons_digest() != platform._cluster_digest(platform.route)
