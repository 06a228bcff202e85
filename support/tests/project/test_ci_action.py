"""The GitHub Action's steps, run from action.yml as a runner does, around a stand-in for uv and for holdfast."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest
import yaml

from holdfast.base.paths import shipped_dir
from holdfast.facts import folders
from holdfast.report import junit
from support.tests.marks import marks_tests

ACTION = shipped_dir() / ".github/actions/holdfast"
DEFINITION = yaml.safe_load((ACTION / "action.yml").read_text())
STEPS = {step.get("id") or step["uses"].partition("@")[0]: step for step in DEFINITION["runs"]["steps"]}
GITLAB_JOB = shipped_dir() / "support/docs/gitlab-ci.yml"
KUBECONFIG = "clusters: []\nusers: [{name: ci, user: {token: t0ken-of-ci}}]"
UV = f"""#!/bin/sh
echo "$@" >> "$RUNNER_TEMP/uv"
[ "$2" = sync ] || exit 0
mkdir -p "$UV_PROJECT_ENVIRONMENT/bin" && cd "$UV_PROJECT_ENVIRONMENT/bin" && cp "$(dirname "$0")/holdfast" .
printf '#!/bin/sh\\nexec {sys.executable} "$@"' > python && chmod +x python
"""
HOLDFAST = f"""#!{sys.executable} -S
import json, os, pathlib, signal, sys
stop = signal.SIGINT if sys.argv[1] == "watch" else signal.SIGTERM
signal.pthread_sigmask(signal.SIG_BLOCK, [stop])
given = pathlib.Path(os.environ.get("HOLDFAST_KUBECONFIG", os.devnull))
pathlib.Path("seen.json").write_text(json.dumps([sys.argv[1:], dict(os.environ), given.read_text()]))
print("begun")
if sys.argv[-1] == "130":
    signal.sigwait([stop])
    pathlib.Path("cleaning").read_text()
    print("reverted", signal.sigpending(), given.exists())
os.makedirs("reports/latest", exist_ok=True)
pathlib.Path("reports/latest/summary.md").write_text("the verdict")
sys.exit(int(sys.argv[-1]) if sys.argv[-1].isdigit() else 0)
"""


class Job:
    """One job of a workflow, in a team's repository whose workspace is the folder `shop`."""

    def __init__(self, root: Path, matrix: str = "null") -> None:
        self.root, self.shop = root, root / "repository/shop"
        for folder in (self.shop, root / "temp", root / "bin"):
            folder.mkdir(parents=True)
        (self.shop / "holdfast.yaml").touch()
        for name, text in {"uv": UV, "holdfast": HOLDFAST}.items():
            (root / "bin" / name).write_text(text)
            (root / "bin" / name).chmod(0o755)
        (root / "bin/python3").symlink_to(sys.executable)
        self.values = {f"inputs.{name}": spec["default"] for name, spec in DEFINITION["inputs"].items()}
        self.values |= {"toJSON(matrix)": matrix, "inputs.working-directory": "shop"}

    def fill(self, text: str) -> str:
        return re.sub(r"\$\{\{ (.*?) }}", lambda found: self.values.get(found[1], ""), text)

    def start(self, step: str, **inputs: str) -> subprocess.Popen:
        self.values |= {f"inputs.{name}": value for name, value in inputs.items()}
        variables = {name: self.fill(value) for name, value in STEPS[step]["env"].items()} | {
            "PATH": f"{self.root / 'bin'}:{os.defpath}",
            "RUNNER_TEMP": self.root / "temp",
            "GITHUB_ACTION_PATH": ACTION,
            "GITHUB_WORKSPACE": self.shop.parent,
            "GITHUB_WORKFLOW": "nightly",
            "GITHUB_JOB": "resilience",
            "GITHUB_OUTPUT": self.root / "output",
            "GITHUB_STEP_SUMMARY": self.root / "summary",
        }
        (self.root / "output").write_text("")
        here = self.shop.parent / self.fill(STEPS[step].get("working-directory", ""))
        command = ["bash", "-eo", "pipefail", "-c", STEPS[step]["run"]]
        return subprocess.Popen(command, cwd=here, env=variables, stdout=subprocess.PIPE, text=True)

    def run(self, step: str, **inputs: str) -> tuple[int, str]:
        log = (process := self.start(step, **inputs)).communicate(timeout=120)[0]
        for name, _, value in re.findall(r"(\S+)<<(\w+)\n(.*?)\n\2\n", (self.root / "output").read_text(), re.DOTALL):
            self.values[f"steps.{step}.outputs.{name}"] = value
        return process.returncode, log

    def given(self, step: str, name: str) -> str:
        return self.fill(STEPS[step]["with"][name])


