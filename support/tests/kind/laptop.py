"""A user without root, with an empty home folder and a fresh copy of the repository."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

from holdfast.base.paths import shipped_dir
from support.tests.acceptance.conftest import LONGEST_S, CommandOutcome
from support.tests.docker_host import layout
from support.tests.docker_host.kind.node_image import NODE_IMAGE
from support.tests.docker_host.user import User

# What a user behind a company's mirrors has too: certificates and the names of the mirrors.
_KEPT_VARIABLES = ("CERT", "CA_BUNDLE", "INDEX", "REGISTRY", "GOPROXY", "LANG")
# The README asks for a newer Python than Debian's, so the user gets the one that runs the tests.
_PYTHON_FOLDER = Path(sys.executable).resolve().parent


@dataclass(frozen=True)
class Laptop:
    user: User
    home: Path

    @property
    def clone(self) -> Path:
        return self.home / "holdfast"

    @classmethod
    def create(cls, user: User, home: Path) -> Laptop:
        laptop = cls(user, home)
        listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        for name in subprocess.check_output(listing, cwd=shipped_dir(), text=True).split("\0")[:-1]:
            if (shipped_dir() / name).exists():
                (laptop.clone / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(shipped_dir() / name, laptop.clone / name)
        subprocess.run(["chown", "-R", f"{user.uid}:{user.gid}", home], check=True)
        return laptop

    def run(self, script: str, **variables: str) -> CommandOutcome:
        """Run a Bash script in the clone. Once the README's command has run, `holdfast` is on the PATH."""
        settings = {
            "HOME": str(self.home),
            "PATH": f"{self.user.environment['PATH']}:{self.clone}/.venv/bin:{_PYTHON_FOLDER}",
            "UV_PYTHON_DOWNLOADS": "never",
            "HOLDFAST_NODE_IMAGE": NODE_IMAGE,
            "HOLDFAST_POD_SUBNET": layout.POD_SUBNET,
            "HOLDFAST_SERVICE_SUBNET": layout.SERVICE_SUBNET,
            "HOLDFAST_PLATFORM": "auto",
            **variables,
        }
        kept = {name: value for name, value in os.environ.items() if any(word in name for word in _KEPT_VARIABLES)}
        assignments = [f"{name}={value}" for name, value in settings.items()]
        started = time.monotonic()
        process = subprocess.run(
            self.user.command(*assignments, "bash", "-euo", "pipefail", "-c", script),
            cwd=self.clone,
            env={**kept, "PATH": os.defpath},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=LONGEST_S,
            check=False,
        )
        print(f"$ {script}\n{process.stdout}")  # noqa: T201
        return CommandOutcome(process.returncode, process.stdout, time.monotonic() - started)

    def succeed(self, script: str, **variables: str) -> str:
        """Run a script that must exit with 0, and return its output."""
        outcome = self.run(script, **variables)
        assert outcome.code == 0, outcome.problem
        return outcome.text

    def objects(self, arguments: str, **variables: str) -> list[dict]:
        """Return the items that `kubectl get` lists."""
        return json.loads(self.succeed(f"holdfast kubectl get {arguments} -o json 2> /dev/null", **variables))["items"]
