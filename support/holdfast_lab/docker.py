"""Clusters whose nodes are Docker containers, created by k3d or kind.

Add-ons that they lack are taken from the embedded platform. Images are also built by the embedded platform's code,
which requires root. The k3d and kind commands follow their documentation, but have not been run with Docker.
"""

from __future__ import annotations

import io
import json
import os
import shutil
import tarfile
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml
from hamcrest import anything, empty
from hamcrest.core.matcher import Matcher

from holdfast.base.errors import Broken, ExitCode, Refusal, Unknown
from holdfast.base.files import write_atomically
from holdfast.base.limits import scale_timeout
from holdfast.base.paths import state_dir
from holdfast.base.progress import ProgressReporter
from holdfast.base.waiting import Deadline, eventually
from holdfast.clusters.base import Archives, ClusterStatus, HostPrerequisite, ImageArchive, NodeState
from holdfast.kube.kubeconfig import read as read_kubeconfig
from holdfast.programs.commands import CommandFailed, run
from holdfast_lab import freshness, kubeconfigs, kubectl
from holdfast_lab.embedded import addons, platform_images, routes
from holdfast_lab.embedded.kubeadm import EVICT_AFTER_S, NOT_READY_AFTER_S
from holdfast_lab.embedded.layout import Folders
from holdfast_lab.embedded.routes import InstallRoute
from holdfast_lab.node_faults import ContainerNodeFaults, cancel_all_timers

CLUSTER = "holdfast"
COMMAND_TIMEOUT_S = 600.0  # timeout for one command; creating three nodes takes about 60 s
LISTING_TIMEOUT_S = 60.0  # for the container runtime of a node to start, or to list an imported image
_READY_TIMEOUT = "120s"  # for the control plane of a new cluster
# Detect a lost node and evict its pods as quickly as the embedded cluster does. The examples' time limits assume that.
_CONTROLLER_MANAGER_ARGS = {"node-monitor-grace-period": f"{NOT_READY_AFTER_S}s"}
_API_SERVER_ARGS = {f"default-{taint}-toleration-seconds": str(EVICT_AFTER_S) for taint in ("not-ready", "unreachable")}
# As in kind and the embedded cluster, a full host disk neither deletes images, which no registry has, nor evicts pods.
_K3S_KUBELET_ARGS = ("image-gc-high-threshold=100", "eviction-hard=memory.available<100Mi")
PROC = Path("/proc")


@dataclass(frozen=True)
class ClusterTool:
    """The command lines of k3d or kind."""

    name: str
    label: str  # the Docker label that holds the cluster's name on each node container
    control_plane_node: str  # the name of the control plane node
    create: Callable[[int], tuple[Sequence[str], str]]  # number of nodes -> (arguments, stdin)
    kubeconfig: Sequence[str]
    load: Sequence[str]  # the archive's path is appended
    delete: Sequence[str]
    source: str  # the website to install the tool from


def _kind_create_command(nodes: int) -> tuple[Sequence[str], str]:
    """Return the arguments and stdin for `kind create cluster`. The control plane node also runs workloads."""
    # kind removes the taint itself only in a single-node cluster, and fails there if the taint is missing.
    untainted = yaml.safe_dump({"kind": "InitConfiguration", "nodeRegistration": {"taints": []}})
    control_plane = {"role": "control-plane", "kubeadmConfigPatches": [untainted] if nodes > 1 else []}
    roles = [control_plane, *({"role": "worker"} for _ in range(nodes - 1))]
    settings = {"kind": "Cluster", "apiVersion": "kind.x-k8s.io/v1alpha4", "nodes": roles}
    # Without an apiVersion, kind converts the maps for a kubeadm that wants lists.
    timing = {
        "apiServer": {"extraArgs": _API_SERVER_ARGS},
        "controllerManager": {"extraArgs": _CONTROLLER_MANAGER_ARGS},
    }
    heartbeat = {"kind": "KubeletConfiguration", "nodeLeaseDurationSeconds": NOT_READY_AFTER_S}
    settings["kubeadmConfigPatches"] = [*map(yaml.safe_dump, [{"kind": "ClusterConfiguration", **timing}, heartbeat])]
    arguments = ["create", "cluster", "--name", CLUSTER, "--wait", _READY_TIMEOUT, "--config", "-"]
    return arguments, yaml.safe_dump(settings)


