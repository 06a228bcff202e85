"""The script that finds uv, and the project's own GitHub workflow."""

import re
import shlex
import subprocess
from pathlib import Path

import pytest
import yaml
from behave.configuration import setup_parser

from holdfast.base.paths import shipped_dir
from holdfast.runner.tags import validate_tags
from holdfast_lab import systems
from support.tests.patience import HUNG_S


@pytest.mark.process
def test_the_script_for_uv_does_not_call_itself_when_its_folder_is_on_the_path(tmp_path: Path) -> None:
    script = shipped_dir() / ".ci" / "uv"
    (version,) = re.findall(r"^version=(.+)", script.read_text(), re.MULTILINE)
    own = tmp_path / f"holdfast-uv-{version}" / "bin" / "uv"
    own.parent.mkdir(parents=True)
    own.symlink_to("/bin/echo")
    variables = {"PATH": f"{script.parent}:/usr/bin:/bin", "XDG_DATA_HOME": str(tmp_path)}
    assert subprocess.check_output([script, "sync"], env=variables, timeout=HUNG_S) == b"sync\n"


def test_the_workflow_runs_every_system_with_valid_arguments() -> None:
    job = yaml.safe_load((shipped_dir() / ".github/workflows/acceptance.yml").read_text())["jobs"]["platform"]
    assert sorted(job["strategy"]["matrix"]["system"]) == sorted(system.name for system in systems.named(systems.ALL))
    (choice,) = (step["with"]["args"] for step in job["steps"] if step.get("uses") == "./.github/actions/holdfast")
    on_request, at_night = re.findall(r"(?:&&|\|\|) '([^']+)'", choice)
    for words in (on_request, at_night):
        validate_tags(setup_parser().parse_args(shlex.split(words)).tags)
