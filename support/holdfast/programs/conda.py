"""Prebuilt programs from conda-forge, installed into the cache by whichever conda client the host has."""

from __future__ import annotations

import json
import shutil
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.locks import exclusive_lock
from holdfast.base.progress import ProgressReporter
from holdfast.programs.cache import digest, mark_if_new, remove
from holdfast.programs.commands import CommandFailed, run

CLIENTS = ("micromamba", "mamba", "conda")
MISSING = "the PATH has no micromamba, mamba or conda"
CHANNEL = ("--override-channels", "--channel", "conda-forge")
_SUBDIRS = {"amd64": "linux-64", "arm64": "linux-aarch64"}


def client() -> str | None:
    """Return the path of micromamba, mamba or conda, in that order of preference, or None if none is on the PATH."""
    return next(filter(None, map(shutil.which, CLIENTS)), None)


@dataclass(frozen=True)
class Environment:
    """A conda environment in the cache. Its version ranges are resolved once; `holdfast down --purge` forgets them."""

    name: str
    specs: Sequence[str]
    cache: Path
    linux_architecture: str = ""  # "amd64" or "arm64" if the packages are for an image, and not for this host

    @property
    def _platform_settings(self) -> dict[str, str]:
        """The environment variables that make a conda client choose packages for Debian 12, on any host."""
        if not self.linux_architecture:
            return {}
        return {"CONDA_SUBDIR": _SUBDIRS[self.linux_architecture], "CONDA_OVERRIDE_GLIBC": "2.36"}

    @property
    def prefix(self) -> Path:
        """The environment's folder, whose name includes a digest of the package specs and their platform."""
        return self.cache / "conda" / f"{self.name}-{digest([*self.specs, *self._platform_settings.values()])}"

    @property
    def bin(self) -> Path:
        """The folder with the environment's executables."""
        return self.prefix / "bin"

    @property
    def _completion_marker(self) -> Path:
        """The file that marks a finished installation.

        Conda packages record their prefix, so an environment cannot be created elsewhere and then renamed.
        """
        return self.prefix / ".complete"

    def is_installed(self) -> bool:
        """Return whether the environment is completely installed."""
        return self._completion_marker.exists()

    def builds(self) -> list[str]:
        """Return "name-version-build" for each installed package."""
        return sorted(record.stem for record in (self.prefix / "conda-meta").glob("*.json"))

    def version(self, package: str) -> str:
        """Return the installed version of a package."""
        (record,) = (self.prefix / "conda-meta").glob(f"{package}-[0-9]*.json")
        return str(json.loads(record.read_text(encoding="utf-8"))["version"])

    def install(self, progress: ProgressReporter) -> None:
        """Install the environment if it is missing. Raises Refusal with the end of the conda client's output."""
        if self.is_installed():
            return
        program = client()
        if not program:
            remedy = "Install one of them (micromamba is a single file), then run the same command again."
            if self.name == "kubernetes":
                remedy += " Or delete this cluster with `holdfast down`: a new one can be built without conda."
            raise Refusal(f"{self.name} cannot be fetched from conda-forge: {MISSING}.", remedy, ExitCode.BUILD_FAILED)
        with exclusive_lock(self.prefix.with_suffix(".lock")):
            if not self.is_installed():
                with progress.step(f"fetching {', '.join(self.specs)} from conda-forge", usually_s=20):
                    self._create(program)

    def _create(self, program: str) -> None:
        """Create the environment from scratch with this conda client. Raises Refusal if that fails."""
        remove(self.prefix)
        downloads = self.cache / "conda" / "packages"
        mark_if_new(self.prefix)
        mark_if_new(downloads)
        settings = {"CONDA_PKGS_DIRS": str(downloads), **self._platform_settings}
        try:
            run([program, "create", "--yes", "--quiet", "--prefix", self.prefix, *CHANNEL, *self.specs], env=settings)
        except CommandFailed as failed:
            raise Refusal(
                f"{self.name} could not be fetched from conda-forge: {failed}.",
                "Check that conda-forge is reachable, then run the same command again.",
                ExitCode.BUILD_FAILED,
            ) from failed
        self._completion_marker.touch()
