"""The ClusterProvider for the embedded cluster: up, down, status, doctor and node faults."""

from __future__ import annotations

import json
import shutil
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import Steps
from holdfast.clusters import fault_log
from holdfast.clusters.base import Archives, ClusterStatus, ImageArchive, Need, NodeState
from holdfast.kube.client import Cluster as Client
from holdfast.observer.install import ensure_namespace
from holdfast.programs import conda
from holdfast.programs.cache import digest
from holdfast.programs.commands import run
from holdfast_lab.embedded import addons, host, images, network, platform_images, routes, seed
from holdfast_lab.embedded.cluster import EmbeddedCluster
from holdfast_lab.embedded.compiled import Compiled
from holdfast_lab.embedded.engine import PodmanEngine
from holdfast_lab.embedded.layout import HERE, RUN_DIR, EmbeddedNode, Folders
from holdfast_lab.embedded.nodes import NodeContainers, unmount_below
from holdfast_lab.embedded.outside import Outside
from holdfast_lab.embedded.routes import InstallRoute
from holdfast_lab.node_faults import ContainerNodeFaults

DEFAULT_NODES = 3  # a failed node leaves two, so that what ran on it has somewhere to go


@dataclass
class EmbeddedProvider:
    """A real Kubernetes on this host."""

    folders: Folders = field(default_factory=Folders.of_user)
    steps: Steps = field(default_factory=Steps)
    name: str = "embedded"

    @property
    def kubeconfig(self) -> Path:
        return self.folders.kubeconfig

    @property
    def node_faults(self) -> ContainerNodeFaults:
        return ContainerNodeFaults(PodmanEngine(self._containers()))

    @property
    def outside(self) -> Outside:
        return Outside(self._containers())

    def _facts(self) -> dict[str, object]:
        """What the present cluster was made of; empty when there is none."""
        try:
            facts: dict[str, object] = json.loads(self.folders.cluster_file.read_text())
        except (FileNotFoundError, ValueError):
            return {}
        return facts

    @property
    def route(self) -> InstallRoute:
        """That of the present cluster; state that names none is of a compiled one."""
        return routes.every(self.folders)[str(self._facts().get("route", Compiled.name))]

    def _containers(self, count: int | None = None) -> NodeContainers:
        facts = self._facts()
        number = count or int(str(facts.get("nodes", DEFAULT_NODES)))
        return NodeContainers(
            folders=self.folders,
            root=Path(str(facts.get("root", ""))),
            bin=self.route.bin,
            nodes=[EmbeddedNode(n) for n in range(1, number + 1)],
        )

    def cluster(self) -> EmbeddedCluster:
        """The cluster as it was made; for kubectl."""
        return EmbeddedCluster(self._containers())

    @staticmethod
    def _made_of(route: InstallRoute) -> str:
        """Digest of everything that a running cluster cannot take up later: programs and the nodes' files."""
        return digest([route.key(), HERE / "node", HERE / "kubeadm.py", HERE / "nodes.py"])

    def _own_add_ons(self) -> Sequence[str]:
        return [*addons.OWN, addons.METRICS] if platform_images.has_metrics(self.folders) else addons.OWN

    def _add_ons(self) -> str:
        """Digest of what a running cluster takes up when it is applied again."""
        files = [HERE / "manifests", HERE / "addons.py", HERE / "ingress.py", *addons.AGENTS.values()]
        return digest([*files, *self._own_add_ons()])

    def up(self, nodes: int = DEFAULT_NODES, archives: Archives = tuple) -> None:
        host.require_root()
        RUN_DIR.mkdir(parents=True, exist_ok=True)
        self._refuse_other_cluster()
        with host.only_one(self.steps):
            kept = self.route.name if self._facts().get("complete") else ""
            tried = routes.candidates(kept, self.folders, self.steps.say)
            if self._runs_as_wanted(nodes):
                self.cluster().load(archives())
                self.steps.say(f" ok the cluster runs ({nodes} node{'s' if nodes > 1 else ''})")
                return
            route = platform_images.prepare(tried, self.folders, self.steps, archives, nodes=not kept)
            self._clear_if_outdated(nodes, route)
            self._bring_up(nodes, route, archives())

    def _refuse_other_cluster(self) -> None:
        owner = RUN_DIR / "owner"
        if owner.exists() and Path(owner.read_text()) != self.folders.state and Path(owner.read_text()).exists():
            raise Refusal(
                f"Another embedded cluster of this host is in the way: its state lies in {owner.read_text()}.",
                "Remove it first: HOLDFAST_STATE set to that folder, then `holdfast down`.",
                ExitCode.IN_THE_WAY,
            )

    def _runs_as_wanted(self, nodes: int) -> bool:
        facts = self._facts()
        wanted = {"made_of": self._made_of(self.route), "add_ons": self._add_ons(), "nodes": nodes, "complete": True}
        if any(facts.get(name) != value for name, value in wanted.items()):
            return False
        containers = self._containers()
        if len(containers.running()) != nodes or not network.is_up():
            return False
        cluster = EmbeddedCluster(containers)
        return cluster.answers() and not cluster.not_ready()

    def _clear_if_outdated(self, nodes: int, route: InstallRoute) -> None:
        facts = self._facts()
        if facts and not facts.get("complete"):
            self.steps.say("the last `up` was interrupted; making the cluster anew")
            self._remove()
        elif facts and (facts.get("made_of") != self._made_of(route) or facts.get("nodes") != nodes):
            self.steps.say(
                "the cluster that is here was made from other parts or for another number of nodes; recreating it"
            )
            self._remove()

    def _bring_up(self, nodes: int, route: InstallRoute, of_systems: Sequence[ImageArchive]) -> None:
        root = images.node_root(self.folders, self.steps)
        own = platform_images.own_archives(route, self.folders, self.steps)
        archives = [*own, *of_systems]
        again = bool(self._facts().get("complete"))
        same = again and self._facts().get("add_ons") == self._add_ons()
        self._remember(nodes, root, route, complete=again)
        containers = self._containers(nodes)
        cluster = EmbeddedCluster(containers)
        network.up()
        (RUN_DIR / "owner").write_text(str(self.folders.state))
        if not again:
            with self.steps.step("copying images to the nodes", usually_s=15):
                store = seed.seed(archives, root, self.folders, like=own)
                for node in containers.nodes:
                    seed.plant(store, self.folders.node(node) / "containerd")
        started, last_write = time.time(), self._last_etcd_write()
        with self.steps.step("starting the nodes", usually_s=2):
            nodes_ran = bool(containers.running())
            if not nodes_ran:
                self.outside.stop_all()
                containers.forget()  # after a power cut podman remembers what is no more
            containers.start(containers.nodes)
            cluster.load(archives)
        with self.steps.step("setting up the control plane", usually_s=1 if again else 10):
            cluster.init(route)
            cluster.wait_for_answer()
            if not same:
                cluster.grant()
        with self.steps.step("joining the other nodes and the add-ons", usually_s=1 if again else 8):
            cluster.join()
            if not same:
                cluster.add_ons(route, self._own_add_ons())
        with self.steps.step("waiting until all nodes and add-ons are ready", usually_s=15):
            cluster.wait_until_ready(since=0.0 if nodes_ran else started)
            cluster.label_zones()
        if again and not same and platform_images.has_metrics(self.folders):
            with self.steps.step("waiting for the first metrics", usually_s=25):
                cluster.wait_for_metrics()
        if again and not nodes_ran:  # what ended together with its node has not failed by itself
            client = Client.connect(self.kubeconfig, None)
            ensure_namespace(client)
            fault_log.remember(client, "all machines", started - last_write, clock=lambda: last_write)
        self._remember(nodes, root, route, complete=True, add_ons=self._add_ons())

    def _last_etcd_write(self) -> float:
        """When etcd wrote for the last time, which it does every few seconds; now if it has never run."""
        written = (self.folders.node(EmbeddedNode(1)) / "etcd/member/wal").glob("*.wal")
        return max((file.stat().st_mtime for file in written), default=time.time())

    def _remember(self, nodes: int, root: Path, route: InstallRoute, *, complete: bool, add_ons: str = "") -> None:
        self.folders.state.mkdir(parents=True, exist_ok=True)
        facts = {
            "nodes": nodes,
            "root": str(root),
            "route": route.name,
            "made_of": self._made_of(route),
            "complete": complete,
            "add_ons": add_ons,
        }
        self.folders.cluster_file.write_text(json.dumps(facts))

    def down(self, *, purge: bool = False) -> None:
        host.require_root()
        RUN_DIR.mkdir(parents=True, exist_ok=True)
        self._refuse_other_cluster()
        with host.only_one(self.steps):
            with self.steps.step("removing the cluster", usually_s=3):
                self._remove()
                self._remove_interrupted_builds()
            if purge:
                with self.steps.step("removing build results", usually_s=10):
                    images.remove_store(self.folders)
                    shutil.rmtree(self.folders.cache, ignore_errors=True)
        shutil.rmtree(RUN_DIR, ignore_errors=True)

    def _remove_interrupted_builds(self) -> None:
        """A killed buildah leaves its working container mounted. Finished images stay in the cache."""
        store = images.build_store(self.folders)
        if store.root.exists() and shutil.which("buildah"):
            run(["buildah", *store.storage_flags(), "rm", "--all"], env=store.env(), check=False)
        unmount_below(store.root)

    def _remove(self) -> None:
        if shutil.which("podman"):
            self._containers().remove()
        network.down()
        # The stores of the nodes have some ten thousand files each: side by side, and not by Python.
        stores = [str(path) for path in self.folders.state.glob("nodes/*")]
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda store: run(["rm", "-rf", "--", store], check=False), stores))
        shutil.rmtree(self.folders.state, ignore_errors=True)

    def nodes(self) -> Sequence[NodeState]:
        if not self._facts():
            return ()
        containers = self._containers()
        found = containers.podman.containers()
        alive, since = {one.name for one in found if one.alive}, {one.name: one.started for one in found}
        return [
            NodeState(one.name, one.name in alive, one.address, since.get(one.name, 0.0)) for one in containers.nodes
        ]

    def status(self) -> ClusterStatus:
        if not self._facts():
            return ClusterStatus(self.name, running=False, summary="there is no cluster; `holdfast up` makes one")
        nodes, missing = self.nodes(), ["all nodes are off"]
        if any(node.powered for node in nodes):
            missing = self.cluster().not_ready() if self.route.is_there() else ["its programs are not in the cache"]
        summary = f"not ready: {', '.join(missing)}; `holdfast up` repairs it"
        summary = summary if missing else f"ready ({self.route.name} route)"
        return ClusterStatus(self.name, running=not missing, summary=summary, nodes=nodes)

    def doctor(self) -> list[Need]:
        there = [name for name, route in routes.every(self.folders).items() if route.is_there()]
        first = "fetches them from conda-forge" if conda.client() else f"compiles them in 10 minutes: {conda.MISSING}"
        detail = f"in the cache ({', '.join(there)})" if there else f"the first `up` {first}"
        return [*host.needs(self.folders), Need("programs of the cluster", True, detail)]
