"""The steps of action.yml. They run on the runner's own Python, with its standard library alone.

A runner cancels a step with SIGINT, sends SIGTERM 7.5 s later, and then kills it. holdfast needs longer to revert a
fault, and takes a second signal as the order to give up. So it runs under `supervise`, outside any step: `test` only
shows its log and asks for the stop, and `finish`, which also runs after a cancellation, waits for its end.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn

CHECKOUT = Path(__file__).resolve().parents[3]
_CLEAN_UP_S = 240.0  # GitHub ends a cancelled job after 5 minutes, and the upload is still to come
_POLL_S = 0.2
_USAGE = 2
_CONTINUATION = re.compile(r"\\\n|(?<= )\\(?= )")  # a backslash at the end of a line, also once YAML has folded it
_WATCH_INPUTS = ("watch", "watch-command", "watch-for")
_LIMIT_INPUTS = ("max-downtime", "max-failed", "max-latency")
_QUOTED = re.compile(r"""\\.|'[^']*'|"(?:\\.|[^"\\])*\"""", re.DOTALL)
_SHELL_SYNTAX = re.compile(r"[\n;&|<>`$]")
_PRINT_REPORT_PATHS = "from holdfast.facts import folders as f; print(f.latest_dir(), *f.history_files(), sep='\\n')"


def install() -> int:
    """Install holdfast from this action's checkout, with its locked versions, into a venv outside the workspace."""
    name, packages = _artifact_name(), _split_input("packages")
    state_dir = Path(tempfile.mkdtemp(prefix="holdfast-", dir=os.environ["RUNNER_TEMP"]))
    uv, python = ["sh", str(CHECKOUT / ".ci/uv"), "--quiet"], str(state_dir / "venv/bin/python")
    sync = [*uv, "sync", "--project", str(CHECKOUT), "--frozen", "--no-dev"]
    sync += ["--all-extras", "--no-extra", "embedded", "--no-extra", "go"]  # the report, and the stores' clients
    if "--no-report" in _input("args").split():
        sync += ["--no-extra", "report"]
    # Only an editable install takes the checkout for its workspace. uv's cache would miss a change of the code.
    if Path.cwd() != CHECKOUT:
        sync += ["--no-editable", "--reinstall-package", "holdfast"]
    variables = {"UV_PYTHON": "3.15", **os.environ, "UV_PROJECT_ENVIRONMENT": str(state_dir / "venv")}
    subprocess.run(sync, env=variables, check=True)
    if packages:  # `holdfast` on PyPI is not ours: what a plugin requires must not replace this one
        (state_dir / "overrides.txt").write_text(f"holdfast @ {CHECKOUT.as_uri()}\n")
        pip_options = ["--python", python, "--overrides", str(state_dir / "overrides.txt")]
        subprocess.run([*uv, "pip", "install", *pip_options, *packages], check=True)
    latest, *history = subprocess.check_output([python, "-I", "-c", _PRINT_REPORT_PATHS], text=True).splitlines()
    for file in Path(latest).glob("*"):  # of an earlier run, which must not be uploaded as this one's
        if file.is_file() and str(file) not in history:
            file.unlink()
    # A cache is found only under the same paths, and the workspace differs from runner to runner.
    history_paths = "\n".join(os.path.relpath(file, Path(os.environ["GITHUB_WORKSPACE"]).resolve()) for file in history)
    _set_outputs({"home": str(state_dir), "name": name, "reports": latest, "history": history_paths})
    return 0


def _artifact_name() -> str:
    """Return the name for the artifact and the history cache.

    It is the same in every run of the workflow, and differs for each job, matrix entry, folder and use within a job.
    """
    job, folder = os.environ["GITHUB_JOB"], os.path.relpath(Path.cwd(), Path(os.environ["GITHUB_WORKSPACE"]).resolve())
    digest = hashlib.sha256(repr((os.environ["GITHUB_WORKFLOW"], _input("matrix"), folder)).encode()).hexdigest()
    name = _input("name") or f"holdfast-{job}-{digest[:8]}"
    if not re.fullmatch(r"[\w.-]{1,200}", name):
        _exit_with_error("The input `name` may have only letters, digits, `.`, `_` and `-`.")
    # The runner empties this folder for each job.
    counter_file = Path(os.environ["RUNNER_TEMP"], f"{name}.holdfast-uses")
    count = int(counter_file.read_text()) + 1 if counter_file.exists() else 1
    counter_file.write_text(str(count))
    return name if count == 1 else f"{name}-use-{count}"


