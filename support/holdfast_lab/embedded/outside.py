"""Runs external servers: containers on the nodes' network but outside Kubernetes, like a managed database.

They use the nodes' podman storage, so they are removed with the cluster. Each container mounts:

- /opt/outside    its set-up's `outside` folder, read-only;
- /data           its disk, with the set-up's Secrets in `secrets.json`; the server creates the file `ready` there;
- /names/NODE     a folder for each node, with the `hosts` file from which CoreDNS serves the zone outside.test.
"""

from __future__ import annotations

import json
import shutil
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from holdfast.base.progress import ProgressReporter
from holdfast_lab.embedded import images, network, system_images
from holdfast_lab.embedded.nodes import NODES_CGROUP, NodeContainers, move_conmon_to_nodes_cgroup


@dataclass(frozen=True)
class ExternalServerSpec:
    """An external server, from `outside` in delivery.yaml. Its name and addresses are appended to its command."""

    name: str
    files: Path
    image: str  # one of the common images
    addresses: Sequence[str]
    command: Sequence[str]


@dataclass(frozen=True)
class ExternalServerManager:
    """Starts, stops and removes servers outside Kubernetes. Every method can be repeated after an interruption."""

    containers: NodeContainers

    def _data_folder(self, server: ExternalServerSpec) -> Path:
        return self.containers.folders.state / "outside" / server.name

    def disks(self) -> list[Path]:
        """Return the data folder of each server that has been started in this cluster."""
        return [secrets.parent for secrets in self.containers.folders.state.glob("outside/*/secrets.json")]

    def _dns_folders(self) -> dict[str, Path]:
        """Return, for each node, the folder with the hosts file from which CoreDNS resolves the external servers."""
        return {
            node.name: node.folder(self.containers.folders) / "kubernetes/outside" for node in self.containers.nodes
        }

    def _ready_server_names(self) -> set[str]:
        """Return the names of the servers that are running and have created their `ready` file."""
        marked = {file.parent.name for file in self.containers.folders.state.glob("outside/*/ready")}
        if not marked:
            return set()
        return marked & {container.name for container in self.containers.podman.containers() if container.alive}

    def not_ready(self, servers: Sequence[ExternalServerSpec]) -> list[str]:
        """Return a message for each server that is not ready, with the path of its log."""
        ready = self._ready_server_names()
        unready = [server for server in servers if server.name not in ready]
        return [f"{server.name} is not ready (see {self._data_folder(server) / 'log'})" for server in unready]

    def start(self, servers: Sequence[ExternalServerSpec], secrets: Mapping[str, Mapping[str, str]]) -> None:
        """Start or restart the servers that are not ready, keeping their data. Does not wait. Raises CommandFailed."""
        ready = self._ready_server_names()
        for server in servers:
            if server.name not in ready:
                self.stop([server])
                self._start(server, secrets)

    def _start(self, server: ExternalServerSpec, secrets: Mapping[str, Mapping[str, str]]) -> None:
        """Start a server's container, and connect it to the cluster's network."""
        podman, disk = self.containers.podman, self._data_folder(server)
        disk.parent.mkdir(mode=0o700, exist_ok=True)
        shared = {disk: "/data", **{folder: f"/names/{node}" for node, folder in self._dns_folders().items()}}
        for folder in shared:
            folder.mkdir(exist_ok=True)
            folder.chmod(0o777)  # each image has a user of its own
        (disk / "secrets.json").write_text(json.dumps(secrets))
        (disk / "secrets.json").chmod(0o644)
        mounts = [f"--volume={folder}:{mount_path}" for folder, mount_path in shared.items()]
        podman(
            "run", "--detach", "--name", server.name, "--network", "none", "--cgroup-parent", f"/{NODES_CGROUP}",
            "--pids-limit", "-1", "--cap-drop", "all", "--log-driver", "k8s-file", f"--log-opt=path={disk / 'log'}",
            f"--volume={server.files}:/opt/outside:ro", *mounts,
            self._ensure_image(server), *server.command, server.name, *server.addresses,
        )  # fmt: skip
        container = podman.container(server.name)
        if container and container.alive:
            move_conmon_to_nodes_cgroup(container)
            network.attach_server(server.addresses, container.pid, self.containers.nodes)

    def _ensure_image(self, server: ExternalServerSpec) -> str:
        """Load the server's image into podman if necessary, and return its name, tagged with the archive's digest."""
        podman = self.containers.podman
        image_set = system_images.common(server.image)
        (archive,) = images.archives([image_set], self.containers.folders, ProgressReporter())
        tagged_name = f"localhost/outside/{server.image}:{archive.digest}"
        if not podman("images", "--quiet", tagged_name).strip():
            podman("load", "--quiet", "--input", archive.path, within=None)
            podman("tag", image_set.recipes[0].names[0], tagged_name)
        return tagged_name

    def stop(self, servers: Sequence[ExternalServerSpec]) -> None:
        """Stop the servers, keeping their data."""
        self._remove_containers([server.name for server in servers])

    def stop_all(self) -> None:
        """Stop every external server. Call this before clearing podman's state, which would leave them orphaned."""
        self._remove_containers([disk.name for disk in self.disks()])

    def _remove_containers(self, names: Sequence[str]) -> None:
        for name in names:
            (self.containers.folders.state / "outside" / name / "ready").unlink(missing_ok=True)
            self.containers.podman("rm", "--force", "--ignore", "--time", "0", name, check=False)

    def remove(self, servers: Sequence[ExternalServerSpec]) -> None:
        """Stop the servers, and delete their data and DNS records."""
        self.stop(servers)
        names = {server.name for server in servers}
        for folder in self._dns_folders().values():
            hosts = folder / "hosts"
            if not hosts.exists():
                continue
            lines = hosts.read_text().splitlines(keepends=True)
            hosts.write_text("".join(line for line in lines if names.isdisjoint(line.split())))
        for server in servers:
            shutil.rmtree(self._data_folder(server), ignore_errors=True)
