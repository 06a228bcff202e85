"""The commands sent to docker, k3d and kind. They are not executed, because that needs Docker."""

from __future__ import annotations

import stat
from pathlib import Path
from subprocess import CompletedProcess

import pytest
import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters.base import ImageArchive
from holdfast_lab import commands, docker
from holdfast_lab.docker import K3D, KIND, ClusterTool, DockerEngine, DockerProvider
from holdfast_lab.embedded import platform_images

MACHINES = {
    K3D.label: ["k3d-holdfast-server-0", "k3d-holdfast-agent-0"],
    KIND.label: ["holdfast-control-plane", "holdfast-worker"],
}
STARTED = "2026-03-02T10:00:00.123456789Z\n2026-03-02T10:00:05Z\n"  # as docker writes it, in nanoseconds
both = pytest.mark.parametrize("maker", [K3D, KIND], ids=lambda maker: maker.name)


class Shell:
    """Stands in for the machine: notes every command; docker knows two machines of each maker, the newest first."""

    def __init__(self) -> None:
        self.asked: list[str] = []
        self.empty = False  # whether there is no cluster yet

    def run(self, words: list[str], **_: object) -> CompletedProcess[str]:
        command = " ".join(words)
        self.asked.append(command)
        machines = [name for label, names in MACHINES.items() if label in command for name in reversed(names)]
        answers = {"ps": "" if self.empty else "\n".join(machines), "inspect": "42" if "Pid" in command else STARTED}
        return CompletedProcess(words, 0, answers.get(words[1], "a kubeconfig"), "")


@pytest.fixture(autouse=True)
def _as_root(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("os.geteuid", lambda: 0)


@pytest.fixture
def shell(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Shell:
    made = Shell()
    monkeypatch.setattr(docker, "run", made.run)
    monkeypatch.setenv("HOLDFAST_STATE", str(tmp_path / "state"))
    monkeypatch.setattr("shutil.which", lambda tool: f"/bin/{tool}")
    monkeypatch.setattr(platform_images, "prepare", lambda tried, *_: tried[0])
    monkeypatch.setattr(
        platform_images, "cluster_archives", lambda *_: [ImageArchive(tmp_path / "platform-1.tar", "1")]
    )
    monkeypatch.setattr(DockerProvider, "_install_add_ons", lambda *_: None)
    return made


CREATED = {
    "k3d": "k3d cluster create holdfast --servers 1 --agents 2 --timeout 120s --subnet auto --no-lb "
    "--kubeconfig-update-default=false --k3s-arg --disable=traefik@server:0 --k3s-arg --disable=servicelb@server:0 "
    "--k3s-arg --disable=metrics-server@server:0 "
    "--k3s-arg --kube-apiserver-arg=default-not-ready-toleration-seconds=30@server:0 "
    "--k3s-arg --kube-apiserver-arg=default-unreachable-toleration-seconds=30@server:0 "
    "--k3s-arg --kube-controller-manager-arg=node-monitor-grace-period=16s@server:0",
    "kind": "kind create cluster --name holdfast --wait 120s --config -",
}
LOADED = {"k3d": "k3d image import --cluster holdfast", "kind": "kind load image-archive --name holdfast"}


@both
def test_a_cluster_is_made_once_and_images_are_loaded_once(shell: Shell, maker: ClusterTool, tmp_path: Path) -> None:
    platform = DockerProvider(maker)
    shell.empty = True
    platform.up(3)
    assert CREATED[maker.name] in shell.asked
    assert f"{LOADED[maker.name]} {tmp_path / 'platform-1.tar'}" in shell.asked
    assert platform.kubeconfig.read_text() == "a kubeconfig"
    assert stat.S_IMODE(platform.kubeconfig.stat().st_mode) == 0o600
    shell.empty = False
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


@both
def test_without_root_no_cluster_is_made(shell: Shell, maker: ClusterTool, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("os.geteuid", lambda: 1000)  # some user
    platform = DockerProvider(maker)
    with pytest.raises(Refusal, match=f"root to build the images for {maker.name}") as refused:
        platform.up(3)
    assert (refused.value.exit_code, shell.asked) == (ExitCode.NOT_ROOT, [])
    assert [need.title for need in platform.doctor() if not need.present] == ["root"]
    assert platform.status().running, "looking needs no root"


@both
def test_powering_off_kills_the_container_and_waits_for_it(shell: Shell, maker: ClusterTool) -> None:
    DockerEngine(maker).kill(["holdfast-worker"])
    assert shell.asked == ["docker kill holdfast-worker", "docker wait holdfast-worker"]


def test_a_node_is_disconnected_using_the_hosts_programs(shell: Shell) -> None:
    DockerEngine(K3D).execute("k3d-holdfast-agent-0", "nft list tables")
    assert shell.asked[-1] == "nsenter --target 42 --net sh -c nft list tables"


@both
def test_each_node_reports_its_start_time(shell: Shell, maker: ClusterTool) -> None:
    nodes = DockerProvider(maker).status().nodes
    assert [node.name for node in nodes] == MACHINES[maker.label]
    assert nodes[1].since - nodes[0].since == pytest.approx(5 - 0.123456)  # seconds


@both
def test_an_unknown_node_is_rejected(shell: Shell, maker: ClusterTool) -> None:
    with pytest.raises(Refusal, match=MACHINES[maker.label][1]):
        DockerProvider(maker).node_faults.is_powered("moon")


@both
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
