"""The CPU time of commands that need no cluster: `python -m support.tests.bench.start_up --help`. It judges nothing."""

from __future__ import annotations

import argparse
import os
import resource
import shutil
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from statistics import median

_PROGRAMS = Path(sys.executable).parent
_SCENARIOS_PER_FEATURE = 10
_SCENARIO = """
  Scenario: Sum {number}
    Given the number {number}
    When 1 is added
    Then the sum is {total}
"""
_STEPS = """from behave import given, then, when

@given("the number {number:d}")
def start_with(context, number):
    context.total = number

@when("{number:d} is added")
def add(context, number):
    context.total += number

@then("the sum is {total:d}")
def sum_is(context, total):
    assert context.total == total
"""
_PLAIN_SETTINGS = """[behave]
format = allure_behave.formatter:AllureFormatter
    pretty
outfiles = reports/results
"""
_WEBSITE_PROFILE = """promises: [web]
cluster: {namespace: shop}
workloads:
  server: {deployment: shop, replicas: 2, port: 8080, health: /healthz}
web:
  site: {url: "https://www.example.org", workloads: [server]}
"""


@dataclass(frozen=True)
class Command:
    """A command line, and the workspace of which each run gets a new copy."""

    program: Path
    arguments: Sequence[str]
    workspace: Path

    def cpu_seconds(self) -> float:
        """Run the command, and return the user and system time of all its processes."""
        with tempfile.TemporaryDirectory() as folder:
            shutil.copytree(self.workspace, folder, dirs_exist_ok=True)
            before = resource.getrusage(resource.RUSAGE_CHILDREN)
            self.run_in(Path(folder))
            after = resource.getrusage(resource.RUSAGE_CHILDREN)
        return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime

    def run_in(self, folder: Path) -> None:
        result = subprocess.run([self.program, *self.arguments], cwd=folder, capture_output=True, text=True)
        if result.returncode:
            sys.exit(f"{self.program} {' '.join(self.arguments)} failed:\n{result.stdout}{result.stderr}")


class _EmptyPage(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


@contextmanager
def _local_website() -> Iterator[str]:
    """Serve an empty page on the loopback interface, and yield its URL."""
    with ThreadingHTTPServer(("127.0.0.1", 0), _EmptyPage) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def _new_folder(root: Path) -> Path:
    return Path(tempfile.mkdtemp(dir=root))


def _new_workspace(root: Path, programs: Path, profile: str) -> Path:
    workspace = _new_folder(root)
    (workspace / "holdfast.yaml").write_text(profile)
    Command(programs / "holdfast", ["init"], workspace).run_in(workspace)
    return workspace


def _write_trivial_scenarios(project: Path, count: int) -> None:
    """Replace a project's features and steps by this many scenarios that only add two numbers."""
    for name in ("features", "steps"):
        shutil.rmtree(project / name, ignore_errors=True)
        (project / name).mkdir()
    (project / "steps/sum_steps.py").write_text(_STEPS)
    for first in range(0, count, _SCENARIOS_PER_FEATURE):
        numbers = range(first, first + _SCENARIOS_PER_FEATURE)
        scenarios = "".join(_SCENARIO.format(number=number, total=number + 1) for number in numbers)
        (project / f"features/sums_{first}.feature").write_text(f"Feature: Sums from {first}\n{scenarios}")


def _row(name: str, command: Command, reference: Command | None, rounds: int) -> str:
    """Run two commands in turn, and return a table row with their median times and the ratios of the pairs."""
    commands = [command, reference] if reference else [command]
    # The first round writes the bytecode.
    samples = [[each.cpu_seconds() for each in commands] for _ in range(1 + rounds)][1:]
    medians = [median(column) for column in zip(*samples, strict=True)]
    if not reference:
        return f"| {name} | {medians[0]:.2f} | | |"
    ratios = [seconds / reference_seconds for seconds, reference_seconds in samples]
    spread = f"{median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"
    return f"| {name} | {medians[0]:.2f} | {medians[1]:.2f} | {spread} |"


def _scenario_rows(root: Path, url: str, rounds: int) -> Iterator[str]:
    """Yield the rows that compare trivial scenarios under holdfast with the same under plain behave with Allure."""
    for count in (10, 1000):
        workspace = _new_workspace(root, _PROGRAMS, f'promises: []\nweb:\n  site: {{url: "{url}"}}\n')
        plain_project = _new_folder(root)
        (plain_project / "behave.ini").write_text(_PLAIN_SETTINGS)
        for project in (workspace, plain_project):
            _write_trivial_scenarios(project, count)
        plain = Command(_PROGRAMS / "behave", [], plain_project)
        for program, *arguments in (["behave"], ["holdfast", "test", "--no-report"]):
            name = f"{count:,} trivial scenarios, `{' '.join([program, *arguments])}`"
            yield _row(name, Command(_PROGRAMS / program, arguments, workspace), plain, rounds)


def _command_rows(root: Path, other_programs: Path | None, rounds: int) -> Iterator[str]:
    """Yield the rows of the commands that run no scenario, compared with another installation if there is one."""

    def command_of(programs: Path, arguments: Sequence[str]) -> Command:
        workspace = _new_folder(root) if arguments == ["init"] else _new_workspace(root, programs, _WEBSITE_PROFILE)
        return Command(programs / "holdfast", arguments, workspace)

    for arguments in (["init"], ["steps"], ["test", "--dry-run"]):
        reference = command_of(other_programs, arguments) if other_programs else None
        yield _row(f"`holdfast {' '.join(arguments)}`", command_of(_PROGRAMS, arguments), reference, rounds)


def main() -> None:
    parser = argparse.ArgumentParser(description="Measures the CPU time of holdfast's start-up in alternating runs.")
    parser.add_argument(
        "--other", type=Path, metavar="VENV", help="compare init, steps and the dry run with the holdfast in VENV"
    )
    parser.add_argument("--rounds", type=int, default=5, help="how often each command runs (default: 5)")
    options = parser.parse_args()
    for name in ("HOLDFAST_PLATFORM", "HOLDFAST_PROFILE", "PYTHONDONTWRITEBYTECODE"):
        os.environ.pop(name, None)
    other_programs = options.other.absolute() / "bin" if options.other else None
    print("| command | CPU s | reference, CPU s | ratio |\n|---|---|---|---|")  # noqa: T201
    with tempfile.TemporaryDirectory() as root, _local_website() as url:
        for rows in (
            _scenario_rows(Path(root), url, options.rounds),
            _command_rows(Path(root), other_programs, options.rounds),
        ):
            for row in rows:
                print(row, flush=True)  # noqa: T201


if __name__ == "__main__":
    main()
