"""The nodes of the embedded cluster: podman containers that keep their data in the state folder."""

from __future__ import annotations

import os
import shutil
import signal
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from holdfast.base.locks import exclusive_lock
from holdfast.programs.commands import run
from holdfast_lab.cluster_settings import CONTROL_PLANE_CPU_SHARES, WORKER_CPU_SHARES
from holdfast_lab.embedded import host, network
from holdfast_lab.embedded.layout import HERE, RUN_DIR, EmbeddedNode
from holdfast_lab.embedded.podman import Container, Podman
from holdfast_lab.folders import Folders

# The folders that survive a power cut: everything that Kubernetes writes. The rest is reset at each start.
DISKS = {
    "containerd": "/var/lib/containerd",
    "kubelet": "/var/lib/kubelet",
    "etcd": "/var/lib/etcd",
    "kubernetes": "/etc/kubernetes",
    "volumes": "/opt/local-path-provisioner",
    "log": "/var/log",
}
# The cgroup of all nodes, and its CPU weight against the rest of the host: twenty times the default, for cgroup v1
# (1024) and v2 (100).
NODES_CGROUP = "holdfast"
CPU_WEIGHTS = {f"cpu/{NODES_CGROUP}/cpu.shares": 20 * 1024, f"{NODES_CGROUP}/cpu.weight": 20 * 100}
# Files of node/ that a node reads while it starts.
NODE_FILES = ("init.sh", "cni.conflist", "containerd.toml", "resolv.conf", "closed.nft", "volume.sh", "audit.yaml")


@dataclass(frozen=True)
class NodeContainers:
    """Starts and stops the nodes. The containers are disposable, because a node's data is in host folders."""

    folders: Folders
    root: Path
    bin: Path  # the folder with the programs of Kubernetes
    nodes: Sequence[EmbeddedNode]

    @property
    def podman(self) -> Podman:
        return Podman(root=self.folders.state / "podman", run_root=RUN_DIR / "nodes")

    def container(self, node: EmbeddedNode) -> Container | None:
        """Return the node's container, or None if it has none."""
        return self.podman.container(node.name)

    def running(self) -> list[EmbeddedNode]:
        """Return the nodes whose init process is alive."""
        alive = {container.name for container in self.podman.containers() if container.alive}
        return [node for node in self.nodes if node.name in alive]

    def start(self, nodes: Sequence[EmbeddedNode]) -> None:
        """Power on the nodes and attach them to the network. Nodes that are running and attached are left alone."""
        # A fault's revert timer and the test run may both start the same node.
        with exclusive_lock(RUN_DIR / "start.lock"):
            running = self.running()
            with ThreadPoolExecutor(max_workers=len(nodes) or 1) as pool:
                list(pool.map(lambda node: self._start(node, is_running=node in running), nodes))
            raise_cpu_priority()

    def _start(self, node: EmbeddedNode, *, is_running: bool) -> None:
        if not is_running:
            self.podman("rm", "--force", "--ignore", "--time", "0", node.name)
            self.podman(*self._prepare_run_arguments(node))
        container = self.container(node)
        if container is None or not container.alive:
            raise RuntimeError(f"the container of the node {node.name} exited as soon as it was started")
        move_conmon_to_nodes_cgroup(container)
        # A caller killed before attaching the network would leave the node waiting for it forever.
        if not is_running or not network.is_attached(node, container.pid):
            network.attach(node, container.pid)

    def _prepare_run_arguments(self, node: EmbeddedNode) -> list[str]:
        """Create the node's data folders, and return the podman arguments that run its container."""
        disks = node.folder(self.folders)
        mounts: list[str] = []
        for name, mount_point in DISKS.items():
            (disks / name).mkdir(parents=True, exist_ok=True)
            mounts += ["--volume", f"{disks / name}:{mount_point}"]
        self.folders.archives.mkdir(parents=True, exist_ok=True)
        read_only = {
            self.folders.archives: "/opt/archives",
            self.bin: "/opt/holdfast/bin",
            **{HERE / "node" / name: f"/opt/holdfast/{name}" for name in NODE_FILES},
        }
        for host_path, container_path in read_only.items():
            mounts += ["--volume", f"{host_path}:{container_path}:ro"]
        init = ["/usr/bin/tini", "--", "/opt/holdfast/init.sh", str(node.number), str(len(self.nodes))]
        return [
            "run", "--detach", "--name", node.name, "--hostname", node.name,
            "--privileged", "--cgroupns=private", "--cgroup-parent", f"/{NODES_CGROUP}",
            "--cpu-shares", str(CONTROL_PLANE_CPU_SHARES if node.number == 1 else WORKER_CPU_SHARES),
            "--network", "none", "--pids-limit", "-1",
            "--tmpfs", "/run:exec,size=512m", "--tmpfs", "/tmp:exec,size=512m", *mounts,  # noqa: S108
            "--rootfs", f"{self.root}:O", *init,
        ]  # fmt: skip

    def kill(self, nodes: Sequence[EmbeddedNode]) -> None:
        """Kill the nodes' containers, as a power cut would, and wait until they have exited."""
        names = [node.name for node in nodes]
        if names:
            self.podman("kill", *names, check=False)
            self.podman("wait", *names, check=False)

    def remove(self) -> None:
        """Remove all node containers with their mounts and cgroups, even if podman wrongly lists them as running."""
        names = [container.name for container in self.podman.containers() if container.alive]
        if names:
            self.podman("kill", *names, check=False)
        self.podman("rm", "--all", "--force", "--time", "0", check=False)
        self.clear_podman_state()

    def clear_podman_state(self) -> None:
        """Clear podman's state as a reboot would. This is needed when containers were killed together with conmon.

        No data is lost: it is in host folders, and the containers are recreated at each start.
        """
        self._kill_leftover_monitors()
        for folder in (self.podman.root, self.podman.run_root):
            unmount_below(folder)
            shutil.rmtree(folder, ignore_errors=True)
        remove_cgroups()

    def _kill_leftover_monitors(self) -> None:
        """Kill the nodes' remaining conmon processes, identified by podman's run folder in their command line."""
        marker = str(self.podman.run_root)
        for process in Path("/proc").glob("[0-9]*"):
            try:
                arguments = (process / "cmdline").read_bytes().decode(errors="replace")
            except OSError:
                continue  # the process has exited
            if "conmon" in arguments and marker in arguments:
                os.kill(int(process.name), signal.SIGKILL)