def test() -> int:
    """Start holdfast, stream its log, and return its exit code. Return at once if the job is cancelled."""
    state_dir, arguments = Path(_input("home")), _holdfast_arguments()
    variables = {name: value for name, value in os.environ.items() if not name.startswith("INPUT_")}
    variables["PYTHONUNBUFFERED"] = "1"
    if not (kubeconfig := _input("kubeconfig")):  # never fall back to another cluster that the runner can reach
        _exit_with_error(
            "The input `kubeconfig` is empty. Check the secret's name; pull requests from forks get no secrets."
        )
    if kubeconfig != "none":
        if not re.search(r"\bclusters\b[\"']?\s*:", kubeconfig):
            _exit_with_error("The input `kubeconfig` takes the text of a kubeconfig, neither its path nor base64.")
        (file := state_dir / "kubeconfig").write_text(kubeconfig, encoding="utf-8")  # only its owner may enter `home`
        variables["HOLDFAST_KUBECONFIG"] = str(file)
        if arguments[0] == "watch":  # the command must change the cluster that is measured
            variables["KUBECONFIG"] = str(file)
    if notify := _input("notify"):
        variables["HOLDFAST_NOTIFY"] = notify
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: (state_dir / "stop").touch())
    sudo = ["sudo", "--non-interactive", "--preserve-env"] if _input("sudo") == "true" else []
    command = [*sudo, sys.executable, os.path.abspath(__file__), "supervise", str(state_dir), *arguments]
    with open(state_dir / "log", "wb") as log:
        supervisor = subprocess.Popen(
            command, env=variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True
        )
    _follow_log(state_dir, lambda: supervisor.poll() is not None or (state_dir / "stop").exists())
    if supervisor.returncode is None:
        return 128 + signal.SIGINT
    if not (state_dir / "code").exists():  # sudo has refused, or the supervisor was killed
        (state_dir / "code").write_text(str(supervisor.returncode % 256 or 1))
    return int((state_dir / "code").read_text())


def _holdfast_arguments() -> list[str]:
    """Return holdfast's subcommand and its arguments. Exit with an error if the inputs do not fit together."""
    options = ["--junit", *_split_input("args")]
    limits = [name for name in _LIMIT_INPUTS if _input(name)]
    # An input that is set but empty, as from a misspelt variable, must not start `holdfast test` and its faults.
    watch_inputs = [name for name in _WATCH_INPUTS if _input(name) != "none"]
    if not watch_inputs and not limits:
        return ["test", *options]

    chosen = [name for name in watch_inputs if _input(name)]
    if len(chosen) != 1:
        _exit_with_error("A watch needs a value in exactly one of the inputs `watch`, `watch-command` and `watch-for`.")
    if "--" in options:
        _exit_with_error("The input `args` takes only options. Put the command into the input `watch`.")
    options += [f"--{name}={_input(name)}" for name in limits]
    if chosen == ["watch"]:
        return ["watch", *options, "--", *_watched_command()]
    return ["watch", *options, f"--{chosen[0].removeprefix('watch-')}={_input(chosen[0])}"]


def _watched_command() -> list[str]:
    """Return the arguments in the input `watch`. Exit with an error if it was written for a shell to interpret."""
    arguments = _split_input("watch")
    text = _CONTINUATION.sub("", _input("watch"))
    double_quoted = [part for part in _QUOTED.findall(text) if part.startswith('"')]
    if _SHELL_SYNTAX.search(_QUOTED.sub("", text)) or any("$" in part for part in double_quoted):
        _exit_with_error(
            "The input `watch` takes one command, which no shell interprets. "
            "For several commands, pipes or $VARIABLES, name a script or write: bash -ec '...'"
        )
    return arguments


def supervise() -> int:
    """Run holdfast, send it one signal once the file `stop` exists, and write its exit code to the file `code`."""
    state_dir = Path(sys.argv[2])
    process = subprocess.Popen([str(state_dir / "venv/bin/holdfast"), *sys.argv[3:]])
    while process.poll() is None and not (state_dir / "stop").exists():
        time.sleep(_POLL_S)
    # A watch passes the signal on, and its command gets the one that a runner would have sent first.
    process.send_signal(signal.SIGINT if sys.argv[3] == "watch" else signal.SIGTERM)
    code = process.wait()
    (state_dir / "code.new").write_text(str(code if code >= 0 else 128 - code))
    (state_dir / "code.new").replace(state_dir / "code")
    return 0


