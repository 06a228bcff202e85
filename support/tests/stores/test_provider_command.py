"""The profile's failover command runs as a real process: how it is terminated, and how its output is shown."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from holdfast.faults.proof import FaultFailed
from holdfast.stores.common.external.command import FailoverCommand, without_secrets
from support.tests.stores.lab import wait_until

WITH_A_CHILD = ["sh", "-c", "trap '' TERM; sleep 600 & echo $! > child; wait"]


def finished(argv: list[str], folder: Path) -> FailoverCommand:
    command = FailoverCommand(argv, folder)
    wait_until(lambda: command.exit_code is not None, "the command has ended")
    command.end()
    return command


def child_in(folder: Path) -> int:
    wait_until(lambda: int((folder / "child").read_text()), "the command has a child")
    return int((folder / "child").read_text())


def runs(pid: int) -> bool:
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
    except OSError:
        return False


@pytest.mark.process
def test_the_command_runs_without_a_shell_or_stdin(tmp_path):
    assert finished(["touch", "a b; $HOME"], tmp_path).exit_code == 0
    assert [path.name for path in tmp_path.iterdir()] == ["a b; $HOME"]
    asking = finished(["sh", "-c", "echo sure? >&2; read answer || exit 7"], tmp_path)
    assert (asking.exit_code, asking.output()) == (7, "sure?")


@pytest.mark.process
def test_a_hanging_command_is_killed_with_its_children(tmp_path):
    command = FailoverCommand(["sh", "-c", "(trap '' TERM; exec sleep 600) & echo $! > child; wait"], tmp_path)
    child = child_in(tmp_path)
    command.end()
    wait_until(lambda: not runs(child), "the child is gone")
    assert command.exit_code == -signal.SIGTERM


@pytest.mark.process
def test_the_command_does_not_outlive_a_killed_run(tmp_path):
    start = "from holdfast.stores.common.external.command import FailoverCommand"
    code = f"{start}; import sys; command = FailoverCommand({WITH_A_CHILD}, '.'); sys.stdin.read()"
    with subprocess.Popen([sys.executable, "-c", code], cwd=tmp_path, stdin=subprocess.PIPE) as run:
        child = child_in(tmp_path)
        assert runs(child)
        run.kill()
    wait_until(lambda: not runs(child), "the child is gone")


@pytest.mark.process
def test_background_processes_of_a_finished_command_keep_running(tmp_path):
    finished(["sh", "-c", "sleep 600 >/dev/null 2>&1 & echo $! > child"], tmp_path)
    child = child_in(tmp_path)
    assert runs(child)
    os.kill(child, signal.SIGKILL)


@pytest.mark.process
def test_long_output_is_cut_to_its_last_complete_lines(tmp_path):
    lines = finished(["sh", "-c", "seq 100000 200000"], tmp_path).output().splitlines()
    assert lines[-1] == "200000"
    assert 1000 < len(lines) < 10000
    assert {len(line) for line in lines} == {6}


@pytest.mark.process
@pytest.mark.parametrize("program", ["no-such-cli --password sesame", "TOKEN=sesame"])
def test_a_missing_program_is_named_without_its_arguments(tmp_path, program):
    with pytest.raises(FaultFailed, match="could not be started: No such file") as raised:
        FailoverCommand([program, "sesame"], tmp_path)
    assert "sesame" not in str(raised.value)


@pytest.mark.parametrize(
    ("command", "variables", "printed"),
    [
        (["sesame"], {}, "no such thing: sesame"),
        (["--key=sesame"], {}, "sesame is wrong"),
        (["-psesame"], {}, "sesame is wrong"),
        (["-u", "admin:sesame"], {}, "sesame is wrong"),
        (["redis://admin:sesame@cache:6379"], {}, "sesame is wrong"),
        (["-c", "PGPASSWORD=sesame psql"], {}, "sesame is wrong"),
        (["-H", "Authorization: Bearer sesame"], {}, "sesame is wrong"),
        (["open sesame"], {}, "sent open%20sesame"),
        ([], {"MY_PW": "sesame"}, "sesame is wrong"),
        ([], {"ANYTHING": "open-sesame"}, "open-sesame is wrong"),
        ([], {"DSN": "postgres://app:sesame@db/app"}, "sesame is wrong"),
        ([], {}, "GET https://cloud.test/failover?sv=1&sig=sesame failed"),
        ([], {}, '{"SecretAccessKey": "sesame"}'),
    ],
)
def test_no_secret_is_shown(command, variables, printed):
    assert "sesame" not in without_secrets(printed, ["cloud", *command], variables)


def test_redacted_output_still_shows_the_error():
    command, printed = (
        ["aws", "--db-instance-identifier", "orders"],
        "--db-instance-identifier: orders is not in eu-west-1",
    )
    redacted = without_secrets(printed, command, {"AWS_REGION": "eu-west-1"})
    assert redacted == "--db-instance-identifier: <argument 2> is not in $AWS_REGION"
