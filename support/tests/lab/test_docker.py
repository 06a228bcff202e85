"""k3d and kind clusters, against a fake of docker, k3d and kind."""

from __future__ import annotations

import io
import json
import os
import stat
import tarfile
from argparse import Namespace
from pathlib import Path
from subprocess import CompletedProcess
from unittest.mock import MagicMock

import pytest
import yaml

from holdfast.base.errors import ExitCode, Refusal, Skipped
from holdfast.clusters.base import ImageArchive
from holdfast.programs.commands import CommandFailed
from holdfast.scenario.injection.lost_nodes import node_loss_fault
from holdfast_lab import commands, docker, node_faults
from holdfast_lab.docker import K3D, KIND, ClusterTool, DockerProvider
from holdfast_lab.embedded import platform_images
from holdfast_lab.embedded.platform import EmbeddedProvider

MACHINES = {
    K3D.label: ["k3d-holdfast-server-0", "k3d-holdfast-agent-0"],
    KIND.label: ["holdfast-control-plane", "holdfast-worker"],
}
STARTED = "2026-03-02T10:00:00.123456789Z\n2026-03-02T10:00:05Z\n"  # as docker writes it, in nanoseconds
IMAGE, IMAGE_ID = "localhost/holdfast/observer:1", "ab" * 32
PID = "42"


class Shell:
    """Stands in for a host with Docker and one cluster tool, and notes every command."""

    def __init__(self, maker: ClusterTool) -> None:
        self.maker = maker
        self.asked: list[str] = []
        self.states: dict[str, str] = {}
        self.ids: dict[str, str] = {}
        self.image_ids: dict[str, str] = {}  # of IMAGE, by node
        self.import_reaches = self.nodes = MACHINES[maker.label]

    def create_cluster(self) -> None:
        self.states = dict.fromkeys(self.nodes, "running")
        self.ids = {name: os.urandom(32).hex() for name in self.nodes}
        self.image_ids = {}

    def run(self, words: list[str], **_: object) -> CompletedProcess[str]:
        self.asked.append(" ".join(words))
        return CompletedProcess(words, 0, self._docker(words[1:]) if words[0] == "docker" else self._tool(words), "")

    def _docker(self, words: list[str]) -> str:
        match words:
            case ["ps", *_]:  # the newest first
                return "\n".join(f"{name} {self.ids[name]} {self.states[name]}" for name in reversed(self.states))
            case ["inspect", _, "{{.Id}} {{.State.Pid}}", name]:
                return f"{self.ids[name]} {PID if self.states[name] == 'running' else 0}"
            case ["inspect", *_]:
                return STARTED
            case ["exec", name, "crictl", *_]:
                images = (
                    [{"id": f"sha256:{self.image_ids[name]}", "repoTags": [IMAGE]}] if name in self.image_ids else []
                )
                return json.dumps({"images": images})
            case ["kill", *names]:
                if any(self.states[name] == "exited" for name in names):
                    raise CommandFailed(words, 1, "container is not running")
                self.states |= dict.fromkeys(names, "exited")
            case ["start", *names]:
                if any(self.states[name] == "paused" for name in names):
                    raise CommandFailed(words, 1, "cannot start a paused container")
                self.states |= dict.fromkeys(names, "running")
        return ""

    def _tool(self, words: list[str]) -> str:
        if "create" in words:
            self.create_cluster()
        elif tuple(words[1:]) == self.maker.delete:
            self.states = {}
        elif tuple(words[1:-1]) == self.maker.load:
            self.image_ids |= dict.fromkeys(self.import_reaches, IMAGE_ID)
        return kubeconfig_of(f"{self.maker.name}-holdfast")

    def changes(self) -> list[str]:
        return [command for command in self.asked if not command.startswith(("docker ps", "docker inspect"))]


def kubeconfig_of(context: str) -> str:
    return yaml.safe_dump({"contexts": [{"name": context, "context": {}}]})


def write_archive(path: Path) -> ImageArchive:
    manifest = json.dumps([{"Config": f"{IMAGE_ID}.json", "RepoTags": [IMAGE]}]).encode()
    entry = tarfile.TarInfo("manifest.json")
    entry.size = len(manifest)
    with tarfile.open(path, "w") as tar:
        tar.addfile(entry, io.BytesIO(manifest))
    return ImageArchive(path, "1")