def finish() -> int:
    """Stop holdfast if it is still running and wait for it, remove the kubeconfig, and write the job summary."""
    state_dir, code = Path(_input("home")), ""
    text = "holdfast has left no summary. The job's log says why.\n"
    if _input("home"):
        if (state_dir / "log").exists():
            (state_dir / "stop").touch()  # in a job with a container, the runner's signal does not reach `test`
            deadline = time.monotonic() + _CLEAN_UP_S
            _follow_log(state_dir, lambda: (state_dir / "code").exists() or time.monotonic() > deadline)
            if (state_dir / "code").exists():
                code = (state_dir / "code").read_text()
            else:
                _print_line(
                    "::warning::holdfast has not ended yet. Once it is killed, the janitor reverts its faults. "
                    "If a watched command is still running, the runner kills it too, and nothing reverts it."
                )
        (state_dir / "kubeconfig").unlink(missing_ok=True)
        if (summary := Path(_input("reports"), "summary.md")).exists():
            text = summary.read_bytes()[:1_000_000].decode(errors="ignore")  # GitHub drops one above 1 MiB
    with open(os.environ["GITHUB_STEP_SUMMARY"], "a", encoding="utf-8") as file:
        file.write(text)
    _set_outputs({"exit-code": code, **(_result_outputs() if code else {})})
    return 0


def _result_outputs() -> dict[str, str]:
    """Return the verdict and the watched command's exit code from results.json, as far as the run has got."""
    try:
        results = json.loads(Path(_input("reports"), "results.json").read_bytes())
    except (OSError, ValueError):
        return {}
    outputs = {}
    verdicts = {check["verdict"] for check in results["checks"]} - {"skipped"}
    if verdicts and results["green"]:
        outputs["verdict"] = "kept"
    elif verdicts:
        outputs["verdict"] = "broken" if "broken" in verdicts else "inconclusive"
    commands = results.get("commands")
    if commands and commands[-1]["exit_code"] is not None:
        outputs["command-exit-code"] = str(commands[-1]["exit_code"])
    return outputs


def _follow_log(state_dir: Path, is_done: Callable[[], bool]) -> None:
    """Copy holdfast's log to stdout until `is_done` returns true, starting where the previous call stopped."""
    offset_file = state_dir / "shown"
    with open(state_dir / "log", "rb") as log:
        log.seek(int(offset_file.read_text()) if offset_file.exists() else 0)
        while True:
            ended = is_done()
            sys.stdout.buffer.write(log.read())
            sys.stdout.flush()
            if ended:
                offset_file.write_text(str(log.tell()))
                return
            time.sleep(_POLL_S)


def _input(name: str) -> str:
    """Return the value of one of the action's inputs, or "" if it is not set."""
    return os.environ.get(f"INPUT_{name.upper().replace('-', '_')}", "").strip()


def _split_input(name: str) -> list[str]:
    """Split one of the action's inputs into arguments, as a shell would.

    Exit with an error if its quoting is invalid.
    """
    try:
        return shlex.split(_CONTINUATION.sub("", _input(name)))
    except ValueError as error:
        _exit_with_error(f"The input `{name}` has invalid shell quoting: {error}.")


def _set_outputs(values: dict[str, str]) -> None:
    """Set the outputs of this GitHub Actions step."""
    delimiter = os.urandom(16).hex()
    with open(os.environ["GITHUB_OUTPUT"], "a", encoding="utf-8") as file:
        file.writelines(f"{name}<<{delimiter}\n{value}\n{delimiter}\n" for name, value in values.items())


def _print_line(line: str) -> None:
    sys.stdout.write(f"{line}\n")


def _exit_with_error(message: str, code: int = _USAGE) -> NoReturn:
    """Print a GitHub error annotation, and exit with this code."""
    _print_line(f"::error title=holdfast::{message}")
    sys.exit(code)


if __name__ == "__main__":
    try:
        sys.exit({"install": install, "test": test, "supervise": supervise, "finish": finish}[sys.argv[1]]())
    except subprocess.CalledProcessError:
        _exit_with_error("holdfast could not be installed. The lines above say why.", 20)
