"""CPU and memory pressure in real cgroups, of whichever version this kernel has. `.ci/kernel` has version 2."""

from __future__ import annotations

import contextlib
import os
import signal
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from holdfast.base.errors import Skipped
from holdfast.faults.node_agent.pressure import CpuStarved, MemoryExhausted
from holdfast.faults.proof import FaultFailed
from support.tests.faults.node_agent.lab import JOB_SETTINGS, LONG_S, PATIENCE_S, Node, child_of, until

ROOT = Path("/sys/fs/cgroup")
IS_V2 = (ROOT / "cgroup.controllers").exists()
MIB = 1 << 20
MEMORY_LIMIT = "memory.max" if IS_V2 else "memory.limit_in_bytes"
CPU_QUOTA = "cpu.max" if IS_V2 else "cpu.cfs_quota_us"
NO_LIMIT = "max" if IS_V2 else "-1"
BUSY_SERVER = "print(flush=True); input()\nwhile True: pass"
# Its master replaces each worker that is killed.
PRE_FORK_SERVER = """
import os, signal
print(flush=True); input()
while True:
    if not os.fork():
        memory = b"x" * (16 << 20)
        print(flush=True)
        signal.pause()
    os.wait()
"""


class Container:
    """A server in systemd's layout of cgroups, limited to 100m of CPU and 64Mi of memory."""

    def __init__(self, node: Node, script: str, stack: contextlib.ExitStack) -> None:
        self.pod = node.pod(sys.executable, "-S", "-c", script)
        self._top = f"{node.cgroup.name}-{self.pod.name}.slice"
        self._scope = f"kubepods-pod1_2.slice/cri-containerd-{self.pod.cgroup.name}.scope"
        for folder in {self.cgroup(controller) for controller in ("cpu", "cpuacct", "memory")}:
            for level in (folder.parent.parent, folder.parent, folder):
                level.mkdir()
                stack.callback(level.rmdir)
                if IS_V2 and level != folder:
                    (level / "cgroup.subtree_control").write_text("+cpu +memory")
            (folder / "cgroup.procs").write_text(str(self.pod.pid))
        stack.callback(self._stop)
        self.set(CPU_QUOTA, 10_000)
        self.set(MEMORY_LIMIT, 64 * MIB)
        with contextlib.suppress(OSError):  # a kernel may be without swap
            self.set(*(("memory.swap.max", 0) if IS_V2 else ("memory.memsw.limit_in_bytes", 64 * MIB)))
        Path(f"/proc/{self.pod.pid}/oom_score_adj").write_text("990")
        body = node.get("pods", self.pod.name, "shop")
        body["spec"]["containers"][0]["resources"] = {"limits": {"cpu": "100m", "memory": "64Mi"}}
        node.put("pods", body, "shop")
        os.write(self.pod.runtime.stdin.fileno(), b"\n")

    def cgroup(self, controller: str) -> Path:
        return (ROOT if IS_V2 else (ROOT / controller).resolve()) / self._top / self._scope

    def set(self, file: str, value: object, levels_up: int = 0) -> None:
        self.cgroup(file.partition(".")[0]).joinpath(*[".."] * levels_up, file).write_text(str(value))

    def pids(self) -> list[int]:
        return [int(pid) for pid in (self.cgroup("cpu") / "cgroup.procs").read_text().split()]

    def fault(self, kind, seconds=LONG_S):
        return kind(JOB_SETTINGS, "shop", [self.pod.name], seconds, "main")

    def _stop(self) -> None:
        if self.pod.pid in self.pids():
            os.kill(self.pod.pid, signal.SIGKILL)
        until(lambda: not self.pids(), "The container's cgroup must become empty")


@pytest.fixture
def start(node: Node) -> Iterator:
    """A function that starts a container. The agents have private cgroup namespaces, and a node with plenty of CPU."""
    with contextlib.ExitStack() as stack:
        own = node.cgroup / "agent"
        own.mkdir(exist_ok=True)
        node.agent_wrapper = ["sh", "-c", f'echo 0 > {own}/cgroup.procs && exec unshare --cgroup "$@"', "sh"]
        node.code_replacements = {"os.cpu_count()": "1000", "_CPU_SAMPLE_S = 1.0": "_CPU_SAMPLE_S = 0.05"}
        yield lambda script=BUSY_SERVER: Container(node, script, stack)
        node.reset()


def test_a_busy_server_is_starved_until_the_fault_ends(node, start):
    container = start()
    fault = container.fault(CpuStarved)
    assert "at its limit of 100m" in node.begin(fault)
    node.end(fault)
    assert container.pids() == [container.pod.pid]


