"""A team's command runs once, gets each signal once, and outlives holdfast."""

from __future__ import annotations

import json
import os
import pty
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters.choice import ClusterChoice
from holdfast.commands.watch.coordinator import CoordinatedChange, Coordinator
from holdfast.facts.commands import read_commands, record_file
from holdfast.kube.kubeconfig import read
from holdfast.observer import presence
from holdfast.platforms.kubernetes.commands import aimed_at
from holdfast.watch.command import CommandSpec, TeamCommand
from holdfast.watch.output import KEPT_CHARACTERS
from support.tests.patience import HUNG_S

pytestmark = pytest.mark.process

# Stands in for holdfast. It runs its arguments as the command, and creates the file `passed` after a signal.
CALLER = """
import os, signal, sys
from pathlib import Path
from holdfast.platforms.kubernetes.commands import aimed_at
from holdfast.watch.command import CommandSpec, TeamCommand
if os.isatty(0):
    os.close(os.open(os.ttyname(0), os.O_RDWR))  # makes it the controlling terminal
command = TeamCommand(CommandSpec("x", sys.argv[1:], Path.cwd(), os.environ, True), Path("record"), list)
signal.signal(signal.SIGINT, lambda number, _: (command.pass_on(number), Path("passed").touch()))
command.start(print, print)
Path("started").touch()
while not command.ended.wait(0.05): pass
"""
COUNTS_SIGNALS = """
import os, signal, sys, time
signals = []
signal.signal(signal.SIGINT, lambda *_: signals.append(1))
line = input()
if sys.argv[1] == "True": os.setpgid(0, 0)  # as `timeout` does
open("ready", "w").close()
while not os.path.exists("passed"): time.sleep(0.02)
print(line, len(signals))
"""


def wait_for(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + HUNG_S
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.02)


def shell(folder: Path, script: str, stored: Callable[[], list[str]] = list) -> TeamCommand:
    return TeamCommand(
        CommandSpec("deploy", ["sh", "-c", script], folder, os.environ), record_file(folder, "x"), stored
    )


def test_output_is_shown_while_the_command_runs_and_a_secret_that_it_makes_is_masked(tmp_path: Path) -> None:
    script = "echo fresh$$ > secret; echo now $(cat secret); until [ -e go ]; do sleep 0.02; done; exit 3"
    command = shell(tmp_path, script, lambda: [file.read_text() for file in tmp_path.glob("secret")])
    shown: list[str] = []
    command.start(shown.append, shown.append)
    wait_for(lambda: shown)
    (tmp_path / "go").touch()
    wait_for(command.ended.is_set)

    assert shown[0].startswith("now ")
    assert (tmp_path / "secret").read_text().strip() not in shown[0] + command.transcript()
    assert [(record.outcome, record.exit_code) for record in read_commands(tmp_path)] == [("failed", 3)]


def test_only_the_end_of_long_output_is_kept_and_a_closed_console_does_no_harm(tmp_path: Path) -> None:
    def closed(_: str) -> None:
        raise BrokenPipeError

    command = shell(tmp_path, "seq 1 $((200 * 1000))")
    command.start(closed, closed)
    wait_for(command.ended.is_set)

    assert command.record.outcome == "succeeded"
    assert "\n200000\n" in command.transcript()
    assert len(command.transcript()) < KEPT_CHARACTERS + 1000


def test_the_command_outlives_a_killed_holdfast_and_can_still_print(tmp_path: Path) -> None:
    script = "until [ -e go ]; do sleep 0.02; done; seq 100000 && touch finished"
    arguments = [sys.executable, "-c", CALLER, "sh", "-c", script]
    with subprocess.Popen(arguments, cwd=tmp_path, stdin=subprocess.DEVNULL, start_new_session=True) as caller:
        wait_for((tmp_path / "started").exists)
        caller.kill()
    (tmp_path / "go").touch()

    wait_for((tmp_path / "finished").exists)


@pytest.mark.parametrize(("has_terminal", "leaves_group"), [(False, False), (True, False), (True, True)])
@pytest.mark.parametrize("send", [os.kill, os.killpg], ids=["to holdfast", "to its group"])
def test_the_command_has_the_input_and_gets_a_signal_once(
    tmp_path: Path, send: Callable[[int, int], None], *, has_terminal: bool, leaves_group: bool
) -> None:
    keyboard, stdin = pty.openpty() if has_terminal else reversed(os.pipe())
    os.write(keyboard, b"yes\n")
    arguments = [sys.executable, "-c", CALLER, sys.executable, "-c", COUNTS_SIGNALS, str(leaves_group)]
    with subprocess.Popen(
        arguments, cwd=tmp_path, stdin=stdin, stdout=subprocess.PIPE, start_new_session=True
    ) as caller:
        wait_for(lambda: (tmp_path / "started").exists() and (tmp_path / "ready").exists())
        send(caller.pid, signal.SIGINT)
        output, _ = caller.communicate(timeout=HUNG_S)
    os.close(keyboard)
    os.close(stdin)

    assert output.split() == [b"yes", b"1"]


