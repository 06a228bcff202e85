"""The general failover scenarios on a three-member etcd, a store that only a plugin knows."""

import pytest

from support.tests.acceptance.conftest import BEHAVE, HOLDFAST

pytestmark = [pytest.mark.acceptance, pytest.mark.usefixtures("_delivered")]
ETCD = {"HOLDFAST_PROFILE": "etcd"}


@pytest.fixture(scope="module")
def _delivered(run):
    try:
        up = run(HOLDFAST, "up", "--with", "etcd")
        assert up.code == 0, up.trouble
        yield
    finally:
        run(HOLDFAST, "down", "--with", "etcd")


@pytest.mark.every_time
def test_it_fails_over(run):
    ran = run(BEHAVE, "--name", "the leading database crashes", env=ETCD)
    assert ran.code == 0, ran.trouble
    assert "1 scenario passed, 0 failed" in ran.text


def test_it_keeps_every_promise(run):
    ran = run(HOLDFAST, "test", env=ETCD)
    assert ran.code == 0, ran.trouble
    assert "8 of 8 checks are green" in ran.text


def test_its_sabotage_is_caught(run):
    ran = run(HOLDFAST, "prove", "DB-S-01")
    assert ran.code == 0, ran.trouble
