"""Fixtures that run holdfast's commands as a user does, and capture their output for failure messages."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import nullcontext
from dataclasses import dataclass
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode
from holdfast.base.paths import package_dir, shipped_dir, state_dir
from holdfast.base.progress import ProgressReporter
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast_lab import commands, delivery, systems
from holdfast_lab.embedded import images
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.recipes import ImageSet, Recipe
from support.tests import interpreter
from support.tests.acceptance.harm.watch import Watch, may_inject

# Minimal example systems that only these tests use.
SYSTEMS = Path(__file__).with_name("systems")
HOLDFAST = str(Path(sys.executable).parent / "holdfast")
BEHAVE = str(Path(sys.executable).parent / "behave")
# The timeout for any command. The longest, a full run, takes 70 minutes.
LONGEST_S = 5400.0
REFUSED_WITHIN_S = 5.0  # holdfast must reject an invalid command within this time


@dataclass(frozen=True)
class CommandOutcome:
    """The result of a command: its exit code, its combined stdout and stderr, and its duration."""

    code: int
    text: str
    seconds: float

    @property
    def problem(self) -> str:
        """The failed steps and the last lines of the output, which in full would be too long for a CI log."""
        failed_steps = re.findall(
            r"^.* \.\.\. (?:failed|error|hook_error) in .*(?:\n.+){0,12}", self.text, re.MULTILINE
        )
        return "\n".join([*failed_steps, *self.text.splitlines()[-40:]])


Run = Callable[..., CommandOutcome]


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "changes(*patterns): what the test changes on purpose, as namespace/kind/name")


@pytest.fixture(scope="session")
def harm() -> Iterator[Watch]:
    watch = Watch()
    yield watch
    watch.close()


@pytest.fixture
def unharmed(harm: Watch) -> Iterator[None]:
    """Fail the test if it leaves unintended changes in the cluster. For tests that do not use the `run` fixture."""
    with harm.around():
        yield


@pytest.fixture(autouse=True)
def _declared_changes(harm: Watch, request: pytest.FixtureRequest) -> Iterator[None]:
    harm.declared = []
    for mark in request.node.iter_markers("changes"):
        harm.declared.extend(mark.args)
    if request.node.get_closest_marker("killed"):
        request.getfixturevalue("unharmed")
    yield
    harm.declared = []


@pytest.fixture(scope="session")
def run(harm: Watch) -> Run:
    """Return a function that runs a command against the embedded cluster and waits for it to exit.

    Its `env` adds to the environment, and a value of None removes a variable. The test fails if the command's faults
    leave unintended changes.
    """

    def command(*argv: str, env: dict[str, str | None] | None = None) -> CommandOutcome:
        defaults = {"KUBECONFIG": str(state_dir() / "kubeconfig")}
        environment = {**os.environ, **defaults, **{k: v for k, v in (env or {}).items() if v is not None}}
        for unset in (name for name, value in (env or {}).items() if value is None):
            environment.pop(unset, None)
        with harm.around() if may_inject(argv) else nullcontext():
            started = time.monotonic()
            process = subprocess.run(
                argv,
                cwd=shipped_dir(),
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                timeout=LONGEST_S,
                check=False,
            )
            sys.stdout.write(process.stdout)
            return CommandOutcome(process.returncode, process.stdout, time.monotonic() - started)

    return command


@pytest.fixture(scope="session")
def _images_meanwhile() -> Iterator[None]:
    """Build the images of all systems in the background at low priority, for later tests."""
    code = (
        "from holdfast.base.progress import ProgressReporter; from holdfast_lab import delivery, systems;"
        "from holdfast_lab.embedded import images; from holdfast_lab.folders import Folders;"
        "steps = ProgressReporter();"
        "images.archives(delivery.images(systems.named('all'), steps), Folders.for_current_user(), steps)"
    )
    with subprocess.Popen(["nice", "-n", "19", sys.executable, "-c", code], stderr=subprocess.DEVNULL):
        yield  # if a build fails, the `holdfast up` that needs the image repeats it and reports the error


@pytest.fixture(scope="module")
def _examples_asleep() -> Iterator[None]:
    """Keep the example systems at zero replicas, so that each run does not scale them down and up again."""
    platform = commands.local_platform()
    running = delivery.running_systems(systems.named(systems.ALL), platform)
    try:
        delivery.scale_to_zero(running, platform, ProgressReporter())
        yield
    finally:
        delivery.scale_up(running, platform, ProgressReporter())


@pytest.fixture(scope="session")
def _images_of_single(run: Run) -> None:
    """Load the PostgreSQL and Valkey images onto the nodes by deploying and removing the system `single`."""
    deployed = run(HOLDFAST, "up", "--with", "single")
    assert deployed.code == ExitCode.OK, deployed.problem
    run(HOLDFAST, "down", "--with", "single")


@pytest.fixture(scope="session")
def runner_image(run: Run) -> str:
    """Load an observer image on which holdfast itself runs, for --in-cluster. Debian's Python is too old for that."""
    name, folders = "localhost/holdfast/runner:1", EmbeddedProvider().folders
    observer = (package_dir() / "observer/Containerfile").read_text()
    files = {"python.tar": interpreter.archive(folders.archives)}
    recipe = Recipe([name], f"{observer}ADD python.tar /usr/local/\n", files)
    (archive,) = images.archives([ImageSet("runner", [recipe])], folders, ProgressReporter())
    loaded = run(HOLDFAST, "load", str(archive.path))
    assert loaded.code == 0, loaded.problem
    return name


def assert_refused(ran: CommandOutcome, code: ExitCode, *expected: str) -> None:
    """Assert that a command ended within five seconds with this exit code and these texts, and no traceback."""
    assert ran.code == code, ran.text
    assert "Traceback" not in ran.text
    assert ran.seconds <= REFUSED_WITHIN_S, f"took {ran.seconds:.1f} s"
    for text in expected:
        assert text in ran.text


def leader_of_database(run: Run) -> str:
    """Return the name of the primary pod of the shop's database."""
    record = run(HOLDFAST, "kubectl", "-n", "jewelry-shop", "get", "endpoints", "jewelry-shop-db", "-o", "json").text
    return str(json.loads(record[record.index("{") :])["metadata"]["annotations"]["leader"])


def ask_database(run: Run, query: str) -> str:
    """Run SQL in the shop's primary database pod, and return the last line of the output."""
    command, leader = "psql -h /run/postgresql -U postgres -d jewelry_shop -Atc", leader_of_database(run)
    arguments = ["kubectl", "-n", "jewelry-shop", "exec", leader, "-c", "postgres", "--", *command.split(), query]
    return run(HOLDFAST, *arguments).text.strip().splitlines()[-1]


def within(seconds: float, condition: Callable[[], bool]) -> bool:
    """Poll `condition` and return whether it became true within `seconds`."""
    end = SYSTEM_CLOCK.now() + seconds
    while SYSTEM_CLOCK.now() < end:
        if condition():
            return True
        SYSTEM_CLOCK.sleep(1.0)  # seconds between polls
    return False
