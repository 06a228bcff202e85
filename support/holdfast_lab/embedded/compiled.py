"""Installs Kubernetes, etcd, CoreDNS and Contour by compiling their Go modules. Envoy comes from a Python package."""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, ClassVar

from holdfast.base.progress import ProgressReporter
from holdfast.programs import toolchain
from holdfast.programs.cache import build_once, digest
from holdfast_lab import programs
from holdfast_lab.embedded import ingress
from holdfast_lab.embedded.layout import CONTROL_PLANE, NODE_PROGRAMS
from holdfast_lab.folders import Folders
from holdfast_lab.recipes import BASE_IMAGE, PREFIX, Recipe

_SCRATCH = 'FROM scratch\nENV PATH="/usr/local/bin:/usr/bin:/bin"\n'  # for a static program: no shell, no library


@dataclass(frozen=True)
class Compiled:
    """The InstallRoute that builds from source."""

    folders: Folders
    name: ClassVar[str] = "compiled"
    kubernetes: ClassVar[str] = programs.KUBERNETES
    etcd: ClassVar[str] = "3.6.8-0"
    ingress: ClassVar[tuple[str, ...]] = ("deployment/contour", "daemonset/envoy")

    @property
    def bin(self) -> Path:
        return self.folders.cache / "programs" / f"bin-{programs.cache_key(programs.KUBE)}"

    def key(self) -> str:
        return digest([*map(programs.cache_key, programs.ALL), Path(__file__)])

    def is_cached(self) -> bool:
        return programs.are_built(self.folders) and self.bin.exists()

    def download(self, steps: ProgressReporter) -> None:
        if not programs.are_built(self.folders):
            programs.download(programs.KUBE, self.folders, steps)
            toolchain.envoy(steps)

    def build(self, steps: ProgressReporter) -> None:
        programs.build_all(self.folders, steps)
        ingress.upstream_manifests(self.folders)
        build_once(
            self.bin, lambda unfinished: self._create_bin_folder(unfinished, [*NODE_PROGRAMS, *CONTROL_PLANE, "etcd"])
        )

    def _create_bin_folder(self, folder: Path, names: Sequence[str]) -> None:
        """Create `folder` with the multi-call `kube` binary, and a symlink to it for each program name."""
        folder.mkdir()
        os.link(programs.path_of(programs.KUBE, self.folders), folder / "kube")
        for name in names:
            (folder / name).symlink_to("kube")

    def recipes(self, steps: ProgressReporter) -> list[Recipe]:
        coredns = programs.path_of(programs.COREDNS, self.folders)
        contour = programs.path_of(programs.CONTOUR, self.folders)
        names = [*(f"{name}:{self.kubernetes}" for name in CONTROL_PLANE), f"etcd:{self.etcd}", "etcd:1"]
        return [
            Recipe([f"{PREFIX}/{name}" for name in names], f"{_SCRATCH}COPY bin/ /usr/local/bin/\n", {"bin": self.bin}),
            Recipe(
                [f"{PREFIX}/coredns:1"],
                f'{_SCRATCH}COPY coredns /coredns\nENTRYPOINT ["/coredns"]\n',
                {"coredns": coredns},
            ),
            Recipe(
                [f"{PREFIX}/contour:1"],
                f'{_SCRATCH}COPY contour /bin/contour\nENTRYPOINT ["/bin/contour"]\n',
                {"contour": contour},
            ),
            Recipe(
                [f"{PREFIX}/envoy:1"],
                f"FROM {BASE_IMAGE}:1\nCOPY envoy /usr/local/bin/envoy\n",
                {"envoy": toolchain.envoy(steps)},
            ),
        ]

    def ingress_manifests(self, control_plane: str) -> list[dict[str, Any]]:
        """Return the manifests of the Contour ingress controller."""
        return list(ingress.manifests(self.folders, control_plane))
