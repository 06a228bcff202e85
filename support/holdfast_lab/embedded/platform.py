"""The ClusterProvider for the embedded cluster: up, down, status, doctor and node faults."""

from __future__ import annotations

import json
import shutil
import subprocess
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from pathlib import Path

from holdfast.base.english import counted
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.clusters import fault_log
from holdfast.clusters.base import Archives, ClusterStatus, HostPrerequisite, ImageArchive, NodeState
from holdfast.kube.client import Cluster
from holdfast.observer.install import ensure_namespace
from holdfast.programs import conda
from holdfast.programs.cache import digest
from holdfast.programs.commands import CommandFailed, run
from holdfast_lab.embedded import addons, host, images, network, platform_images, routes, seed
from holdfast_lab.embedded.cluster import EmbeddedCluster
from holdfast_lab.embedded.compiled import Compiled
from holdfast_lab.embedded.engine import PodmanEngine
from holdfast_lab.embedded.layout import HERE, RUN_DIR, EmbeddedNode, Folders
from holdfast_lab.embedded.nodes import NodeContainers, unmount_below
from holdfast_lab.embedded.outside import ExternalServerManager
from holdfast_lab.embedded.routes import InstallRoute
from holdfast_lab.embedded.user_objects import read_user_objects
from holdfast_lab.node_faults import ContainerNodeFaults

DEFAULT_NODES = 3  # if one node fails, two are left to take over its pods
_MAX_NAMED_OBJECTS = 5  # in one message


