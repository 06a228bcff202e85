"""`holdfast watch` judges real Helm upgrades with Django migrations as an independent client loop does.

Each test runs on its own. In this order, each finds the version that it starts from already deployed.
"""

import contextlib
import json
import os
import re
import signal
import subprocess
import sys

import pytest
import yaml

from holdfast.base.errors import ExitCode
from holdfast.commands.watch.plan import JOURNEY, PAGES
from support.tests.acceptance.client_loop import outage_bounds
from support.tests.acceptance.conftest import HOLDFAST, within
from support.tests.acceptance.django_release import TIMEOUT_S, DjangoRelease

pytestmark = [pytest.mark.acceptance, pytest.mark.shapes, pytest.mark.usefixtures("_examples_asleep")]

# The application's versions, named after their migrations.
ADDS_COLUMN, LOCKS_TABLE, DROPS_COLUMN, ADDS_INDEX, MIGRATION_FAILS = range(2, 7)
LOCKED_S = 15  # as in the migration
# How much wider than the loop's holdfast's bounds may be. Very wide bounds would agree with anything.
EXTRA_WIDTH_S = 5
FEATURE = """Feature: Our releases
  @disruptive
  Scenario: Customers do not notice a deployment
    Given customers are using the website
    When the command "deploy" is run
    Then no requests fail
    And everything that was confirmed to customers is stored exactly once
"""


