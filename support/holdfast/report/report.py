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

from holdfast.base.english import counted
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.files import write_atomically
from holdfast.base.locks import exclusive_lock
from holdfast.base.paths import cache_dir, shipped_dir
from holdfast.base.progress import ProgressReporter
from holdfast.facts.folders import has_results, reports_dir, run_dir_from_environment
from holdfast.programs.cache import mark_if_new
from holdfast.report.environment import write_environment as write_environment
from holdfast.report.page.style import VIEWPORT
from holdfast.report.verdict import parse_result, read_all_attempts, read_raw_results
lazy from holdfast.programs import toolchain
lazy from holdfast.report import allure_view, excerpt, run_record

# Installing 159 small packages took 10 s, and rendering 4,500 scenarios 14 s. A process that needs this long hangs.
_INSTALL_TIMEOUT_S = 300.0
_RENDER_TIMEOUT_S = 300.0
_CONFIG_DIR = shipped_dir() / "reports"
_NPM_HINT = "Is the npm registry reachable? "

# Allure always embeds Google Analytics: a loader, and the script that configures it.
_TRACKER = re.compile(
    r"<script[^>]*googletagmanager\.com[^>]*>\s*</script>\s*(?:<script>\s*window\.dataLayer\b.*?</script>\s*)?",
    re.DOTALL,
)
# Separate patterns, because one that starts with fixed text is found much faster in a page of several megabytes.
_EXTERNAL_REQUESTS = (
    re.compile(r"google(?:tagmanager|-analytics)"),
    re.compile(r"gtag\("),
    re.compile(r"<(?:script|link|img|iframe)[^>]+(?:src|href)=[\"']?https?:"),
)

# The run's name is the only user text that the page has verbatim. Everything else from the results is in Base64.
_TITLE = re.compile(r"<title>[^<]*</title>")
_REPORT_NAME = re.compile(r'"reportName":"(?:[^"\\]|\\.)*"')

_ALLURE_ROOT = '<div id="app"></div>'  # where the renderer's own pages are drawn
# Allure has no option to show the steps above the labels and the description, which holds a scenario's charts.
# On a phone, a step's counters and duration would leave no room for its text. A timeline has no width of its own.
_STEPS_FIRST = """<style>
div:has(> [data-testid=test-result-description]) {display: flex; flex-direction: column}
[data-testid=test-result-description] {order: 1}
div + div:has(~ [data-testid=test-result-description]):not(:has([data-testid=test-result-error])) {order: 2}
[data-testid=image-attachment-content] img[alt$=".svg"] {width: 100%}
@media (max-width: 600px) {[data-testid=test-result-step-title] ~ * {display: none !important}}
</style>"""
# Allure's script may start before this is defined. A link to a scenario then ends in "Failed to fetch".
_DECLARE_DATA = "<script>window.allureReportData = {}</script>"

FirstPage = str | Callable[[], str]  # a function is called while the renderer works
_IDLE_RENDERERS: dict[Path, subprocess.Popen[str]] = {}  # by installation folder


def preload_renderer() -> None:
    """Start the Allure renderer in advance, if it is installed, because loading it takes longer than rendering."""
    with suppress(Refusal, OSError):  # `build` reports these errors
        install_dir = _renderer_dir()
        if install_dir not in _IDLE_RENDERERS and (install_dir / ".complete").exists():
            _IDLE_RENDERERS[install_dir] = _start_renderer(install_dir)


@atexit.register
def _kill_idle_renderers() -> None:
    """Kill the renderer processes that were started in advance but never used."""
    while _IDLE_RENDERERS:
        with _IDLE_RENDERERS.popitem()[1] as process:
            process.kill()