@pytest.fixture(autouse=True)
def _as_root(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("os.geteuid", lambda: 0)


@pytest.fixture(params=[K3D, KIND], ids=lambda maker: maker.name)
def maker(request: pytest.FixtureRequest) -> ClusterTool:
    return request.param


@pytest.fixture
def shell(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, maker: ClusterTool) -> Shell:
    made, archive = Shell(maker), write_archive(tmp_path / "platform-1.tar")
    monkeypatch.setattr(docker, "run", made.run)
    monkeypatch.setattr(docker, "PROC", tmp_path / "proc")
    monkeypatch.setattr(docker, "LISTING_TIMEOUT_S", 0.0)
    monkeypatch.setattr(node_faults, "CGROUP_ROOT", tmp_path / "cgroup")
    monkeypatch.setattr(node_faults.ContainerNodeFaults, "_start_revert_timer", lambda *_: None)
    monkeypatch.setenv("HOLDFAST_STATE", str(tmp_path / "state"))
    monkeypatch.setattr("shutil.which", lambda tool: f"/bin/{tool}")
    monkeypatch.setattr(platform_images, "prepare", lambda tried, *_: tried[0])
    monkeypatch.setattr(platform_images, "cluster_archives", lambda *_: [archive])
    monkeypatch.setattr(DockerProvider, "_install_add_ons", lambda *_: None)
    return made


@pytest.fixture
def cluster(shell: Shell) -> DockerProvider:
    """A cluster that holdfast has created."""
    platform = DockerProvider(shell.maker)
    platform.up(3)
    shell.asked.clear()
    return platform


def write_processes(proc: Path, cgroup: str, network: str) -> None:
    """Write what /proc shows of this process, and of the one whose id Docker reports for a node."""
    for pid, namespace in (("self", "net:[1]"), (PID, network)):
        (proc / pid / "ns").mkdir(parents=True)
        (proc / pid / "ns/net").symlink_to(namespace)
    (proc / PID / "cgroup").write_text(f"0::/{cgroup}\n")


CREATED = {
    "k3d": "k3d cluster create holdfast --servers 1 --agents 2 --timeout 120s --subnet auto --no-lb "
    "--kubeconfig-update-default=false --k3s-arg --disable=traefik@server:0 --k3s-arg --disable=servicelb@server:0 "
    "--k3s-arg --disable=metrics-server@server:0 "
    "--k3s-arg --kube-apiserver-arg=default-not-ready-toleration-seconds=30@server:0 "
    "--k3s-arg --kube-apiserver-arg=default-unreachable-toleration-seconds=30@server:0 "
    "--k3s-arg --kube-controller-manager-arg=node-monitor-grace-period=16s@server:0 "
    "--k3s-arg --kubelet-arg=image-gc-high-threshold=100@all "
    "--k3s-arg --kubelet-arg=eviction-hard=memory.available<100Mi@all",
    "kind": "kind create cluster --name holdfast --wait 120s --config -",
}
LOADED = {"k3d": "k3d image import --cluster holdfast", "kind": "kind load image-archive --name holdfast"}


def test_a_cluster_is_made_once_and_images_are_loaded_once(shell: Shell, maker: ClusterTool, tmp_path: Path) -> None:
    platform = DockerProvider(maker)
    platform.up(3)
    assert CREATED[maker.name] in shell.asked
    assert f"{LOADED[maker.name]} {tmp_path / 'platform-1.tar'}" in shell.asked
    assert platform.kubeconfig.read_text() == kubeconfig_of(f"{maker.name}-holdfast")
    assert stat.S_IMODE(platform.kubeconfig.stat().st_mode) == 0o600
    shell.states = dict.fromkeys(shell.nodes, "exited")
    shell.asked.clear()
    platform.up(3)
    assert f"docker start {' '.join(MACHINES[maker.label])}" in shell.asked, "the control plane comes first"
    assert not [command for command in shell.asked if "create" in command or LOADED[maker.name] in command]


def test_the_kind_control_plane_also_runs_workloads() -> None:
    first, *others = yaml.safe_load(KIND.create(3)[1])["nodes"]
    assert (first["role"], others) == ("control-plane", [{"role": "worker"}] * 2)
    (patch,) = first["kubeadmConfigPatches"]
    assert yaml.safe_load(patch) == {"kind": "InitConfiguration", "nodeRegistration": {"taints": []}}
    assert "taints" not in KIND.create(1)[1], "there kind removes the taint itself"


def test_kind_evicts_pods_from_a_lost_node_as_quickly_as_the_embedded_cluster() -> None:
    cluster, kubelet = map(yaml.safe_load, yaml.safe_load(KIND.create(3)[1])["kubeadmConfigPatches"])
    assert cluster["controllerManager"]["extraArgs"] == {"node-monitor-grace-period": "16s"}
    assert cluster["apiServer"]["extraArgs"]["default-unreachable-toleration-seconds"] == "30"
    assert kubelet["nodeLeaseDurationSeconds"] == 16


def test_without_root_no_cluster_is_made(shell: Shell, maker: ClusterTool, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("os.geteuid", lambda: 1000)  # some user
    platform = DockerProvider(maker)
    with pytest.raises(Refusal, match=f"root to build the images for {maker.name}") as refused:
        platform.up(3)
    assert (refused.value.exit_code, shell.asked) == (ExitCode.NOT_ROOT, [])
    assert [need.title for need in platform.doctor() if not need.present] == ["root"]


def test_the_status_needs_no_root(cluster: DockerProvider, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("os.geteuid", lambda: 1000)
    assert cluster.status().running


def test_down_removes_the_cluster_that_holdfast_created(shell: Shell, cluster: DockerProvider) -> None:
    cluster.down()
    assert (shell.states, list(cluster.kubeconfig.parent.iterdir())) == ({}, [])
    shell.asked.clear()
    cluster.down()
    assert shell.changes() == []


@pytest.mark.parametrize("had_own_cluster", [False, True])
def test_somebody_elses_cluster_of_the_same_name_is_left_alone(shell: Shell, had_own_cluster: bool) -> None:
    platform = DockerProvider(shell.maker)
    if had_own_cluster:
        platform.up(3)
    shell.create_cluster()
    shell.asked.clear()
    for command in (lambda: platform.up(3), platform.down):
        with pytest.raises(Refusal, match=f"nothing shows that holdfast created it.*`{shell.maker.name} ") as refused:
            command()
        assert refused.value.exit_code == ExitCode.UNSAFE_TARGET
    with pytest.raises(Refusal, match="There is no node"):
        platform.node_faults.power_off(shell.nodes[1], back_after=1)
    platform.node_faults.power_off_all(back_after=1)
    assert shell.changes() == []


def test_somebody_elses_kubeconfig_of_the_same_name_is_left_alone(shell: Shell) -> None:
    platform = DockerProvider(shell.maker)
    platform.kubeconfig.parent.mkdir()
    platform.kubeconfig.write_text(kubeconfig_of("dev"))
    for command in (lambda: platform.up(3), platform.down):
        with pytest.raises(Refusal, match="a cluster that holdfast did not create"):
            command()
    assert platform.kubeconfig.read_text() == kubeconfig_of("dev")


def test_down_without_a_cluster_does_not_turn_to_an_installed_tool(
    shell: Shell, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("HOLDFAST_PLATFORM", raising=False)
    monkeypatch.setattr(EmbeddedProvider, "down", lambda _: None)
    monkeypatch.setattr(EmbeddedProvider, "purge", purge := MagicMock())
    shell.create_cluster()
    assert commands.down(Namespace(setups=[], purge=True)) == ExitCode.OK
    assert (shell.asked, purge.call_count) == ([], 1)


def test_an_import_that_fails_silently_is_an_error_and_is_repeated(shell: Shell) -> None:
    platform, shell.import_reaches = DockerProvider(shell.maker), shell.nodes[:1]
    with pytest.raises(Refusal, match=f"(?s)platform-1.tar did not reach every node.*{shell.nodes[1]}"):
        platform.up(3)
    shell.import_reaches = shell.nodes
    platform.up(3)
    assert shell.image_ids == dict.fromkeys(shell.nodes, IMAGE_ID)


def test_up_restores_an_image_that_a_node_lacks_or_has_in_another_build(shell: Shell, cluster: DockerProvider) -> None:
    for image_ids in ({shell.nodes[0]: IMAGE_ID}, dict.fromkeys(shell.nodes, "cd" * 32)):
        shell.image_ids = image_ids
        cluster.up(3)
        assert shell.image_ids == dict.fromkeys(shell.nodes, IMAGE_ID)


def test_powering_off_kills_the_container_and_waits_for_it(shell: Shell, cluster: DockerProvider) -> None:
    cluster.node_faults.power_off(shell.nodes[1], back_after=1)
    assert shell.changes() == [f"docker kill {shell.nodes[1]}", f"docker wait {shell.nodes[1]}"]


def test_faults_and_reverts_work_with_a_node_that_is_off(shell: Shell, cluster: DockerProvider) -> None:
    faults, node = cluster.node_faults, shell.nodes[1]
    shell.states[node] = "exited"
    faults.reconnect(node)
    assert (faults.is_connected(node), shell.changes()) == (False, [])
    faults.power_off_all(back_after=1)
    assert set(shell.states.values()) == {"exited"}
    faults.power_on_all()
    assert set(shell.states.values()) == {"running"}


def test_a_frozen_node_does_not_keep_the_others_off(shell: Shell, cluster: DockerProvider) -> None:
    shell.states = dict(zip(shell.nodes, ("paused", "exited"), strict=True))
    cluster.node_faults.power_on_all()
    assert shell.states[shell.nodes[1]] == "running"


def test_a_node_is_cut_off_using_the_hosts_programs(shell: Shell, cluster: DockerProvider) -> None:
    node = shell.nodes[1]
    write_processes(docker.PROC, f"system.slice/docker-{shell.ids[node]}.scope/init.scope", "net:[2]")
    assert cluster.node_faults.why_cannot_cut_off(node) == ""
    cluster.node_faults.cut_off(node, back_after=1)
    (command,) = shell.changes()
    assert command.startswith(f"nsenter --target {PID} --net sh -c nft -f -")


@pytest.mark.parametrize(
    ("cgroup", "network"),
    [("", ""), ("user.slice", "net:[1]"), ("docker/another-container", "net:[2]"), ("docker/{id}", "net:[1]")],
    ids=["no such process", "a user's process", "another container", "the host's network"],
)
def test_no_network_but_the_nodes_is_ever_cut_off(
    shell: Shell, cluster: DockerProvider, cgroup: str, network: str
) -> None:
    node, world = shell.nodes[1], MagicMock(**{"suite.platform": cluster})
    if cgroup:
        write_processes(docker.PROC, cgroup.format(id=shell.ids[node]), network)
    with pytest.raises(Skipped, match=f"cannot enter the network of the node {node}"):
        node_loss_fault(world, node, 1, "cut-off")
    with pytest.raises(Refusal, match="Nothing was changed"):
        cluster.node_faults.cut_off(node, back_after=1)
    assert shell.changes() == []


def test_each_node_reports_its_start_time(cluster: DockerProvider, maker: ClusterTool) -> None:
    nodes = cluster.status().nodes
    assert [node.name for node in nodes] == MACHINES[maker.label]
    assert nodes[1].since - nodes[0].since == pytest.approx(5 - 0.123456)  # seconds


def test_an_unknown_node_is_rejected(cluster: DockerProvider, maker: ClusterTool) -> None:
    with pytest.raises(Refusal, match=MACHINES[maker.label][1]):
        cluster.node_faults.is_powered("moon")


def test_without_docker_the_remedy_is_named(monkeypatch: pytest.MonkeyPatch, maker: ClusterTool) -> None:
    monkeypatch.setattr("shutil.which", lambda _: None)
    with pytest.raises(Refusal, match=f"docker and {maker.name}") as refused:
        DockerProvider(maker).status()
    assert refused.value.exit_code == ExitCode.NO_PLATFORM


@pytest.mark.parametrize(
    ("installed", "chosen"),
    [
        ({"docker", "k3d", "kind"}, "k3d"),
        ({"docker", "kind"}, "kind"),
        ({"docker"}, "embedded"),
        ({"k3d", "kind"}, "embedded"),
    ],
)
def test_the_default_platform_is_one_that_the_host_can_run(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, installed: set[str], chosen: str
) -> None:
    monkeypatch.setenv("HOLDFAST_STATE", str(tmp_path))
    monkeypatch.delenv("HOLDFAST_PLATFORM", raising=False)
    monkeypatch.setattr("shutil.which", lambda tool: tool if tool in installed else None)
    assert commands.local_platform().name == chosen
    (tmp_path / "kubeconfig").touch()
    assert commands.local_platform().name == "embedded", "a cluster that is there already is not forsaken"