class Workspace:
    """A team's folder with its profile, in which holdfast runs once."""

    def __init__(self, folder, profile):
        self.folder = folder
        (folder / "holdfast.yaml").write_text(yaml.safe_dump(profile))

    @contextlib.contextmanager
    def start(self, *arguments):
        """Run holdfast in a process group of its own, as a shell does. It is killed if it outlasts the block."""
        with (self.folder / "log").open("w") as log:
            process = subprocess.Popen(
                [HOLDFAST, *arguments],
                cwd=self.folder,
                env=os.environ | {"HOLDFAST_PLATFORM": "embedded"},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        try:
            yield process
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            sys.stdout.write(self.output)

    def run(self, *arguments):
        with self.start(*arguments) as process:
            return process.wait(2 * TIMEOUT_S)

    @property
    def output(self):
        return (self.folder / "log").read_text()

    @property
    def results(self):
        return json.loads((self.folder / "reports/latest/results.json").read_text())

    @property
    def verdicts(self):
        return [check["verdict"] for check in self.results["checks"]]

    @property
    def command_outcome(self):
        (command,) = self.results["commands"]
        return command["outcome"]

    def check_of(self, traffic):
        (check,) = (check for check in self.results["checks"] if traffic.scenario in check["scenario"])
        return check


@pytest.fixture(scope="module")
def release():
    release = DjangoRelease()
    try:
        release.install()
        yield release
    finally:
        release.remove()


@pytest.fixture
def workspace(release, tmp_path):
    pages_before = sorted(release.page_urls())
    yield Workspace(tmp_path, release.profile() | {"commands": {"deploy": release.upgrade_command(ADDS_INDEX)}})
    assert sorted(release.page_urls()) == pages_before


def watch_upgrade(release, workspace, version, *limits, helm_flags=("--wait",)):
    """Watch the upgrade from the previous version to this one. Return the exit code, and the loop's requests."""
    release.ensure_version(version - 1)
    with release.independent_loop() as requests:
        exit_code = workspace.run("watch", "--no-report", *limits, "--", *release.upgrade_command(version), *helm_flags)
    sys.stdout.write(f"The loop: {len(errors_of(requests))} of {len(requests)} requests failed.\n")
    return exit_code, requests


def errors_of(requests):
    return [request["error"] for request in requests if request["error"]]


def assert_no_write_lost(check):
    assert check["writes_confirmed"] > 0
    assert check["writes_lost"] == 0


def longest_outage(check):
    outage = max(check["outages"], key=lambda outage: outage["lower_s"])
    return outage["lower_s"], outage["upper_s"]


def assert_bounds_agree(check, requests):
    lower, upper = longest_outage(check)
    loop_lower, loop_upper = outage_bounds(requests)
    sys.stdout.write(f"holdfast: {lower:.2f} to {upper:.2f} s. The loop: {loop_lower:.2f} to {loop_upper:.2f} s.\n")
    assert max(lower, loop_lower) <= min(upper, loop_upper)
    assert upper - lower <= loop_upper - loop_lower + EXTRA_WIDTH_S


def test_a_clean_upgrade_passes(release, workspace):
    exit_code, requests = watch_upgrade(release, workspace, ADDS_COLUMN)
    assert not errors_of(requests)
    assert (exit_code, workspace.command_outcome) == (ExitCode.OK, "succeeded")
    assert workspace.verdicts == ["kept", "kept"]
    assert_no_write_lost(workspace.check_of(JOURNEY))
    assert "Job migrate: started" in workspace.output
    assert "2 pods created" in workspace.output


def test_a_migration_that_locks_a_table_fails(release, workspace):
    exit_code, requests = watch_upgrade(release, workspace, LOCKS_TABLE, "--max-downtime=5s")
    assert_bounds_agree(workspace.check_of(PAGES), requests)
    assert longest_outage(workspace.check_of(PAGES))[1] >= LOCKED_S
    assert "the Job migrate was running" in workspace.output
    assert "a migration may have locked a table" in workspace.output
    assert (exit_code, workspace.command_outcome) == (ExitCode.PROMISE_BROKEN, "succeeded")
    assert workspace.verdicts == ["broken", "broken"]
    assert_no_write_lost(workspace.check_of(JOURNEY))


def test_a_dropped_column_fails_until_the_old_pods_are_replaced(release, workspace):
    # Without --wait, Helm exits just after the outage has begun.
    exit_code, requests = watch_upgrade(release, workspace, DROPS_COLUMN, "--max-downtime=0s", helm_flags=())
    assert_bounds_agree(workspace.check_of(PAGES), requests)
    assert (exit_code, workspace.command_outcome) == (ExitCode.PROMISE_BROKEN, "succeeded")
    assert workspace.verdicts == ["broken", "broken"]
    assert_no_write_lost(workspace.check_of(JOURNEY))
    assert "2 pods created" in workspace.output
    assert re.search("at the same time, .* logged .*does not exist", workspace.output)


def test_a_scenario_runs_the_deployment_as_a_step(release, workspace):
    release.ensure_version(ADDS_INDEX - 1)
    (workspace.folder / "features").mkdir()
    (workspace.folder / "features/releases.feature").write_text(FEATURE)
    with release.independent_loop() as requests:
        exit_code = workspace.run("test", "--no-report", "features/releases.feature")
    assert not errors_of(requests)
    assert (exit_code, workspace.command_outcome, workspace.verdicts) == (ExitCode.OK, "succeeded", ["kept"])
    assert_no_write_lost(workspace.results["checks"][0])
    assert release.pod_versions() == [ADDS_INDEX, ADDS_INDEX]


def test_a_failed_migration_fails_the_watch_although_no_request_has_failed(release, workspace):
    exit_code, requests = watch_upgrade(release, workspace, MIGRATION_FAILS)
    assert not errors_of(requests)
    assert (exit_code, workspace.command_outcome) == (ExitCode.COMMAND_FAILED, "failed")
    assert workspace.verdicts == ["broken", "broken"]
    assert "Job migrate failed" in workspace.output
    assert "UPGRADE FAILED" in workspace.output


def test_ctrl_c_reaches_helm_and_still_gives_a_report(release, workspace):
    release.ensure_version(ADDS_INDEX)
    # No node has this image, so Helm waits until it is interrupted. The old pods keep serving.
    command = [*release.upgrade_command(ADDS_INDEX), "--no-hooks", "--set=image=localhost/holdfast/missing:1", "--wait"]
    with workspace.start("watch", "--", *command) as process:
        assert within(TIMEOUT_S, lambda: process.poll() is not None or len(release.pod_versions()) > 2)
        os.killpg(process.pid, signal.SIGINT)
        exit_code = process.wait(TIMEOUT_S)
    status = release.status()
    subprocess.run([*release.upgrade_command(ADDS_INDEX), "--no-hooks"], check=True)
    # A Helm that was killed would have left the release in "pending-upgrade".
    assert (status["status"], "context canceled" in status["description"]) == ("failed", True)
    assert (exit_code, workspace.command_outcome) == (ExitCode.INTERRUPTED, "failed")
    assert (workspace.results["finished"], workspace.results["green"]) == (True, False)
    assert workspace.check_of(PAGES)["requests"]["sent"] > 0
    assert (workspace.folder / "reports/latest/index.html").exists()
