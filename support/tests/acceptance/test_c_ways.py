"""Two ways in to one Redis that recover at different times: each has its own bounds, and the slower one decides."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode
from holdfast.report.outages import read_fault_outages
from support.tests.acceptance.conftest import HOLDFAST, Run

pytestmark = pytest.mark.acceptance

LAG_S = 40  # by which the label follows a new master, as under an operator that looks seldom
SERVICE = {
    "apiVersion": "v1",
    "kind": "Service",
    "metadata": {"name": "front"},
    "spec": {"selector": {"app": "redis", "chosen": "yes"}, "ports": [{"port": 6379}]},
}
PROFILE = """
promises: [redis]
cluster: {namespace: caches}
redis:
  sessions:
    statefulset: redis
    replicas: 3
    password: redis/password
    sentinel: {statefulset: redis-sentinel, replicas: 3, password: redis/sentinel-password}
"""


@pytest.fixture
def delivered(run: Run) -> Iterator[None]:
    try:
        up = run(HOLDFAST, "up", "--with", "sentinel")
        assert up.code == 0, up.problem
        yield
    finally:
        run(HOLDFAST, "down", "--with", "sentinel")


@contextmanager
def late_service(run: Run, folder: Path) -> Iterator[None]:
    """The Service `front`, which selects the master by a label that a new pod gets late."""
    kubectl, over = (HOLDFAST, "kubectl", "-n", "caches"), threading.Event()

    def master() -> str:
        pods, role = (f"redis-{number}" for number in range(3)), ("redis-cli", "role")
        return next((pod for pod in pods if "master" in run(*kubectl, "exec", pod, "--", *role).text.split()), "")

    def label() -> None:
        run(*kubectl, "label", "pod", master(), "chosen=yes")

    def follow() -> None:
        while not over.wait(2):
            lost = "pod/" not in run(*kubectl, "get", "pods", "-l", "chosen", "-o", "name").text
            if lost and master() and not over.wait(LAG_S):
                label()

    (folder / "front.json").write_text(json.dumps(SERVICE))
    assert run(*kubectl, "apply", "-f", str(folder / "front.json")).code == 0
    label()
    follower = threading.Thread(target=follow)
    follower.start()
    try:
        yield
    finally:
        over.set()
        follower.join()
        run(*kubectl, "label", "pods", "-l", "chosen", "chosen-")
        run(*kubectl, "delete", "service", "front")


@pytest.mark.changes("caches/*")
@pytest.mark.usefixtures("delivered")
def test_the_slower_endpoint_decides_and_each_is_named(run: Run, tmp_path: Path) -> None:
    old, both = tmp_path / "old.yaml", tmp_path / "both.yaml"
    old.write_text(PROFILE)
    both.write_text(f"{PROFILE}    writes_to: [Sentinels, front]\n")
    with late_service(run, tmp_path):
        checked = run(HOLDFAST, "--profile", str(old), "profile", "check")
        assert (checked.code, "through the Service front, which is not measured" in checked.text) == (0, True)
        killed = ("test", "--name", "when its primary is killed")
        ran = run(HOLDFAST, "--profile", str(both), *killed, env={"HOLDFAST_RUN_DIR": str(tmp_path / "run")})
    assert ran.code == ExitCode.PROMISE_BROKEN, ran.problem
    assert "again in time: through the Service front: down for" in ran.text
    outages = {
        failure.outage.who: failure.outage
        for failure in read_fault_outages(tmp_path / "run/results")
        if failure.outage.promised
    }
    assert outages["through the Service front"].least > outages["asking the Sentinels"].most + LAG_S / 2
