"""Bootstraps the root file system of the stand-in for `debian:12-slim`."""

from __future__ import annotations

from pathlib import Path

from holdfast.base.progress import ProgressReporter
from holdfast.programs.cache import build_once, digest
from holdfast.programs.commands import run

from .. import debian
from ..layout import cache

_OPTIONS = (
    "--quiet",
    "--format=tar",
    "--variant=minbase",
    "--hook-dir=/usr/share/mmdebstrap/hooks/merged-usr",  # or else the package usrmerge brings all of Perl
    "--dpkgopt=force-unsafe-io",
    '--customize-hook=cd "$1" && rm -rf etc/apt/sources.list usr/share/doc/* usr/share/info/* usr/share/man/*',
    '--customize-hook=rm -rf "$1"/usr/share/locale/* "$1"/var/lib/apt/lists/*',
)


def root_archive(progress: ProgressReporter) -> Path:
    """Return a cached tar file of a minimal Debian 12 without documentation and apt sources."""

    def bootstrap(target: Path) -> None:
        sources = [
            f"deb {debian.mirror('debian')} bookworm main",
            f"deb {debian.mirror('debian')} bookworm-updates main",
            f"deb {debian.mirror('debian-security')} bookworm-security main",
        ]
        with progress.step("bootstrapping Debian 12", usually_s=30):
            run(["mmdebstrap", *_OPTIONS, "bookworm", target, *sources])

    return build_once(cache() / "debian" / f"root-{digest(_OPTIONS)}.tar", bootstrap)
