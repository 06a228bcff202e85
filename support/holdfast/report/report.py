"""Renders the results of a run as one HTML file that opens anywhere, also without a network.

The renderer is Allure 3. It is pinned by `reports/package-lock.json`, installed once for each content of that file into
the cache folder, and run by the Node that support/holdfast/programs/toolchain.py finds.
"""

from __future__ import annotations

import atexit
import hashlib
import json
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import IO, cast

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.files import write_whole
from holdfast.base.locks import alone
from holdfast.base.paths import cache_dir, shipped_dir
from holdfast.base.progress import Steps
from holdfast.programs import toolchain
from holdfast.report import excerpt
from holdfast.report.environment import write_environment as write_environment
from holdfast.report.folders import named_run_dir, reports_dir

# Seconds. Installing 159 small packages took 10 s, rendering 14 s for 4,500 scenarios: what needs longer hangs.
_INSTALL_WITHIN = 300.0
_RENDER_WITHIN = 300.0
_SETTINGS = shipped_dir() / "reports"
_NPM = "Is the npm registry reachable? "

# Allure's page always asks Google to count its visitors: the loader, and the script that configures it.
_TRACKER = re.compile(
    r"<script[^>]*googletagmanager\.com[^>]*>\s*</script>\s*(?:<script>\s*window\.dataLayer\b.*?</script>\s*)?",
    re.DOTALL,
)
_FOREIGN = re.compile(
    r"googletagmanager|google-analytics|gtag\(|<(?:script|link|img|iframe)[^>]+(?:src|href)=[\"']?https?:"
)

# Where the page has the name of the run, which is a user's text: all else from the results is in it as base64.
_NAMED = re.compile(r'<title>[^<]*</title>|"reportName":"(?:[^"\\]|\\.)*"')

_APPLICATION = '<div id="app"></div>'  # where the renderer's own pages are drawn

FirstPage = str | Callable[[], str]  # a function is called while the renderer works
_WAITING: dict[Path, subprocess.Popen[str]] = {}  # by the folder of the renderer


def prepare() -> None:
    """Starts the renderer for the next report, if it is installed: loading it takes longer than rendering."""
    with suppress(Refusal, OSError):  # `build` tells them
        if (home := _home()) not in _WAITING and (home / ".complete").exists():
            _WAITING[home] = _start_renderer(home)


@atexit.register
def _dismiss() -> None:
    while _WAITING:
        with _WAITING.popitem()[1] as process:
            process.kill()


def build(
    results_dir: Path, output: Path, *, run_name: str, history: Path | None = None, first_page: FirstPage = ""
) -> Path:
    """Renders the results in `results_dir` into the file `output`, behind this first page, and returns it.

    Earlier runs show as history, kept in `history` (usually `reports/history.jsonl`); rendering the same results again
    does not count as another run. Raises Refusal when there are no results, or when Node or
    the renderer cannot be installed or fails.
    """
    if not any(results_dir.glob("*-result.json")):
        raise Refusal(f"There are no results in {results_dir}.", "Run `holdfast test` first.", ExitCode.NOTHING_RUN)
    renderer = install()
    write_environment(results_dir, {})
    counted = results_dir / ".in-history"
    with tempfile.TemporaryDirectory(prefix="holdfast-report-") as folder:
        shown, made = Path(folder) / "results", Path(folder) / "page"
        if without := excerpt.copy(results_dir, shown):
            left_out = f"The report is too large for the evidence of {without} scenarios: it is in {results_dir}"
            write_environment(shown, {"Evidence": left_out})
            Steps().say(left_out)
        variables = {
            "HOLDFAST_REPORT_NAME": run_name,
            "HOLDFAST_REPORT_OUTPUT": str(made),
            "HOLDFAST_REPORT_HISTORY": str((history or reports_dir() / "history.jsonl").absolute()),
            "HOLDFAST_REPORT_APPEND": "" if counted.exists() else "yes",
        }
        order = {"config": str(_SETTINGS / "allurerc.mjs"), "results": str(shown), "variables": variables}
        waiting = _WAITING.pop(renderer, None)
        with waiting if waiting and waiting.poll() is None else _start_renderer(renderer) as process:
            try:
                with suppress(BrokenPipeError):  # its last words say why
                    os.write(cast(IO[str], process.stdin).fileno(), f"{json.dumps(order)}\n".encode())
                first_page = first_page() if callable(first_page) else first_page
                _await(process, _RENDER_WITHIN, "The report")
            finally:
                process.kill()
        page = without_tracker((made / "index.html").read_text(encoding="utf-8"))
        page = page.replace(_APPLICATION, f"{_APPLICATION}{first_page}", 1)
    counted.touch()
    return write_whole(output, page)