def _k3d_create_command(nodes: int) -> tuple[Sequence[str], str]:
    """Return the arguments and stdin for `k3d cluster create`, disabling k3s add-ons that conflict with ours."""
    arguments = [
        "cluster",
        "create",
        CLUSTER,
        "--servers",
        "1",
        "--agents",
        str(nodes - 1),
        "--timeout",
        _READY_TIMEOUT,
    ]
    # Keep the control plane's address stable when all nodes restart, and put no load balancer in front of it.
    arguments += ["--subnet", "auto", "--no-lb", "--kubeconfig-update-default=false"]
    disabled = ("traefik", "servicelb", "metrics-server")
    flags = [f"--disable={name}" for name in disabled]
    flags += [f"--kube-apiserver-arg={name}={value}" for name, value in _API_SERVER_ARGS.items()]
    flags += [f"--kube-controller-manager-arg={name}={value}" for name, value in _CONTROLLER_MANAGER_ARGS.items()]
    for flag in flags:
        arguments += ["--k3s-arg", f"{flag}@server:0"]
    for setting in _K3S_KUBELET_ARGS:
        arguments += ["--k3s-arg", f"--kubelet-arg={setting}@all"]
    return arguments, ""


K3D = ClusterTool(
    "k3d",
    label="k3d.cluster",
    control_plane_node=f"k3d-{CLUSTER}-server-0",
    create=_k3d_create_command,
    kubeconfig=("kubeconfig", "get", CLUSTER),
    load=("image", "import", "--cluster", CLUSTER),
    delete=("cluster", "delete", CLUSTER),
    source="k3d.io",
)
KIND = ClusterTool(
    "kind",
    label="io.x-k8s.kind.cluster",
    control_plane_node=f"{CLUSTER}-control-plane",
    create=_kind_create_command,
    kubeconfig=("get", "kubeconfig", "--name", CLUSTER),
    load=("load", "image-archive", "--name", CLUSTER),
    delete=("delete", "cluster", "--name", CLUSTER),
    source="kind.sigs.k8s.io",
)
CLUSTER_TOOLS = {tool.name: tool for tool in (K3D, KIND)}


def _docker(*arguments: str, check: bool = True) -> str:
    """Run docker and return its output."""
    return run(["docker", *arguments], within=COMMAND_TIMEOUT_S, check=check).stdout


def _check_root() -> HostPrerequisite:
    """Return the `holdfast doctor` check for running as root."""
    is_root = os.geteuid() == 0
    return HostPrerequisite("root", is_root, "yes" if is_root else "no", "run with sudo", ExitCode.NOT_ROOT)


@dataclass(frozen=True)
class NodeContainer:
    """A node as listed by `docker ps`."""

    name: str
    id: str
    state: str

    @property
    def is_on(self) -> bool:
        """Whether the container is running or paused."""
        return self.state in ("running", "paused")


