"""The nodes of the embedded cluster: podman containers whose disks are folders of the state."""

from __future__ import annotations

import os
import shutil
import signal
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from holdfast.base.locks import alone
from holdfast.programs.commands import run
from holdfast_lab.embedded import network
from holdfast_lab.embedded.layout import HERE, RUN_DIR, EmbeddedNode, Folders
from holdfast_lab.embedded.podman import Container, Podman

# What a node keeps without power: everything that Kubernetes writes. The rest of its root comes fresh at each start.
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
GROUP = "holdfast"
WEIGHTS = {f"cpu/{GROUP}/cpu.shares": 20 * 1024, f"{GROUP}/cpu.weight": 20 * 100}
# CPU shares among the nodes. The control plane node does twice the work of another (measured over a whole run): with
# equal shares its pods were starved under load, and failed requests.
_SHARES, _CONTROL_PLANE_SHARES = 1024, 2048
# Files of node/ that a node reads while it starts.
NODE_FILES = ("init.sh", "cni.conflist", "containerd.toml", "resolv.conf", "closed.nft", "volume.sh", "audit.yaml")


@dataclass(frozen=True)
class NodeContainers:
    """Starts and ends the nodes. Containers are throw-away; a node is what its disks hold."""

    folders: Folders
    root: Path
    bin: Path  # the folder with the programs of Kubernetes
    nodes: Sequence[EmbeddedNode]

    @property
    def podman(self) -> Podman:
        return Podman(root=self.folders.state / "podman", run_root=RUN_DIR / "nodes")

    def container(self, node: EmbeddedNode) -> Container | None:
        """The node's container, if there is one."""
        return self.podman.container(node.name)

    def running(self) -> list[EmbeddedNode]:
        """Nodes whose first process really lives."""
        alive = {c.name for c in self.podman.containers() if c.alive}
        return [node for node in self.nodes if node.name in alive]

    def start(self, nodes: Sequence[EmbeddedNode]) -> None:
        """Start nodes (power on), each with its network; one that runs and has its network is left alone."""
        with alone(RUN_DIR / "start.lock"):  # a fault's timer and its run may both power it on
            running = self.running()
            with ThreadPoolExecutor(max_workers=len(nodes) or 1) as pool:
                list(pool.map(lambda node: self._start(node, runs=node in running), nodes))
            give_weight()

    def _start(self, node: EmbeddedNode, *, runs: bool) -> None:
        if not runs:
            self.podman("rm", "--force", "--ignore", "--time", "0", node.name)
            self.podman(*self._create(node))
        container = self.container(node)
        if container is None or not container.alive:
            raise RuntimeError(f"the node {node.name} ended as soon as it was started")
        # A caller killed before attaching the network would leave the node waiting for it forever.
        if not runs or not network.is_attached(node, container.pid):
            network.attach(node, container.pid)

    def _create(self, node: EmbeddedNode) -> list[str]:
        disks = self.folders.node(node)
        mounts: list[str] = []
        for name, inside in DISKS.items():
            (disks / name).mkdir(parents=True, exist_ok=True)
            mounts += ["--volume", f"{disks / name}:{inside}"]
        self.folders.archives.mkdir(parents=True, exist_ok=True)
        read_only = {
            self.folders.archives: "/opt/archives",
            self.bin: "/opt/holdfast/bin",
            **{HERE / "node" / name: f"/opt/holdfast/{name}" for name in NODE_FILES},
        }
        for outside, inside_path in read_only.items():
            mounts += ["--volume", f"{outside}:{inside_path}:ro"]
        init = ["/usr/bin/tini", "--", "/opt/holdfast/init.sh", str(node.number), str(len(self.nodes))]
        return [
            "run", "--detach", "--name", node.name, "--hostname", node.name,
            "--privileged", "--cgroupns=private", "--cgroup-parent", f"/{GROUP}",
            "--cpu-shares", str(_CONTROL_PLANE_SHARES if node.number == 1 else _SHARES),
            "--network", "none", "--pids-limit", "-1",
            "--tmpfs", "/run:exec,size=512m", "--tmpfs", "/tmp:exec,size=512m", *mounts,  # noqa: S108
            "--rootfs", f"{self.root}:O", *init,
        ]  # fmt: skip

    def kill(self, nodes: Sequence[EmbeddedNode]) -> None:
        """Cut the power of nodes at once; returns when nothing of them runs any more."""
        names = [node.name for node in nodes]
        if names:
            self.podman("kill", *names, check=False)
            self.podman("wait", *names, check=False)

    def remove(self) -> None:
        """Remove every container, also those that podman only believes to run, and their left-overs."""
        names = [container.name for container in self.podman.containers() if container.alive]
        if names:
            self.podman("kill", *names, check=False)
        self.podman("rm", "--all", "--force", "--time", "0", check=False)
        self.forget()

    def forget(self) -> None:
        """Clears podman's state as a reboot would: for containers that were killed together with conmon.

        Nothing is lost: a node is what its disks hold, and containers are made again at each start.
        """
        self._end_leftovers()
        for folder in (self.podman.root, self.podman.run_root):
            unmount_below(folder)
            shutil.rmtree(folder, ignore_errors=True)
        remove_cgroups()

    def _end_leftovers(self) -> None:
        """End what still lives in a node's namespaces: found by the folder of the node's root in its mounts."""
        marker = str(self.podman.run_root)
        for process in Path("/proc").glob("[0-9]*"):
            try:
                arguments = (process / "cmdline").read_bytes().decode(errors="replace")
            except OSError:
                continue  # ended meanwhile
            if "conmon" in arguments and marker in arguments:
                os.kill(int(process.name), signal.SIGKILL)


def unmount_below(folder: Path) -> None:
    """Lazily unmount everything mounted below a folder, deepest first."""
    lines = Path("/proc/self/mounts").read_text().splitlines()
    # Field 2 of a line is the mount point, with spaces written as \\040.
    points = [line.split()[1].replace("\\040", " ") for line in lines]
    for point in sorted((p for p in points if Path(p).is_relative_to(folder)), key=len, reverse=True):
        run(["umount", "--lazy", point], check=False)


def give_weight() -> None:
    """Gives the nodes CPU priority, so that other load on the host does not look like a slow system under test."""
    for name, weight in WEIGHTS.items():
        path = Path("/sys/fs/cgroup") / name
        if path.exists():
            path.write_text(str(weight))


def remove_cgroups() -> None:
    """Remove empty control groups that containers left behind; a group that is in use refuses and stays."""
    for parent in [*Path("/sys/fs/cgroup").glob(f"*/{GROUP}"), Path("/sys/fs/cgroup") / GROUP]:
        for folder in sorted([parent, *parent.rglob("*")], key=lambda p: len(p.parts), reverse=True):
            with suppress(OSError):  # missing, a control file, or still in use by a container
                folder.rmdir()
