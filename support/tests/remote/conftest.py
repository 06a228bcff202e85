"""A team's folder on a machine without a kubeconfig, and a website for it."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from support.tests.marks import marks_tests
from support.tests.remote.site import Site

_RELEASE = """#!{python}
import sys, time, urllib.request
urllib.request.build_opener(urllib.request.ProxyHandler({{}})).open("{url}/release?{query}").close()
print("released", *sys.argv[1:])
time.sleep({down_s})
"""


class Team:
    def __init__(self, home: Path) -> None:
        self.folder = home / "team"
        self.folder.mkdir()
        (self.folder / "holdfast.yaml").touch()  # without it, an editable install reports into its clone
        self.variables = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")}
        self.variables |= {"HOLDFAST_STATE": str(home / "state"), "KUBECONFIG": str(home / "none")}
        self.variables["HOLDFAST_PATIENCE"] = "10"  # at the full rate, a busy host makes the observer late

    def write(self, name: str, text: str) -> Path:
        file = self.folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def profile(self, **keys: object) -> None:
        self.write("holdfast.yaml", yaml.safe_dump(keys))

    def release(self, site: Site, down_s: float, *, lose: bool = False) -> str:
        """Write the script that takes the site down for a time, and return its name."""
        query = f"down={down_s}&lose=1" if lose else f"down={down_s}"
        script = _RELEASE.format(python=sys.executable, url=site.url, query=query, down_s=down_s)
        self.write("deploy.sh", script).chmod(0o755)
        return "./deploy.sh"

    def run(self, program: str, *arguments: str, **variables: str) -> tuple[int, str]:
        result = subprocess.run(
            [Path(sys.executable).with_name(program), *arguments],
            cwd=self.folder,
            env=self.variables | variables,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=240,
            check=False,
        )
        return result.returncode, result.stdout

    def watch(self, *arguments: str, **variables: str) -> tuple[int, str]:
        return self.run("holdfast", "watch", "--no-report", *arguments, **variables)

    def test(self, *arguments: str, **variables: str) -> tuple[int, str]:
        return self.run("holdfast", "test", "--no-report", *arguments, **variables)

    def all_written(self) -> str:
        files = [file for file in (self.folder / "reports").rglob("*") if file.is_file()]
        assert files
        return "\n".join(file.read_text(errors="replace") for file in files)


@pytest.fixture
@marks_tests("servers")
def team(tmp_path):
    return Team(tmp_path)


@pytest.fixture
def site():
    running = Site()
    yield running
    if running.release:
        running.release.join()
    running.stop()
