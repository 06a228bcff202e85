"""Creates, repairs and removes a kind or k3d cluster."""

from __future__ import annotations

import ipaddress
import shutil
import tempfile
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from hamcrest import anything, empty
from hamcrest.core.matcher import Matcher

from holdfast.base.english import counted
from holdfast.base.errors import Broken, ExitCode, Refusal, Unknown
from holdfast.base.limits import scale_timeout
from holdfast.base.progress import ProgressReporter
from holdfast.base.waiting import eventually
from holdfast.clusters.base import ClusterStatus, HostPrerequisite, NodeState
from holdfast.kube.kubeconfig import read as read_kubeconfig
from holdfast.programs.commands import CommandFailed, run
from holdfast_lab import kubeconfigs, kubectl, readiness
from holdfast_lab.addons import has_metrics
from holdfast_lab.cluster_settings import MEMORY_GIB
from holdfast_lab.docker import addons, client, images, programs
from holdfast_lab.docker.nodes import DockerEngine, NodeRecord
from holdfast_lab.docker.tools import CLUSTER, KIND, NODE_IMAGE_VARIABLE, ClusterSettings, ClusterTool
from holdfast_lab.folders import Folders
from holdfast_lab.node_faults import ContainerNodeFaults, cancel_all_timers
from holdfast_lab.recipes import ARCHITECTURES, ImageSetLister, Recipe

LISTING_TIMEOUT_S = 60.0  # for the container runtime of a node to start, or to list an imported image


def _poll_nodes[T](query: Callable[[], T], expected: Matcher[Any], problem: str) -> T:
    """Repeat a query until all nodes respond and its result is as expected. Raises Refusal on timeout."""
    try:
        timeout = scale_timeout(LISTING_TIMEOUT_S)
        result: T = eventually(lambda _: query(), expected, timeout, problem, retrying=(CommandFailed,))
    except (Broken, Unknown) as error:
        remedy = "Check that Docker has free disk space, with `docker system df`, and run `holdfast up` again."
        raise Refusal(str(error), remedy, ExitCode.PLATFORM_FAILED) from error
    return result


