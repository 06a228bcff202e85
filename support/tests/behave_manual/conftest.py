import json
import os
import shlex
import sys
import textwrap

import pytest

from holdfast.base.paths import package_dir
from support.tests import forked
from support.tests.fakes.small_api import small_api

SETTINGS = (package_dir() / "commands/init/template/behave.ini").read_text()
HOOKS = "from holdfast.runner.hooks import *\n"
WORKERS = "--runner=holdfast.runner.parallel:ParallelRunner --jobs 2"
FEATURE = """\
Feature: Till
  @smoke @allure.id:7
  Scenario: Opening
    Given the till is open

  Rule: Evenings
    @evening
    Scenario: Closing
      Given the till is open
"""
STEPS = """\
from behave import given

@given("the till is open")
def till_is_open(context):
    pass

@given("the till is stuck")
def till_is_stuck(context):
    assert False, "the drawer does not move"
"""
BOTH_PASSED = [("Closing", "passed"), ("Opening", "passed")]


class Project:
    """A team's workspace, whose only cluster is a mock API server."""

    def __init__(self, root, variables):
        self.root, self.variables = root, variables

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(textwrap.dedent(text))

    def hooks(self, text):
        """Write an environment.py with holdfast's hooks and this code."""
        self.write("environment.py", HOOKS + textwrap.dedent(text))

    def read(self, name):
        return (self.root / name).read_text()

    def run(self, line, code=0, cwd=".", **variables):
        """Run behave or holdfast, check its exit code, and return its output."""
        program, *arguments = shlex.split(line)
        module = "holdfast.cli" if program == "holdfast" else program
        done = forked.run([sys.executable, "-m", module, *arguments], self.root / cwd, self.variables | variables)
        output = done.stdout + done.stderr
        assert done.returncode == code, output
        return output

    def results(self, folder="reports/results"):
        """Return the Allure results in a folder, sorted by name and end time."""
        results = [json.loads(file.read_text()) for file in (self.root / folder).glob("*-result.json")]
        return sorted(results, key=lambda result: (result["name"], result["stop"]))

    def statuses(self, folder="reports/results"):
        """Return (scenario name, status) for each Allure result in a folder."""
        return [(result["name"], result["status"]) for result in self.results(folder)]


@pytest.fixture
def project(tmp_path):
    variables = {name: value for name, value in os.environ.items() if not name.startswith(("HOLDFAST_", "ALLURE_"))}
    with small_api() as api:
        api.body = {"metadata": {"name": "shop"}, "status": {"allowed": True}, "items": [], "gitVersion": "v1.34.0"}
        api.body["spec"] = {}
        variables["HOLDFAST_KUBECONFIG"] = str(api.write_kubeconfig(tmp_path, {"token": "good"}))
        variables["HOLDFAST_STATE"] = str(tmp_path / "state")
        project = Project(tmp_path / "team", variables)
        project.write("holdfast.yaml", "promises: []\ncluster: {namespace: shop}\n")
        project.write("behave.ini", SETTINGS)
        project.write("environment.py", HOOKS)
        project.write("features/till.feature", FEATURE)
        project.write("steps/till.py", STEPS)
        yield project
