"""Green is written last: no killed, refused or concurrent run is reported with the results of another."""

from __future__ import annotations

import json
import os
import shlex
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from hamcrest import is_

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.waiting import eventually
from holdfast.commands.test import run
from holdfast.facts import folders
from holdfast.facts.commands import CommandRecord, record_file
from holdfast.report import report, run_record
from holdfast.report.proofs import read_proofs, store_proof
from holdfast.runner import conclusion
from support.tests.behave_manual.conftest import HOOKS, STEPS, WORKERS, Project, project  # noqa: F401 (a fixture)
from support.tests.marks import marks_tests
from support.tests.patience import HUNG_S
from support.tests.report.test_exports import exported, state
from support.tests.report.test_one_outcome import result
from support.tests.report.test_one_outcome import test as play  # noqa: F401 (a fixture)
from support.tests.report.test_summary import chat  # noqa: F401 (a fixture)

MORE_STEPS = """
import os, pathlib, time

@given("the till waits")
def till_waits(context):
    context.add_cleanup(pathlib.Path("cleaned").touch)
    pathlib.Path("pids").write_text(f"{os.getpid()} {os.getppid()}")
    pathlib.Path("pids").rename("waiting")
    while not os.path.exists("go"):
        time.sleep(0.05)

@given("the disk fills up")
def disk_fills_up(context):
    with open("reports/filler", "wb", buffering=0) as file:
        try:
            while file.write(bytes(4096)):
                pass
        except OSError:
            pass
"""
AFTER_ALL = "\nimport pathlib\ndef after_all(context):\n    pathlib.Path('after_all').touch()\n"
Start = Callable[..., subprocess.Popen[str]]


def feature(*steps: str) -> str:
    return "Feature: Till\n" + "".join(f"  Scenario: No. {n}\n    Given the {step}\n" for n, step in enumerate(steps))


def is_green(team: Project) -> bool:
    file = team.root / "reports/latest/results.json"
    return file.exists() and json.loads(file.read_text())["green"]


def wait_until(condition: Callable[[], bool]) -> None:
    eventually(lambda _: condition(), is_(True), HUNG_S, "It never happened")


def is_running(pid: int) -> bool:
    try:
        return "State:\tZ" not in Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return False


def command(line: str) -> list[str]:
    program, *arguments = shlex.split(line)
    return [sys.executable, "-m", "holdfast.cli" if program == "holdfast" else program, *arguments]


@pytest.fixture
@marks_tests("process")
def team(project: Project) -> Project:  # noqa: F811
    project.write("steps/till.py", STEPS + MORE_STEPS)
    project.write("features/till.feature", feature("till is open"))
    return project


@pytest.fixture
def start(team: Project) -> Iterator[Start]:
    """Starts a command, and returns when its scenario waits."""
    started = []

    def start(line: str) -> subprocess.Popen[str]:
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        started.append(process := subprocess.Popen(command(line), cwd=team.root, env=team.variables, **options))
        wait_until(lambda: (team.root / "waiting").exists() or process.poll() is not None)
        assert process.poll() is None, process.communicate()[0]
        return process

    yield start
    team.write("go", "")
    for process in started:
        with process:
            process.kill()


def test_a_killed_behave_is_reported_as_unfinished(team: Project, start: Start) -> None:
    team.write("features/till.feature", feature("till is open", "till waits", "till is stuck"))
    behave = start("behave --junit")
    behave.kill()
    behave.wait()
    assert state(team.root / "reports/latest") == (False, False)
    assert 'errors="1"' in team.read("reports/latest/TESTS-holdfast.xml")
    assert "The run did not end normally; 1 scenario passed" in team.run("holdfast report")
    assert state(team.root / "reports/latest") == (False, False)


def test_behave_that_ends_normally_gets_a_green_report_despite_a_damaged_history(team: Project) -> None:
    team.write("reports/history.jsonl", '{"uuid":"1","name":"holdfast: shop","timestamp":17')
    team.run("behave")
    assert "Removed 1 damaged line from" in team.run("holdfast report")
    assert state(team.root / "reports/latest") == (True, True)
    (line,) = team.read("reports/history.jsonl").splitlines()
    assert json.loads(line)["testResults"]


@pytest.mark.parametrize(
    ("line", "code"),
    [
        ("holdfast test features/missing.feature", ExitCode.USAGE),
        ("holdfast test --jobs none", ExitCode.USAGE),
        ("holdfast watch --for 1s", ExitCode.USAGE),
        ("behave --tags @misspelt", ExitCode.UNKNOWN_TAG),
    ],
)
def test_no_earlier_green_stands_in_for_a_refused_run(team: Project, line: str, code: ExitCode) -> None:
    team.write("reports/runs/earlier/results/a-result.json", json.dumps(result("passed")))
    team.write("reports/latest/results.json", '{"green": true}')
    team.write("reports/latest/TESTS-holdfast.xml", '<testsuites errors="0"/>')
    team.write("reports/latest/watch/web/pages.feature", "")
    team.run(line, code)
    assert state(team.root / "reports/latest") == (True, False)
    assert {"watch", "TESTS-holdfast.xml"}.isdisjoint(os.listdir(team.root / "reports/latest"))
    assert "could not begin" in team.run("holdfast report", ExitCode.NOTHING_RUN)
    assert state(team.root / "reports/latest") == (True, False)


