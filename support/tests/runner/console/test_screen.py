"""The console of real runs, on a terminal and in a log."""

from __future__ import annotations

import contextlib
import fcntl
import io
import os
import pty
import re
import signal
import struct
import subprocess
import sys
import termios
import threading
from types import SimpleNamespace

import pytest

from holdfast.base import terminal
from holdfast.base.errors import ExitCode
from holdfast.base.explanation import labelled
from holdfast.base.paths import shipped_dir
from holdfast.report.outages import DOWNTIME
from holdfast.runner import workspace
from holdfast.runner.console import screen
from holdfast.runner.console.events import Event
from support.tests import forked
from support.tests.patience import HUNG_S
from support.tests.runner.test_parallel import ALONE, FORMATTER, MIXTURE, PARALLEL, project

COLOURED = SimpleNamespace(has_colored_mode=lambda _: True)


def command(runner, *words):
    formats = ["-f", FORMATTER, "-o", "unused", "-f", workspace.CONSOLE]
    return [sys.executable, "-m", "behave", f"--runner={runner}", "--jobs", "2", *formats, *words, "features"]


def variables(folder):
    return {**os.environ, "HOLDFAST_RUN_DIR": str(folder), "DIARY": str(folder / "diary"), "CI": "", "TERM": "xterm"}


@pytest.mark.process
@pytest.mark.parametrize("runner", [ALONE, PARALLEL])
def test_a_log_has_no_noise_and_no_secret(tmp_path, runner):
    ended = forked.run(command(runner, "--tags", "not @JS-505"), cwd=MIXTURE, env=variables(tmp_path))
    text = ended.stdout + ended.stderr
    assert ended.returncode == ExitCode.PROMISE_BROKEN, text
    noise = ("USING RUNNER", "Background", "hunter22", "\x1b", "site-packages", "Traceback", "\nHOOK-ERROR", "CAPTURED")
    assert [phrase for phrase in noise if phrase in text] == []
    once = (
        labelled(DOWNTIME, "sales at the entrance: down for 21.45"),
        "the probe did not start",
        "the rule could not be",
    )
    assert [text.count(phrase) for phrase in once] == [1, 1, 1]
    assert re.search(r"^\[\d+/32\]   When 3 orders are placed \.\.\. passed in ", text, re.MULTILINE)
    assert "Raised at: steps/mixture_steps.py:" in text
    assert "\n8 scenarios passed, " in text


@pytest.mark.process
def test_a_failed_clean_up_is_in_the_results_of_a_worker_that_has_run_no_scenario(tmp_path):
    words = [*command(PARALLEL)[:-1], "features/jewelry-shop/around_cleanup.feature"]  # one scenario for each worker
    ended = forked.run(words, cwd=MIXTURE, env=variables(tmp_path))
    assert ended.stdout.count('In "give_back_namespace": RuntimeError: the namespace is still there') == 2
    assert "Traceback" not in ended.stdout + ended.stderr


@pytest.mark.process
@pytest.mark.parametrize("runner", [ALONE, PARALLEL])
def test_a_narrow_terminal_shows_the_running_step_and_is_left_clean_by_a_signal(tmp_path, runner):
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("4H", 24, 36, 0, 0))
    home = project(tmp_path, {"Ring 环 " * 9: "it takes long"})
    environment = variables(tmp_path) | {"NO_COLOR": "1", "PYTHONIOENCODING": "ascii"}
    in_foreground = ["env", "--default-signal=INT", *command(runner)]  # a shell's background job ignores Ctrl-C
    process = subprocess.Popen(in_foreground, cwd=home, env=environment, stdout=theirs, stderr=theirs)
    os.close(theirs)
    seen, watchdog = "", threading.Timer(HUNG_S, process.kill)
    watchdog.start()
    try:
        while not re.search(r"[1-9]\d* s  Given it takes long", seen):
            seen += os.read(ours, 9999).decode("ascii")
        process.send_signal(signal.SIGINT)
        with contextlib.suppress(OSError):  # the end of a terminal
            while piece := os.read(ours, 9999):
                seen += piece.decode("ascii")
        assert process.wait(HUNG_S) == ExitCode.PROMISE_BROKEN
    finally:
        watchdog.cancel()
        process.kill()
        os.close(ours)
    areas = re.findall(r"\x1b\[\?7l(.*?)\x1b\[\?7h\r\x1b\[(\d+)A", seen, re.DOTALL)
    assert all(area.count("\n") == int(up) and max(map(len, area.split("\r\n"))) < 36 for area, up in areas)
    assert "0 of 1 done" in areas[-1][0] or "1 of 1 done" in areas[-1][0]
    assert "\x1b" not in seen.rpartition("\x1b[J")[2], "the last thing drawn was erased"
    assert not re.search(r"\x1b\[\d+m|\x1b\[\?25l|Traceback", seen)
    assert "the run was stopped before this check had finished" in seen.rpartition("INCONCLUSIVE")[2]


