"""Java programs from Maven Central, fetched into the cache by the host's Maven, with its mirrors and proxies."""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.programs.cache import build_once, digest
from holdfast.programs.commands import CommandFailed, run

CLIENT = "mvn"
MISSING = f"{CLIENT} is not on the PATH"
_COPY_GOAL = "org.apache.maven.plugins:maven-dependency-plugin:2.8:copy-dependencies"
_ARTIFACT = "<groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version>"


def download_jars(specs: Sequence[str], target: Path) -> None:
    """Download each `group:artifact:version` and its runtime dependencies into `target`, bypassing local caches.

    Raises CommandFailed if Maven fails.
    """
    dependencies = "".join(f"<dependency>{_ARTIFACT.format(*spec.split(':'))}</dependency>" for spec in specs)
    header = f"<modelVersion>4.0.0</modelVersion>{_ARTIFACT.format('holdfast', 'image', 1)}"
    with tempfile.TemporaryDirectory(prefix="holdfast-maven-") as name:
        scratch = Path(name)
        (scratch / "pom.xml").write_text(f"<project>{header}<dependencies>{dependencies}</dependencies></project>")
        flags = ["--batch-mode", "--quiet", "--strict-checksums", f"-Dmaven.repo.local={scratch / 'repository'}"]
        command = [CLIENT, *flags, _COPY_GOAL, "-DincludeScope=runtime", f"-DoutputDirectory={target}"]
        try:
            run(command, cwd=scratch)
        except CommandFailed as failed:  # its first error is the cause, the others are general advice
            errors = [line for line in failed.output.splitlines() if "ERROR" in line]
            raise CommandFailed([CLIENT], failed.code, errors[0] if errors else failed.output) from failed


@dataclass(frozen=True)
class Jars:
    """A folder of jars in the cache. A release pins its dependencies, so the same specs give the same files."""

    name: str
    specs: Sequence[str]
    cache: Path

    @property
    def prefix(self) -> Path:
        """The cache folder that holds the jars."""
        return self.cache / "maven" / f"{self.name}-{digest(self.specs)}"

    def builds(self) -> list[str]:
        """Return the name and version of each downloaded jar."""
        return sorted(jar.stem for jar in self.prefix.glob("*.jar"))

    def install(self, steps: ProgressReporter) -> None:
        """Download the jars unless they are cached. Raises Refusal with Maven's error, which names the artifact."""
        if self.prefix.exists():
            return
        headline = f"{self.name} cannot be fetched from Maven Central"
        if not shutil.which(CLIENT):
            remedy = "Install Maven (on Debian: `apt-get install maven`), then run the same command again."
            raise Refusal(f"{headline}: {MISSING}.", remedy, ExitCode.BUILD_FAILED)
        try:
            with steps.step(f"fetching {', '.join(self.specs)} from Maven Central", usually_s=30):
                build_once(self.prefix, lambda unfinished: download_jars(self.specs, unfinished))
        except CommandFailed as failed:
            remedy = "Check that Maven Central is reachable, then run the same command again."
            raise Refusal(f"{headline}: {failed}.", remedy, ExitCode.BUILD_FAILED) from failed
