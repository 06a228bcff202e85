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

from support.tests.installed import uv

HERE = Path(__file__).parent
CHECKOUT = HERE.parents[2]
KEEP = "Keep these, or add them to support/holdfast/old_names.txt:"


def unpack(archive: str, folder: Path) -> Path:
    with tarfile.open(HERE / f"{archive}.tar.xz") as files:
        files.extractall(folder, **({"filter": "data"} if hasattr(tarfile, "data_filter") else {}))  # since 3.11.4
    return folder


def with_todays_library(folder: Path, wheel: Path) -> Path:
    """Makes the folder a checkout in which only the library was upgraded, to that of the wheel with this `bin`."""
    for package in wheel.parent.glob("lib/*/site-packages/holdfast*/__init__.py"):
        home = folder / "support" / package.parent.name
        shutil.rmtree(home, ignore_errors=True)
        shutil.copytree(package.parent, home, ignore=shutil.ignore_patterns("shipped"), copy_function=os.link)
    shutil.copy(CHECKOUT / "support/__init__.py", folder / "support")
    return folder


def with_todays_tests(folder: Path, wheel: Path) -> Path:
    """Makes the folder a checkout with the library of the wheel, and the tests and fakes that no wheel has."""
    with_todays_library(folder, wheel)
    for tests in (CHECKOUT / "support/tests", *CHECKOUT.glob("support/holdfast_examples/*/tests")):
        (folder / tests.relative_to(CHECKOUT)).symlink_to(tests)
    (folder / "features").symlink_to(CHECKOUT / "features")
    return folder


def install_plugin(folder: Path, release: str = "16cc32e4") -> Path:
    """Installs the etcd plugin of a release. First on PYTHONPATH, the folder that is returned hides today's."""
    source = unpack(release, folder / release) / "support/plugins/etcd"
    uv("pip", "install", "--python", sys.executable, "--target", folder / "plugin", source)
    return folder / "plugin"


def installed(wheel: Path, home: Path, *words: str | Path, **variables: str) -> subprocess.CompletedProcess[str]:
    """Runs the Python of the wheel's venv, which knows nothing of the checkout."""
    return _run([wheel / "python", *words], home, {"PYTHONPATH": "", "PYTHONDONTWRITEBYTECODE": ""} | variables)


def python(home: Path, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
    """Runs Python in a folder, with the library in it if it has one, and without any cluster."""
    path = os.pathsep.join(map(str, (home, home / "support", CHECKOUT)))
    return _run([sys.executable, *words], home, {"PYTHONPATH": path} | variables)


def _run(words: list[str | Path], home: Path, variables: dict[str, str]) -> subprocess.CompletedProcess[str]:
    clean = {name: value for name, value in os.environ.items() if not name.startswith(("HOLDFAST_", "KUBERNETES_"))}
    nowhere = {"KUBECONFIG": str(home / "no-kubeconfig"), "HOLDFAST_STATE": str(home / "no-state")}
    environment = clean | nowhere | variables
    return subprocess.run(words, cwd=home, env=environment, capture_output=True, text=True, timeout=900, check=False)


def known(release: Path) -> Any:
    """What record.py has noted of an unpacked release."""
    return json.loads((release / "known.json").read_text())
