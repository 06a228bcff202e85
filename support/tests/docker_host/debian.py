"""Gets Debian packages from the host's mirror without installing them."""

from __future__ import annotations

import tempfile
from collections.abc import Sequence
from pathlib import Path

from holdfast.programs.cache import build_once, digest
from holdfast.programs.commands import run

from .layout import cache

KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"


def mirror(archive: str) -> str:
    """Return the URL from which the host's apt gets an archive, which is "debian" or "debian-security"."""
    suite = "bookworm-security" if archive == "debian-security" else "bookworm"
    query = ["apt-get", "indextargets", "--no-release-info", "--format", "$(REPO_URI)", f"Release: {suite}"]
    for url in run(query).stdout.split():
        if url.startswith(("http://", "https://")) and url.endswith(f"/{archive}/"):
            return url.removesuffix("/")
    return f"http://deb.debian.org/{archive}"


def unpacked(suite: str, packages: Sequence[str]) -> Path:
    """Return a cached folder with the files of these packages, without their dependencies."""

    def download_into(folder: Path) -> None:
        with tempfile.TemporaryDirectory() as temporary:
            work = Path(temporary)
            (work / "lists" / "partial").mkdir(parents=True)
            (work / "sources.list").write_text(
                f"deb [signed-by={KEYRING} target=Packages] {mirror('debian')} {suite} main"
            )
            settings = {
                "Dir::Etc::SourceList": work / "sources.list",
                "Dir::Etc::SourceParts": "-",
                "Dir::State::Lists": work / "lists",
                "Dir::State::status": "/dev/null",
                "Dir::Cache": work,
            }
            apt = ["apt-get", *(f"-o{name}={value}" for name, value in settings.items())]
            run([*apt, "update", "--error-on=any"])
            run([*apt, "download", *packages], cwd=work)
            for package in work.glob("*.deb"):
                run(["dpkg-deb", "--extract", package, folder])

    return build_once(cache() / "debian" / f"{suite}-{digest(packages)}", download_into)
