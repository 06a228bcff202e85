"""The general failover scenarios on a three-member etcd, a store that only a plugin knows."""

import pytest

from holdfast.profiles.files import file_of
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST

pytestmark = [pytest.mark.acceptance, pytest.mark.usefixtures("_delivered")]
ETCD = {"HOLDFAST_PROFILE": "etcd"}


@pytest.fixture(scope="module")
def _delivered(run):
    try:
        up = run(HOLDFAST, "up", "--with", "etcd")
        assert up.code == 0, up.problem
        yield
    finally:
        run(HOLDFAST, "down", "--with", "etcd")


@pytest.mark.every_time
def test_it_fails_over(run):
    ran = run(BEHAVE, "--name", "the primary database crashes", env=ETCD)
    assert ran.code == 0, ran.problem
    assert "1 scenario passed, 0 failed" in ran.text


OWN_STEP = """
from holdfast import PodDeleted, inject, when

@when("the first member is deleted", disruptive=True)
def delete_first(context):
    system = context.world.installation
    pod = system.parts.ready_pods("registry")[0]
    inject(context.world, PodDeleted(system.namespace, pod.name), [pod])
"""
OWN_FEATURE = """Feature: Ours
  @disruptive
  Scenario: A member is deleted
    Given data is being saved in the database all the time
    When the first member is deleted
    Then the database accepts writes again within 30 seconds
    And the database is healthy again within 120 seconds
    And the data that the database has confirmed is still there
"""


def test_shipped_checks_judge_the_fault_of_a_teams_step(run, tmp_path):
    files = {
        "holdfast.yaml": file_of("etcd").read_text(),
        "steps/own.py": OWN_STEP,
        "features/own.feature": OWN_FEATURE,
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    ran = run("bash", "-c", f"cd {tmp_path} && {HOLDFAST} test features")
    assert ran.code == 0, ran.problem
    assert "| Downtime |" in (tmp_path / "reports/latest/summary.md").read_text()


def test_it_keeps_every_promise(run):
    ran = run(HOLDFAST, "test", env=ETCD)
    assert ran.code == 0, ran.problem
    assert "all 8 scenarios passed" in ran.text.lower()


@pytest.mark.changes("registries/*")
def test_its_sabotage_is_caught(run):
    ran = run(HOLDFAST, "prove", "DB-S-01")
    assert ran.code == 0, ran.problem