def unmount_below(folder: Path) -> None:
    """Lazily unmount everything mounted below a folder, deepest first."""
    lines = Path("/proc/self/mounts").read_text().splitlines()
    # Field 2 of a line is the mount point, with spaces written as \\040.
    points = [line.split()[1].replace("\\040", " ") for line in lines]
    for point in sorted((p for p in points if Path(p).is_relative_to(folder)), key=len, reverse=True):
        run(["umount", "--lazy", point], check=False)


def move_conmon_to_nodes_cgroup(container: Container) -> None:
    """Move a container's conmon process into the nodes' cgroup, so that the container outlives the caller.

    With cgroup v2, podman leaves conmon in the caller's cgroup. When the caller's systemd unit ends, as it does after
    a CI job, systemd signals every process there, and conmon then stops the container.
    """
    if host.cgroup_version() == 1:
        return
    cgroup = Path("/sys/fs/cgroup") / NODES_CGROUP / "conmon"
    with suppress(FileNotFoundError, ProcessLookupError):  # the container has just exited
        # The fields after the program's name are the state and the parent's process id. See `stat` in proc(5).
        parent_pid = Path(f"/proc/{container.pid}/stat").read_text().rpartition(")")[2].split()[1]
        # If conmon was killed, another process has adopted the container.
        if Path(f"/proc/{parent_pid}/comm").read_text().strip() == "conmon":
            cgroup.mkdir(exist_ok=True)
            (cgroup / "cgroup.procs").write_text(parent_pid)


def raise_cpu_priority() -> None:
    """Give the nodes CPU priority, so that other load on the host does not look like a slow system under test."""
    for name, weight in CPU_WEIGHTS.items():
        path = Path("/sys/fs/cgroup") / name
        if path.exists():
            path.write_text(str(weight))


def remove_cgroups() -> None:
    """Remove the empty cgroups that the containers left behind. Cgroups that are in use are kept."""
    for parent in [*Path("/sys/fs/cgroup").glob(f"*/{NODES_CGROUP}"), Path("/sys/fs/cgroup") / NODES_CGROUP]:
        for folder in sorted([parent, *parent.rglob("*")], key=lambda p: len(p.parts), reverse=True):
            with suppress(OSError):  # missing, a control file, or still in use by a container
                folder.rmdir()
