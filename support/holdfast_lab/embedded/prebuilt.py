"""Installs prebuilt binaries: Kubernetes, CoreDNS and Traefik from conda-forge, and etcd from Debian."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Any, ClassVar

import yaml

from holdfast.base.progress import ProgressReporter
from holdfast.programs import conda
from holdfast.programs.cache import digest
from holdfast_lab import addons
from holdfast_lab.embedded.layout import API_PORT, CONTROL_PLANE
from holdfast_lab.folders import Folders
from holdfast_lab.recipes import BASE_IMAGE, PREFIX, Recipe

COREDNS = "coredns>=1.8.4,<2"
# Kubernetes up to the minor version of the compiled route, which is known to run on Debian 12's containerd. Traefik
# from 3.7 on has the retry option that addons/traefik.yaml sets.
SPECS = ("kubernetes-server>=1.34,<1.37", "kubernetes-client>=1.34,<1.37", COREDNS, "traefik>=3.7,<4")
ETCD_PACKAGE = "etcd-server"
ETCD_CONTAINERFILE = f"""FROM {BASE_IMAGE}:1
RUN cd /tmp && apt-get update && apt-get download {ETCD_PACKAGE} \\
 && dpkg-deb --fsys-tarfile {ETCD_PACKAGE}_*.deb | tar -x -C / ./usr/bin/etcd \\
 && rm -rf /tmp/* /var/lib/apt/lists/* /var/cache/* /var/log/*
"""


@dataclass(frozen=True)
class Prebuilt:
    """The InstallRoute that downloads binaries."""

    folders: Folders
    name: ClassVar[str] = "prebuilt"
    etcd: ClassVar[str] = "3.4.0"  # Debian 12 has a 3.4; kubeadm chooses its flags by this tag
    ingress: ClassVar[tuple[str, ...]] = ("daemonset/traefik",)

    @property
    def _environment(self) -> conda.Environment:
        return conda.Environment("kubernetes", SPECS, self.folders.cache)

    @property
    def bin(self) -> Path:
        return self._environment.bin

    @property
    def kubernetes(self) -> str:
        return f"v{self._environment.version('kubernetes-server')}"

    def key(self) -> str:
        return digest([*self._environment.builds(), Path(__file__)])

    def is_cached(self) -> bool:
        return self._environment.is_installed()

    def download(self, steps: ProgressReporter) -> None:
        self._environment.install(steps)

    def build(self, steps: ProgressReporter) -> None:
        """There is nothing to compile."""

    def recipes(self, steps: ProgressReporter) -> list[Recipe]:  # noqa: ARG002 - nothing is left to fetch
        # On Debian, not from scratch: conda-forge's builds need glibc's loader.
        def image(names: list[str], *programs: str, instructions: str = "") -> Recipe:
            containerfile = f"FROM {BASE_IMAGE}:1\nCOPY {' '.join(programs)} /usr/local/bin/\n{instructions}"
            files = {program: self.bin / program for program in programs}
            return Recipe([f"{PREFIX}/{name}" for name in names], containerfile, files)

        return [
            image([f"{name}:{self.kubernetes}" for name in CONTROL_PLANE], *CONTROL_PLANE),
            Recipe([f"{PREFIX}/etcd:{self.etcd}", f"{PREFIX}/etcd:1"], ETCD_CONTAINERFILE),
            image(["coredns:1"], "coredns", instructions='ENTRYPOINT ["coredns"]\n'),
            image(["traefik:1"], "traefik", instructions='ENTRYPOINT ["traefik"]\n'),
        ]

    def ingress_manifests(self, control_plane: str) -> list[dict[str, Any]]:
        """Return Traefik's manifests. After a power cut, the API server's address works sooner than its Service."""
        manifests = list(yaml.safe_load_all(addons.TRAEFIK.read_text()))
        (daemon_set,) = (manifest for manifest in manifests if manifest["kind"] == "DaemonSet")
        daemon_set["spec"]["template"]["spec"]["containers"][0]["env"] += [
            {"name": "KUBERNETES_SERVICE_HOST", "value": control_plane},
            {"name": "KUBERNETES_SERVICE_PORT", "value": str(API_PORT)},
        ]
        return manifests