def build(
    results_dir: Path, output: Path, *, run_name: str, history: Path | None = None, first_page: FirstPage = ""
) -> Path:
    """Render the results as the HTML file `output`, with `first_page` as its landing page, and return its path.

    Earlier runs are kept in `history`, which defaults to `reports/history.jsonl`. Rendering the same results again does
    not count as another run. Raise `Refusal` if there are no results, or if Node or the renderer fails or cannot be
    installed.
    """
    if not any(results_dir.glob("*-result.json")):
        raise Refusal(f"There are no results in {results_dir}.", "Run `holdfast test` first.", ExitCode.NOTHING_RUN)
    renderer = install()
    write_environment(results_dir, {})
    history_marker = results_dir / ".in-history"
    with tempfile.TemporaryDirectory(prefix="holdfast-report-") as folder:
        input_dir = Path(folder) / "results"
        output_dir = Path(folder) / "page"
        if stripped_count := excerpt.copy_within_limit(results_dir, input_dir):
            notice = (
                f"The report is too large for the attachments of {stripped_count} scenarios. Find them in {results_dir}"
            )
            write_environment(input_dir, {"Evidence": notice})
            ProgressReporter().say(notice)
        history = history or reports_dir() / "history.jsonl"
        _drop_damaged_lines(history)
        if history_marker.exists():
            history = write_atomically(Path(folder) / "history.jsonl", _history_of_other_runs(history, results_dir))
        variables = {
            "HOLDFAST_REPORT_NAME": run_name,
            "HOLDFAST_REPORT_OUTPUT": str(output_dir),
            "HOLDFAST_REPORT_HISTORY": str(history.absolute()),
            "HOLDFAST_REPORT_CATEGORIES": json.dumps(allure_view.categories()),
        }
        request = {"config": str(_CONFIG_DIR / "allurerc.mjs"), "results": str(input_dir), "variables": variables}
        process = _IDLE_RENDERERS.pop(renderer, None)
        if process is None or process.poll() is not None:
            process = _start_renderer(renderer)
        with process:
            try:
                with suppress(BrokenPipeError):  # the renderer has died, and its error output is reported below
                    os.write(cast(IO[str], process.stdin).fileno(), f"{json.dumps(request)}\n".encode())
                first_page = first_page() if callable(first_page) else first_page
                _wait_for_success(process, _RENDER_TIMEOUT_S, "Rendering the report")
            finally:
                process.kill()
        page = without_tracker((output_dir / "index.html").read_text(encoding="utf-8"))
        page = page.replace(_ALLURE_ROOT, f"{_STEPS_FIRST}{_DECLARE_DATA}{_ALLURE_ROOT}{first_page}", 1)
        page = page.replace("<head>", f"<head>{VIEWPORT}", 1)
    history_marker.touch()
    return write_atomically(output, page)


def _drop_damaged_lines(history: Path) -> None:
    """Remove the lines of Allure's history that are not whole runs, because the renderer would fail on them."""
    content = history.read_bytes() if history.exists() else b""
    lines = content.splitlines()
    intact = [line for line in lines if _is_history_entry(line)]
    if len(intact) < len(lines):
        dropped = counted(len(lines) - len(intact), "damaged line")
        ProgressReporter().say(f"Removed {dropped} from {history}. The other runs stay in the history.")
    if (repaired := b"".join(line + b"\n" for line in intact)) != content:
        write_atomically(history, repaired.decode())


def _is_history_entry(line: bytes) -> bool:
    try:
        return isinstance(json.loads(line.decode())["testResults"], dict)
    except ValueError, KeyError, TypeError:
        return False


def _history_of_other_runs(history: Path, results_dir: Path) -> str:
    """Return Allure's history without the run of these results, which would otherwise be its own predecessor."""
    own_ids = {parse_result(attempt).page_id for attempt in read_all_attempts(results_dir)}
    runs = history.read_bytes().splitlines(keepends=True) if history.exists() else []
    return "".join(run for run in map(bytes.decode, runs) if not any(result_id in run for result_id in own_ids))


def build_run(run_dir: Path, *, run_name: str, first_page: FirstPage = "") -> Path:
    """Render a run's results as `index.html` in its output folders, and return the path to show to the user."""
    with run_record.output_folders(run_dir) as folders:
        for folder in folders:  # if rendering fails, an earlier report must not be mistaken for this one
            (folder / "index.html").unlink(missing_ok=True)
    with tempfile.TemporaryDirectory(prefix="holdfast-report-") as scratch:
        page = build(run_dir / "results", Path(scratch, "index.html"), run_name=run_name, first_page=first_page)
        html = page.read_text(encoding="utf-8")
    with run_record.output_folders(run_dir) as folders:  # another run may have begun meanwhile
        for folder in folders:
            write_atomically(folder / "index.html", html)
    return folders[-1] / "index.html"


def newest_results() -> Path:
    """Return the results folder in $HOLDFAST_RUN_DIR if set, or else that of the last run that has results."""
    if run_dir := run_dir_from_environment():
        return run_dir / "results"
    runs = sorted(run for run in (reports_dir() / "runs").glob("*") if has_results(run))  # named by their start time
    candidates = [*(run / "results" for run in runs[-1:]), reports_dir() / "results"]
    return max(
        (folder for folder in candidates if any(folder.glob("*-result.json"))),
        key=_end_time,
        default=candidates[-1],
    )


