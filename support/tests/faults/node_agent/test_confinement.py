"""The node agent under the limits of cgroup v2 and under Yama. `.ci/run kernel` has both."""

from __future__ import annotations

import os
import signal
import subprocess
import tempfile
from pathlib import Path

import pytest

from holdfast.base.errors import Skipped
from holdfast.faults.node_agent.effects import bidirectional_rules
from support.tests.faults.node_agent.lab import PATIENCE_S, Node, until
from support.tests.faults.node_agent.packets import Pods, cut, is_lost, passes
from support.tests.faults.node_agent.test_containers import MIB, filled, frozen, is_full, server, with_volume

PTRACE_SCOPE = Path("/proc/sys/kernel/yama/ptrace_scope")
LIMIT = 64 * MIB  # of the agent's memory: a quarter of what its Job has
needs_yama = pytest.mark.skipif(not PTRACE_SCOPE.exists(), reason="this kernel has no Yama")


@pytest.fixture
def own_cgroup(node: Node) -> Path:
    """That of the next agents, and the root of their cgroup namespace: they see other pods at /../pod..."""
    if not {"cpu", "memory"} <= {*(node.cgroup / "cgroup.controllers").read_text().split()}:
        pytest.skip("cgroup v2 has no controllers for CPU and memory here")
    (node.cgroup / "cgroup.subtree_control").write_text("+cpu +memory")
    own = Path(tempfile.mkdtemp(dir=node.cgroup))
    (own / "memory.max").write_text(str(LIMIT))
    node.agent_wrapper = ["sh", "-c", f'echo 0 > {own}/cgroup.procs && exec unshare --cgroup "$@"', "sh"]
    return own


def test_the_agent_finds_a_pod_from_its_own_cgroup_namespace(node: Node, pods: Pods, own_cgroup: Path) -> None:
    node.begin(cut(pods.victim, bidirectional_rules(1)))
    assert (own_cgroup / "cgroup.procs").read_text()
    assert is_lost(pods.victim, pods.peer)


def test_an_agent_that_runs_out_of_memory_leaves_nothing(node: Node, pods: Pods, own_cgroup: Path) -> None:
    agent = node.arm(fault := cut(pods.victim, bidirectional_rules(1)))
    fault.inject(node.as_cluster())
    (own_cgroup / "memory.swap.max").write_text("0")
    (own_cgroup / "memory.max").write_text("0")
    agent.process.wait(PATIENCE_S)
    assert "oom_kill 1" in (own_cgroup / "memory.events").read_text()
    assert passes(pods.victim, pods.peer)


def test_a_volume_larger_than_its_memory_is_filled(node: Node, own_cgroup: Path) -> None:
    image = node.folder / "large"
    subprocess.run(["mkfs.ext4", "-q", image, "256m"], check=True)
    pod = with_volume(node, f"mount -o loop {image} /mnt", "256Mi")
    node.begin(filled(pod))
    assert is_full(pod)
    assert "oom_kill 0" in (own_cgroup / "memory.events").read_text()


def test_a_throttled_container_is_frozen_and_resumed(node: Node, own_cgroup: Path) -> None:
    pod = node.pod("sh", "-c", "echo; while :; do :; done")
    (pod.cgroup.parent / "cpu.max").write_text("10000 100000")
    until(lambda: "nr_throttled 0" not in (pod.cgroup.parent / "cpu.stat").read_text(), "It must be throttled")
    node.begin(fault := frozen(pod))
    assert pod.states() == ["t"]
    node.end(fault)
    assert pod.states() == ["R"]
    os.kill(pod.pid, signal.SIGKILL)


@pytest.mark.usefixtures("own_cgroup")
def test_a_frozen_container_ends_by_cgroup_kill_as_runc_does_it(node: Node) -> None:
    node.begin(fault := frozen(pod := server(node)))
    (pod.cgroup / "cgroup.kill").write_text("1")
    pod.runtime.wait(PATIENCE_S)
    assert pod.states() == []
    node.end(fault)


@needs_yama
def test_yama_lets_the_agent_freeze_a_process_that_is_not_its_child(node: Node) -> None:
    if PTRACE_SCOPE.read_text().strip() not in ("1", "2"):
        pytest.skip("Yama does not restrict ptrace to children here")
    assert "all 6 threads" in node.begin(frozen(server(node)))


@needs_yama
def test_a_node_that_forbids_ptrace_skips_a_freeze(node: Node) -> None:
    """Only the lab's node reads 3: the real setting could not be taken back."""
    (node.folder / "scope").write_text("3\n")
    subprocess.run([*node.enter, "mount", "--bind", node.folder / "scope", PTRACE_SCOPE], check=True)
    try:
        with pytest.raises(Skipped, match="ptrace_scope is 3"):
            node.arm(frozen(node.pod()))
    finally:
        subprocess.run([*node.enter, "umount", PTRACE_SCOPE], check=True)