def test_an_api_server_that_hangs_does_not_hold_up_the_command(tmp_path: Path) -> None:
    def hanging() -> list[str]:
        wait_for(lambda: not command.is_running)
        return []

    prints = "import time\nfor _ in range(900): print('.' * 200, flush=True); time.sleep(0.001)\nprint('end')"
    command = shell(tmp_path, f'{sys.executable} -c "{prints}"', hanging)
    shown: list[str] = []
    command.start(shown.append, shown.append)
    wait_for(command.ended.is_set)

    assert len("".join(shown).splitlines()) == 901


@pytest.mark.parametrize("on_github", ["true", ""])
def test_a_value_that_the_command_asks_github_to_mask_reaches_only_the_runner(tmp_path: Path, on_github: str) -> None:
    (tmp_path / "lines").write_text("::add-mask::tiger4lily\nusing tiger4lily\n")
    environment = {**os.environ, "GITHUB_ACTIONS": on_github}
    command = TeamCommand(CommandSpec("x", ["cat", "lines"], tmp_path, environment, True), tmp_path / "record", list)
    shown: list[str] = []
    command.start(shown.append, shown.append)
    wait_for(command.ended.is_set)

    unmasked = [line for line in "".join(shown).splitlines() if "tiger" in line]
    assert unmasked == (["::add-mask::tiger4lily"] if on_github else [])
    assert "tiger" not in command.transcript()


def join(address: str, require_not_stopped: Callable[[], None] = lambda: None) -> CoordinatedChange:
    return CoordinatedChange(address, require_not_stopped)


def take_part(change: CoordinatedChange) -> str:
    try:
        change.await_other_traffic()
        change.begin()
        change.await_end()
        return change.transcript()
    finally:
        change.close()


def test_several_scenarios_share_one_execution(tmp_path: Path) -> None:
    coordinator = Coordinator(shell(tmp_path, "echo ran | tee -a log"), 0, {}, 3, print)
    with coordinator.serving() as address, ThreadPoolExecutor(3) as pool:
        transcripts = list(pool.map(take_part, [join(address) for _ in range(3)]))

    assert (tmp_path / "log").read_text() == "ran\n"
    assert all("\nran\n" in transcript for transcript in transcripts)


@pytest.mark.parametrize("obstacle", ["a scenario gives up", "a signal"])
def test_the_command_is_not_run_after_an_obstacle(tmp_path: Path, obstacle: str) -> None:
    command = shell(tmp_path, "true")
    coordinator = Coordinator(command, 0, {}, 1 if obstacle == "a signal" else 2, print)
    with coordinator.serving() as address:
        if obstacle == "a signal":
            assert not coordinator.interrupt(signal.SIGINT)
        else:
            join(address).close()
        with pytest.raises(Refusal) as refusal:
            take_part(join(address))

    assert refusal.value.exit_code == ExitCode.COMMAND_NOT_RUN
    assert command.record.outcome == "not run"


def test_a_stopped_watch_ends_its_measurement_and_leaves_the_command_running(tmp_path: Path) -> None:
    command = shell(tmp_path, "until [ -e go ]; do sleep 0.02; done")
    halt = MagicMock(side_effect=[None, Refusal("Halted.", "", ExitCode.INTERRUPTED)])
    with Coordinator(command, 0, {}, 1, print).serving() as address, pytest.raises(Refusal, match="Halted"):
        take_part(join(address, halt))

    assert command.is_running
    (tmp_path / "go").touch()
    wait_for(command.ended.is_set)


def test_a_period_outlasts_a_short_command(tmp_path: Path) -> None:
    with Coordinator(shell(tmp_path, "true"), 1.5, {}, 1, print).serving() as address:
        change, began = join(address), time.monotonic()
        take_part(change)

    assert time.monotonic() - began >= 1.5
    assert change.settings.has_period


def test_a_command_is_on_record_in_the_cluster_while_it_runs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    named: list[str] = []
    monkeypatch.setattr(presence, "name_command", named.append)
    command = shell(tmp_path, "echo $$ > pid")
    command.start(print, print)
    wait_for(command.ended.is_set)

    assert f"process {(tmp_path / 'pid').read_text().strip()} on " in named[0]
    assert named[1:] == [""]


@pytest.mark.parametrize("context", ["production", "staging"])
def test_the_command_gets_the_watched_kubeconfig_and_context(tmp_path: Path, context: str) -> None:
    names = ("production", "staging")
    contents = {
        "current-context": "production",
        "contexts": [{"name": name, "context": {"cluster": name}} for name in names],
        "clusters": [{"name": name, "cluster": {"server": f"https://{name}.test"}} for name in names],
    }
    (kubeconfig := tmp_path / "kubeconfig").write_text(json.dumps(contents))
    environment = {"KUBECONFIG": "elsewhere", "HELM_KUBECONTEXT": "elsewhere", "TAG": "2"}
    watched = ClusterChoice({}, [kubeconfig], context, "", MagicMock(), "")

    given = aimed_at(watched, environment)

    merged = read([Path(file) for file in given["KUBECONFIG"].split(os.pathsep)])
    assert merged.resolve_context("").cluster["server"] == f"https://{context}.test"
    assert given.keys() == {"KUBECONFIG", "TAG"}
    first_file = Path(given["KUBECONFIG"].split(os.pathsep)[0])
    assert first_file == kubeconfig or first_file.parent.stat().st_mode & 0o077 == 0
    assert json.loads(kubeconfig.read_text()) == contents