def build_run(run_dir: Path, *, run_name: str, first_page: FirstPage = "") -> Path:
    """Renders `results` of a run folder into `index.html` beside them and `reports/latest/index.html`; returns that.

    The results of a plain `behave` lie in the folder of all reports, and are rendered into the latter only.
    """
    latest = reports_dir() / "latest" / "index.html"
    latest.unlink(missing_ok=True)  # should this one fail, that of an earlier run must not be taken for it
    if run_dir == reports_dir():
        return build(run_dir / "results", latest, run_name=run_name, first_page=first_page)
    page = build(run_dir / "results", run_dir / "index.html", run_name=run_name, first_page=first_page)
    return write_whole(latest, page.read_text(encoding="utf-8"))


def newest_results() -> Path:
    """The folder with the newest results, also of a plain `behave`; those in $HOLDFAST_RUN_DIR if it is set."""
    if named := named_run_dir():
        return named / "results"
    found = [*(reports_dir() / "runs").glob("*/results"), reports_dir() / "results"]
    return max((each for each in found if any(each.glob("*-result.json"))), key=_written, default=found[-1])


def _written(results: Path) -> float:
    return max(file.stat().st_mtime for file in results.glob("*-result.json"))


def without_tracker(page: str) -> str:
    """The page without the renderer's tracker; raises Refusal when anything in it would still ask the network."""
    cleaned = _TRACKER.sub("", page)
    found = _FOREIGN.search(_NAMED.sub("", cleaned))
    if found is not None:
        raise Refusal(
            f"The rendered report would call another host ({found.group(0)[:80]}).",
            "Report this: the renderer's page has changed.",
            ExitCode.BUILD_FAILED,
        )
    return cleaned


def install() -> Path:
    """The folder with the installed renderer; installs it when the lock file is new to this machine."""
    _node()
    home = _home()
    done = home / ".complete"
    if done.exists():
        return home
    home.mkdir(parents=True, exist_ok=True)
    with alone(home.with_suffix(".lock")):  # two runs that end at the same time
        if not done.exists():
            install_into(home)
            done.touch()
    return home


def _home() -> Path:
    digest = hashlib.sha256((_SETTINGS / "package-lock.json").read_bytes()).hexdigest()[:16]
    return cache_dir() / f"report-{digest}"


def install_into(home: Path, *flags: str) -> None:
    """Installs the locked packages into a folder; `flags` are for npm. Raises Refusal with its last words."""
    for name in ("package.json", "package-lock.json"):
        shutil.copyfile(_SETTINGS / name, home / name)
    words = ["ci", "--omit=dev", "--ignore-scripts", "--no-audit", "--no-fund", *flags]
    with _start(_npm(), *words, "--prefix", home) as process:
        _await(process, _INSTALL_WITHIN, "Installing the report's renderer", _NPM)


@cache
def _node() -> Path:
    return toolchain.find(toolchain.NODE, Steps())


def _npm() -> Path:
    return toolchain.npm_script(_node())


def _start_renderer(home: Path) -> subprocess.Popen[str]:
    """In a session of its own: Ctrl-C ends the scenarios, and their report is still wanted."""
    return _start(Path(__file__).with_name("render.mjs"), home, start_new_session=True)


def _start(*arguments: str | Path, start_new_session: bool = False) -> subprocess.Popen[str]:
    # npm starts further programs by the name "node": ours must be found first.
    path = f"{_node().parent}{os.pathsep}{os.environ.get('PATH', '')}"
    return subprocess.Popen(
        [_node(), *arguments],
        env={**os.environ, "PATH": path},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        start_new_session=start_new_session,
    )


def _await(process: subprocess.Popen[str], within: float, what: str, hint: str = "") -> None:
    try:
        out, errors = process.communicate(timeout=within)
    except subprocess.TimeoutExpired:
        raise Refusal(f"{what} did not end within {within:.0f} s.", "Try again.", ExitCode.BUILD_FAILED) from None
    finally:
        process.kill()
    if process.returncode:
        lines = (errors.strip() or out.strip() or "no message").splitlines()
        lines = [line for line in lines if " - GET " in line][:1] or lines  # npm names the package before its advice
        raise Refusal(
            f"{what} failed: {' '.join(lines[-3:])}",
            f"{hint}The results are kept; `holdfast report` tries again.",
            ExitCode.BUILD_FAILED,
        )