@dataclass
class EmbeddedProvider:
    """Creates and manages a Kubernetes cluster on this host, with podman containers as nodes."""

    folders: Folders = field(default_factory=Folders.for_current_user)
    steps: ProgressReporter = field(default_factory=ProgressReporter)
    name: str = "embedded"

    @property
    def kubeconfig(self) -> Path:
        return self.folders.kubeconfig

    @property
    def node_faults(self) -> ContainerNodeFaults:
        return ContainerNodeFaults(PodmanEngine(self._containers()))

    @property
    def outside(self) -> ExternalServerManager:
        """The manager of the servers that run next to the cluster, outside Kubernetes."""
        return ExternalServerManager(self._containers())

    def _read_record(self) -> dict[str, object]:
        """Return the saved record of how the cluster was created, or an empty dict if there is no cluster."""
        try:
            record: dict[str, object] = json.loads(self.folders.cluster_file.read_text())
        except (FileNotFoundError, ValueError):
            return {}
        return record

    @property
    def route(self) -> InstallRoute:
        """The install route (prebuilt or compiled) of the existing cluster; compiled if none is recorded."""
        return routes.all_routes(self.folders)[str(self._read_record().get("route", Compiled.name))]

    def _containers(self, count: int | None = None) -> NodeContainers:
        """Return the manager of the node containers. `count` defaults to the existing cluster's number of nodes."""
        record = self._read_record()
        number = count or int(str(record.get("nodes", DEFAULT_NODES)))
        return NodeContainers(
            folders=self.folders,
            root=Path(str(record.get("root", ""))),
            bin=self.route.bin,
            nodes=[EmbeddedNode(n) for n in range(1, number + 1)],
        )

    def cluster(self) -> EmbeddedCluster:
        """Return the existing cluster, for running kubectl and loading images."""
        return EmbeddedCluster(self._containers())

    @staticmethod
    def _cluster_digest(route: InstallRoute) -> str:
        """Return a digest of the programs and node configuration. If it changes, the cluster must be recreated."""
        return digest([route.key(), HERE / "node", HERE / "kubeadm.py", HERE / "nodes.py"])

    def _add_on_files(self) -> Sequence[str]:
        """Return the file names of the add-on manifests to apply, including metrics-server if it has been built."""
        if platform_images.has_metrics(self.folders):
            return [*addons.REQUIRED_MANIFESTS, addons.METRICS]
        return addons.REQUIRED_MANIFESTS

    def _add_ons_digest(self) -> str:
        """Return a digest of the add-ons. If it changes, they must be reapplied to the running cluster."""
        files = [HERE / "manifests", HERE / "addons.py", HERE / "ingress.py", *addons.AGENTS.values()]
        return digest([*files, *self._add_on_files()])

    def up(self, nodes: int = DEFAULT_NODES, archives: Archives = lambda: ()) -> None:
        """Create, restart or repair the cluster, and load the images that `archives()` returns."""
        host.require_root()
        RUN_DIR.mkdir(parents=True, exist_ok=True)
        self._require_no_other_cluster()
        with host.cluster_lock(self.steps):
            existing_route = self.route.name if self._read_record().get("complete") else ""
            candidates = routes.candidates(existing_route, self.folders, self.steps.say)
            if self._is_ready_and_current(nodes):
                self.cluster().load(archives())
                noun = "nodes" if nodes > 1 else "node"
                self.steps.say(f" ok the cluster is running ({nodes} {noun})")
                return
            route = platform_images.prepare(candidates, self.folders, self.steps, archives, nodes=not existing_route)
            self._clear_if_outdated(nodes, route)
            self._bring_up(nodes, route, archives())

    def _require_no_other_cluster(self) -> None:
        """Raise Refusal if this host already has an embedded cluster with a different state folder."""
        owner = RUN_DIR / "owner"
        if owner.exists() and Path(owner.read_text()) != self.folders.state and Path(owner.read_text()).exists():
            raise Refusal(
                f"Another embedded cluster already exists on this host. Its state is in {owner.read_text()}.",
                "Remove it first: set HOLDFAST_STATE to that folder, and run `holdfast down`.",
                ExitCode.IN_THE_WAY,
            )

    def _is_ready_and_current(self, nodes: int) -> bool:
        """Return whether the cluster is ready, has this number of nodes, and matches the current configuration."""
        record = self._read_record()
        expected = {
            "made_of": self._cluster_digest(self.route),
            "add_ons": self._add_ons_digest(),
            "nodes": nodes,
            "complete": True,
        }
        if any(record.get(name) != value for name, value in expected.items()):
            return False
        containers = self._containers()
        if len(containers.running()) != nodes or not network.is_up():
            return False
        cluster = EmbeddedCluster(containers)
        return cluster.api_is_ready() and not cluster.not_ready()

    def _clear_if_outdated(self, nodes: int, route: InstallRoute) -> None:
        """Remove the cluster if its creation was interrupted, or if its programs, settings or node count differ."""
        record = self._read_record()
        if record and not record.get("complete"):
            self.steps.say("the last `holdfast up` was interrupted; recreating the cluster")
            self._remove()
        elif record and (record.get("made_of") != self._cluster_digest(route) or record.get("nodes") != nodes):
            self._require_no_user_objects(nodes, route)
            self.steps.say(
                "the existing cluster has different programs, settings or a different number of nodes; recreating it"
            )
            self._remove()

    def _require_no_user_objects(self, nodes: int, route: InstallRoute) -> None:
        """Raise Refusal unless the cluster can be recreated without destroying something that a user has deployed."""
        record = self._read_record()
        if record.get("made_of") == self._cluster_digest(route):
            problem = f"The embedded cluster must be recreated to go from {record['nodes']} to {counted(nodes, 'node')}"
            remedy = f"Keep the cluster by passing `--nodes {record['nodes']}`, or delete it with `holdfast down`."
        else:
            problem = "The embedded cluster must be recreated, because holdfast now uses other programs or settings"
            remedy = "Save what you need, delete the cluster with `holdfast down`, and repeat your command."
        remedy = f"Nothing was deleted. {remedy}"

        network.up()  # an address conflict has its own remedy, and deleting the cluster would not help
        try:
            user_objects = read_user_objects(self._start_for_inspection())
        except (Refusal, CommandFailed, RuntimeError, subprocess.TimeoutExpired) as error:
            self.steps.say(f"cannot read the existing cluster: {error}")
            message = f"{problem}. holdfast could not check whether that would delete workloads of yours."
            raise Refusal(message, remedy, ExitCode.IN_THE_WAY) from error
        if user_objects:
            named = ", ".join(user_objects[:_MAX_NAMED_OBJECTS])
            if others := user_objects[_MAX_NAMED_OBJECTS:]:
                named += f" and {len(others)} more"
            message = f"{problem}. That would delete {named}, which holdfast did not create."
            raise Refusal(message, remedy, ExitCode.IN_THE_WAY)

    def _start_for_inspection(self) -> EmbeddedCluster:
        """Return the existing cluster with its API server ready. Its nodes are started if they are off."""
        cluster = self.cluster()
        if cluster.api_is_ready():
            return cluster
        # The root folder that the cluster was created with may no longer be in the cache.
        containers = replace(cluster.containers, root=images.node_root(self.folders, self.steps))
        nodes_were_running = bool(containers.running())
        started, last_write = time.time(), self._last_etcd_write()
        with self.steps.step("starting the existing cluster to check for your workloads", usually_s=15):
            self._start_nodes(containers)
            cluster.wait_for_api()
        if not nodes_were_running:
            self._record_downtime(since=last_write, until=started)
        return cluster

    def _start_nodes(self, containers: NodeContainers) -> None:
        """Set up the network, and start the nodes that are off."""
        network.up()
        (RUN_DIR / "owner").write_text(str(self.folders.state))
        if not containers.running():
            self.outside.stop_all()
            containers.clear_podman_state()  # after a power cut, podman still lists containers that no longer exist
        containers.start(containers.nodes)

    def _bring_up(self, nodes: int, route: InstallRoute, system_archives: Sequence[ImageArchive]) -> None:
        """Start the nodes, set up Kubernetes and its add-ons where necessary, and wait until they are ready."""
        root = images.node_root(self.folders, self.steps)
        platform_archives = platform_images.cluster_archives(route, self.folders, self.steps)
        archives = [*platform_archives, *system_archives]
        cluster_exists = bool(self._read_record().get("complete"))
        add_ons_current = cluster_exists and self._read_record().get("add_ons") == self._add_ons_digest()
        self._write_record(nodes, root, route, complete=cluster_exists)
        containers = self._containers(nodes)
        cluster = EmbeddedCluster(containers)
        if not cluster_exists:
            with self.steps.step("copying images to the nodes", usually_s=15):
                store = seed.seed(archives, root, self.folders, base_archives=platform_archives)
                for node in containers.nodes:
                    seed.copy_store(store, self.folders.node(node) / "containerd")
        started, last_write = time.time(), self._last_etcd_write()
        with self.steps.step("starting the nodes", usually_s=2):
            nodes_were_running = bool(containers.running())
            self._start_nodes(containers)
            cluster.load(archives)
        with self.steps.step("setting up the control plane", usually_s=1 if cluster_exists else 10):
            cluster.init(route)
            cluster.wait_for_api()
            if not add_ons_current:
                cluster.apply_node_rbac()
        with self.steps.step(
            "joining the worker nodes and installing the add-ons", usually_s=1 if cluster_exists else 8
        ):
            cluster.join()
            if not add_ons_current:
                cluster.apply_add_ons(route, self._add_on_files())
        with self.steps.step("waiting until all nodes and add-ons are ready", usually_s=15):
            cluster.wait_until_ready(since=0.0 if nodes_were_running else started)
            cluster.label_zones()
        if cluster_exists and not add_ons_current and platform_images.has_metrics(self.folders):
            with self.steps.step("waiting for the first metrics", usually_s=25):
                cluster.wait_for_metrics()
        if cluster_exists and not nodes_were_running:
            self._record_downtime(since=last_write, until=started)
        self._write_record(nodes, root, route, complete=True, add_ons=self._add_ons_digest())

    def _record_downtime(self, since: float, until: float) -> None:
        """Record a period in which all nodes were off as a fault, so that its restarts do not count as crashes."""
        client = Cluster.connect(self.kubeconfig, None)
        ensure_namespace(client)
        fault_log.log_fault(client, "all machines", until - since, clock=lambda: since)

    def _last_etcd_write(self) -> float:
        """Return the Unix time of etcd's last write, or the current time if it has never run.

        etcd writes every few seconds, so this shows when the cluster stopped.
        """
        wal_files = (self.folders.node(EmbeddedNode(1)) / "etcd/member/wal").glob("*.wal")
        return max((file.stat().st_mtime for file in wal_files), default=time.time())

    def _write_record(self, nodes: int, root: Path, route: InstallRoute, *, complete: bool, add_ons: str = "") -> None:
        """Save how the cluster was created. `complete` says whether creation finished; `add_ons` is their digest."""
        self.folders.state.mkdir(parents=True, exist_ok=True)
        record = {
            "nodes": nodes,
            "root": str(root),
            "route": route.name,
            "made_of": self._cluster_digest(route),
            "complete": complete,
            "add_ons": add_ons,
        }
        self.folders.cluster_file.write_text(json.dumps(record))

    def down(self, *, purge: bool = False) -> None:
        """Remove the cluster. With `purge`, also delete the cached programs and images."""
        host.require_root()
        RUN_DIR.mkdir(parents=True, exist_ok=True)
        self._require_no_other_cluster()
        with host.cluster_lock(self.steps):
            with self.steps.step("removing the cluster", usually_s=3):
                self._remove()
                self._remove_interrupted_builds()
            if purge:
                with self.steps.step("removing build results", usually_s=10):
                    images.remove_store(self.folders)
                    shutil.rmtree(self.folders.cache, ignore_errors=True)
        shutil.rmtree(RUN_DIR, ignore_errors=True)

    def _remove_interrupted_builds(self) -> None:
        """Remove the working containers and mounts that a killed buildah left behind. Finished images stay cached."""
        store = images.build_store(self.folders)
        if store.root.exists() and shutil.which("buildah"):
            run(["buildah", *store.storage_flags(), "rm", "--all"], env=store.env(), check=False)
        unmount_below(store.root)

    def _remove(self) -> None:
        """Remove the cluster's containers, network and state folder."""
        if shutil.which("podman"):
            self._containers().remove()
        network.down()
        # Each node has tens of thousands of files. Running `rm` in parallel is faster than deleting them from Python.
        stores = [str(path) for path in self.folders.state.glob("nodes/*")]
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda store: run(["rm", "-rf", "--", store], check=False), stores))
        shutil.rmtree(self.folders.state, ignore_errors=True)

    def nodes(self) -> Sequence[NodeState]:
        if not self._read_record():
            return ()
        containers = self._containers()
        existing = containers.podman.containers()
        alive = {container.name for container in existing if container.alive}
        start_times = {container.name: container.started for container in existing}
        return [
            NodeState(node.name, node.name in alive, node.address, start_times.get(node.name, 0.0))
            for node in containers.nodes
        ]

    def status(self) -> ClusterStatus:
        if not self._read_record():
            return ClusterStatus(self.name, running=False, summary="there is no cluster; `holdfast up` creates one")
        nodes = self.nodes()
        if not any(node.powered for node in nodes):
            missing = ["all nodes are off"]
        elif self.route.is_cached():
            missing = self.cluster().not_ready()
        else:
            missing = ["the Kubernetes binaries are missing from the cache"]
        if missing:
            summary = f"not ready: {', '.join(missing)}; `holdfast up` repairs it"
        else:
            summary = f"ready ({self.route.name} route)"
        return ClusterStatus(self.name, running=not missing, summary=summary, nodes=nodes)

    def doctor(self) -> list[HostPrerequisite]:
        """Return the host requirements that `holdfast doctor` reports."""
        cached_routes = [name for name, route in routes.all_routes(self.folders).items() if route.is_cached()]
        action = "fetches them from conda-forge" if conda.client() else f"compiles them in 10 minutes: {conda.MISSING}"
        detail = f"in the cache ({', '.join(cached_routes)})" if cached_routes else f"the first `up` {action}"
        return [*host.check_prerequisites(self.folders), HostPrerequisite("programs of the cluster", True, detail)]
