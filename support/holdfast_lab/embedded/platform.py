"""The ClusterProvider for the embedded cluster: up, down, status, doctor and node faults."""

from __future__ import annotations

import json
import os
import shutil
import tempfile
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, field, replace
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.files import write_atomically
from holdfast.base.progress import ProgressReporter
from holdfast.clusters import fault_log
from holdfast.clusters.base import ClusterStatus, HostPrerequisite, ImageArchive, NodeState
from holdfast.kube.client import Cluster
from holdfast.observer.install import ensure_namespace
from holdfast.programs import cache, conda
from holdfast.programs.cache import digest
from holdfast.programs.commands import run
from holdfast_lab import readiness
from holdfast_lab.addons import METRICS, TRAEFIK, has_metrics
from holdfast_lab.embedded import addons, host, images, network, platform_images, routes, seed
from holdfast_lab.embedded.cluster import EmbeddedCluster
from holdfast_lab.embedded.compiled import Compiled
from holdfast_lab.embedded.engine import PodmanEngine
from holdfast_lab.embedded.layout import HERE, RUN_DIR, EmbeddedNode
from holdfast_lab.embedded.nodes import NodeContainers, unmount_below
from holdfast_lab.embedded.outside import ExternalServerManager
from holdfast_lab.embedded.routes import InstallRoute
from holdfast_lab.folders import Folders
from holdfast_lab.node_faults import ContainerNodeFaults, cancel_all_timers
from holdfast_lab.recipes import ImageSetLister

