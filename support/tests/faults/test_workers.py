"""Killing workers: the order of the steps, the proofs, and what is refused."""

from __future__ import annotations

from collections.abc import Sequence

import pytest

from holdfast.base.errors import Refusal
from holdfast.faults.processes import ContainerRef
from holdfast.faults.proof import FaultFailed
from holdfast.kube import NotFound
from holdfast.kube.execution import ExecResult
from holdfast_examples.jewelry_shop.binding.background.child_killed import ChildKilled
from support.tests.fakes.faults_fakes import FakeCluster, ready_pod, shop

PLACE = ContainerRef("shop", "db-0", "postgres")


def test_killing_a_child_leaves_its_container_running() -> None:
    cluster = shop()
    cluster.answer = lambda pod, command: ExecResult("17 gone" if "states" in command else "", "", 0)
    fault = ChildKilled(PLACE, 17)
    fault.precheck(cluster.as_cluster())
    fault.inject(cluster.as_cluster())
    assert "kill -KILL 17" in cluster.commands[0][1][-1]
    assert "the container is still running" in fault.verify_injected(cluster.as_cluster(), 1)


def test_a_container_that_ended_with_the_child_is_no_proof() -> None:
    cluster = shop()

    def answer(pod: str, command: Sequence[str]) -> ExecResult:
        body = ready_pod("db-0")
        body["status"]["containerStatuses"][0]["restartCount"] = 1
        cluster.put("pods", body, "shop")
        return ExecResult("17 gone", "", 0)

    fault = ChildKilled(PLACE, 17)
    fault.precheck(cluster.as_cluster())
    cluster.answer = answer
    with pytest.raises(FaultFailed, match="also ended the container"):
        fault.verify_injected(cluster.as_cluster(), 1)


def test_an_unready_pod_is_not_hit() -> None:
    cluster, fault = shop(), ChildKilled(PLACE, 17)
    cluster.put("pods", ready_pod("db-0", ready=False), "shop")
    with pytest.raises(Refusal):
        fault.precheck(cluster.as_cluster())
    with pytest.raises(NotFound):
        fault.precheck(FakeCluster().as_cluster())
