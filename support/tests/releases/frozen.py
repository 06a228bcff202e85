"""The data of earlier releases, in archives so that no test needs the git history. freeze.sh adds one."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tarfile
from pathlib import Path
from typing import Any

HERE = Path(__file__).parent
CHECKOUT = HERE.parents[2]


def unpack(archive: str, folder: Path) -> Path:
    with tarfile.open(HERE / f"{archive}.tar.xz") as files:
        files.extractall(folder, filter="data")
    return folder


def installed(wheel: Path, home: Path, *words: str | Path, **variables: str) -> subprocess.CompletedProcess[str]:
    """Runs the Python of the wheel's venv, which knows nothing of the checkout."""
    return _run([wheel / "python", *words], home, {"PYTHONPATH": "", "PYTHONDONTWRITEBYTECODE": ""} | variables)


def python(home: Path, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
    """Runs Python in a folder, without any cluster."""
    path = os.pathsep.join(map(str, (home, CHECKOUT)))
    return _run([sys.executable, *words], home, {"PYTHONPATH": path} | variables)


def _run(words: list[str | Path], home: Path, variables: dict[str, str]) -> subprocess.CompletedProcess[str]:
    clean = {name: value for name, value in os.environ.items() if not name.startswith(("HOLDFAST_", "KUBERNETES_"))}
    nowhere = {"KUBECONFIG": str(home / "no-kubeconfig"), "HOLDFAST_STATE": str(home / "no-state")}
    environment = clean | nowhere | variables
    return subprocess.run(words, cwd=home, env=environment, capture_output=True, text=True, timeout=900, check=False)


def known(release: Path) -> Any:
    """What record.py has noted of an unpacked release."""
    return json.loads((release / "known.json").read_text())