def test_a_dry_run_keeps_the_last_result(team: Project) -> None:
    team.write("reports/latest/results.json", '{"green": true}')
    team.run("holdfast test --dry-run")
    team.run("behave --dry-run")
    assert is_green(team)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
@pytest.mark.parametrize("module", ["holdfast.clusters.lab", "holdfast.commands.test.run"])
def test_a_signal_during_the_imports_leaves_no_green_and_no_traceback(team: Project, number: int, module: str) -> None:
    team.write("reports/latest/results.json", '{"green": true}')
    script = (
        "import signal, sys\n"
        "signal.signal(signal.SIGINT, signal.default_int_handler)\n"
        "def on_event(event, details):\n"
        f"    if event == 'import' and details[0] == {module!r}:\n"
        f"        signal.raise_signal({number})\n"
        "sys.addaudithook(on_event)\n"
        "from holdfast.cli import main\n"
        "sys.exit(main(['test']))"
    )
    options = {"capture_output": True, "text": True, "timeout": HUNG_S}
    ended = subprocess.run([sys.executable, "-c", script], cwd=team.root, env=team.variables, check=False, **options)
    assert (ended.returncode, "Traceback" in ended.stderr, is_green(team)) == (ExitCode.INTERRUPTED, False, False)


def test_a_second_behave_in_the_same_folder_is_refused(team: Project, start: Start) -> None:
    team.write("features/till.feature", feature("till is stuck", "till waits"))
    first = start("behave")
    assert f"in use by another run (process {first.pid})" in team.run("behave", ExitCode.CONFLICT)
    team.write("go", "")
    first.communicate()
    assert (first.returncode, team.statuses()) == (1, [("No. 0", "failed"), ("No. 1", "passed")])


def test_a_run_that_began_earlier_does_not_replace_the_result_of_a_later_one(team: Project, start: Start) -> None:
    team.write("features/slow.feature", feature("till waits"))
    team.write("features/till.feature", feature("till is stuck"))
    first = start("holdfast test --no-report --junit features/slow.feature")
    team.run("holdfast test --no-report --junit features/till.feature", ExitCode.PROMISE_BROKEN)
    team.write("go", "")
    output = first.communicate()[0]
    assert first.returncode == ExitCode.OK, output
    assert state(team.root / "reports/latest") == (True, False)
    assert 'failures="1"' in team.read("reports/latest/TESTS-holdfast.xml")
    own_folder = min((team.root / "reports/runs").iterdir())
    assert state(own_folder) == (True, True)
    assert 'failures="0" errors="0"' in (own_folder / "TESTS-holdfast.xml").read_text()


@pytest.mark.parametrize("line", ["holdfast test --no-report --jobs 2", f"behave {WORKERS}"])
def test_no_process_outlives_a_killed_run_whose_output_is_closed(team: Project, start: Start, line: str) -> None:
    team.write("features/till.feature", feature("till waits"))
    team.hooks(AFTER_ALL)
    main = start(line)
    worker_and_parent = list(map(int, team.read("waiting").split()))
    main.stdout.close()
    main.kill()
    wait_until(lambda: not any(map(is_running, worker_and_parent)))
    assert {"cleaned", "after_all"} <= set(os.listdir(team.root))
    assert not is_green(team)


@pytest.mark.servers
@pytest.mark.parametrize("line", ["holdfast test --no-report --jobs 2", "behave"])
def test_a_disk_that_fills_up_ends_the_run_cleanly_and_the_next_run_too(team: Project, line: str) -> None:
    team.write("features/till.feature", feature("disk fills up"))
    team.hooks(AFTER_ALL)
    (team.root / "reports").mkdir()
    run_once = f"{shlex.join(command(line))}; echo exit $?; grep -s '\"green\": true' reports/latest/results.json"
    make_green = "echo '{\"green\": true}' | dd of=reports/latest/results.json conv=notrunc status=none"
    script = f"mount -t tmpfs -o size=1m none reports || exit; {run_once}; {make_green}; {run_once}"
    options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True, "timeout": HUNG_S}
    shell = ["unshare", "--map-root-user", "--mount", "sh", "-c", script]
    output = subprocess.run(shell, cwd=team.root, env=team.variables, check=False, **options).stdout
    assert ["The disk is full" in part for part in output.split("exit 16")] == [True, True, False], output
    assert ("Traceback" in output, '"green"' in output) == (False, False), output
    assert (team.root / "after_all").exists()


