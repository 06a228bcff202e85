"""The order of a fault: intent first, marks around the injection, proof; and what happens when a step fails."""

from __future__ import annotations

import subprocess
from collections.abc import Sequence
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from holdfast.faults.base import FaultRunner
from holdfast.faults.guards import Guards
from holdfast.faults.halt import halt
from holdfast.faults.intents import ByPatch, InContainer, read_all
from holdfast.faults.nodes import ClusterPowerOff, NodeFault
from holdfast.faults.pods import PodDeleted
from holdfast.faults.processes import ContainerRef, ProcessesFrozen
from holdfast.faults.proof import FaultFailed
from holdfast.faults.scripts import PROCESS_1
from holdfast.kube.errors import ApiError, Unreachable
from holdfast.kube.execution import ExecResult
from holdfast.observer.observer import RespError
from holdfast.observer.run import ObserverError
from holdfast.stores.postgres.cluster import SERVER
from holdfast.stores.postgres.divergence import DatabaseDiverged
from holdfast.stores.postgres.managers.patroni.kind import SUPERVISOR
from holdfast.stores.postgres.managers.patroni.switchover import PatroniSwitchover, PatroniSwitchoverRequest
from holdfast.stores.redis.switchover import SentinelFailover, _is_promotable
from support.tests.fakes.faults_fakes import FakeCluster, shop

PLACE = ContainerRef("shop", "db-0", "postgres")


class Marks:
    def __init__(self, cluster: FakeCluster) -> None:
        self.cluster = cluster
        self.seen: list[tuple[str, int]] = []

    def mark(self, name: str) -> float:
        self.seen.append((name, len(self.cluster.mutations)))
        return 0.0


def runner(cluster: FakeCluster) -> FaultRunner:
    return FaultRunner(cluster.as_cluster(), Guards(cluster.as_cluster(), "run"), "run")


def stopping(state: str) -> object:
    def answer(pod: str, command: Sequence[str]) -> ExecResult:
        return ExecResult(f"7 {state}\n8 {state}\n" if "states" in command else "7\n8\n", "", 0)

    return answer


def test_the_intent_is_written_before_and_removed_after_the_fault() -> None:
    cluster = shop()
    cluster.answer = stopping("T")  # type: ignore[assignment]
    marks = Marks(cluster)
    faults = runner(cluster)
    injection = faults.inject(ProcessesFrozen([PLACE], (SUPERVISOR, SERVER), 45), [marks])
    assert cluster.mutations == ["create configmaps", "exec db-0", "exec db-0"]
    assert marks.seen == [("fault-1", 1), ("in-effect-1", 2)]  # around the one command that stops
    (intent,) = read_all(cluster.as_cluster())
    assert intent.kind == "processes-frozen"
    assert "supervisor and server in shop/db-0" in intent.target
    assert isinstance(intent.remedies[0], InContainer)
    assert injection.proof == "shop/db-0: 2 processes in state T (stopped)"
    cluster.answer = stopping("S")  # type: ignore[assignment]
    faults.end(injection, [marks])
    assert read_all(cluster.as_cluster()) == []
    assert marks.seen[-1][0] == "ended-1"
    assert faults.open == []