def _end_time(results: Path) -> float:
    """Return when a folder's last scenario ended. A copy or a CI cache may have changed the files' own times."""
    try:
        return max(int(result.get("stop", 0)) for result in read_raw_results(results)) / 1000
    except Refusal:  # damaged; if this is the last run, reading it again names the file
        return max(file.stat().st_mtime for file in results.glob("*-result.json"))


def without_tracker(page: str) -> str:
    """Remove Allure's analytics script from the HTML. Raise `Refusal` if the page would still contact another host."""
    cleaned = _TRACKER.sub("", page)
    without_user_text = _REPORT_NAME.sub("", _TITLE.sub("", cleaned))
    for pattern in _EXTERNAL_REQUESTS:
        if match := pattern.search(without_user_text):
            raise Refusal(
                f"The rendered report would call another host ({match.group(0)[:80]}).",
                "Report this as a bug in holdfast: Allure's HTML has changed.",
                ExitCode.BUILD_FAILED,
            )
    return cleaned


def install() -> Path:
    """Install the pinned Allure renderer into the cache unless it is already there, and return its folder."""
    _find_node()
    install_dir = _renderer_dir()
    complete_marker = install_dir / ".complete"
    if complete_marker.exists():
        return install_dir
    mark_if_new(install_dir)
    install_dir.mkdir(parents=True, exist_ok=True)
    with exclusive_lock(install_dir.with_suffix(".lock")):  # two runs may finish at the same time
        if not complete_marker.exists():
            install_into(install_dir)
            complete_marker.touch()
    return install_dir


def _renderer_dir() -> Path:
    """Return the cache folder for the renderer. Its name depends on the content of package-lock.json."""
    digest = hashlib.sha256((_CONFIG_DIR / "package-lock.json").read_bytes()).hexdigest()[:16]
    return cache_dir() / f"report-{digest}"


def install_into(install_dir: Path) -> None:
    """Install the renderer into a folder with `npm ci`. Raise `Refusal` if npm fails."""
    for name in ("package.json", "package-lock.json"):
        shutil.copyfile(_CONFIG_DIR / name, install_dir / name)
    arguments = ["ci", "--omit=dev", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier"]
    with (
        tempfile.TemporaryDirectory(prefix="holdfast-npm-") as downloads,  # npm's default is in the home folder
        _start_node(_find_npm(), *arguments, "--cache", downloads, "--prefix", install_dir) as process,
    ):
        _wait_for_success(process, _INSTALL_TIMEOUT_S, "Installing the report's renderer", _NPM_HINT)


@cache
def _find_node() -> Path:
    """Return the path of the Node.js executable."""
    return toolchain.find(toolchain.NODE, ProgressReporter())


def _find_npm() -> Path:
    """Return the path of the npm script that belongs to the Node.js in use."""
    return toolchain.npm_script(_find_node())


def _start_renderer(install_dir: Path) -> subprocess.Popen[str]:
    """Start the renderer in its own session, so that it survives Ctrl-C and can still report the interrupted run."""
    return _start_node(Path(__file__).with_name("render.mjs"), install_dir, start_new_session=True)


def _start_node(*arguments: str | Path, start_new_session: bool = False) -> subprocess.Popen[str]:
    """Start Node.js with these arguments, with pipes for its standard streams."""
    # npm starts further programs by the name "node": ours must be found first.
    path = f"{_find_node().parent}{os.pathsep}{os.environ.get('PATH', '')}"
    return subprocess.Popen(
        [_find_node(), *arguments],
        env={**os.environ, "PATH": path},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        start_new_session=start_new_session,
    )


def _wait_for_success(process: subprocess.Popen[str], timeout_s: float, activity: str, hint: str = "") -> None:
    """Wait for a process to exit. Raise `Refusal`, naming the `activity`, if it fails or times out."""
    try:
        stdout, stderr = process.communicate(timeout=timeout_s)
    except subprocess.TimeoutExpired:
        raise Refusal(
            f"{activity} did not finish within {timeout_s:.0f} s.", "Try again.", ExitCode.BUILD_FAILED
        ) from None
    finally:
        process.kill()
    if process.returncode:
        lines = (stderr.strip() or stdout.strip() or "no message").splitlines()
        lines = [line for line in lines if " - GET " in line][:1] or lines  # npm names the package before its advice
        raise Refusal(
            f"{activity} failed: {' '.join(lines[-3:])}",
            f"{hint}The results are saved. Run `holdfast report` to try again.",
            ExitCode.BUILD_FAILED,
        )