@pytest.fixture
def reports(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(folders, "workspace_dir", lambda: tmp_path)
    monkeypatch.delenv(folders.RUN_DIR_VARIABLE, raising=False)
    monkeypatch.setattr(report, "preload_renderer", lambda: None)
    (results := tmp_path / "reports/runs/earlier/results").mkdir(parents=True)
    (results / "a-result.json").write_text(json.dumps(result("passed")))
    return tmp_path / "reports"


def test_a_run_that_was_killed_before_its_first_result_has_no_report(reports: Path) -> None:
    with run_record.recording(None) as record:
        record.use_folder(reports / "runs/killed")
    with pytest.raises(Refusal, match=r"The last run has no results\. The run has not finished"):
        run.rebuild_report()
    assert state(reports / "latest") == (False, False)


def test_an_earlier_run_can_be_named_after_a_refused_one(reports: Path, monkeypatch) -> None:
    with run_record.recording(None) as record:
        record.end_without_results("The tests could not begin.")
    monkeypatch.setenv(folders.RUN_DIR_VARIABLE, str(reports / "runs/earlier"))
    assert run._run_to_report() == reports / "runs/earlier"


def test_a_damaged_record_does_not_bring_back_an_earlier_run(reports: Path) -> None:
    (reports / "latest").mkdir()
    (reports / "latest/run.json").touch()
    with pytest.raises(Refusal, match=r"run\.json is damaged"):
        run.rebuild_report()
    assert state(reports / "latest") == (False, False)


def test_a_run_that_is_refused_a_used_folder_does_not_get_its_results(reports: Path, monkeypatch) -> None:
    monkeypatch.setenv(folders.RUN_DIR_VARIABLE, str(reports / "runs/earlier"))
    with pytest.raises(Refusal, match="holds the results of another run"):
        run.test(["features/web"], 1, 1, None, notify="", failed=False, in_cluster=False)
    with pytest.raises(Refusal, match="The last run has no results"):
        run.rebuild_report()


def test_a_watch_keeps_its_features_while_it_runs_and_leaves_none_to_a_later_run(reports: Path, monkeypatch) -> None:
    with run_record.recording(None), run_record.watch_project_dir() as folder:
        folder.mkdir()
        with monkeypatch.context() as other_process:
            other_process.setattr(run_record, "_current", None)
            with pytest.raises(Refusal, match="another watch"), run_record.recording(None):  # noqa: SIM117
                with run_record.watch_project_dir():
                    pass
        assert folder.exists()
    assert not (reports / "latest/watch").exists()


def test_damaged_files_of_earlier_runs_are_named_and_left_out_of_the_catalogue(reports: Path, capfd) -> None:
    (damaged := reports / "runs/later/results/a-result.json").parent.mkdir(parents=True)
    damaged.write_text('{"name": "a", "sta')
    store_proof("WB-S-1", True, [])
    (reports / "proofs/WB-S-2.json").touch()
    assert "(earlier)" in conclusion.render_catalogue_text()
    assert list(read_proofs()) == ["WB-S-1"]
    errors = capfd.readouterr().err
    assert (f"{damaged} is damaged" in errors, "WB-S-2.json is damaged" in errors) == (True, True)


def test_a_damaged_result_of_the_reported_run_is_never_passed_over(reports: Path) -> None:
    (reports / "runs/earlier/results/b-result.json").write_text('{"name": "b", "status": "fail')
    with pytest.raises(Refusal, match=r"b-result\.json is damaged"):
        run.rebuild_report()
    assert not (reports / "latest/results.json").exists()


def test_a_run_whose_command_failed_is_not_green(play, tmp_path: Path) -> None:  # noqa: F811
    def fail_command() -> None:
        CommandRecord("helm", "failed", ["helm"], 1, 2.0).save(record_file(folders.results_dir(), "watch"))

    ended = play(ExitCode.COMMAND_FAILED, result("passed"), meanwhile=fail_command)
    assert (ended.code, ended.red_in_junit) == (ExitCode.COMMAND_FAILED, 1)
    assert state(tmp_path / "latest") == (True, False)
    assert 'The command "helm" FAILED' in exported(tmp_path / "latest")[0]["issues"][0]["text"]


@pytest.mark.parametrize("options", ["", WORKERS.replace("2", "1")])
def test_a_rerun_also_runs_what_the_stopped_run_has_not_reached(team: Project, options: str) -> None:
    team.write("features/till.feature", feature("till is stuck", "till is stuck"))
    team.run(f"behave --stop {options}", ExitCode.PROMISE_BROKEN)
    ((failed, _),) = team.statuses()
    steps = ("till is open" if f"No. {n}" == failed else "till is stuck" for n in range(2))
    team.write("features/till.feature", feature(*steps))
    assert "1 of 2 scenarios failed" in team.run("holdfast test --failed --no-report", ExitCode.PROMISE_BROKEN)


def test_a_list_of_features_in_another_encoding_is_a_refusal(team: Project) -> None:
    (team.root / "list.txt").write_bytes("features/café.feature\n".encode("cp1252"))
    assert "list.txt cannot be read: line 1 is not UTF-8" in team.run("behave @list.txt", ExitCode.USAGE)
    assert state(team.root / "reports/latest") == (True, False)


@pytest.mark.process
def test_a_passing_run_without_our_formatter_leaves_no_junit_error(project: Project) -> None:  # noqa: F811
    project.write("behave.ini", "[behave]\nrunner = holdfast.runner.runner:HoldfastRunner\n")
    project.write("environment.py", "")
    project.run("behave --junit")
    assert [file for file in project.root.rglob("*.xml") if "<error" in file.read_text()] == []