@pytest.fixture
@marks_tests("process")
def job(tmp_path) -> Job:
    job = Job(tmp_path)
    assert job.run("install") == (0, "")
    return job


def test_a_failed_run_keeps_its_exit_code_and_writes_a_summary_without_secrets(job) -> None:
    inputs = {"args": "--tags '@a or $(b)' *\n22", "kubeconfig": KUBECONFIG, "notify": "https://chat.test/h00k"}
    assert (job.run("test", **inputs), job.run("finish")) == ((22, "begun\n"), (0, ""))
    words, variables, kubeconfig = json.loads((job.shop / "seen.json").read_text())
    assert words == ["test", "--junit", "--tags", "@a or $(b)", "*", "22"]
    assert (kubeconfig, variables["HOLDFAST_NOTIFY"]) == (KUBECONFIG, inputs["notify"])
    assert "t0ken" not in str(variables)
    assert (job.root / "summary").read_text() == "the verdict"
    assert job.fill(DEFINITION["outputs"]["exit-code"]["value"]) == "22"
    assert job.given("actions/upload-artifact", "path") == str(job.shop / "reports/latest")
    kept = "shop/reports/history.jsonl\nshop/reports/latest/outcomes.json"
    assert job.given("actions/cache/restore", "path") == job.given("actions/cache/save", "path") == kept
    left = (file for file in job.root.rglob("*") if file.is_file() and file.name not in ("seen.json", "python3"))
    assert [file for file in left if re.search("t0ken|h00k", file.read_text())] == []


def test_a_backslash_continues_the_arguments_also_where_yaml_has_folded_the_lines(job) -> None:
    job.run("test", args="--name 'a\\.b' \\\n  --jobs 2 \\ --stop\\\n 0")
    words = json.loads((job.shop / "seen.json").read_text())[0]
    assert words[2:] == ["--name", "a\\.b", "--jobs", "2", "--stop", "0"]


def test_a_watch_gets_its_command_unexpanded_with_its_limits_and_the_kubeconfig(job) -> None:
    inputs = {"watch": "bash -ec 'a && $(b)\nc' \\\n \"x;y\" * 23", "max-failed": "0 -- other", "args": "--profile p"}
    assert job.run("test", kubeconfig=KUBECONFIG, **inputs)[0] == 23
    words, variables, _ = json.loads((job.shop / "seen.json").read_text())
    assert words[:5] == ["watch", "--junit", "--profile", "p", "--max-failed=0 -- other"]
    assert words[5:] == ["--", "bash", "-ec", "a && $(b)\nc", "x;y", "*", "23"]
    assert variables["KUBECONFIG"] == variables["HOLDFAST_KUBECONFIG"]


def test_a_watch_takes_a_duration_or_a_command_of_the_profile(job) -> None:
    for duration, name, option in (("20m", "", "--for=20m"), ("", "deploy", "--command=deploy")):
        job.run("test", **{"watch-for": duration, "watch-command": name})
        assert json.loads((job.shop / "seen.json").read_text())[0] == ["watch", "--junit", option]


def test_an_unclear_watch_starts_nothing(job) -> None:
    defaults = dict(job.values)
    commands = ("", "a && b", "a\nb", "a $TAG", 'a "$TAG"', "a 'open")
    mixtures = ({"max-failed": "0"}, {"watch": "a", "watch-for": "1m"}, {"watch": "a", "args": "-- b"})
    for inputs in (*({"watch": command} for command in commands), *mixtures):
        job.values = dict(defaults)
        code, log = job.run("test", **inputs)
        assert (code, log.startswith("::error")) == (2, True), inputs
    assert not (job.shop / "seen.json").exists()


def test_the_verdict_and_the_commands_exit_code_are_separate_outputs(job) -> None:
    job.run("test", watch="deploy")
    before = dict(job.values)
    for verdicts, exit_code, expected in (
        (["kept"], 3, ["kept", "3"]),
        (["not known", "broken"], 0, ["broken", "0"]),
        (["kept", "not known"], None, ["inconclusive", ""]),
        (["skipped"], None, ["", ""]),
    ):
        checks = [{"verdict": verdict} for verdict in verdicts]
        results = {"green": len(checks) == 1, "checks": checks, "commands": [{"exit_code": exit_code}]}
        (job.shop / "reports/latest/results.json").write_text(json.dumps(results))
        job.values = dict(before)
        job.run("finish")
        assert [job.fill(DEFINITION["outputs"][name]["value"]) for name in ("verdict", "command-exit-code")] == expected