@dataclass(frozen=True)
class DockerEngine:
    """Controls node containers with Docker. Implements `node_faults.ContainerEngine`."""

    cluster_tool: ClusterTool

    @property
    def platform(self) -> str:
        return self.cluster_tool.name

    @property
    def proof_file(self) -> Path:
        """The file with the id of the control plane's container, which proves that holdfast created the cluster."""
        return state_dir() / f"{self.platform}-container-id"

    def containers(self) -> list[NodeContainer]:
        """Return the nodes of the cluster that has holdfast's name, whoever created it.

        The control plane comes first, so that it is started before the nodes that connect to it.
        """
        flags = ["--all", "--no-trunc", "--filter", f"label={self.cluster_tool.label}={CLUSTER}"]
        lines = _docker("ps", *flags, "--format", "{{.Names}} {{.ID}} {{.State}}").splitlines()
        nodes = [NodeContainer(*line.split()) for line in lines]
        return sorted(nodes, key=lambda node: (node.name != self.cluster_tool.control_plane_node, node.name))

    def _own_nodes(self) -> list[NodeContainer]:
        """Return the nodes of the cluster if holdfast created it, or else an empty list."""
        if not self.proof_file.exists():
            return []
        nodes = self.containers()
        return nodes if self.proof_file.read_text() in (node.id for node in nodes) else []

    def names(self) -> Sequence[str]:
        return [node.name for node in self._own_nodes()]

    def running(self) -> Collection[str]:
        return [node.name for node in self._own_nodes() if node.is_on]

    def frozen(self) -> Collection[str]:
        return [node.name for node in self._own_nodes() if node.state == "paused"]

    def kill(self, names: Sequence[str]) -> None:
        if running := [name for name in self.running() if name in names]:  # Docker rejects a stopped container
            _docker("kill", *running)
            _docker("wait", *running)

    def start(self, names: Sequence[str]) -> None:
        if stopped := [node.name for node in self._own_nodes() if node.name in names and not node.is_on]:
            _docker("start", *stopped)

    def pause(self, name: str) -> None:
        _docker("pause", name)

    def unpause(self, name: str) -> None:
        _docker("unpause", name, check=False)

    def node_start_times(self) -> dict[str, float]:
        """Return the Unix time at which each node container was last started."""
        names = self.names()
        if not names:
            return {}
        timestamps = _docker("inspect", "--format", "{{.State.StartedAt}}", *names).split()
        return {name: freshness.to_unix_time(timestamp) for name, timestamp in zip(names, timestamps, strict=True)}

    def _local_pid(self, name: str) -> str:
        """Return the id of a process on this host that is in the node's network namespace, or "" if there is none.

        Docker reports a process id of the daemon's machine. With Docker Desktop or a remote daemon, that number may
        belong to any process here.
        """
        container_id, pid = _docker("inspect", "--format", "{{.Id}} {{.State.Pid}}", name).split()
        try:
            is_in_container = container_id in (PROC / pid / "cgroup").read_text()
            has_own_network = (PROC / pid / "ns/net").readlink() != (PROC / "self/ns/net").readlink()
        except OSError:
            return ""
        return pid if is_in_container and has_own_network else ""

    def why_cannot_execute(self, name: str) -> str:
        return "" if self._local_pid(name) else _out_of_reach(name)

    def execute(self, name: str, script: str) -> str:
        """Run a shell script in a node's network namespace, and return its output. Raises Refusal.

        The script uses the host's programs, because the k3s images have no nft.
        """
        pid = self._local_pid(name)
        if not pid:
            message = f"Nothing was changed: {_out_of_reach(name)}."
            raise Refusal(message, "Run holdfast as root on the Docker daemon's machine.", ExitCode.UNSAFE_TARGET)
        return run(["nsenter", "--target", pid, "--net", "sh", "-c", script], within=COMMAND_TIMEOUT_S).stdout

    def images(self, name: str) -> set[tuple[str, str]]:
        """Return the name and id of each image on a node. Raises CommandFailed."""
        images: set[tuple[str, str]] = set()
        for image in json.loads(_docker("exec", name, "crictl", "images", "--output", "json"))["images"]:
            images.update((tag, image["id"].removeprefix("sha256:")) for tag in image["repoTags"] or ())
        return images


def _out_of_reach(node: str) -> str:
    return f"holdfast cannot enter the network of the node {node}, which needs root on the Docker daemon's machine"


def _images_in(archive: ImageArchive) -> set[tuple[str, str]]:
    """Return the name and id of each image in an archive. An image's id is the digest of its configuration."""
    with tarfile.open(archive.path) as tar:
        manifest = json.load(tar.extractfile("manifest.json") or io.BytesIO())
    images: set[tuple[str, str]] = set()
    for image in manifest:
        images.update((tag, Path(image["Config"]).stem) for tag in image["RepoTags"])
    return images


