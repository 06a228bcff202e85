"""kind and k3d clusters, against a fake of docker, kind and k3d. `.ci/run kind` tests real ones."""

from __future__ import annotations

import json
import os
import stat
from argparse import Namespace
from dataclasses import replace
from pathlib import Path
from subprocess import CompletedProcess
from unittest.mock import MagicMock

import pytest
import yaml

from holdfast.base.errors import ExitCode, Refusal, Skipped
from holdfast.base.progress import ProgressReporter
from holdfast.programs import go_build, toolchain
from holdfast.programs.commands import CommandFailed
from holdfast.scenario.injection.lost_nodes import node_loss_fault
from holdfast_lab import commands, kubectl, node_faults, readiness
from holdfast_lab.docker import client, images, provider
from holdfast_lab.docker.provider import DockerProvider
from holdfast_lab.docker.tools import K3D, KIND, ClusterSettings, ClusterTool
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.recipes import ImageSet, Recipe

MACHINES = {
    K3D.label: ["k3d-holdfast-server-0", "k3d-holdfast-agent-0"],
    KIND.label: ["holdfast-control-plane", "holdfast-worker"],
}
STARTED = "2026-03-02T10:00:00.123456789Z\n2026-03-02T10:00:05Z\n"  # as docker writes it, in nanoseconds
SITE = Recipe(["localhost/holdfast/site:1"], "FROM localhost/holdfast/base:1\n")
LOCAL_SOCKET = "unix:///var/run/docker.sock"


class Shell:
    """Stands in for a host with Docker and one cluster tool, and notes every command."""

    def __init__(self, maker: ClusterTool) -> None:
        self.maker = maker
        self.asked: list[str] = []
        self.stdin = ""
        self.states: dict[str, str] = {}
        self.ids: dict[str, str] = {}
        self.built: dict[str, str] = {}  # image name -> id
        self.saved: list[str] = []
        self.node_images: dict[str, dict[str, str]] = {}
        self.import_reaches = self.nodes = MACHINES[maker.label]
        self.endpoint, self.architecture, self.nft = LOCAL_SOCKET, toolchain.HOST_ARCHITECTURE, "/usr/sbin/nft"
        self.errors: dict[str, BaseException] = {}  # raised after a command that contains the key

    def create_cluster(self) -> None:
        self.states = dict.fromkeys(self.nodes, "running")
        self.ids = {name: os.urandom(32).hex() for name in self.nodes}
        self.node_images = {name: {} for name in self.nodes}

    def run(self, command: list[str | Path], stdin: bytes = b"", **_: object) -> CompletedProcess[str]:
        words = [Path(command[0]).name, *map(str, command[1:])]
        self.asked.append(line := " ".join(words))
        self.stdin = stdin.decode() or self.stdin
        output = self._docker(words[1:]) if words[0] == "docker" else self._tool(words)
        for text, error in self.errors.items():
            if text in line:
                raise error
        return CompletedProcess(words, 0, output, "")

    def _docker(self, words: list[str]) -> str:
        match words:
            case ["version", *_]:
                return json.dumps({"Version": "28.0.0", "Arch": self.architecture})
            case ["info", *_]:
                return str(8 * 2**30)
            case ["ps", *_]:  # the newest first
                return "\n".join(f"{name} {self.ids[name]} {self.states[name]}" for name in reversed(self.states))
            case ["inspect", _, "{{.State.StartedAt}}", *_]:
                return STARTED
            case ["inspect", *_]:  # the worker was the first to get an address
                return "172.18.0.10 \n172.18.0.9 \n"
            case ["exec", name, "crictl", *_]:
                listed = [{"id": image_id, "repoTags": [tag]} for tag, image_id in self.node_images[name].items()]
                return json.dumps({"images": listed})
            case ["exec", _, "sh", "-c", "command -v nft || true"]:
                return self.nft
            case ["cp", *_, target]:
                Path(target).touch()
            case ["images", *_]:
                return "\n".join(f"{name} {image_id}" for name, image_id in self.built.copy().items())
            case ["build", *flags]:
                tags = [flags[index + 1] for index, flag in enumerate(flags) if flag == "--tag"]
                self.built |= dict.fromkeys(tags, os.urandom(6).hex())
            case ["rmi", *names]:
                self.built = {name: image_id for name, image_id in self.built.items() if name not in names}
            case ["save", _, _, *names]:
                self.saved = names
            case ["kill", *names]:
                if any(self.states[name] == "exited" for name in names):
                    raise CommandFailed(words, 1, "container is not running")
                self.states |= dict.fromkeys(names, "exited")
            case ["start", *names]:
                if any(self.states[name] == "paused" for name in names):
                    raise CommandFailed(words, 1, "cannot start a paused container")
                self.states |= dict.fromkeys(names, "running")
            case ["unpause", name]:
                self.states[name] = "running"
        return ""

    def _tool(self, words: list[str]) -> str:
        if "create" in words:
            self.create_cluster()
        elif tuple(words[1:]) == self.maker.delete:
            self.states = {}
        elif tuple(words[1:-1]) == self.maker.load:
            for node in self.import_reaches:
                self.node_images[node] |= {name: self.built[name] for name in self.saved}
        return kubeconfig_of(f"{self.maker.name}-holdfast")

    def changes(self) -> list[str]:
        reads = tuple(f"docker {verb} " for verb in ("ps", "inspect", "version", "info", "context", "images"))
        return [line for line in self.asked if not line.startswith(reads) and not line.endswith(("json", "|| true"))]

    def builds(self) -> list[str]:
        return [line.split("--tag ")[1].split()[0] for line in self.asked if line.startswith("docker build")]