DEFAULT_NODES = 3  # if one node fails, two are left to take over its pods
_RECORD_KEYS = {"nodes", "made_of", "complete"}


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
        """Return the saved record of how the cluster was created, or an empty dict if there is no cluster.

        The record is written first and deleted last, so it is the proof that the cluster's files are holdfast's.
        """
        try:
            record = json.loads(self.folders.cluster_file.read_text())
        except FileNotFoundError, ValueError:
            return {}
        return record if isinstance(record, dict) and record.keys() >= _RECORD_KEYS else {}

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
        """Return a digest of the programs and node configuration. If it changes, the cluster cannot be reused."""
        return digest(
            [route.key(), HERE / "node", HERE / "kubeadm.py", HERE / "nodes.py", HERE.parent / "cluster_settings.py"]
        )

    def _add_on_files(self) -> Sequence[Path]:
        """Return the add-on manifests to apply, including metrics-server if it has been built."""
        if has_metrics(self.folders):
            return [*addons.REQUIRED_MANIFESTS, METRICS]
        return addons.REQUIRED_MANIFESTS

    def _add_ons_digest(self) -> str:
        """Return a digest of the add-ons. If it changes, they must be reapplied to the running cluster."""
        files = [HERE / "manifests", HERE / "addons.py", HERE / "ingress.py", TRAEFIK, *addons.AGENTS.values()]
        return digest([*files, *self._add_on_files()])

    def require_host(self) -> None:
        host.require_root()
        host.require_package_manager()

    def runs_on_this_machine(self) -> bool:
        return True

    def up(self, nodes: int = DEFAULT_NODES, list_images: ImageSetLister = lambda: ()) -> None:
        """Create, restart or repair the cluster, and build and load these images."""

        def archives() -> list[ImageArchive]:
            return images.archives(list_images(), self.folders, self.steps)

        self.require_host()
        RUN_DIR.mkdir(parents=True, exist_ok=True)
        self._require_no_other_cluster()
        with host.cluster_lock(self.steps):
            existing_route = self.route.name if self._read_record().get("complete") else ""
            if not existing_route:
                if self._read_record():
                    self.steps.say("the last `holdfast up` or `down` was interrupted; creating the cluster again")
                    self._remove()
                self._require_free_names()
            candidates = routes.candidates(existing_route, self.folders, self.steps.say)
            if self._is_ready_and_current(nodes):
                self.cluster().load(archives())
                noun = "nodes" if nodes > 1 else "node"
                self.steps.say(f" ok the cluster is running ({nodes} {noun})")
                return
            route = platform_images.prepare(candidates, self.folders, self.steps, archives, nodes=not existing_route)
            if existing_route:
                self._require_same_programs(route)
            self._bring_up(nodes, route, archives())

    def _require_no_other_cluster(self) -> None:
        """Raise Refusal if this host already has an embedded cluster with a different state folder."""
        owner = RUN_DIR / "owner"
        if owner.exists() and Path(owner.read_text()) != self.folders.state and Path(owner.read_text()).exists():
            raise Refusal(
                f"Another embedded cluster already exists on this host. Its state is in {owner.read_text()}.",
                "Remove it first: set HOLDFAST_STATE to that folder, and run `holdfast down`.",
                ExitCode.CONFLICT,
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

    def _require_same_programs(self, route: InstallRoute) -> None:
        """Raise Refusal if the existing cluster was created with other programs or node settings."""
        if self._read_record()["made_of"] != self._cluster_digest(route):
            raise Refusal(
                "The embedded cluster must be recreated, because holdfast now uses other programs or settings.",
                "Nothing was deleted. Save what you need, delete the cluster with `holdfast down`, and repeat your "
                "command.",
                ExitCode.CONFLICT,
            )

    def _require_free_names(self) -> None:
        """Raise Refusal if the state folder has a file that creating a cluster would overwrite."""
        for path in self.folders.cluster_paths:
            if os.path.lexists(path):
                raise Refusal(
                    f"{path} already exists, and nothing shows that holdfast created it. It was not changed.",
                    "Move it away, or set HOLDFAST_STATE to another folder.",
                    ExitCode.UNSAFE_TARGET,
                )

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
                    seed.copy_store(store, node.folder(self.folders) / "containerd")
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
        # From here on the cluster can be used, so it must be repaired rather than recreated.
        self._write_record(nodes, root, route, complete=True)
        with self.steps.step("waiting until all nodes and add-ons are ready", usually_s=15):
            cluster.wait_until_ready(since=0.0 if nodes_were_running else started)
            cluster.label_zones()
        if cluster_exists and not add_ons_current and has_metrics(self.folders):
            with self.steps.step("waiting for the first metrics", usually_s=25):
                readiness.wait_for_metrics(self.kubeconfig)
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
        wal_files = (EmbeddedNode(1).folder(self.folders) / "etcd/member/wal").glob("*.wal")
        return max((file.stat().st_mtime for file in wal_files), default=time.time())

    def _write_record(self, nodes: int, root: Path, route: InstallRoute, *, complete: bool, add_ons: str = "") -> None:
        """Save how the cluster was created. `complete` says whether creation finished; `add_ons` is their digest."""
        record = {
            "nodes": nodes,
            "root": str(root),
            "route": route.name,
            "made_of": self._cluster_digest(route),
            "complete": complete,
            "add_ons": add_ons,
        }
        write_atomically(self.folders.cluster_file, json.dumps(record))

    def load(self, archive: Path) -> None:
        host.require_root()
        cluster = self.cluster()
        with tempfile.NamedTemporaryFile(dir=self.folders.archives, prefix=".user-") as copy:
            shutil.copyfile(archive, copy.name)
            for node in cluster.containers.nodes:
                cluster.import_file(node, Path(copy.name).name)

    def _has_files_of_root(self) -> bool:
        """Return whether a cluster or the podman storage of its builds exists. Removing them needs root."""
        return bool(self._read_record()) or cache.is_marked(images.build_store(self.folders).root)

    def down(self) -> None:
        """Remove the cluster."""
        if os.geteuid() != 0 and not self._has_files_of_root():
            self.steps.say("there is no cluster")
            return
        with self._host_reserved(), self.steps.step("removing the cluster", usually_s=3):
            self._remove()
            self._remove_interrupted_builds()

    def purge(self) -> None:
        """Delete the cached programs and images. Raises Refusal while an embedded cluster runs on them."""
        with self._host_reserved() if self._has_files_of_root() else nullcontext():
            if self._read_record():
                raise Refusal(
                    "The cache was kept, because the embedded cluster needs it.",
                    "Run `HOLDFAST_PLATFORM=embedded holdfast down --purge` to remove both.",
                    ExitCode.CONFLICT,
                )
            with self.steps.step("removing build results", usually_s=10):
                self._remove_interrupted_builds()
                kept = cache.purge(self.folders.cache)
        if kept:
            self.steps.say(
                f"Kept in {self.folders.cache}, because nothing shows that holdfast created them: {', '.join(kept)}. "
                "If the folder holds only holdfast's cache, delete it yourself."
            )

    @contextmanager
    def _host_reserved(self) -> Iterator[None]:
        """Hold the host's cluster lock for a removal, and then delete holdfast's runtime folder."""
        host.require_root()
        self._require_no_other_cluster()
        with host.cluster_lock(self.steps):
            yield
            unmount_below(RUN_DIR)
            shutil.rmtree(RUN_DIR, ignore_errors=True)

    def _remove_interrupted_builds(self) -> None:
        """Remove the working containers and mounts that a killed buildah left behind. Finished images stay cached."""
        store = images.build_store(self.folders)
        if not cache.is_marked(store.root):
            return
        if store.root.exists() and shutil.which("buildah"):
            run(["buildah", *store.storage_flags(), "rm", "--all"], env=store.env(), check=False)
        unmount_below(store.root)

    def _remove(self) -> None:
        """Remove the cluster's containers, network and files. Whatever else the state folder holds is kept."""
        cancel_all_timers(self.name)
        containers = self._containers()
        if record := self._read_record():
            # If this is interrupted, the next `up` must not start the remains.
            write_atomically(self.folders.cluster_file, json.dumps(record | {"complete": False}))
            if shutil.which("podman"):
                containers.remove()
            self._remove_files(containers.nodes)
        elif (RUN_DIR / "owner").exists() and shutil.which("podman"):  # its state folder was deleted while it ran
            replace(containers, folders=replace(self.folders, state=RUN_DIR)).remove()
        network.down()

    def _remove_files(self, nodes: Sequence[EmbeddedNode]) -> None:
        """Delete the recorded cluster's disks and credentials, and last the record itself."""
        disks = [*(node.folder(self.folders) for node in nodes), *self.outside.disks()]
        # Each node has tens of thousands of files. Running `rm` in parallel is faster than deleting them from Python.
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda disk: run(["rm", "-rf", "--one-file-system", "--", disk]), disks))
        cache.remove(self._containers().podman.root)  # again, because podman cleans up after a container has exited
        for path in self.folders.cluster_paths:
            if not path.is_dir():
                path.unlink(missing_ok=True)
            elif not any(path.iterdir()):
                path.rmdir()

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
            summary = f"not ready: {', '.join(missing)}; `holdfast up --system none` repairs it"
        else:
            summary = f"ready ({self.route.name} route)"
        return ClusterStatus(self.name, running=not missing, summary=summary, nodes=nodes)

    def doctor(self) -> list[HostPrerequisite]:
        """Return the host requirements that `holdfast doctor` reports."""
        cached_routes = [name for name, route in routes.all_routes(self.folders).items() if route.is_cached()]
        action = "fetches them from conda-forge" if conda.client() else f"compiles them in 10 minutes: {conda.MISSING}"
        detail = f"in the cache ({', '.join(cached_routes)})" if cached_routes else f"the first `up` {action}"
        return [*host.check_prerequisites(self.folders), HostPrerequisite("programs of the cluster", True, detail)]