@dataclass
class DockerProvider:
    """Creates and manages a local cluster with k3d or kind."""

    cluster_tool: ClusterTool
    steps: ProgressReporter = field(default_factory=ProgressReporter)
    name: str = field(init=False)

    def __post_init__(self) -> None:
        self.name = self.cluster_tool.name

    @property
    def engine(self) -> DockerEngine:
        return DockerEngine(self.cluster_tool)

    @property
    def kubeconfig(self) -> Path:
        return kubeconfigs()[self.name]

    @property
    def node_faults(self) -> ContainerNodeFaults:
        return ContainerNodeFaults(self.engine)

    @property
    def _route_file(self) -> Path:
        return state_dir() / f"{self.name}-route"

    def up(self, nodes: int, archives: Archives = lambda: ()) -> None:
        """Create or restart the cluster, load the images that `archives` returns, and install the add-ons."""
        self._require_tools()
        if not (root := _check_root()).present:  # check first: a cluster without images would be useless
            raise Refusal(
                f"holdfast needs root to build the images for {self.name}.",
                "Run it with sudo, or set HOLDFAST_CONTEXT to test an existing cluster.",
                root.exit_code,
            )
        self._require_nothing_foreign()
        existing = self.engine.names()
        route = self._prepare_route(cluster_exists=bool(existing))
        if existing:
            self.engine.start(existing)  # some may be powered off
        else:
            arguments, settings = self.cluster_tool.create(nodes)
            with self.steps.step(f"creating a cluster with {self.name}", usually_s=60):
                self._run_tool(*arguments, stdin=settings)
            # kind cannot label its containers, so the proof is the id that Docker has drawn.
            write_atomically(self.engine.proof_file, self.engine.containers()[0].id)
        credentials = self._run_tool(*self.cluster_tool.kubeconfig)
        self.kubeconfig.touch(mode=0o600)  # it holds admin credentials
        self.kubeconfig.write_text(credentials)
        self.load_images(
            [*platform_images.cluster_archives(route, Folders.for_current_user(), self.steps), *archives()]
        )
        self._install_add_ons(route)

    def _run_tool(self, *arguments: str, stdin: str = "") -> str:
        """Run k3d or kind and return its output. Raises Refusal if it fails."""
        # Never modify the user's kubeconfig, nor a cluster of the same name in another container engine.
        environment = {"KUBECONFIG": str(self.kubeconfig), "KIND_EXPERIMENTAL_PROVIDER": "docker"}
        try:
            return run([self.name, *arguments], env=environment, stdin=stdin.encode(), within=COMMAND_TIMEOUT_S).stdout
        except CommandFailed as failed:
            raise Refusal(
                f"A {self.name} command failed: {failed}.",
                "Check that Docker is running, with `docker info`.",
                ExitCode.PLATFORM_FAILED,
            ) from failed

    def _require_tools(self) -> None:
        """Raise Refusal unless both Docker and the cluster tool (k3d or kind) are on the PATH."""
        missing = [need.title for need in self._check_tools() if not need.present]
        if missing:
            raise Refusal(
                f"{self.name} needs {' and '.join(missing)}.",
                "Install what is missing, or set HOLDFAST_PLATFORM=embedded to use holdfast's built-in cluster.",
                ExitCode.NO_PLATFORM,
            )

    def _prepare_route(self, *, cluster_exists: bool) -> InstallRoute:
        """Download or compile the add-ons' programs, and return the install route (prebuilt or compiled) that worked.

        An existing cluster keeps the route that it was created with.
        """
        folders = Folders.for_current_user()
        previous_route = self._route_file.read_text() if cluster_exists and self._route_file.exists() else ""
        candidates = routes.candidates(previous_route, folders, self.steps.say)
        route = platform_images.prepare(candidates, folders, self.steps)
        write_atomically(self._route_file, route.name)
        return route

    def _install_add_ons(self, route: InstallRoute) -> None:
        """Install the ingress controller, and metrics-server if it has been built. Wait for the ingress controller."""
        manifest_files = [addons.METRICS] if platform_images.has_metrics(Folders.for_current_user()) else []
        kubectl.run(
            self,
            ["apply", "--server-side", "--force-conflicts", "-f", "-"],
            stdin=addons.manifests(route, manifest_files),
        )
        for workload in route.ingress:
            arguments = ["-n", addons.INGRESS_NAMESPACE, "rollout", "status", workload, "--timeout=120s"]
            kubectl.run(self, arguments, within=COMMAND_TIMEOUT_S)

    def down(self) -> None:
        """Remove the cluster. Raises Refusal if holdfast did not create it."""
        self._require_tools()
        self._require_nothing_foreign()
        cancel_all_timers(self.name)
        if self.engine.names():
            with self.steps.step("removing the cluster", usually_s=5):
                self._run_tool(*self.cluster_tool.delete)
        if self.engine.proof_file.exists():
            self._route_file.unlink(missing_ok=True)
        self.kubeconfig.unlink(missing_ok=True)
        self.engine.proof_file.unlink(missing_ok=True)

    def _require_nothing_foreign(self) -> None:
        """Raise Refusal if somebody else's cluster or kubeconfig has the name that holdfast uses for its own."""
        if self.engine.containers() and not self.engine.names():
            raise Refusal(
                f"The {self.name} cluster {CLUSTER} already exists, and nothing shows that holdfast created it. "
                "It was not changed.",
                f"If you do not need it, delete it with `{self.name} {' '.join(self.cluster_tool.delete)}`. "
                "Otherwise set HOLDFAST_PLATFORM to another platform.",
                ExitCode.UNSAFE_TARGET,
            )
        if set(read_kubeconfig([self.kubeconfig]).contexts) - {f"{self.name}-{CLUSTER}"}:
            raise Refusal(
                f"{self.kubeconfig} has credentials for a cluster that holdfast did not create. It was not changed.",
                "Move it away, or set HOLDFAST_STATE to another folder.",
                ExitCode.UNSAFE_TARGET,
            )

    def nodes(self) -> Sequence[NodeState]:
        return self.status().nodes

    def status(self) -> ClusterStatus:
        self._require_tools()
        running, start_times = self.engine.running(), self.engine.node_start_times()
        nodes = [NodeState(node, node in running, "", started_at) for node, started_at in start_times.items()]
        all_running = bool(nodes) and len(running) == len(nodes)
        summary = "running" if all_running else "the cluster does not exist or has stopped nodes; run `holdfast up`"
        return ClusterStatus(self.name, running=all_running, summary=summary, nodes=nodes)

    def doctor(self) -> list[HostPrerequisite]:
        """Return the host requirements that `holdfast doctor` reports."""
        return [*self._check_tools(), _check_root()]

    def _check_tools(self) -> list[HostPrerequisite]:
        """Return the `holdfast doctor` checks for Docker and the cluster tool (k3d or kind)."""
        tools = {"docker": "your distribution", self.name: self.cluster_tool.source}
        return [
            HostPrerequisite(
                tool, shutil.which(tool) is not None, shutil.which(tool) or "not on PATH", f"from {source}"
            )
            for tool, source in tools.items()
        ]

    def load_images(self, archives: Sequence[ImageArchive]) -> None:
        """Load each archive of which a node lacks an image. Raises Refusal if the node then still lacks it."""
        for archive in archives:
            if self._nodes_lacking(archive, anything(), "The nodes' images could not be listed"):
                with self.steps.step(f"loading {archive.path.name} into the nodes", usually_s=30):
                    self._run_tool(*self.cluster_tool.load, str(archive.path))
                    # k3d exits with 0 even if the import fails.
                    self._nodes_lacking(archive, empty(), f"{archive.path.name} did not reach every node")

    def _nodes_lacking(self, archive: ImageArchive, expected: Matcher[Any], problem: str) -> list[str]:
        """Return the nodes that lack an image of the archive, once all respond and the result is as `expected`."""
        wanted, engine = _images_in(archive), self.engine

        def lacking(_: Deadline) -> list[str]:
            return [node for node in engine.names() if not wanted <= engine.images(node)]

        try:
            return eventually(lacking, expected, scale_timeout(LISTING_TIMEOUT_S), problem, retrying=(CommandFailed,))
        except (Broken, Unknown) as error:
            remedy = "Check that Docker has free disk space, with `docker system df`, and run `holdfast up` again."
            raise Refusal(str(error), remedy, ExitCode.PLATFORM_FAILED) from error
