"""The steps of action.yml. They run on the runner's own Python, with its standard library alone.

A runner cancels a step with SIGINT, sends SIGTERM 7.5 s later, and then kills it. holdfast needs longer to revert a
fault, and takes a second signal as the order to give up. So it runs under `supervise`, outside any step: `test` only
shows its log and asks for the stop, and `finish`, which also runs after a cancellation, waits for its end.
"""

from __future__ import annotations

import hashlib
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
_PLACES = "from holdfast.report import folders as f; print(f.latest_dir(), *f.history_files(), sep='\\n')"


def install() -> int:
    """Installs the checkout that holds this action, with its locked versions, outside the workspace."""
    name, packages = _name(), _words("packages")
    home = Path(tempfile.mkdtemp(prefix="holdfast-", dir=os.environ["RUNNER_TEMP"]))
    uv, python = ["sh", str(CHECKOUT / ".ci/uv"), "--quiet"], str(home / "venv/bin/python")
    sync = [*uv, "sync", "--project", str(CHECKOUT), "--frozen", "--no-dev"]
    sync += ["--all-extras", "--no-extra", "embedded"]  # the report, and the client of every store
    # Only an editable install takes the checkout for its workspace. uv's cache would miss a change of the code.
    sync += [] if Path.cwd() == CHECKOUT else ["--no-editable", "--reinstall-package", "holdfast"]
    variables = {"UV_PYTHON": "3.11", **os.environ, "UV_PROJECT_ENVIRONMENT": str(home / "venv")}
    subprocess.run(sync, env=variables, check=True)
    if packages:  # `holdfast` on PyPI is not ours: what a plugin requires must not replace this one
        (home / "overrides.txt").write_text(f"holdfast @ {CHECKOUT.as_uri()}\n")
        ours = ["--python", python, "--overrides", str(home / "overrides.txt")]
        subprocess.run([*uv, "pip", "install", *ours, *packages], check=True)
    latest, *history = subprocess.check_output([python, "-I", "-c", _PLACES], text=True).splitlines()
    for file in Path(latest).glob("*"):  # of an earlier run, which must not be uploaded as this one's
        if file.is_file() and str(file) not in history:
            file.unlink()
    # A cache is found only under the same paths, and the workspace differs from runner to runner.
    kept = "\n".join(os.path.relpath(file, Path(os.environ["GITHUB_WORKSPACE"]).resolve()) for file in history)
    _output({"home": str(home), "name": name, "reports": latest, "history": kept})
    return 0


def _name() -> str:
    """The same in every run of the workflow, and another for each job, matrix entry, folder and use in a job."""
    job, place = os.environ["GITHUB_JOB"], os.path.relpath(Path.cwd(), Path(os.environ["GITHUB_WORKSPACE"]).resolve())
    digest = hashlib.sha256(repr((os.environ["GITHUB_WORKFLOW"], _input("matrix"), place)).encode()).hexdigest()
    name = _input("name") or f"holdfast-{job}-{digest[:8]}"
    if not re.fullmatch(r"[\w.-]{1,200}", name):
        _refuse("The input `name` may have only letters, digits, `.`, `_` and `-`.")
    used = Path(os.environ["RUNNER_TEMP"], f"{name}.holdfast-uses")  # the runner empties this folder for each job
    count = int(used.read_text()) + 1 if used.exists() else 1
    used.write_text(str(count))
    return name if count == 1 else f"{name}-use-{count}"


