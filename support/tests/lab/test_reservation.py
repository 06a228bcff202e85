"""Only one command uses the local cluster at a time. Others wait or are rejected."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast_lab.reservation import HELD_VARIABLE, UP, reserved_for

HOLDER = """
import sys
from holdfast_lab.reservation import reserved_for
with reserved_for(sys.argv[1], print):
    print("held", flush=True)
    sys.stdin.read()
"""


@pytest.fixture(autouse=True)
def state(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("HOLDFAST_STATE", str(tmp_path / "state"))
    return tmp_path / "state"


def holder(doing: str) -> subprocess.Popen[str]:
    words = [sys.executable, "-c", HOLDER, doing]
    process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    assert process.stdout is not None
    assert process.stdout.readline() == "held\n"
    return process


@pytest.mark.process
def test_up_is_rejected_during_a_test_run(state: Path) -> None:
    run = holder("the run abc123")
    with (
        pytest.raises(Refusal, match=rf"in use by the run abc123 \(process {run.pid}\), and holdfast up") as refused,
        reserved_for(UP, print),
    ):
        pytest.fail("two at once")
    assert refused.value.exit_code == ExitCode.CONFLICT
    run.communicate()
    assert not state.exists(), "the lock is removed when its holder exits"


@pytest.mark.process
def test_a_run_waits_for_up_to_finish() -> None:
    up = holder(UP)
    told: list[str] = []

    def say(words: str) -> None:
        told.append(words)
        up.communicate()  # now it may end

    with reserved_for("the run abc123", say):
        assert told == [f"waiting for {UP} (process {up.pid}) to finish"]


@pytest.mark.process
def test_a_lock_does_not_outlive_a_killed_holder() -> None:
    killed = holder("the run abc123")
    killed.send_signal(signal.SIGKILL)
    killed.communicate()
    with reserved_for(UP, print):
        pass


def test_child_processes_inherit_a_reservation_while_it_lasts() -> None:
    with reserved_for("the run abc123", print):
        assert HELD_VARIABLE in os.environ
    assert HELD_VARIABLE not in os.environ