@pytest.mark.process
@pytest.mark.parametrize("runner", [ALONE, PARALLEL])
def test_a_closed_pipe_stops_the_run_gracefully(tmp_path, runner):
    home = project(tmp_path, {f"s{number}": "all is well" for number in range(200)})
    streams = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    with subprocess.Popen(command(runner), cwd=home, env=variables(tmp_path), **streams) as process:
        next(line for line in process.stdout if "Scenario: " in line)
        process.stdout.close()
        assert (process.stderr.read(), process.wait(HUNG_S)) == ("", ExitCode.UNREAD)
    diary = (tmp_path / "diary").read_text()
    assert diary.count(" begin ") == diary.count(" end ") < 200
    assert "after_all" in diary


def test_a_pipe_that_another_program_has_made_non_blocking_loses_nothing():
    ours, theirs = os.pipe()
    os.set_blocking(theirs, False)
    text = "FAILED\n" * 300_000  # many times what a pipe holds

    def send():
        with open(theirs, "w") as stream:
            terminal.write(stream, text)

    threading.Thread(target=send).start()
    with open(ours, "rb", buffering=0) as reader:
        assert sum(map(len, iter(lambda: reader.read(512), b""))) == len(text)


@pytest.mark.parametrize(
    "text", ["\x1b]0;title\x07", "\x9b2J", "a\rb", "a\n  ::error::b", "a ##[error]b", "##vso[task.x]", "a\u2028::x::"]
)
def test_control_sequences_from_a_server_are_neutralised(text):
    shown = screen.Screen(stream := io.StringIO(), COLOURED, shared=False)
    shown.show(Event("end", "One", "failed", message=text, place="a:1"))
    shown.write_beside(stream, text)
    assert all(line.isprintable() for line in stream.getvalue().split("\n"))
    assert not re.search(r"^\s*::|##\w*\[", stream.getvalue(), re.MULTILINE)
    assert "FAILED" in stream.getvalue()


def test_a_hook_can_have_github_mask_a_value():
    screen.Screen(stream := io.StringIO(), COLOURED).write_beside(stream, "::add-mask::abc\n::error::b\n")
    assert stream.getvalue() == "::add-mask::abc\n: :error::b\n"


@pytest.mark.parametrize(
    ("name", "value", "live", "coloured"),
    [
        ("CI", "", True, True),
        ("NO_COLOR", "1", True, False),
        ("CI", "true", False, False),
        ("TERM", "dumb", False, False),
    ],
)
def test_what_counts_as_a_terminal(monkeypatch, name, value, live, coloured):
    for variable in {"TERM": "xterm", "CI": "", "NO_COLOR": "", name: value}.items():
        monkeypatch.setenv(*variable)
    stream = SimpleNamespace(isatty=lambda: True)
    assert (terminal.is_interactive_terminal(stream), screen.is_coloured(stream, COLOURED)) == (live, coloured)


def test_a_log_is_never_silent_for_long(monkeypatch):
    clock = SimpleNamespace(now=0.0)
    monkeypatch.setattr(screen, "monotonic", lambda: clock.now)
    shown = screen.Screen(stream := io.StringIO(), COLOURED, shared=False)
    shown.show(Event("begin", "One", place="a:1"))
    for clock.now in range(61):
        shown.tick()
    assert stream.getvalue().count("so far: preparing") == 4


def test_a_long_step_of_a_command_has_a_heartbeat_whose_thread_ends_with_it(monkeypatch):
    beaten, before = threading.Event(), threading.active_count()
    monkeypatch.setattr(terminal, "QUIET_S", 0.0)
    monkeypatch.setattr(terminal, "_POLL_INTERVAL_S", 0.001)
    monkeypatch.setattr(terminal, "write", lambda _, text: text == "... still rendering\n" and beaten.set())
    with terminal.HEARTBEAT.during("judging"), terminal.HEARTBEAT.during("rendering"):
        assert beaten.wait(HUNG_S)
    assert threading.active_count() <= before


def test_a_shipped_scenario_is_shown_by_a_path_that_selects_it(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    file = next((shipped_dir() / "features/web").glob("*.feature"))
    shown = workspace.display_location(SimpleNamespace(filename=os.path.relpath(file), line=7))
    assert shown == f"features/web/{file.name}:7"
    assert workspace.resolve_feature_paths([shown]) == [f"{file}:7"]


@pytest.mark.process
def test_a_command_that_draws_nothing_does_not_load_rich():
    code = (
        "import sys, holdfast.cli, holdfast.base.progress as p; p.ProgressReporter().say(str()); "
        "print('rich' in sys.modules)"
    )
    assert subprocess.check_output([sys.executable, "-c", code], stderr=subprocess.DEVNULL) == b"False\n"
