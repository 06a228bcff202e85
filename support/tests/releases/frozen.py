"""Files of earlier releases, kept as archives so that no test needs the git history. freeze.sh makes them."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path
from typing import Any

HERE = Path(__file__).parent
CHECKOUT = HERE.parents[2]


def unpack(archive: str, folder: Path) -> Path:
    with tarfile.open(HERE / f"{archive}.tar.xz") as files:
        files.extractall(folder, **({"filter": "data"} if hasattr(tarfile, "data_filter") else {}))  # since 3.11.4
    return folder


def with_todays_library(folder: Path) -> Path:
    """Makes the folder a checkout in which only the library was upgraded."""
    for package in ("holdfast", "holdfast_lab", "holdfast_examples"):
        shutil.copytree(CHECKOUT / "support" / package, folder / "support" / package)
    shutil.copy(CHECKOUT / "support/__init__.py", folder / "support")
    return folder


def python(home: Path, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
    """Runs Python in a folder, with the library in it if it has one, and without any cluster."""
    clean = {name: value for name, value in os.environ.items() if not name.startswith(("HOLDFAST_", "KUBERNETES_"))}
    nowhere = {"KUBECONFIG": str(home / "no-kubeconfig"), "HOLDFAST_STATE": str(home / "no-state")}
    path = os.pathsep.join(map(str, (home, home / "support", CHECKOUT)))
    environment = clean | nowhere | {"PYTHONPATH": path} | variables
    return subprocess.run(
        [sys.executable, *words], cwd=home, env=environment, capture_output=True, text=True, timeout=300, check=False
    )


def known(release: Path) -> Any:
    """What record.py has noted of an unpacked release."""
    return json.loads((release / "known.json").read_text())