def kubeconfig_of(context: str) -> str:
    return yaml.safe_dump({"contexts": [{"name": context, "context": {}}]})


def site(recipe: Recipe = SITE):
    return lambda: [ImageSet("site", [recipe])]


@pytest.fixture(params=[K3D, KIND], ids=lambda maker: maker.name)
def maker(request: pytest.FixtureRequest) -> ClusterTool:
    return request.param


@pytest.fixture
def shell(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, maker: ClusterTool) -> Shell:
    made = Shell(maker)
    monkeypatch.setattr("os.geteuid", lambda: 1000)  # some user
    monkeypatch.setattr(client, "run", made.run)
    monkeypatch.setattr(client, "_endpoint", lambda: made.endpoint)
    monkeypatch.setattr("sys.platform", "linux")
    monkeypatch.setattr(provider, "run", made.run)
    monkeypatch.setattr(provider, "LISTING_TIMEOUT_S", 0.0)
    monkeypatch.setattr(toolchain, "is_at_least", lambda *_: True)
    monkeypatch.setattr(node_faults, "CGROUP_ROOT", tmp_path / "cgroup")
    monkeypatch.setattr(node_faults.subprocess, "Popen", MagicMock())
    monkeypatch.setenv("HOLDFAST_STATE", str(tmp_path / "state"))
    monkeypatch.setenv("HOLDFAST_CACHE", str(tmp_path / "cache"))
    monkeypatch.delenv("HOLDFAST_PLATFORM", raising=False)
    monkeypatch.setattr("shutil.which", lambda tool, **_: f"/nowhere/{tool}")
    monkeypatch.setattr(kubectl, "run", lambda _, arguments, **__: made.asked.append(f"kubectl {arguments} json") or "")
    monkeypatch.setattr(readiness, "not_ready", lambda *_: [])
    monkeypatch.setattr(readiness, "wait_until_ready", lambda *_, **__: made.asked.append("wait for json"))
    return made


@pytest.fixture
def cluster(shell: Shell) -> DockerProvider:
    """A cluster that holdfast has created."""
    platform = DockerProvider(shell.maker)
    platform.up(3, site())
    shell.asked.clear()
    return platform


