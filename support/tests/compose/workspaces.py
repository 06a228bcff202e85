"""Runs the `holdfast` program in a folder, as a user of a Compose project does."""

from __future__ import annotations

import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from support.tests.compose.projects import PASSWORDS, RunningProject, docker

HOLDFAST = (sys.executable, "-m", "holdfast.cli")


@dataclass(frozen=True)
class Workspace:
    folder: Path
    project: RunningProject

    @classmethod
    def drafted(cls, folder: Path, project: RunningProject) -> Workspace:
        workspace = cls(folder, project)
        workspace.run("init", *(f"--compose={file}" for file in project.files), COMPOSE_PROJECT_NAME=project.name)
        (folder / "features/example.feature").unlink()
        return workspace

    @property
    def profile(self) -> Path:
        return self.folder / "holdfast.yaml"

    def start(self, *arguments: str, **variables: str) -> subprocess.Popen[str]:
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")}
        environment = {**inherited, "HOLDFAST_STATE": str(self.folder / "state"), **variables}
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        return subprocess.Popen([*HOLDFAST, *arguments], cwd=self.folder, env=environment, **output)

    def run(self, *arguments: str, code: int = 0, **variables: str) -> str:
        """Return the output as one line, after checking the exit code, and that no password has leaked."""
        process = self.start(*arguments, **variables)
        output, _ = process.communicate(timeout=900)
        assert process.returncode == code, output
        files = [file.read_bytes() for file in self.folder.rglob("*") if file.is_file()]
        for password in PASSWORDS:
            assert not any(password.encode() in content for content in (output.encode(), *files))
        return " ".join(output.split())

    def own_containers(self) -> list[str]:
        """Return the names of holdfast's containers for this project."""
        label = f"--filter=label=holdfast.dev/project={self.project.name}"
        return docker("ps", "--all", "--format={{.Names}}", label).split()
