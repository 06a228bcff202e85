"""The tutorial, word for word: each command ends with the exit code and prints the lines that the page shows."""

import pytest

from support.tests.acceptance.conftest import HOLDFAST
from support.tests.manual import tutorial
from support.tests.manual.output import lines_not_printed

pytestmark = [pytest.mark.acceptance, pytest.mark.every_time]


@pytest.fixture
def _without_notes(run):
    """The tutorial begins without its example, and leaves it changed."""
    run(HOLDFAST, "down", "--with", "notes")
    yield
    run(HOLDFAST, "down", "--with", "notes")


@pytest.mark.usefixtures("_examples_asleep", "_without_notes")
def test_the_tutorial_leads_from_an_install_to_a_fixed_failover(run, tmp_path):
    unset = {"KUBECONFIG": None, "HOLDFAST_PLATFORM": None, "VIRTUAL_ENV": None}
    for step in tutorial.steps(tmp_path):
        ran = run("bash", "-c", step.script, env=unset)
        assert ran.code == step.expected_exit_code, f"{step.command}\n{ran.problem}"
        assert lines_not_printed(step.expected_output, ran.text) == [], f"{step.command}\n{ran.text}"
    assert "1 scenario passed" in (tmp_path / "notes-tests/reports/latest/index.html").read_text()