def test_a_user_without_root_gets_a_cluster_with_only_the_needed_images(shell: Shell, maker: ClusterTool) -> None:
    platform = DockerProvider(maker)
    platform.up(3, site())
    assert platform.kubeconfig.read_text() == kubeconfig_of(f"{maker.name}-holdfast")
    assert stat.S_IMODE(platform.kubeconfig.stat().st_mode) == 0o600
    assert shell.builds().index("localhost/holdfast/base:1") < shell.builds().index(SITE.names[0])
    loaded = {name.removeprefix("localhost/holdfast/").partition(":")[0] for name in shell.node_images[shell.nodes[1]]}
    assert loaded == {"traefik", "site"}
    assert shell.asked[-1] == "wait for json"


def test_a_second_up_changes_nothing(shell: Shell, cluster: DockerProvider) -> None:
    cluster.up(3, site())
    assert shell.changes() == []


def test_a_changed_image_is_rebuilt_and_replaces_its_former_version(shell: Shell, cluster: DockerProvider) -> None:
    changed = replace(SITE, containerfile=f"{SITE.containerfile}USER 1\n")
    cluster.up(3, site(changed))
    assert (shell.builds(), shell.saved) == (SITE.names, [*SITE.names, images.versioned_name(changed)])
    assert images.versioned_name(SITE) not in shell.built
    cluster.up(3, site())
    assert images.is_current(SITE, shell.node_images[shell.nodes[0]]), "although the node has seen that version before"


def test_a_failed_build_is_not_repeated_for_each_image_that_needs_it(shell: Shell) -> None:
    shell.errors["holdfast/base:1"] = CommandFailed(["docker", "build"], 1, "no route to host")
    recipes = [replace(SITE, names=[f"localhost/holdfast/site{number}:1"]) for number in range(5)]
    with pytest.raises(Refusal, match=r"The image base could not be built.*no route to host"):
        images.ImageBuilder("amd64", ProgressReporter()).build_all(recipes)
    assert shell.builds() == ["localhost/holdfast/base:1"]


def test_purging_spares_a_users_image_that_is_based_on_ours(shell: Shell, cluster: DockerProvider) -> None:
    shell.built["mine:1"] = "123"
    images.purge(ProgressReporter())
    assert shell.built == {"mine:1": "123"}


def test_stopped_nodes_start_in_the_order_of_their_addresses(shell: Shell, cluster: DockerProvider) -> None:
    shell.states = dict.fromkeys(shell.nodes, "exited")
    cluster.up(3, site())
    assert shell.changes() == [f"docker start {shell.nodes[1]} {shell.nodes[0]}"]


def test_up_reverts_the_faults_of_a_killed_run(shell: Shell, cluster: DockerProvider) -> None:
    cluster.node_faults.cut_off(shell.nodes[1], back_after=1)
    shell.states[shell.nodes[0]] = "paused"
    shell.asked.clear()
    cluster.up(3, site())
    unpause, reconnect = shell.changes()
    assert unpause == f"docker unpause {shell.nodes[0]}"
    assert reconnect.startswith(f"docker exec {shell.nodes[1]} sh -c nft 'add table")


def test_an_interrupted_creation_is_repeated(shell: Shell) -> None:
    platform, shell.errors["create"] = DockerProvider(shell.maker), KeyboardInterrupt()
    with pytest.raises(KeyboardInterrupt):
        platform.up(3)
    interrupted, shell.errors = shell.ids, {}
    assert commands.local_platform().name == platform.name
    platform.up(3)
    assert shell.ids != interrupted
    assert platform.status().running


def test_a_cluster_that_was_created_is_never_recreated(shell: Shell) -> None:
    platform, shell.errors["docker cp"] = DockerProvider(shell.maker), KeyboardInterrupt()
    with pytest.raises(KeyboardInterrupt):
        platform.up(3)
    created, shell.errors = shell.ids, {}
    platform.up(3)
    assert shell.ids == created
    assert any("deployment/coredns" in line for line in shell.asked), "its set-up is finished instead"


def test_a_cluster_that_somebody_else_creates_meanwhile_is_not_adopted(shell: Shell) -> None:
    platform = DockerProvider(shell.maker)
    shell.errors["create"] = CommandFailed(["kind"], 1, "ERROR: node(s) already exist for a cluster with the name")
    with pytest.raises(Refusal, match="already exist"):
        platform.up(3)
    with pytest.raises(Refusal, match="no record of creating it"):
        platform.down()


