"""The set-ups of the stores that are extras keep their promises, and their sabotages are caught."""

import pytest

from holdfast.runner.conclusion import read_run_verdict
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST

pytestmark = [pytest.mark.acceptance, pytest.mark.shapes, pytest.mark.usefixtures("_examples_asleep")]
# Set-up -> what it keeps. A cut or a drain is not among it: one that would hit the control plane's node is skipped.
KEPT = {
    "galera": {"DB-101", "DB-104", "DB-111"},
    "mariadb": {"DB-110"},
    "mongodb": {"DB-101", "DB-102", "DB-103", "DB-104", "DB-105", "DB-106", "DB-107"},
    "rabbitmq": {"QU-101", "QU-102", "QU-103", "QU-104"},
    "kafka": {"QU-101", "QU-102", "QU-103", "QU-104"},
}


@pytest.fixture
def setup(run, request):
    try:
        up = run(HOLDFAST, "up", "--with", request.param)
        assert up.code == 0, up.problem
        yield request.param
    finally:
        run(HOLDFAST, "down", "--with", request.param)


@pytest.mark.parametrize("setup", KEPT, indirect=True)
def test_it_keeps_its_promises(run, setup, tmp_path):
    checked = run(HOLDFAST, "--profile", setup, "profile", "check")
    assert (checked.code, "Connection tests, from" in checked.text) == (0, True), checked.problem
    ran = run(BEHAVE, env={"HOLDFAST_PROFILE": setup, "HOLDFAST_RUN_DIR": str(tmp_path)})
    assert ran.code == 0, ran.problem
    assert {promise.id for promise in read_run_verdict(tmp_path / "results").judged if promise.state == "kept"} >= KEPT[
        setup
    ], ran.text


@pytest.mark.parametrize(
    "setup", [pytest.param(name, marks=pytest.mark.changes(f"{name}/*")) for name in KEPT], indirect=True
)
def test_its_sabotages_are_caught(run, setup):
    ran = run(HOLDFAST, "prove", setup)
    assert ran.code == 0, ran.problem
