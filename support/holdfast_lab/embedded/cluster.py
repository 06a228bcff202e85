"""Bootstraps Kubernetes in the node containers: kubeadm init on the first, kubeadm join on the others, then add-ons."""

from __future__ import annotations

import secrets
import subprocess
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from dataclasses import dataclass
from pathlib import Path

import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import scale_timeout
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.clusters.base import ImageArchive
from holdfast.programs.commands import CommandFailed
from holdfast_lab import api, readiness
from holdfast_lab.embedded import addons, kubeadm, seed, thin_archive
from holdfast_lab.embedded.layout import HERE, EmbeddedNode
from holdfast_lab.embedded.nodes import NodeContainers
from holdfast_lab.embedded.routes import InstallRoute

# Timeout in seconds for operations that take 1 to 10 s on two idle cores, and ten times as long on a busy host.
TIMEOUT_S = 100.0
# Import attempts per image, in case containerd garbage-collects its layers meanwhile.
_IMPORT_ATTEMPTS = 3


@dataclass(frozen=True)
class EmbeddedCluster:
    """Sets up and checks Kubernetes in the node containers. Every method can be repeated after an interruption."""

    containers: NodeContainers

    @property
    def control_plane_node(self) -> EmbeddedNode:
        """The control plane node."""
        return self.containers.nodes[0]

    def kubectl(self, *args: str, stdin: str | None = None, within: float = TIMEOUT_S, check: bool = True) -> str:
        """Run kubectl on this host against the cluster, and return its output. `within` is the timeout in seconds."""
        command = ["kubectl", "--kubeconfig", str(self.containers.folders.kubeconfig), *args]
        result = subprocess.run(
            command,
            executable=self.containers.bin / "kubectl",
            input=stdin,
            capture_output=True,
            text=True,
            timeout=scale_timeout(within),
            check=False,
        )
        if check and result.returncode != 0:
            raise CommandFailed(command, result.returncode, result.stderr or result.stdout)
        return result.stdout

    def _run_in_node(self, node: EmbeddedNode, *command: str, within: float | None = TIMEOUT_S) -> str:
        """Run a command in a node container, and return its output. `within` is the timeout in seconds."""
        return self.containers.podman.exec(node.name, command, within=within and scale_timeout(within))

    def _write_config(self, node: EmbeddedNode, name: str, text: str) -> None:
        """Write a file under the node's /etc/kubernetes, which is mounted from the host."""
        path = node.folder(self.containers.folders) / "kubernetes" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o600)

    def _has_joined(self, node: EmbeddedNode) -> bool:
        return (node.folder(self.containers.folders) / "kubernetes" / "kubelet.conf").exists()

    def load(self, archives: Sequence[ImageArchive]) -> list[str]:
        """Import image archives into the nodes that lack them, and return the names of those nodes."""
        with ThreadPoolExecutor(max_workers=len(self.containers.nodes)) as pool:
            updated_nodes = pool.map(lambda node: self._load_missing_archives(node, archives), self.containers.nodes)
        return [name for name in updated_nodes if name]

    def _load_missing_archives(self, node: EmbeddedNode, archives: Sequence[ImageArchive]) -> str:
        """Import the archives that a node lacks. Return the node's name if any was imported, otherwise ""."""
        updated_node = ""
        for archive in archives:
            marker = node.folder(self.containers.folders) / "containerd" / seed.marker_name(archive)
            if not marker.exists():
                self._wait_for_containerd(node)
                for outdated_marker in seed.outdated_markers(archive, marker.parent):
                    outdated_marker.unlink()
                self._import_archive(node, archive)
                marker.touch()
                updated_node = node.name
        return updated_node

    def _import_archive(self, node: EmbeddedNode, archive: ImageArchive) -> None:
        """Import an image archive into a node, sending only the layers that the node lacks.

        containerd may meanwhile garbage-collect a layer that the import relies on. In that case, retry with all layers.
        """
        thin = thin_archive.for_store(archive.path, node.folder(self.containers.folders) / "containerd")
        for attempt in range(1, _IMPORT_ATTEMPTS + 1):
            try:
                with thin if attempt == 1 else nullcontext(archive.path.name) as name:
                    self.import_file(node, name)
            except CommandFailed as error:
                lacks_layer = any(symptom in str(error) for symptom in ("parent snapshot", "not found"))
                if attempt == _IMPORT_ATTEMPTS or not lacks_layer:
                    raise
            else:
                return

    def import_file(self, node: EmbeddedNode, name: str) -> None:
        """Import the named file from the archives folder, which every node mounts, into the node's containerd."""
        self._run_in_node(
            node, "ctr", "--namespace", "k8s.io", "images", "import", f"/opt/archives/{name}", within=None
        )

    def _wait_for_containerd(self, node: EmbeddedNode) -> None:
        deadline = time.monotonic() + scale_timeout(TIMEOUT_S)
        while self.containers.podman("exec", node.name, "ctr", "version", check=False) == "":
            if time.monotonic() > deadline:
                raise Refusal(
                    f"containerd is not responding on {node.name}.",
                    f"Check the logs in {node.folder(self.containers.folders) / 'log'}, then run `holdfast up` again.",
                    ExitCode.PLATFORM_FAILED,
                )
            SYSTEM_CLOCK.sleep(0.1)  # containerd takes about a second to start

    def init(self, route: InstallRoute) -> None:
        """Run `kubeadm init` on the control plane node unless it has already run, and write the kubeconfig."""
        if not self._has_joined(self.control_plane_node):
            token = self._bootstrap_token()
            init_yaml = kubeadm.init_settings(self.control_plane_node, token, route.kubernetes, route.etcd)
            settings = list(yaml.safe_load_all(init_yaml))
            settings[-1] = kubeadm.kubelet_settings(len(self.containers.nodes))
            self._write_config(self.control_plane_node, "init.yaml", yaml.safe_dump_all(settings))
            patches = yaml.safe_load((HERE / "node" / "patches.yaml").read_text())
            patches["kubeletconfiguration+strategic.yaml"] = kubeadm.kubelet_patch(len(self.containers.nodes))
            for name, patch in patches.items():
                self._write_config(self.control_plane_node, f"patches/{name}", yaml.safe_dump(patch))
            self._wait_for_containerd(self.control_plane_node)
            flags = ["--ignore-preflight-errors=all", "--skip-phases=preflight,addon/kube-proxy,addon/coredns"]
            self._run_in_node(
                self.control_plane_node,
                "kubeadm",
                "init",
                "--config",
                "/etc/kubernetes/init.yaml",
                *flags,
                within=3 * TIMEOUT_S,
            )
        kubeconfig = self.containers.folders.kubeconfig
        admin = self.control_plane_node.folder(self.containers.folders) / "kubernetes" / "admin.conf"
        kubeconfig.write_text(admin.read_text().replace("kubernetes-admin@holdfast", "holdfast"))
        kubeconfig.chmod(0o600)
        self._configure_kube_proxy(self.control_plane_node)

    def _bootstrap_token(self) -> str:
        """Return kubeadm's bootstrap token, which is generated once per cluster and stored next to the kubeconfig."""
        path = self.containers.folders.state / "bootstrap-token"
        if not path.exists():
            path.write_text(f"{secrets.token_hex(3)}.{secrets.token_hex(8)}")  # kubeadm's format
            path.chmod(0o600)
        return path.read_text()

    def _configure_kube_proxy(self, node: EmbeddedNode) -> None:
        """Write a node's kube-proxy configuration, which uses the kubelet's certificate (see rights.yaml)."""
        self._write_config(node, "kube-proxy.yaml", kubeadm.proxy_settings())

    def join(self) -> None:
        """Run `kubeadm join` in parallel on the worker nodes that have not joined yet."""
        workers = [node for node in self.containers.nodes[1:] if not self._has_joined(node)]
        if workers:
            ca_hash = self._run_in_node(
                self.control_plane_node, "sh", "-c",
                "openssl x509 -pubkey -in /etc/kubernetes/pki/ca.crt | openssl pkey -pubin -outform der | sha256sum",
            ).split()[0]  # fmt: skip
            with ThreadPoolExecutor(max_workers=len(workers)) as pool:
                list(pool.map(lambda node: self._join_node(node, ca_hash), workers))

    def _join_node(self, node: EmbeddedNode, ca_hash: str) -> None:
        self._write_config(
            node, "join.yaml", kubeadm.join_settings(node, self.control_plane_node, self._bootstrap_token(), ca_hash)
        )
        self._wait_for_containerd(node)
        flags = ["--ignore-preflight-errors=all", "--skip-phases=preflight"]
        self._run_in_node(node, "kubeadm", "join", "--config", "/etc/kubernetes/join.yaml", *flags)
        self._configure_kube_proxy(node)

    def label_zones(self) -> None:
        """Label each node with its own zone, as a cloud provider would. All nodes must already be registered."""
        for node in self.containers.nodes:
            self.kubectl("label", "--overwrite", "node", node.name, f"topology.kubernetes.io/zone={node.zone}")

    def apply_node_rbac(self) -> None:
        """Apply the RBAC permissions that kube-proxy needs.

        Call this before installing the add-ons, which reach the API server through kube-proxy.
        """
        self.kubectl("apply", "--server-side", "-f", str(HERE / "manifests" / "rights.yaml"))

    def apply_add_ons(self, route: InstallRoute, manifest_files: Sequence[Path]) -> None:
        """Apply the given files from manifests/ and the route's ingress controller. Idempotent."""
        text = addons.manifests(route, manifest_files, control_plane=self.control_plane_node.address)
        self.kubectl("apply", "--server-side", "--force-conflicts", "-f", "-", stdin=text)

    def api_is_ready(self, within: float = readiness.POLL_TIMEOUT_S) -> bool:
        """Return whether the API server's /readyz reports ok. `within` is the timeout in seconds."""
        return api.is_ready(self.containers.folders.kubeconfig, within=within)

    def wait_for_api(self) -> None:
        """Wait until the API server is ready. Raises Refusal on timeout."""
        timeout = scale_timeout(TIMEOUT_S)
        deadline = time.monotonic() + timeout
        while not self.api_is_ready():
            if time.monotonic() > deadline:
                logs = self.control_plane_node.folder(self.containers.folders) / "log/pods"
                raise Refusal(
                    f"The API server was not ready within {timeout:.0f} s.",
                    f"Check the logs in {logs}, then run `holdfast up` again.",
                    ExitCode.PLATFORM_FAILED,
                )
            SYSTEM_CLOCK.sleep(0.2)  # poll interval

    def wait_until_ready(self, since: float = 0.0) -> None:
        """Wait until all nodes and add-ons have been ready after Unix time `since`. Raises Refusal on timeout."""
        readiness.wait_until_ready(self.containers.folders.kubeconfig, self._node_names, since)

    def not_ready(self) -> list[str]:
        """Return the names of the nodes and add-ons that are not ready."""
        return readiness.not_ready(self.containers.folders.kubeconfig, self._node_names)

    @property
    def _node_names(self) -> list[str]:
        return [node.name for node in self.containers.nodes]