def test_a_slow_injection_postpones_the_janitor(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster, slow = shop(), MagicMock(kind="parts-cut-off", target="db", seconds=30)
    slow.precheck.return_value = "open"
    slow.remedies.return_value = [ByPatch("shop", "networkpolicies", "db", "uid", [], owners=[])]
    slow.undone.return_value = []
    monkeypatch.setattr("holdfast.faults.base.SYSTEM_CLOCK", MagicMock(now=lambda: 14.0 * slow.inject.call_count))
    FaultRunner(cluster.as_cluster(), MagicMock(), "run").inject(slow)
    assert [record.seconds for record in read_all(cluster.as_cluster())] == [14 + 30 + 10]  # the last: past its end


def test_an_exited_child_does_not_invalidate_a_freeze() -> None:
    cluster = shop()
    cluster.answer = lambda pod, command: ExecResult("7 T\n8 Z\n" if "states" in command else "7\n8\n", "", 0)
    proof = runner(cluster).inject(ProcessesFrozen([PLACE], (SUPERVISOR, SERVER), 45), within=0.1).proof
    assert "in state T" in proof


def test_a_freeze_without_effect_is_reverted_and_reported() -> None:
    cluster = shop()
    cluster.answer = stopping("S")  # type: ignore[assignment]
    with pytest.raises(FaultFailed, match="must be frozen"):
        runner(cluster).inject(ProcessesFrozen([PLACE], [SERVER], 45), within=0.1)
    assert read_all(cluster.as_cluster()) == []
    assert "kill -CONT" in str(cluster.commands[-1][1])


def test_the_intent_stays_when_even_the_undoing_fails() -> None:
    cluster = shop()

    def answer(pod: str, command: Sequence[str]) -> ExecResult:
        raise Unreachable(0, "gone", "no answer")

    cluster.answer = answer
    with pytest.raises(ApiError):
        runner(cluster).inject(ProcessesFrozen([PLACE], [SERVER], 45), within=0.1)
    assert len(read_all(cluster.as_cluster())) == 1


def test_nothing_is_injected_if_the_start_time_cannot_be_marked() -> None:
    cluster = shop()

    class Deaf:
        def mark(self, name: str) -> float:
            raise ObserverError("away")

    with pytest.raises(ObserverError):
        runner(cluster).inject(PodDeleted("shop", "db-0", by_force=True), [Deaf()])
    assert "delete pods db-0" not in cluster.mutations
    assert read_all(cluster.as_cluster()) == []


def test_a_deleted_pod_is_proven_by_its_id() -> None:
    cluster = shop()
    faults = runner(cluster)
    injection = faults.inject(PodDeleted("shop", "db-0", by_force=True), within=0.1)
    assert "is gone" in injection.proof
    assert faults.end_all() == ["the pod's controller creates a replacement"]


class Nodes:
    """Node faults that keep a record."""

    def __init__(self) -> None:
        self.calls: list[str] = []
        self.away = False

    def power_off(self, node: str, *, back_after: float) -> None:
        self.calls.append(f"power_off {node} {back_after:g}")
        self.away = True

    def power_on(self, node: str) -> None:
        self.calls.append(f"power_on {node}")
        self.away = False

    def power_off_all(self, *, back_after: float) -> None:
        self.calls.append(f"power_off_all {back_after:g}")
        self.away = True

    def power_on_all(self) -> None:
        self.calls.append("power_on_all")
        self.away = False

    cut_off, reconnect = power_off, power_on

    def is_powered(self, node: str) -> bool:
        return not self.away

    is_connected = is_powered


class OnPlatform:
    def __init__(self, nodes: Nodes) -> None:
        self.node_faults = nodes


def test_the_provider_injects_and_reverts_a_node_fault() -> None:
    cluster, nodes = shop(), Nodes()
    faults = runner(cluster)
    injection = faults.inject(NodeFault(nodes, "two", 45, "power-off"))  # type: ignore[arg-type]
    assert "power-off confirmed" in injection.proof
    faults.end(injection)
    assert nodes.calls == ["power_off two 45", "power_on two"]


@pytest.mark.parametrize("taint", ["node.kubernetes.io/unreachable", "node.kubernetes.io/not-ready"])
def test_a_node_fault_is_not_over_while_its_taint_can_still_evict_pods(taint: str) -> None:
    cluster = shop()
    faults = runner(cluster)
    injection = faults.inject(NodeFault(Nodes(), "two", 45, "cut-off"))  # type: ignore[arg-type]
    teams_taint = {"key": "dedicated", "effect": "NoExecute"}

    cluster.patch("nodes", "two", {"spec": {"taints": [teams_taint, {"key": taint, "effect": "NoExecute"}]}})
    with pytest.raises(FaultFailed, match=f"{taint}:NoExecute"):
        faults.end(injection, within=0.01)

    cluster.patch("nodes", "two", {"spec": {"taints": [teams_taint]}})
    assert faults.end(injection) == "node two is back and ready"


def test_halt_ends_every_open_fault_and_says_so() -> None:
    cluster, nodes = shop(), Nodes()
    cluster.answer = stopping("T")  # type: ignore[assignment]
    faults = runner(cluster)
    faults.inject(ProcessesFrozen([PLACE], [SERVER], 45))
    faults.inject(NodeFault(nodes, "three", 45, "cut-off"), alongside=True)  # type: ignore[arg-type]
    lines = halt(cluster.as_cluster(), OnPlatform(nodes))  # type: ignore[arg-type]
    assert len(lines) == 2
    assert "reverted in the pod db-0" in lines[1]
    assert nodes.calls[-1] == "power_on three"
    assert read_all(cluster.as_cluster()) == []


def test_halt_keeps_what_it_cannot_end() -> None:
    cluster, nodes = shop(), Nodes()
    runner(cluster).inject(NodeFault(nodes, "two", 45, "power-off"))  # type: ignore[arg-type]
    (told,) = halt(cluster.as_cluster(), OnPlatform(None))  # type: ignore[arg-type]
    assert "cannot run power_on" in told
    assert len(read_all(cluster.as_cluster())) == 1


def test_a_switchover_is_proved_by_the_new_primary() -> None:
    cluster = shop()
    leader = ["db-0"]

    def answer(pod: str, command: Sequence[str]) -> ExecResult:
        assert command[-2:] == ['{"leader": "db-0", "candidate": "db-1"}', "db-1"]
        leader[0] = "db-1"
        return ExecResult("", "", 0)

    cluster.answer = answer
    injection = runner(cluster).inject(
        PatroniSwitchover(PLACE, "db-0", "db-1", read_primary=lambda: leader[0]), within=0.1
    )
    assert injection.proof == "db-1 has replaced db-0 as the primary"


GOOD = ["flags", "slave", "master-link-status", "ok"]


def test_a_refused_cache_failover_is_reported() -> None:
    cluster = shop()

    def ask(words: Sequence[str]) -> object:
        if words[1] == "FAILOVER":
            raise RespError("NOGOODSLAVE")
        return [["name", "redis-1", *GOOD]] if words[1] == "REPLICAS" else ["redis-0", "6379"]

    with pytest.raises(FaultFailed, match="NOGOODSLAVE"):
        runner(cluster).inject(SentinelFailover(PLACE, "mymaster", ask), within=0.1)


@pytest.mark.parametrize(
    ("flags", "link", "good"),
    [
        ("slave", "ok", True),
        ("slave,s_down", "ok", False),
        ("slave", "err", False),
        ("slave,disconnected", "ok", False),
    ],
)
def test_the_master_is_moved_only_when_a_follower_could_take_over(flags: str, link: str, good: bool) -> None:
    assert _is_promotable(["name", "redis-1", "flags", flags, "master-link-status", link]) == good


def test_a_refused_switchover_is_a_result() -> None:
    cluster = shop()
    cluster.answer = lambda pod, command: ExecResult("", "no good candidates", 22)
    injection = runner(cluster).inject(PatroniSwitchoverRequest(PLACE, "db-0", read_primary=lambda: "db-0"))
    assert "no good candidates" in injection.proof


@pytest.mark.process
def test_an_authentication_error_is_not_a_refused_switchover(tmp_path: Path) -> None:
    (curl := tmp_path / "curl").write_text(
        "#!/bin/sh\necho 'curl: (22) The requested URL returned error: 401' >&2; echo no auth header received; exit 22"
    )
    curl.chmod(0o755)

    def answer(pod: str, command: Sequence[str]) -> ExecResult:
        words, only_curl = ["/bin/sh", *command[1:]], {"PATH": str(tmp_path)}
        done = subprocess.run(words, env=only_curl, capture_output=True, text=True, check=False)
        return ExecResult(done.stdout, done.stderr, done.returncode)

    cluster = shop()
    cluster.answer = answer
    with pytest.raises(FaultFailed, match="error: 401 no auth header received"):
        runner(cluster).inject(PatroniSwitchoverRequest(PLACE, "db-0", read_primary=lambda: "db-0"))


def test_diverging_rows_are_proved_and_written_only_to_a_primary() -> None:
    cluster = shop()
    told = ["f", "", "10"]
    cluster.answer = lambda pod, command: ExecResult(f"{told.pop(0)}\n", "", 0)
    injection = runner(cluster).inject(DatabaseDiverged(PLACE, "shop", "probe.ledger", "hf:l", 10), alongside=True)
    assert injection.proof == "shop/db-0 has 10 diverging rows"
    cluster.answer = lambda pod, command: ExecResult("t\n", "", 0)
    with pytest.raises(FaultFailed, match="is already a replica"):
        DatabaseDiverged(PLACE, "shop", "probe.ledger", "hf:l", 10).precheck(cluster.as_cluster())


def test_a_pod_is_gone_only_when_its_node_confirms_it() -> None:
    """With no notice at all a successor could use the volume beside it."""
    cluster = shop()
    runner(cluster).inject(PodDeleted("shop", "db-0", by_force=True))
    assert set(cluster.grace_periods) == {1}


def test_a_cluster_power_off_records_how_to_restore_every_node() -> None:
    cluster, nodes = shop(), Nodes()
    runs = runner(cluster)
    injection = runs.inject(ClusterPowerOff(nodes, 120))  # type: ignore[arg-type]
    (intent,) = read_all(cluster.as_cluster())
    assert [remedy.machine for remedy in intent.remedies] == ["one", "three", "two"]  # type: ignore[union-attr]
    assert injection.proof == "3 nodes without power"
    assert "ready" in runs.end(injection)
    assert nodes.calls == ["power_off_all 120", "power_on_all"]


def test_a_server_that_cannot_be_frozen_is_explained() -> None:
    cluster = SimpleNamespace(exec=lambda *_, **__: ExecResult("", "", PROCESS_1))
    with pytest.raises(FaultFailed, match=r"runs as PID 1.*shareProcessNamespace") as failure:
        ProcessesFrozen([PLACE], [SERVER], 45).inject(cluster)
    assert "allow.node_agent" in failure.value.explanation.remedies[0]