@pytest.mark.parametrize(
    ("sent", "given"), [(signal.SIGINT, "args"), (signal.SIGKILL, "args"), (signal.SIGINT, "watch")]
)
def test_a_cancelled_job_sends_one_signal_and_waits_for_the_clean_up(job, sent, given) -> None:
    os.mkfifo(job.shop / "cleaning")
    with job.start("test", kubeconfig=KUBECONFIG, **{given: "130"}) as step:
        assert step.stdout.readline() == "begun\n"
        step.send_signal(sent)
    with job.start("finish") as step:
        (job.shop / "cleaning").write_text("")  # blocks until holdfast has its signal
        assert step.stdout.read().endswith("reverted set() True\n")
    assert (job.root / "summary").read_text() == "the verdict"
    assert "\n130\n" in (job.root / "output").read_text()


@pytest.mark.process
def test_a_wrong_input_starts_nothing_and_shows_no_earlier_run(tmp_path) -> None:
    (latest := (job := Job(tmp_path)).shop / "reports/latest").mkdir(parents=True)
    for name in ("summary.md", "index.html", "outcomes.json"):
        (latest / name).write_text("green")
    assert job.run("install", name="a/b")[0] == 2
    assert job.run("finish") == job.run("install", name="") == (0, "")
    for inputs in ({"kubeconfig": ""}, {"kubeconfig": "Y2x1c3RlcnM6"}, {"args": "'open"}):
        code, log = job.run("test", **inputs)
        assert (code, log.startswith(f"::error title=holdfast::The input `{next(iter(inputs))}`")) == (2, True)
    assert job.run("finish") == (0, "")
    assert (job.root / "summary").read_text().count("holdfast has left no summary") == 2
    assert [file.name for file in job.shop.rglob("*.*") if file.name != "holdfast.yaml"] == ["outcomes.json"]


@pytest.mark.process
def test_each_use_has_a_name_of_its_own_and_the_same_in_the_next_run(tmp_path) -> None:
    def used(job: Job) -> tuple[str, str]:
        job.run("install")
        assert job.given("actions/cache/save", "key").startswith(job.given("actions/cache/restore", "restore-keys"))
        return job.given("actions/upload-artifact", "name"), job.given("actions/cache/restore", "restore-keys")

    first_job, other, later = (Job(tmp_path / str(n), f'{{"zone": "{zone}"}}') for n, zone in enumerate("aba"))
    uses = [used(first_job), used(first_job), used(other)]
    assert len({name for name, _ in uses}) == 3
    assert sum(key.startswith(prefix) for _, key in uses for _, prefix in uses) == 3
    assert used(later) == uses[0]


@pytest.mark.process
def test_holdfast_comes_from_the_checkout_also_for_a_plugin(tmp_path) -> None:
    (job := Job(tmp_path)).run("install", packages="./plugin")
    sync, more = (job.root / "temp/uv").read_text().splitlines()
    assert f"--project {shipped_dir()} --frozen" in sync
    assert "--all-extras --no-extra embedded" in sync
    *_, overrides, plugin = more.split()
    assert (Path(overrides).read_text(), plugin) == (f"holdfast @ {shipped_dir().as_uri()}\n", "./plugin")


@pytest.mark.process
@pytest.mark.parametrize(("args", "installed"), [("--tags @smoke", True), ("--tags @smoke --no-report", False)])
def test_node_is_installed_only_for_a_report(tmp_path, args: str, installed: bool) -> None:
    (job := Job(tmp_path)).run("install", args=args)
    assert ("--no-extra report" not in (job.root / "temp/uv").read_text()) == installed


def test_no_input_is_pasted_into_a_script_and_what_follows_the_run_happens_always() -> None:
    assert [name for name, step in STEPS.items() if "${{" in step.get("run", "")] == []
    assert [name for name, step in STEPS.items() if re.search(r"inputs\.(kubeconfig|notify)", str(step))] == ["test"]
    assert [step.get("if", "").startswith("always()") for step in STEPS.values()] == [False] * 3 + [True] * 3


def test_the_job_for_gitlab_names_the_files_that_a_run_writes(tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(folders, "reports_dir", lambda: Path("reports"))
    job = yaml.safe_load(GITLAB_JOB.read_text())["holdfast"]
    assert job["cache"]["paths"] == [str(file) for file in folders.history_files()]
    assert job["artifacts"]["reports"]["junit"] == str(folders.latest_dir() / junit.FILE)


def test_the_job_for_gitlab_installs_the_client_of_every_store() -> None:
    extras = tomllib.loads((shipped_dir() / "pyproject.toml").read_text())["project"]["optional-dependencies"]
    installed = re.search(r"holdfast\[(.+?)\]", GITLAB_JOB.read_text())[1]
    assert set(installed.split(",")) == set(extras) - {"embedded", "go"}
