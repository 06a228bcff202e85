"""The example systems on Docker Compose, run as a user runs them. `.ci/run compose-examples` takes them whole."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import shipped_dir
from holdfast.faults.intents import parse_remedy
from holdfast.platforms.compose.docker import Docker
from holdfast.platforms.compose.faults import reverting
from holdfast.platforms.compose.faults.attached import Owner
from holdfast.platforms.compose.faults.variables import VariablesChanged
from holdfast.platforms.compose.project import Project
from support.tests.compose.projects import docker
from support.tests.compose.slow import WHOLE

PROJECT_LABEL = "label=com.docker.compose.project=examples-hello-dd"


@pytest.fixture(scope="module")
def run(docker_host, tmp_path_factory):
    """Runs `holdfast` or `behave` with a state folder of its own, and removes the examples afterwards."""
    folder = tmp_path_factory.mktemp("examples")
    variables = {"HOLDFAST_PLATFORM": "compose", "HOLDFAST_STATE": str(folder / "state")}

    def run_program(program, *arguments, code=0, **more_variables):
        command = [Path(sys.executable).with_name(program), *arguments]
        environment = os.environ | variables | more_variables
        result = subprocess.run(command, cwd=shipped_dir(), env=environment, capture_output=True, text=True)
        assert result.returncode == code, result.stdout[-8000:] + result.stderr[-2000:]
        return result.stdout + result.stderr

    yield run_program
    run_program("holdfast", "down")


def objects_of_the_store():
    listings = (("ps", "--all"), ("volume", "ls"), ("network", "ls"))
    return [name for listing in listings for name in docker(*listing, "--quiet", "--filter", PROJECT_LABEL).split()]


def test_up_leaves_a_volume_alone_that_only_has_the_projects_name(run):
    volume = docker("volume", "create", f"--{PROJECT_LABEL}", "examples-hello-dd_data").strip()
    try:
        assert f"{volume}, which holdfast did not create" in run("holdfast", "up", code=ExitCode.CONFLICT)
        run("holdfast", "down")
        assert objects_of_the_store() == [volume]
    finally:
        docker("volume", "rm", volume)


def test_the_store_passes_its_smoke_test_and_survives_a_stopped_service(run):
    run("holdfast", "up")
    smoke = run("behave", "--tags", "@smoke")
    assert re.search(r"[1-9]\d* scenarios passed, 0 failed", smoke), smoke
    assert "Skipped HD-" not in smoke
    stopped = run("holdfast", "test", "--no-report", "--name", "names the price service while it is stopped")
    assert "1 scenario passed" in stopped


def test_down_removes_only_what_was_started_from_its_state_folder(run, tmp_path):
    run("holdfast", "up")
    started = objects_of_the_store()
    run("holdfast", "down", HOLDFAST_STATE=str(tmp_path))
    assert objects_of_the_store() == started

    stranger = docker("create", f"--{PROJECT_LABEL}", "debian:12-slim", "true").strip()
    try:
        assert "which holdfast did not create" in run("holdfast", "down", code=ExitCode.CONFLICT)
        assert set(started) < set(objects_of_the_store())
    finally:
        docker("rm", stranger)

    run("holdfast", "down")
    assert objects_of_the_store() == []


@WHOLE
def test_changed_variables_are_reverted_from_their_record_alone(run):
    run("holdfast", "up")
    try:
        project = Project(Docker(), "examples-hello-dd")
        (before,) = project.containers("pricing-service")
        fault = VariablesChanged(project.name, [before.name], 60, {"LOG_LEVEL": "DEBUG", "NOTE": "$5"}, "verbose")
        owner = Owner(project, "test", "")
        fault.precheck(owner)
        (record,) = (json.dumps(remedy.data()) for remedy in fault.remedies())
        fault.inject(owner)
        fault.verify_injected(owner, 0)

        assert reverting.apply(project, parse_remedy(json.loads(record)))
        (after,) = project.containers("pricing-service")
        assert (after.revision, after.environment, after.status) == (before.revision, before.environment, "running")

        settings = Path(before.labels["com.docker.compose.project.working_dir"], "hello-dd-settings.env")
        settings.write_text(f"{settings.read_text()}EDITED=later\n")
        with pytest.raises(Refusal, match="no longer describe the service pricing-service"):
            fault.precheck(owner)
    finally:
        run("holdfast", "down")


@WHOLE
@pytest.mark.parametrize(
    ("example", "selection"),
    [("hello-dd", "not @wip"), ("svetu", "not @nightly"), ("persys-cloud", "@journey"), ("bud-stack", "@journey")],
)
def test_an_example_keeps_its_promises(run, example, selection):
    try:
        output = run("holdfast", "test", "--no-report", "--profile", example, "--tags", selection)
        assert re.search(r"\b[1-9]\d* scenarios passed", output), output[-8000:]
        assert re.findall(r".* \.\.\. skipped in .*", output) == [], "a scenario about Kubernetes says so beforehand"
    finally:
        run("holdfast", "down")


@WHOLE
@pytest.mark.parametrize("example", ["hello-dd", "svetu"])
def test_the_sabotages_of_an_example_are_caught(run, example):
    try:
        assert ": caught" in run("holdfast", "prove", example)
    finally:
        run("holdfast", "down")