def test() -> int:
    """Starts holdfast and shows its log. Ends with its exit code, or at once when the job is cancelled."""
    home, words = Path(_input("home")), _words("args")
    variables = {name: value for name, value in os.environ.items() if not name.startswith("INPUT_")}
    variables["PYTHONUNBUFFERED"] = "1"
    if not (kubeconfig := _input("kubeconfig")):  # any other cluster that the runner knows is not the one that is meant
        _refuse("The input `kubeconfig` is empty. Check the secret's name; pull requests from forks get no secrets.")
    if kubeconfig != "none":
        if not re.search(r"\bclusters\b[\"']?\s*:", kubeconfig):
            _refuse("The input `kubeconfig` takes the text of a kubeconfig, neither its path nor base64.")
        (file := home / "kubeconfig").write_text(kubeconfig, encoding="utf-8")  # only its owner may enter `home`
        variables["HOLDFAST_KUBECONFIG"] = str(file)
    if notify := _input("notify"):
        variables["HOLDFAST_NOTIFY"] = notify
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: (home / "stop").touch())
    root = ["sudo", "--non-interactive", "--preserve-env"] if _input("sudo") == "true" else []
    command = [*root, sys.executable, os.path.abspath(__file__), "supervise", str(home), *words]
    with open(home / "log", "wb") as log:
        supervisor = subprocess.Popen(
            command, env=variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True
        )
    _follow(home, lambda: supervisor.poll() is not None or (home / "stop").exists())
    if supervisor.returncode is None:
        return 128 + signal.SIGINT
    if not (home / "code").exists():  # sudo has refused, or the supervisor was killed
        (home / "code").write_text(str(supervisor.returncode % 256 or 1))
    return int((home / "code").read_text())


def supervise() -> int:
    """Runs holdfast, sends it one SIGTERM once the file `stop` exists, and leaves its exit code in the file `code`."""
    home = Path(sys.argv[2])
    process = subprocess.Popen([str(home / "venv/bin/holdfast"), "test", "--junit", *sys.argv[3:]])
    while process.poll() is None and not (home / "stop").exists():
        time.sleep(_POLL_S)
    process.terminate()
    code = process.wait()
    (home / "code.new").write_text(str(code if code >= 0 else 128 - code))
    (home / "code.new").replace(home / "code")
    return 0


def finish() -> int:
    """Waits for a holdfast that is still at work, removes the kubeconfig, and writes the job summary."""
    home, code = Path(_input("home")), ""
    text = "holdfast has left no summary. The job's log says why.\n"
    if _input("home"):
        if (home / "log").exists():
            (home / "stop").touch()  # in a job with a container, the runner's signal does not reach `test`
            deadline = time.monotonic() + _CLEAN_UP_S
            _follow(home, lambda: (home / "code").exists() or time.monotonic() > deadline)
            if (home / "code").exists():
                code = (home / "code").read_text()
            else:
                _say("::warning::holdfast has not ended yet. Once it is killed, the janitor reverts its faults.")
        (home / "kubeconfig").unlink(missing_ok=True)
        if (summary := Path(_input("reports"), "summary.md")).exists():
            text = summary.read_bytes()[:1_000_000].decode(errors="ignore")  # GitHub drops one above 1 MiB
    with open(os.environ["GITHUB_STEP_SUMMARY"], "a", encoding="utf-8") as file:
        file.write(text)
    _output({"exit-code": code})
    return 0


def _follow(home: Path, over: Callable[[], bool]) -> None:
    """Copies the log to the output until it is over, from where the last call has stopped."""
    shown = home / "shown"
    with open(home / "log", "rb") as log:
        log.seek(int(shown.read_text()) if shown.exists() else 0)
        while True:
            ended = over()
            sys.stdout.buffer.write(log.read())
            sys.stdout.flush()
            if ended:
                shown.write_text(str(log.tell()))
                return
            time.sleep(_POLL_S)


def _input(name: str) -> str:
    return os.environ.get(f"INPUT_{name.upper()}", "").strip()


def _words(name: str) -> list[str]:
    try:
        return shlex.split(_CONTINUATION.sub("", _input(name)))
    except ValueError as error:
        _refuse(f"The input `{name}` is not quoted as in a shell: {error}.")


def _output(values: dict[str, str]) -> None:
    end = os.urandom(16).hex()
    with open(os.environ["GITHUB_OUTPUT"], "a", encoding="utf-8") as file:
        file.writelines(f"{name}<<{end}\n{value}\n{end}\n" for name, value in values.items())


def _say(line: str) -> None:
    sys.stdout.write(f"{line}\n")


def _refuse(words: str, code: int = _USAGE) -> NoReturn:
    _say(f"::error title=holdfast::{words}")
    sys.exit(code)


if __name__ == "__main__":
    try:
        sys.exit({"install": install, "test": test, "supervise": supervise, "finish": finish}[sys.argv[1]]())
    except subprocess.CalledProcessError:
        _refuse("holdfast could not be installed. The lines above say why.", 20)