@pytest.mark.parametrize(("number", "seconds"), [(signal.SIGKILL, LONG_S), (signal.SIGSTOP, 1.0)])
def test_the_pressure_ends_without_the_agent(node, start, number, seconds):
    container = start()
    agent = node.arm(container.fault(CpuStarved, seconds))
    assert len(container.pids()) == 2
    agent.ask("begin")
    agent_pid = child_of(agent.process.pid)
    os.kill(agent_pid, number)
    try:
        until(lambda: container.pids() == [container.pod.pid], "The stressor must end")
    finally:
        if number == signal.SIGSTOP:
            os.kill(agent_pid, signal.SIGCONT)
            agent.process.send_signal(signal.SIGCONT)


def test_the_pressure_ends_with_the_container(node, start):
    container = start()
    fault = container.fault(CpuStarved)
    node.arm(fault).ask("begin")
    os.kill(container.pod.pid, signal.SIGKILL)
    until(lambda: not container.pids(), "The stressor must leave the cgroup")
    node.end(fault)


def test_a_stressor_that_is_killed_makes_the_result_inconclusive(node, start):
    container = start()
    fault = container.fault(CpuStarved)
    agent = node.arm(fault)
    agent.ask("begin")
    (stressor,) = set(container.pids()) - {container.pod.pid}
    os.kill(stressor, signal.SIGKILL)
    agent.process.wait(PATIENCE_S)
    with pytest.raises(FaultFailed, match="ended too early"):
        node.end(fault)


@pytest.mark.parametrize("kills_group", [False, True] if IS_V2 else [False])
def test_a_pre_fork_server_is_killed_with_its_master(node, start, kills_group):
    container, neighbour = start(PRE_FORK_SERVER), start(PRE_FORK_SERVER)
    container.set(CPU_QUOTA, NO_LIMIT)
    container.set(MEMORY_LIMIT, 64 * MIB, levels_up=1)
    if kills_group:
        container.set("memory.oom.group", 1)
    container.pod.runtime.stdout.readline()
    fault = container.fault(MemoryExhausted)
    node.arm(fault)
    fault.inject(node.as_cluster())
    container.pod.runtime.wait(PATIENCE_S)
    body = node.get("pods", container.pod.name, "shop")
    (status,) = body["status"]["containerStatuses"]
    status["state"] = {"terminated": {"containerID": status["containerID"], "reason": "OOMKilled", "exitCode": 137}}
    node.put("pods", body, "shop")

    proof = fault.verify_injected(node.as_cluster(), PATIENCE_S)
    assert "oom_kill of its cgroup rose" in proof
    assert "OOMKilled" in proof
    node.end(fault)
    assert not container.pids()
    assert neighbour.pod.pid in neighbour.pids()


@pytest.mark.parametrize(
    ("kind", "file", "value", "levels_up", "reason"),
    [
        (CpuStarved, CPU_QUOTA, NO_LIMIT, 0, "does not enforce its cpu limit"),
        (CpuStarved, CPU_QUOTA, 20_000, 0, "does not enforce its cpu limit"),
        (CpuStarved, CPU_QUOTA, 10_000, 2, "of CPU free, less than its limit of 100m"),
        (MemoryExhausted, MEMORY_LIMIT, 48 * MIB, 1, "pod's memory limit would be reached first"),
        (MemoryExhausted, MEMORY_LIMIT, 800 * MIB, 2, "less than its limit of 64Mi"),
        (MemoryExhausted, "memory.high", 48 * MIB, 0, "stall")
        if IS_V2
        else (MemoryExhausted, "memory.oom_control", 1, 0, "turned off"),
    ],
)
def test_pressure_that_could_reach_others_is_skipped(node, start, kind, file, value, levels_up, reason):
    container = start()
    if "CPU free" in reason:
        start().set(CPU_QUOTA, NO_LIMIT)  # a busy neighbour
    container.set(file, value, levels_up)
    with pytest.raises(Skipped, match=reason):
        node.arm(container.fault(kind))
    assert container.pids() == [container.pod.pid]


def test_memory_that_would_go_to_swap_is_skipped(node, start):
    container = start()
    with contextlib.suppress(OSError):
        container.set("memory.swap.max" if IS_V2 else "memory.memsw.limit_in_bytes", NO_LIMIT)
    node.code_replacements['_node_memory()["SwapTotal"]'] = "1"
    with pytest.raises(Skipped, match="may use swap"):
        node.arm(container.fault(MemoryExhausted))
