"""A fork of the command stands in for `python -m behave`, and is gone when it is not needed."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode
from support.tests.patience import HUNG_S

pytestmark = pytest.mark.process

_COMMAND = """
import multiprocessing, os, sys, threading
from holdfast.commands.test import behave_process, run

sys.modules["of_the_command"] = sys
os.environ["DROPPED"] = "x"
if "threaded" in sys.argv:
    threading.Thread(target=threading.Event().wait, daemon=True).start()
with behave_process.prefork(), open("../reservation", "w") as reservation:
    if "killed" in sys.argv:
        os.kill(os.getpid(), 9)
    del os.environ["DROPPED"]
    if "refused" not in sys.argv:
        print("code", int(run.behave([*sys.argv[2:], "../project/features"], {"LATE": "set"})))
print("children", multiprocessing.active_children())
"""
_STEPS = """
import atexit, gc, json, os, sys, threading
from behave import given
import beside_the_profile

atexit.register(print, "the steps end")

@given("it looks around")
def looks(context):
    files = [os.path.realpath(f"/dev/fd/{descriptor}") for descriptor in os.listdir("/dev/fd")]
    seen = {
        "forked": "of_the_command" in sys.modules,
        "variables": [os.environ.get("LATE"), os.environ.get("DROPPED")],
        "own group": os.getpgrp() == os.getpid(),
        "reservation": any(file.endswith("reservation") for file in files),
        "collects": gc.isenabled(),
    }
    with open("seen.json", "w") as file:
        json.dump(seen, file)

@given("it fails")
def fails(context):
    assert False

@given("the command is stopped")
def stopped(context):
    os.kill(os.getppid(), 15)
    threading.Event().wait()
"""


def _command(home: Path, how: str, name: str = "looks") -> subprocess.CompletedProcess[str]:
    """Runs it in a folder below the workspace. It returns only when no process holds its output any more."""
    steps = {"looks": "it looks around", "fails": "it fails", "stopped": "the command is stopped"}
    files = {
        "holdfast.yaml": "",
        "beside_the_profile.py": "",
        "tools/command.py": _COMMAND,
        "project/features/steps/steps.py": _STEPS,
        "project/features/a.feature": "Feature: A\n"
        + "".join(f"  Scenario: {title}\n    Given {step}\n" for title, step in steps.items()),
    }
    for file, text in files.items():
        (home / file).parent.mkdir(parents=True, exist_ok=True)
        (home / file).write_text(text)
    variables = {key: value for key, value in os.environ.items() if not key.startswith("HOLDFAST_")}
    words = [sys.executable, "command.py", how, "--format=plain", f"--name={name}"]
    return subprocess.run(
        words, cwd=home / "tools", env=variables, capture_output=True, text=True, timeout=HUNG_S, check=False
    )


@pytest.mark.parametrize("how", ["plain", "threaded"])
def test_steps_see_the_same_in_a_fork_as_in_a_new_process(tmp_path: Path, how: str) -> None:
    ended = _command(tmp_path, how)
    assert ended.stdout.endswith("the steps end\ncode 0\nchildren []\n"), ended
    assert json.loads((tmp_path / "seen.json").read_text()) == {
        "forked": how == "plain",
        "variables": ["set", None],
        "own group": True,
        "reservation": False,
        "collects": True,
    }


@pytest.mark.parametrize(("name", "code"), [("fails", ExitCode.PROMISE_BROKEN), ("stopped", ExitCode.INTERRUPTED)])
def test_a_failed_or_stopped_fork_returns_its_exit_code(tmp_path: Path, name: str, code: int) -> None:
    assert f"code {code:d}\nchildren []\n" in _command(tmp_path, "plain", name).stdout


@pytest.mark.parametrize(("how", "said"), [("refused", "children []\n"), ("killed", "")])
def test_an_unused_fork_exits_silently(tmp_path: Path, how: str, said: str) -> None:
    ended = _command(tmp_path, how)
    assert (ended.stdout, ended.stderr) == (said, "")
    assert not (tmp_path / "seen.json").exists()
