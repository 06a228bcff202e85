"""Runs Compose projects on the Docker test host."""

from __future__ import annotations

import secrets
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).parent
SHOP = HERE / "shop" / "compose.yaml"
PASSWORDS = ("tulip-db-4711", "tulip-cache-4711")  # the shop's


def docker(*arguments) -> str:
    result = subprocess.run(["docker", *map(str, arguments)], capture_output=True, text=True, timeout=900)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


@dataclass(frozen=True)
class RunningProject:
    name: str
    files: tuple[Path, ...]

    @property
    def command(self) -> list[str]:
        return ["docker", "compose", f"--project-name={self.name}", *(f"--file={file}" for file in self.files)]

    def compose(self, *arguments) -> str:
        return docker(*self.command[1:], *arguments)

    def up(self, *arguments) -> None:
        self.compose("up", "--detach", "--wait", "--pull=never", "--no-build", *arguments)


@contextmanager
def running(*files: Path) -> Iterator[RunningProject]:
    """Start a project under a name of its own, and remove it with its volumes afterwards."""
    project = RunningProject(f"{HERE.parents[2].name.lower().replace('.', '')}-{secrets.token_hex(2)}", files)
    try:
        project.up()
        yield project
    finally:
        project.compose("--profile=*", "down", "--volumes", "--remove-orphans", "--timeout=0")