@pytest.mark.parametrize("maker", [K3D])
def test_the_helper_container_of_k3d_is_no_node(shell: Shell, cluster: DockerProvider) -> None:
    shell.states["k3d-holdfast-tools"], shell.ids["k3d-holdfast-tools"] = "running", "123"
    assert [node.name for node in cluster.nodes()] == shell.nodes


def test_the_docker_snap_gets_files_that_it_may_read(shell: Shell, monkeypatch: pytest.MonkeyPatch, tmp_path: Path):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setattr("shutil.which", lambda tool: f"/snap/bin/{tool}")
    shell.errors["docker cp"] = CommandFailed(["docker"], 1, "permission denied")
    monkeypatch.setattr(go_build, "build", compile_kubectl := MagicMock())
    DockerProvider(shell.maker).up(3)
    transfers = [line for line in shell.asked if line.startswith(("docker build", "docker save"))]
    assert transfers
    assert all(f"{tmp_path}/snap/docker/common/" in line for line in transfers)
    assert compile_kubectl.call_args[0][0].name == "kubectl"


def test_the_status_without_a_cluster_names_a_wrong_docker_host(shell: Shell, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("DOCKER_HOST", "unix:///nowhere")
    shell.errors["docker version"] = CommandFailed(["docker"], 1, "Cannot connect. Is the docker daemon running?\n")
    with pytest.raises(Refusal, match=r"Cannot connect\. Start Docker at unix:///nowhere, or correct DOCKER_HOST"):
        DockerProvider(shell.maker).status()


def test_a_node_image_that_cannot_be_pulled_names_the_variable(shell: Shell) -> None:
    output = 'ERROR: failed to create cluster: failed to pull image "kindest/node"\n' + "more\n" * 9
    shell.errors["create"] = CommandFailed(["kind"], 1, output)
    with pytest.raises(Refusal, match=r"failed to pull image.*HOLDFAST_NODE_IMAGE"):
        DockerProvider(shell.maker).up(3)


def test_the_node_image_and_the_subnets_can_be_chosen(shell: Shell, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOLDFAST_NODE_IMAGE", "mirror.test/node:v1.34.3")
    monkeypatch.setenv("HOLDFAST_POD_SUBNET", "10.200.0.0/16")
    monkeypatch.setenv("HOLDFAST_SERVICE_SUBNET", "10.201.0.0/20")
    DockerProvider(shell.maker).up(3)
    (create,) = (line for line in shell.asked if " create " in line)
    assert "--image mirror.test/node:v1.34.3" in create
    assert all(subnet in create + shell.stdin for subnet in ("10.200.0.0/16", "10.201.0.0/20"))


@pytest.mark.parametrize(
    ("pods", "problem"),
    [
        ("10.200", "not a subnet"),
        ("10.200.0.1/16", "not a subnet"),
        ("10.0.0.0/24", "small"),
        ("10.0.0.0/8", "overlap"),
    ],
)
def test_a_wrong_subnet_is_refused(monkeypatch: pytest.MonkeyPatch, pods: str, problem: str) -> None:
    monkeypatch.setenv("HOLDFAST_POD_SUBNET", pods)
    monkeypatch.setenv("HOLDFAST_SERVICE_SUBNET", "10.201.0.0/20")
    with pytest.raises(Refusal, match=f"HOLDFAST_POD_SUBNET.*{problem}"):
        ClusterSettings.from_environment()


@pytest.mark.parametrize(
    ("endpoint", "address"),
    [(LOCAL_SOCKET, "127.0.0.1"), ("tcp://192.0.2.7:2376", "192.0.2.7"), ("ssh://me@192.0.2.7", "192.0.2.7")],
)
def test_the_api_server_is_published_only_where_the_daemon_is_reached(shell: Shell, endpoint: str, address: str):
    platform, shell.endpoint = DockerProvider(shell.maker), endpoint
    platform.up(3)
    assert f"apiServerAddress: {address}" in shell.stdin or f"--api-port {address}:random" in " ".join(shell.asked)
    assert ("apiServerPort" in shell.stdin) == (shell.maker is KIND and endpoint != LOCAL_SOCKET)
    assert platform.runs_on_this_machine() == (endpoint == LOCAL_SOCKET)


@pytest.mark.parametrize("maker", [KIND])
def test_a_mac_with_only_docker_compiles_kind_and_kubectl(shell: Shell, monkeypatch: pytest.MonkeyPatch) -> None:
    compiled = {}

    def build(program, *_):
        compiled[program.name] = "for Linux" if program.runs_in_container else "for the host"
        return Path(program.name)

    monkeypatch.setattr("sys.platform", "darwin")
    monkeypatch.setattr("shutil.which", lambda tool: "/bin/docker" if tool == "docker" else None)
    monkeypatch.setattr(go_build, "build", build)
    commands.local_platform().up(3)
    assert compiled == {"kind": "for the host", "kubectl": "for the host"}


def test_k3d_disables_what_conflicts_and_sets_the_heartbeat() -> None:
    arguments, settings = K3D.create(3, "127.0.0.1", ClusterSettings())
    assert {"--disable=traefik@server:0", "--kubelet-arg=image-gc-high-threshold=100@all"} <= set(arguments)
    (file,) = yaml.safe_load(settings)["files"]
    assert f"--kubelet-arg=config={file['destination']}@all" in arguments
    assert yaml.safe_load(file["source"])["nodeLeaseDurationSeconds"] == 16


def kind_settings(nodes: int, image: str = ""):
    return yaml.safe_load(KIND.create(nodes, "127.0.0.1", ClusterSettings(image))[1])


def test_an_old_kubelet_gets_no_setting_that_it_does_not_know() -> None:
    assert "featureGates" in str(kind_settings(3))
    assert "featureGates" in str(kind_settings(3, "mirror.test:5000/node:v1.32.0"))
    assert "featureGates" not in str(kind_settings(3, "kindest/node:v1.31.4@sha256:12"))


def test_the_kind_control_plane_also_runs_workloads() -> None:
    first, *others = kind_settings(3)["nodes"]
    assert (first["role"], others) == ("control-plane", [{"role": "worker"}] * 2)
    (patch,) = first["kubeadmConfigPatches"]
    assert yaml.safe_load(patch) == {"kind": "InitConfiguration", "nodeRegistration": {"taints": []}}
    assert "taints" not in str(kind_settings(1)), "there kind removes the taint itself"


def test_kind_evicts_pods_from_a_lost_node_as_quickly_as_the_embedded_cluster() -> None:
    cluster, kubelet = map(yaml.safe_load, kind_settings(3)["kubeadmConfigPatches"])
    assert cluster["controllerManager"]["extraArgs"]["node-monitor-grace-period"] == "16s"
    assert cluster["apiServer"]["extraArgs"]["default-unreachable-toleration-seconds"] == "30"
    assert kubelet["nodeLeaseDurationSeconds"] == 16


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
        with pytest.raises(Refusal, match=f"no record of.*`docker rm .*{shell.nodes[1]}") as refused:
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


def test_down_without_a_cluster_needs_no_root_and_spares_a_foreign_one(shell: Shell) -> None:
    shell.create_cluster()
    assert commands.down(Namespace(setups=[], purge=True)) == ExitCode.OK
    assert shell.changes() == []


def test_an_import_that_fails_silently_is_an_error_and_is_repeated(shell: Shell) -> None:
    platform, shell.import_reaches = DockerProvider(shell.maker), shell.nodes[:1]
    with pytest.raises(Refusal, match=f"(?s)did not reach every node.*{SITE.names[0]}"):
        platform.up(3, site())
    shell.import_reaches = shell.nodes
    platform.up(3, site())
    assert images.is_current(SITE, shell.node_images[shell.nodes[1]])


def test_up_restores_an_image_that_a_node_has_in_another_build(shell: Shell, cluster: DockerProvider) -> None:
    shell.node_images[shell.nodes[1]][SITE.names[0]] = "another"
    cluster.up(3, site())
    assert images.is_current(SITE, shell.node_images[shell.nodes[1]])
    assert shell.builds() == []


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


def test_a_node_is_cut_off_from_inside_its_container(shell: Shell, cluster: DockerProvider) -> None:
    assert cluster.node_faults.why_cannot_cut_off(shell.nodes[1]) == ""
    cluster.node_faults.cut_off(shell.nodes[1], back_after=1)
    (command,) = shell.changes()
    assert command.startswith(f"docker exec {shell.nodes[1]} sh -c nft -f -")


def test_cutting_off_a_node_without_nft_is_skipped(shell: Shell, cluster: DockerProvider) -> None:
    shell.nft = ""
    with pytest.raises(Skipped, match="needs `nft`"):
        node_loss_fault(MagicMock(**{"suite.platform": cluster}), shell.nodes[1], 1, "cut-off")


def test_each_node_reports_its_start_time(cluster: DockerProvider, maker: ClusterTool) -> None:
    nodes = cluster.status().nodes
    assert [node.name for node in nodes] == MACHINES[maker.label]
    assert nodes[1].since - nodes[0].since == pytest.approx(5 - 0.123456)  # seconds


def test_an_unknown_node_is_rejected(cluster: DockerProvider, maker: ClusterTool) -> None:
    with pytest.raises(Refusal, match=MACHINES[maker.label][1]):
        cluster.node_faults.is_powered("moon")


@pytest.mark.parametrize(
    ("output", "remedy"),
    [
        ("Cannot connect to the Docker daemon at unix:///var/run/docker.sock.", "Start Docker"),
        ("timed out after 10 s", "Start Docker"),
        ("dial unix /var/run/docker.sock: connect: permission denied", "usermod -aG docker"),
    ],
)
def test_a_docker_that_cannot_be_used_has_its_remedy(shell: Shell, cluster: DockerProvider, output: str, remedy: str):
    shell.errors = dict.fromkeys(("docker version", "docker ps"), CommandFailed(["docker"], 1, output))
    for command in (cluster.status, cluster.down, lambda: cluster.up(3)):
        with pytest.raises(Refusal, match=remedy) as refused:
            command()
        assert refused.value.exit_code == ExitCode.NO_PLATFORM
    assert cluster.kubeconfig.exists()
    assert [need.title for need in cluster.doctor() if not need.present] == ["docker"]


@pytest.mark.parametrize("maker", [K3D])
@pytest.mark.parametrize(
    ("endpoint", "installed", "chosen"),
    [
        (LOCAL_SOCKET, {"docker", "dockerd", "k3d"}, "kind"),
        (LOCAL_SOCKET, {"docker", "socket"}, "kind"),
        ("unix:///home/me/.docker/desktop/docker.sock", {"docker"}, "kind"),
        ("tcp://docker:2375", {"docker"}, "kind"),
        (LOCAL_SOCKET, {"docker", "kind", "k3d"}, "embedded"),
        ("", {"kind", "k3d"}, "embedded"),
    ],
)
def test_kind_is_the_default_where_a_docker_engine_is_installed(
    shell: Shell, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, endpoint: str, installed: set[str], chosen: str
) -> None:
    socket = tmp_path / "docker.sock"
    if "socket" in installed:
        socket.symlink_to("of a stopped Docker Desktop")
    shell.endpoint = endpoint.replace(LOCAL_SOCKET, f"unix://{socket}")
    monkeypatch.setattr(client, "DEFAULT_SOCKET", socket)
    monkeypatch.setattr("shutil.which", lambda tool, **_: tool if tool in installed else None)
    assert commands.local_platform().name == chosen
    monkeypatch.setenv("HOLDFAST_PLATFORM", "auto")
    assert commands.local_platform().name == chosen
    (tmp_path / "state").mkdir()
    (tmp_path / "state/kubeconfig").touch()
    assert commands.local_platform().name == EmbeddedProvider.name, "an existing cluster is kept"
