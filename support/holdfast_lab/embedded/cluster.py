"""Bootstraps Kubernetes in the node containers: kubeadm init on the first, kubeadm join on the others, then add-ons."""

from __future__ import annotations

import json
import secrets
import subprocess
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from dataclasses import dataclass

import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import patiently
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.clusters.base import ImageArchive
from holdfast.programs.commands import CommandFailed
from holdfast_lab.embedded import addons, kubeadm, readiness, seed, thin_archive
from holdfast_lab.embedded.layout import HERE, EmbeddedNode
from holdfast_lab.embedded.nodes import NodeContainers
from holdfast_lab.embedded.routes import InstallRoute
from holdfast_lab.freshness import condition

# Seconds for things that take one to ten on two free cores; ten times that on a busy host.
SOON = 100.0
# Import attempts per image, in case containerd garbage-collects its layers meanwhile.
_IMPORTS = 3


@dataclass(frozen=True)
class EmbeddedCluster:
    """The cluster on the nodes. Every method can be called again after an interruption."""

    containers: NodeContainers

    @property
    def first(self) -> EmbeddedNode:
        return self.containers.nodes[0]

    def kubectl(self, *args: str, stdin: str | None = None, within: float = SOON, check: bool = True) -> str:
        """Run kubectl on this host with the cluster's kubeconfig."""
        command = ["kubectl", "--kubeconfig", str(self.containers.folders.kubeconfig), *args]
        done = subprocess.run(
            command,
            executable=self.containers.bin / "kubectl",
            input=stdin,
            capture_output=True,
            text=True,
            timeout=patiently(within),
            check=False,
        )
        if check and done.returncode != 0:
            raise CommandFailed(command, done.returncode, done.stderr or done.stdout)
        return done.stdout

    def _in(self, node: EmbeddedNode, *command: str, within: float | None = SOON) -> str:
        return self.containers.podman.exec(node.name, command, within=within and patiently(within))

    def _write(self, node: EmbeddedNode, name: str, text: str) -> None:
        """Write a file below the node's /etc/kubernetes, which is a folder of ours."""
        path = self.containers.folders.node(node) / "kubernetes" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o600)

    def _joined(self, node: EmbeddedNode) -> bool:
        return (self.containers.folders.node(node) / "kubernetes" / "kubelet.conf").exists()

    def load(self, archives: Sequence[ImageArchive]) -> list[str]:
        """Import archives into the nodes that lack them; returns the names of nodes that took one."""
        with ThreadPoolExecutor(max_workers=len(self.containers.nodes)) as pool:
            took = pool.map(lambda node: self._load(node, archives), self.containers.nodes)
        return [name for name in took if name]

    def _load(self, node: EmbeddedNode, archives: Sequence[ImageArchive]) -> str:
        took = ""
        for archive in archives:
            mark = self.containers.folders.node(node) / "containerd" / seed.mark(archive)
            if not mark.exists():
                self._wait_for_containerd(node)
                for other in seed.outdated_by(archive, mark.parent):
                    other.unlink()
                self._import(node, archive)
                mark.touch()
                took = node.name
        return took

    def _import(self, node: EmbeddedNode, archive: ImageArchive) -> None:
        """containerd may collect a layer of a replaced image that this one was about to use: then all are sent."""
        thin = thin_archive.for_store(archive.path, self.containers.folders.node(node) / "containerd")
        for attempt in range(1, _IMPORTS + 1):
            try:
                with thin if attempt == 1 else nullcontext(archive.path.name) as name:
                    self.import_file(node, name)
            except CommandFailed as error:
                if attempt == _IMPORTS or not any(lost in str(error) for lost in ("parent snapshot", "not found")):
                    raise
            else:
                return

    def import_file(self, node: EmbeddedNode, name: str) -> None:
        """Import a file of the folder of archives, which every node has mounted."""
        self._in(node, "ctr", "--namespace", "k8s.io", "images", "import", f"/opt/archives/{name}", within=None)

    def _wait_for_containerd(self, node: EmbeddedNode) -> None:
        deadline = time.monotonic() + patiently(SOON)
        while self.containers.podman("exec", node.name, "ctr", "version", check=False) == "":
            if time.monotonic() > deadline:
                raise Refusal(
                    f"containerd does not answer on {node.name}.",
                    f"Look at {self.containers.folders.node(node) / 'log'}, then run `holdfast up` again.",
                    ExitCode.PLATFORM_FAILED,
                )
            SYSTEM_CLOCK.sleep(0.1)  # seconds; containerd needs about one to start

    def init(self, route: InstallRoute) -> None:
        """Runs kubeadm init on the first node, unless that is done."""
        if not self._joined(self.first):
            settings = list(
                yaml.safe_load_all(kubeadm.init_settings(self.first, self._token(), route.kubernetes, route.etcd))
            )
            settings[-1] = kubeadm.kubelet_settings(len(self.containers.nodes))
            self._write(self.first, "init.yaml", yaml.safe_dump_all(settings))
            patches = yaml.safe_load((HERE / "node" / "patches.yaml").read_text())
            patches["kubeletconfiguration+strategic.yaml"] = kubeadm.kubelet_patch(len(self.containers.nodes))
            for name, patch in patches.items():
                self._write(self.first, f"patches/{name}", yaml.safe_dump(patch))
            self._wait_for_containerd(self.first)
            flags = ["--ignore-preflight-errors=all", "--skip-phases=preflight,addon/kube-proxy,addon/coredns"]
            self._in(self.first, "kubeadm", "init", "--config", "/etc/kubernetes/init.yaml", *flags, within=3 * SOON)
        kubeconfig = self.containers.folders.kubeconfig
        admin = self.containers.folders.node(self.first) / "kubernetes" / "admin.conf"
        kubeconfig.write_text(admin.read_text().replace("kubernetes-admin@holdfast", "holdfast"))
        kubeconfig.chmod(0o600)
        self._proxy(self.first)

    def _token(self) -> str:
        """The bootstrap token, made once per cluster and kept beside the kubeconfig."""
        path = self.containers.folders.state / "bootstrap-token"
        if not path.exists():
            path.write_text(f"{secrets.token_hex(3)}.{secrets.token_hex(8)}")  # kubeadm's format
            path.chmod(0o600)
        return path.read_text()

    def _proxy(self, node: EmbeddedNode) -> None:
        """Configures kube-proxy on a node; it authenticates with the kubelet's certificate (see rights.yaml)."""
        self._write(node, "kube-proxy.yaml", kubeadm.proxy_settings())

    def join(self) -> None:
        """Add the other nodes, all at once."""
        others = [node for node in self.containers.nodes[1:] if not self._joined(node)]
        if others:
            key = self._in(
                self.first, "sh", "-c",
                "openssl x509 -pubkey -in /etc/kubernetes/pki/ca.crt | openssl pkey -pubin -outform der | sha256sum",
            ).split()[0]  # fmt: skip
            with ThreadPoolExecutor(max_workers=len(others)) as pool:
                list(pool.map(lambda node: self._join(node, key), others))

    def _join(self, node: EmbeddedNode, ca_hash: str) -> None:
        self._write(node, "join.yaml", kubeadm.join_settings(node, self.first, self._token(), ca_hash))
        self._wait_for_containerd(node)
        flags = ["--ignore-preflight-errors=all", "--skip-phases=preflight"]
        self._in(node, "kubeadm", "join", "--config", "/etc/kubernetes/join.yaml", *flags)
        self._proxy(node)

    def label_zones(self) -> None:
        """Puts each node into a zone of its own, as a cloud provider would; once all are registered."""
        for node in self.containers.nodes:
            self.kubectl("label", "--overwrite", "node", node.name, f"topology.kubernetes.io/zone={node.zone}")

    def grant(self) -> None:
        """Applies the nodes' RBAC; before the add-ons, which reach the API server through kube-proxy."""
        self.kubectl("apply", "--server-side", "-f", str(HERE / "manifests" / "rights.yaml"))

    def add_ons(self, route: InstallRoute, own: Sequence[str]) -> None:
        """Apply these files of ours and the route's ingress controller; what is there already stays as it is."""
        text = addons.manifests(route, own, control_plane=self.first.address)
        self.kubectl("apply", "--server-side", "--force-conflicts", "-f", "-", stdin=text)

    def wait_for_metrics(self) -> None:
        """Waits until metrics-server has scraped twice, and every active HPA has read metrics once.

        An autoscaler that stays without metrics is for the scenarios to judge.
        """
        deadline = time.monotonic() + patiently(SOON)
        while time.monotonic() < deadline:
            listed = json.loads(self.kubectl("get", "horizontalpodautoscalers", "-A", "-o", "json"))["items"]
            failing = any(condition(one, "ScalingActive").get("reason", "").startswith("FailedGet") for one in listed)
            if not failing and self.kubectl("top", "pods", "-n", "kube-system", check=False):
                return
            SYSTEM_CLOCK.sleep(1.0)  # poll interval

    def answers(self, within: float = 2.0) -> bool:
        """Whether the API server says that it is ready; `within` in seconds."""
        try:
            timeout = f"--request-timeout={patiently(within):.1f}s"
            return self.kubectl("get", "--raw", "/readyz", timeout, within=within + 2).strip() == "ok"
        except (CommandFailed, subprocess.TimeoutExpired):
            return False

    def wait_for_answer(self) -> None:
        """Wait until the API server answers; refuses when it does not in time."""
        within = patiently(SOON)
        deadline = time.monotonic() + within
        while not self.answers():
            if time.monotonic() > deadline:
                raise Refusal(
                    f"The API server did not answer within {within:.0f} s.",
                    f"Look at {self.containers.folders.node(self.first) / 'log/pods'}, then run `holdfast up` again.",
                    ExitCode.PLATFORM_FAILED,
                )
            SYSTEM_CLOCK.sleep(0.2)  # poll interval

    def wait_until_ready(self, since: float = 0.0) -> None:
        """Wait until all nodes and add-ons are ready; refuses naming what is not.

        `since` (seconds of the wall clock) is when the nodes were started: what the API remembers from before a
        power cut does not count.
        """
        within = patiently(3 * SOON)
        deadline = time.monotonic() + within
        missing = ["the API server"]
        while time.monotonic() < deadline:
            if self.answers() and not (missing := self.not_ready(since)):
                return
            SYSTEM_CLOCK.sleep(0.5)  # poll interval
        raise Refusal(
            f"The cluster did not become ready within {within:.0f} s: {', '.join(missing[:5])}.",
            "Look at `holdfast kubectl get pods,events -A`, then run `holdfast up` again.",
            ExitCode.PLATFORM_FAILED,
        )

    def not_ready(self, since: float = 0.0) -> list[str]:
        """Nodes and add-ons that are not ready, by name."""
        try:
            listed = self.kubectl(
                "get", "nodes,pods,deployments,daemonsets", "-A", "-o", "json", f"--request-timeout={patiently(5):.1f}s"
            )
        except (CommandFailed, subprocess.TimeoutExpired):
            return ["the API server"]
        return readiness.missing(json.loads(listed)["items"], [node.name for node in self.containers.nodes], since)
