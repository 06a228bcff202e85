"""Clusters whose nodes are Docker containers, created by k3d or kind.

Add-ons that they lack are taken from the embedded platform. Images are also built by the embedded platform's code,
which requires root. The k3d and kind commands follow their documentation, but have not been run with Docker.
"""

from __future__ import annotations

import json
import os
import shutil
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import state_dir
from holdfast.base.progress import ProgressReporter
from holdfast.clusters.base import Archives, ClusterStatus, HostPrerequisite, ImageArchive, NodeState
from holdfast.programs.commands import CommandFailed, run
from holdfast_lab import freshness, kubeconfigs, kubectl
from holdfast_lab.embedded import addons, platform_images, routes
from holdfast_lab.embedded.compiled import Compiled
from holdfast_lab.embedded.kubeadm import EVICT_AFTER_S, NOT_READY_AFTER_S
from holdfast_lab.embedded.layout import Folders
from holdfast_lab.embedded.routes import InstallRoute
from holdfast_lab.node_faults import ContainerNodeFaults

CLUSTER = "holdfast"
COMMAND_TIMEOUT_S = 600.0  # timeout for one command; creating three nodes takes about 60 s
_READY_TIMEOUT = "120s"  # for the control plane of a new cluster
# Detect a lost node and evict its pods as quickly as the embedded cluster does. The examples' time limits assume that.
_CONTROLLER_MANAGER_ARGS = {"node-monitor-grace-period": f"{NOT_READY_AFTER_S}s"}
_API_SERVER_ARGS = {f"default-{taint}-toleration-seconds": str(EVICT_AFTER_S) for taint in ("not-ready", "unreachable")}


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
class DockerEngine:
    """Controls node containers with Docker. Implements `node_faults.ContainerEngine`."""

    cluster_tool: ClusterTool

    @property
    def platform(self) -> str:
        return self.cluster_tool.name

    def _list_nodes(self, *conditions: str) -> list[str]:
        """Return the names of the node containers that match these `docker ps` filters.

        The control plane comes first, so that it is started before the nodes that connect to it.
        """
        flags: list[str] = []
        for condition in (f"label={self.cluster_tool.label}={CLUSTER}", *conditions):
            flags += ["--filter", condition]
        names = _docker("ps", "--all", *flags, "--format", "{{.Names}}").split()
        return sorted(names, key=lambda name: (name != self.cluster_tool.control_plane_node, name))

    def names(self) -> Sequence[str]:
        return self._list_nodes()

    def running(self) -> Collection[str]:
        return self._list_nodes("status=running", "status=paused")

    def frozen(self) -> Collection[str]:
        return self._list_nodes("status=paused")

    def kill(self, names: Sequence[str]) -> None:
        _docker("kill", *names)
        _docker("wait", *names)

    def start(self, names: Sequence[str]) -> None:
        _docker("start", *names)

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

    def execute(self, name: str, script: str, *, detached: bool = False) -> str:
        """Run a shell script in a node's network namespace, and return its output.

        The script uses the host's programs, because the k3s images have no nft.
        """
        pid = _docker("inspect", "--format", "{{.State.Pid}}", name).strip()
        command = f"({script}) > /dev/null 2>&1 &" if detached else script
        return run(["nsenter", "--target", pid, "--net", "sh", "-c", command], within=COMMAND_TIMEOUT_S).stdout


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

    def up(self, nodes: int, archives: Archives = lambda: ()) -> None:
        """Create or restart the cluster, load the images that `archives` returns, and install the add-ons."""
        self._require_tools()
        if not (root := _check_root()).present:  # check first: a cluster without images would be useless
            raise Refusal(
                f"holdfast needs root to build the images for {self.name}.",
                "Run it with sudo, or set HOLDFAST_CONTEXT to test an existing cluster.",
                root.exit_code,
            )
        existing = self.engine.names()
        route = self._prepare_route(cluster_exists=bool(existing))
        if existing:
            self.engine.start(existing)  # some may be powered off
        else:
            arguments, settings = self.cluster_tool.create(nodes)
            with self.steps.step(f"creating a cluster with {self.name}", usually_s=60):
                self._run_tool(*arguments, stdin=settings)
        self.kubeconfig.parent.mkdir(parents=True, exist_ok=True)
        self.kubeconfig.touch(mode=0o600)  # it holds admin credentials
        self.kubeconfig.write_text(self._run_tool(*self.cluster_tool.kubeconfig))
        self.load_images(
            [*platform_images.cluster_archives(route, Folders.for_current_user(), self.steps), *archives()]
        )
        self._install_add_ons(route)

    def _run_tool(self, *arguments: str, stdin: str = "") -> str:
        """Run k3d or kind and return its output. Raises Refusal if it fails."""
        environment = {"KUBECONFIG": str(self.kubeconfig)}  # never modify the user's kubeconfig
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
        folders, route_file = Folders.for_current_user(), state_dir() / f"{self.name}-route"
        # A cluster without a recorded route was compiled.
        previous_route = route_file.read_text() if route_file.exists() else Compiled.name
        candidates = routes.candidates(previous_route if cluster_exists else "", folders, self.steps.say)
        route = platform_images.prepare(candidates, folders, self.steps)
        route_file.parent.mkdir(parents=True, exist_ok=True)
        route_file.write_text(route.name)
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

    def down(self, *, purge: bool = False) -> None:  # noqa: ARG002 - what was built belongs to the embedded platform
        self._require_tools()
        with self.steps.step("removing the cluster", usually_s=5):
            self._run_tool(*self.cluster_tool.delete)
        self.kubeconfig.unlink(missing_ok=True)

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
        """Load the image archives into the nodes, skipping those that this cluster already has."""
        record_file = state_dir() / f"{self.name}-archives.json"
        loaded: dict[str, str] = json.loads(record_file.read_text()) if record_file.exists() else {}
        # The key includes the cluster's creation time, because a new cluster has none of the old one's images.
        created_at = _docker("inspect", "--format", "{{.Created}}", self.cluster_tool.control_plane_node).strip()
        for archive in archives:
            key = f"{archive.path.stem}@{created_at}"
            if loaded.get(archive.family) != key:
                with self.steps.step(f"loading {archive.path.name} into the nodes", usually_s=30):
                    self._run_tool(*self.cluster_tool.load, str(archive.path))
                loaded[archive.family] = key
        record_file.write_text(json.dumps(loaded))