@dataclass
class DockerProvider:
    """Creates and manages a local cluster with kind or k3d."""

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

    def require_host(self) -> None:
        self._usable_daemon()

    def _usable_daemon(self) -> client.Daemon:
        daemon = client.daemon()
        if daemon.architecture not in ARCHITECTURES:
            message = f"The examples cannot be built for the Docker daemon's CPU, {daemon.architecture}."
            raise Refusal(message, f"Use a daemon on {' or '.join(ARCHITECTURES)}.", ExitCode.NO_PLATFORM)
        programs.require_obtainable(self.cluster_tool)
        return daemon

    def runs_on_this_machine(self) -> bool:
        return ipaddress.ip_address(client.published_address()).is_loopback

    def up(self, nodes: int, list_images: ImageSetLister = lambda: ()) -> None:
        """Build the images and start the cluster in parallel. Then load the images, and wait until all is ready."""
        daemon, settings = self._usable_daemon(), ClusterSettings.from_environment()
        self._refuse_if_not_ours()
        builder = images.ImageBuilder(daemon.architecture, self.steps)

        def build_images() -> list[Recipe]:
            recipes: list[Recipe] = []
            for image_set in (*addons.image_sets(), *list_images()):
                recipes += image_set.recipes
            builder.build_all(recipes)
            return recipes

        with ThreadPoolExecutor(max_workers=1) as pool:
            building = pool.submit(build_images)
            try:
                if self.engine.names() and NodeRecord.read(self.name).is_complete:
                    self._repair()
                else:
                    self._create(nodes, settings)
                self._set_up(daemon)
                recipes = building.result()
            except Refusal as refusal:
                if not building.done():
                    self.steps.say(f"{refusal} Stopping once the running builds have finished.")
                raise
            finally:
                builder.cancel()
        self._finish_starting(has_new_images=bool(self._load_missing(recipes)))

    def _create(self, nodes: int, settings: ClusterSettings) -> None:
        """Create the cluster. First remove any half-created one."""
        if self.engine.names():
            self.steps.say("the last `holdfast up` was interrupted; creating the cluster again")
        self._remove()
        arguments, configuration = self.cluster_tool.create(nodes, client.published_address(), settings)
        programs.ensure_tool(self.cluster_tool, self.steps)
        self._refuse_if_not_ours()  # again, because compiling may have taken a minute
        with self.steps.step(f"creating a cluster with {self.name}", usually_s=60):
            try:
                self._run_tool(*arguments, stdin=configuration)
            except BaseException as error:
                # Even after Ctrl-C, a later `up` or `down` must be able to delete the nodes. Unless they are not ours.
                if "already exist" not in str(error):
                    self._record_nodes(is_complete=False)
                raise
        self._record_nodes(is_complete=True)  # from now on it may hold a user's data, and is never recreated

    def _record_nodes(self, *, is_complete: bool) -> None:
        """Save the ids of the cluster's containers, as the proof that holdfast created them."""
        if container_ids := [node.id for node in self.engine.containers()]:
            NodeRecord(container_ids, is_complete=is_complete).save(self.name)

    def _repair(self) -> None:
        """Start the nodes that are off, and revert the faults that a killed run has left."""
        if stopped := [node.name for node in self.nodes() if not node.powered]:
            self.steps.say(f"starting {', '.join(stopped)}")
        self.node_faults.revert_all()

    def _set_up(self, daemon: client.Daemon) -> None:
        """Get a kubeconfig and kubectl, configure a new cluster, and record the nodes' current addresses."""
        if not self.kubeconfig.exists():
            credentials = self._run_tool(*self.cluster_tool.kubeconfig)
            self.kubeconfig.touch(mode=0o600)  # it holds admin credentials
            self.kubeconfig.write_text(credentials)
        programs.get_kubectl(self, self.cluster_tool.control_plane_node, daemon.architecture, self.steps)
        record, names = NodeRecord.read(self.name), self.engine.names()
        if not record.is_configured:
            self.engine.set_cpu_shares()
            # Polled, because k3s may not have created its DNS Deployment yet.
            _poll_nodes(lambda: addons.configure_new_cluster(self, names), anything(), "The cluster was not set up")
        replace(record, by_address=self.engine.names_by_address(), is_configured=True).save(self.name)

    def _finish_starting(self, *, has_new_images: bool) -> None:
        """Install the add-ons, and wait until they and all nodes are ready. Raises Refusal on timeout."""
        start_times = self.engine.node_start_times()
        nodes, since = list(start_times), min(start_times.values())
        if has_new_images or readiness.not_ready(self.kubeconfig, nodes, since):
            with self.steps.step("waiting until all nodes and add-ons are ready", usually_s=15):
                readiness.wait_until_ready(self.kubeconfig, nodes, since, namespaces=[])  # only the nodes, no pods
                addons.raise_provisioner_rate_limit(self)
                addons.install(self)
                readiness.wait_until_ready(self.kubeconfig, nodes, since)
                if has_metrics(Folders.for_current_user()):
                    readiness.wait_for_metrics(self.kubeconfig)
        else:
            addons.install(self)  # a new release of holdfast may have changed them
            readiness.wait_until_ready(self.kubeconfig, nodes, since)
            self.steps.say(f" ok the cluster is running ({counted(len(nodes), 'node')})")

    def _run_tool(self, *arguments: str | Path, stdin: str = "") -> str:
        """Run kind or k3d and return its output. Raises Refusal if it fails."""
        # Never modify the user's kubeconfig, nor a cluster of the same name in another container engine.
        environment = {"KUBECONFIG": str(self.kubeconfig), "KIND_EXPERIMENTAL_PROVIDER": "docker", **client.ENVIRONMENT}
        command = [programs.ensure_tool(self.cluster_tool, self.steps), *arguments]
        self.kubeconfig.parent.mkdir(parents=True, exist_ok=True)
        try:
            return run(command, env=environment, stdin=stdin.encode(), within=client.BUILD_TIMEOUT_S).stdout
        except CommandFailed as failed:
            errors = [line for line in failed.output.splitlines() if line.startswith(("ERROR", "FATA"))]
            cause = errors[0].strip() if errors else str(failed)  # pages of kubeadm's log may follow it
            if "pull" in cause:
                remedy = f"Run that `docker pull` to see why, or name another image in {NODE_IMAGE_VARIABLE}."
            else:
                remedy = "Check `holdfast doctor` and Docker's free disk space, then run the same command again."
            raise Refusal(f"{self.name} failed: {cause.rstrip('.')}.", remedy, ExitCode.PLATFORM_FAILED) from failed

    def load(self, archive: Path) -> None:
        self._run_tool(*self.cluster_tool.load, archive.absolute())

    def _load_missing(self, recipes: Sequence[Recipe]) -> Sequence[Recipe]:
        """Load the images that a node lacks, and return them. Raises Refusal if a node then still lacks one."""
        missing = _poll_nodes(lambda: self._missing_images(recipes), anything(), "The nodes did not list their images")
        if not missing:
            return []
        with (
            self.steps.step(f"loading {counted(len(missing), 'image')} into the nodes", usually_s=40),
            tempfile.TemporaryDirectory(prefix="holdfast-images-", dir=client.shared_folder()) as folder,
        ):
            tags: list[str] = []
            for recipe in missing:
                tags += [*recipe.names, images.versioned_name(recipe)]
            archive = Path(folder) / "images.tar"  # a single one, which holds the shared layers only once
            client.docker("save", "--output", archive, *tags, within=client.BUILD_TIMEOUT_S)
            self.load(archive)
            # k3d exits with 0 even if the import fails.
            problem = "Some images did not reach every node"
            _poll_nodes(lambda: [recipe.names[0] for recipe in self._missing_images(missing)], empty(), problem)
        return missing

    def _missing_images(self, recipes: Sequence[Recipe]) -> list[Recipe]:
        """Return the images of which a node lacks the current version. Raises CommandFailed."""
        ids_by_node = [self.engine.images(node) for node in self.engine.names()]
        return [recipe for recipe in recipes if not all(images.is_current(recipe, ids) for ids in ids_by_node)]

    def down(self) -> None:
        """Remove the cluster. Raises Refusal if holdfast did not create it."""
        client.daemon()
        self._refuse_if_not_ours()
        if not self.engine.names():
            self.steps.say("there is no cluster")
        self._remove()

    def _remove(self) -> None:
        cancel_all_timers(self.name)
        if self.engine.names():
            programs.ensure_tool(self.cluster_tool, self.steps)
            with self.steps.step("removing the cluster", usually_s=15):
                self._run_tool(*self.cluster_tool.delete)
        self.kubeconfig.unlink(missing_ok=True)
        if NodeRecord.read(self.name).container_ids:
            shutil.rmtree(kubectl.copy_from_node(self.name).parent, ignore_errors=True)
            NodeRecord.file(self.name).unlink()

    def _refuse_if_not_ours(self) -> None:
        """Raise Refusal if somebody else's cluster or kubeconfig has the name that holdfast uses for its own."""
        if not self.engine.names() and (containers := self.engine.containers()):
            raise Refusal(
                f"A {self.name} cluster named `{CLUSTER}` already exists, but holdfast has no record of creating it. "
                "It was not changed.",
                f"If you do not need it, delete it with `docker rm -fv {' '.join(node.name for node in containers)}`. "
                "To test it as it is, set HOLDFAST_PLATFORM=existing.",
                ExitCode.UNSAFE_TARGET,
            )
        if set(read_kubeconfig([self.kubeconfig]).contexts) - {f"{self.name}-{CLUSTER}"}:
            raise Refusal(
                f"{self.kubeconfig} has credentials for a cluster that holdfast did not create. It was not changed.",
                "Move it away, or set HOLDFAST_STATE to another folder.",
                ExitCode.UNSAFE_TARGET,
            )

    def nodes(self) -> Sequence[NodeState]:
        try:
            running, start_times = self.engine.running(), self.engine.node_start_times()
        except CommandFailed:
            client.daemon()  # names the remedy if Docker is stopped
            raise
        return [NodeState(node, node in running, "", started_at) for node, started_at in start_times.items()]

    def status(self) -> ClusterStatus:
        nodes = self.nodes()
        if not nodes:
            client.daemon()  # `holdfast up` would be the wrong advice if Docker is stopped
            return ClusterStatus(self.name, running=False, summary="there is no cluster; `holdfast up` creates one")
        problems = [f"node {node.name} is off" for node in nodes if not node.powered]
        if len(problems) == len(nodes):
            problems = ["all nodes are off"]
        if not problems:
            since = min(node.since for node in nodes)
            problems = readiness.not_ready(self.kubeconfig, [node.name for node in nodes], since)
        summary = f"not ready: {', '.join(problems)}; `holdfast up --system none` repairs it" if problems else "ready"
        return ClusterStatus(self.name, running=not problems, summary=summary, nodes=nodes)

    def doctor(self) -> list[HostPrerequisite]:
        """Return the host requirements that `holdfast doctor` reports."""
        path = programs.installed_tool(self.cluster_tool)
        if self.cluster_tool is KIND:
            tool = HostPrerequisite(self.name, True, path or "holdfast compiles its own copy")
        else:
            tool = HostPrerequisite(self.name, path is not None, path or "not on PATH", "from k3d.io")
        try:
            daemon = client.daemon()
        except Refusal as refusal:
            return [HostPrerequisite("docker", False, refusal.problem, refusal.remedy), tool]
        return [
            HostPrerequisite("docker", True, f"version {daemon.version} on {daemon.architecture}"),
            tool,
            HostPrerequisite(
                "memory",
                round(daemon.memory_gib) >= MEMORY_GIB,  # a VM reports a little less than it was given
                f"{daemon.memory_gib:.0f} GiB",
                f"give Docker at least {MEMORY_GIB} GiB",
            ),
        ]
