"""Running a team's client once: its id, its output, and the processes that it starts."""

import asyncio
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from holdfast.observer.commands import processes
from holdfast.observer.commands.launcher import CannotRun, Launcher
from holdfast.observer.commands.probe import CommandProbe

pytestmark = pytest.mark.process

# Starts a child in its group and one that leaves it, as a browser does. Each writes its process id to the file `pids`.
FAMILY = "sh -c 'echo $$ >> pids; exec sleep 300' & setsid sh -c 'echo $$ >> pids; exec sleep 300' & echo $$ >> pids"
ALL_STARTED = 'until [ "$(wc -l < pids)" = 3 ]; do sleep 0.05; done'


@pytest.fixture
def launcher(tmp_path):
    started = Launcher(str(tmp_path), dict(os.environ), ["hunter2-hunter2"])
    yield started
    started.close()


def until(condition):
    deadline = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.02)


def family(folder):
    file = folder / "pids"
    return file.read_text().split() if file.exists() else []


def living(folder):
    def is_alive(pid):
        try:
            return ") Z" not in Path(f"/proc/{pid}/stat").read_text()
        except OSError:
            return False

    return [pid for pid in family(folder) if is_alive(pid)]


def test_the_id_is_an_argument_and_a_variable_and_no_shell_sees_the_arguments(launcher, tmp_path):
    result = launcher.run(["echo", "a-{id}", "$(touch made)", "{other}"], "hf1", 30)
    assert (result.ok, result.printed_id, result.output) == (True, True, "a-... $(touch made) {other}\n")
    assert not (tmp_path / "made").exists()
    assert launcher.run(["printenv", "HOLDFAST_ID"], "hf2", 30).printed_id


def test_output_is_bounded_and_an_early_id_is_still_seen(launcher):
    result = launcher.run(["sh", "-c", "echo {id}; yes | head -c 30000000; echo the end; exit 3"], "hf1", 60)
    assert (result.exit_code, result.printed_id, result.error) == (3, True, "exit code 3: y / y / the end")
    assert len(result.output) <= 16 * 1024


def test_an_error_has_no_secret_and_no_id_and_is_short(launcher):
    script = "printf '\\033[31mhunter2-\\033[0mhunter2 {id} %0145d hunter2-hunter2' 0 >&2; exit 1"
    error = launcher.run(["sh", "-c", script], "hf1", 30).error
    assert error.startswith("exit code 1: [redacted] ... 000")
    assert "hunter" not in error
    assert len(error) < 200


def test_a_command_that_prints_without_end_times_out(launcher):
    assert launcher.run(["yes"], "hf1", 0.5).exit_code is None


@pytest.mark.parametrize(
    ("command", "reason"),
    [
        (["no-such-program --token=abc"], "no-such-program could not be started (No such file or directory)"),
        (["sh", "-c", "no-such-program"], "sh could not start a program"),
        (["sh", "-c", "kill -KILL $$"], "sh was killed on this machine"),
    ],
)
def test_trouble_on_this_machine_is_no_result(launcher, command, reason):
    with pytest.raises(CannotRun) as caught:
        launcher.run(command, "hf1", 30)
    assert str(caught.value).startswith(reason)


def test_the_timeout_ends_every_child(launcher, tmp_path):
    result = launcher.run(["sh", "-c", f"{FAMILY}; trap '' TERM; wait"], "hf1", 3)
    assert (result.error, len(family(tmp_path))) == ("killed after the timeout of 3 s", 3)
    until(lambda: not living(tmp_path))


def test_children_do_not_delay_a_result_and_a_daemon_ends_with_the_launcher(launcher, tmp_path):
    assert launcher.run(["sh", "-c", f"{FAMILY}; {ALL_STARTED}"], "hf1", 60).ok
    until(lambda: len(living(tmp_path)) == 1)
    launcher.close()
    until(lambda: not living(tmp_path))
    with pytest.raises(CannotRun):
        launcher.run(["true"], "hf2", 30)


def test_every_child_ends_when_holdfast_gets_sigkill(tmp_path):
    code = (
        "import os, sys; from holdfast.observer.commands.launcher import Launcher;"
        "Launcher(sys.argv[1], dict(os.environ), []).run(['sh', '-c', sys.argv[2]], 'hf1', 300)"
    )
    with subprocess.Popen([sys.executable, "-c", code, tmp_path, f"{FAMILY}; wait"], start_new_session=True) as run:
        until(lambda: len(living(tmp_path)) == 3)
        os.killpg(run.pid, signal.SIGKILL)
    until(lambda: not living(tmp_path))


def attempt(tmp_path, script, **changes):
    spec = {"name": "client", "rate": 1, "ledger": "hf", "within": 2, "usual_s": 0.1, "at_once": 1, "writes": False}
    spec |= {"command": ["sh", "-c", script], "folder": str(tmp_path), "environment": dict(os.environ), "masked": []}
    probe = CommandProbe(spec | changes)
    try:
        return asyncio.run(probe.attempt(7))
    finally:
        probe.close()


@pytest.mark.parametrize(("writes", "outcome"), [(False, "fail"), (True, "info")])
def test_a_failed_write_may_have_been_stored(tmp_path, writes, outcome):
    assert attempt(tmp_path, "test {id} != hf000007", writes=writes, within=30, usual_s=10).outcome == outcome


@pytest.mark.parametrize("has_proc", [True, False])
@pytest.mark.parametrize(("script", "outcome"), [("sleep 300", "fail"), ("while :; do :; done", "unsent")])
def test_a_timeout_counts_only_if_the_client_was_not_waiting_for_the_cpu(
    tmp_path, monkeypatch, script, outcome, has_proc
):
    monkeypatch.setattr(processes, "_HAS_PROC", has_proc)
    result = attempt(tmp_path, script)
    assert (result.outcome, result.unreadable) == (outcome, outcome == "unsent")


def test_the_time_that_a_successful_client_was_busy_is_its_own(tmp_path):
    busy = attempt(tmp_path, "timeout 2 sh -c 'while :; do :; done'; true", within=30)
    idle = attempt(tmp_path, "sleep 2", within=30)
    assert (busy.outcome, idle.outcome) == ("ok", "ok")
    assert idle.client_s < 1 < busy.client_s
