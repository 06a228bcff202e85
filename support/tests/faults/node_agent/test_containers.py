"""Frozen containers and full volumes, and every way in which a fault of the node agent ends, on this kernel."""

from __future__ import annotations

import errno
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from holdfast.base.errors import Skipped
from holdfast.faults.node_agent.effects import ContainersFrozen, PodsCutOff, VolumesFilled, bidirectional_rules
from holdfast.faults.node_agent.fault import AgentFault
from holdfast.faults.proof import FaultFailed
from support.tests.faults.node_agent.lab import JOB_SETTINGS, LONG_S, PATIENCE_S, Node, Pod, until
from support.tests.faults.node_agent.packets import Pods, is_lost, is_readable
from support.tests.marks import marks_tests

# Process 1 with four more threads and a child. It repeats its input, and says when it gets SIGUSR1.
SERVER = """
import os, signal, threading, time
if not os.fork():
    time.sleep(600)
signal.signal(signal.SIGUSR1, lambda *_: os.write(1, b"signal\\n"))
for _ in range(4):
    threading.Thread(target=time.sleep, args=(600,), daemon=True).start()
os.write(1, b"\\n")
while line := os.read(0, 99):
    os.write(1, line)
"""
MIB = 1 << 20


def server(node: Node) -> Pod:
    return node.pod(sys.executable, "-S", "-c", SERVER)


def frozen(pod: Pod, seconds: float = LONG_S) -> ContainersFrozen:
    return ContainersFrozen(JOB_SETTINGS, "shop", [pod.name], seconds, "main")


def with_volume(node: Node, mount: str = "mount -t tmpfs -o size=4m data /mnt", claimed: str = "4Mi") -> Pod:
    pod = node.pod()
    pod.run(f"{mount}; echo kept > /mnt/old")
    claim = {"metadata": {"name": "data"}, "status": {"capacity": {"storage": claimed}}}
    node.put("persistentvolumeclaims", claim, "shop")
    return pod


def filled(pod: Pod, seconds: float = LONG_S) -> VolumesFilled:
    return VolumesFilled(JOB_SETTINGS, "shop", [pod.name], seconds, "main", "/mnt")


def volume(pod: Pod) -> Path:
    return Path(f"/proc/{pod.pid}/root/mnt")


def is_full(pod: Pod) -> bool:
    """For root, too."""
    try:
        (volume(pod) / "new").write_bytes(bytes(MIB // 8))
    except OSError as error:
        return error.errno == errno.ENOSPC
    finally:
        (volume(pod) / "new").unlink(missing_ok=True)
    return False


def test_a_freeze_stops_every_thread_and_loses_neither_input_nor_signals(node: Node) -> None:
    pod, neighbour = server(node), node.pod()
    stdin, stdout = pod.runtime.stdin, pod.runtime.stdout
    fault, node.really_execs = frozen(pod), True
    assert "all 6 threads" in node.begin(fault)
    assert pod.states() == ["t"] * 6
    assert "t" not in neighbour.states()
    os.write(stdin.fileno(), b"hello\n")
    os.kill(pod.pid, signal.SIGUSR1)
    os.kill(pod.pid, signal.SIGCONT)  # which would end a SIGSTOP
    assert not is_readable(stdout)
    node.end(fault)
    assert {stdout.readline(), stdout.readline()} == {b"hello\n", b"signal\n"}


def test_a_frozen_container_can_be_killed_and_its_runtime_learns_of_it(node: Node) -> None:
    """As after a failed liveness probe."""
    pod = server(node)
    node.begin(fault := frozen(pod))
    os.kill(pod.pid, signal.SIGKILL)
    pod.runtime.wait(PATIENCE_S)
    assert pod.states() == []
    node.end(fault)


def test_an_already_frozen_container_is_skipped_and_stays_frozen(node: Node) -> None:
    node.begin(frozen(pod := node.pod()))
    with pytest.raises(Skipped, match="a debugger is attached"):
        node.arm(frozen(pod))
    assert pod.states() == ["t"]


@pytest.mark.parametrize("identity", ["", "containerd://" + "0" * 64])
def test_a_container_that_is_not_on_the_node_matches_no_process(node: Node, identity: str) -> None:
    pod = node.pod()
    node.objects["pods", "shop", pod.name]["status"]["containerStatuses"][0]["containerID"] = identity
    with pytest.raises(Skipped, match="none of its processes is visible"):
        node.arm(frozen(pod))


def test_a_full_ext4_volume_has_no_reserve_for_root_and_no_new_file(node: Node) -> None:
    image = node.folder / "volume"
    made = f"mkfs.ext4 -q -m 10 {image} 16m && unshare --mount mount -o loop {image} /mnt"
    if (tried := subprocess.run(["sh", "-c", made], capture_output=True, text=True, check=False)).returncode:
        pytest.skip(f"no ext4 volume can be made here: {tried.stderr.strip()}")
    pod = with_volume(node, f"mount -o loop {image} /mnt", "16Mi")
    assert not is_full(pod)
    fault = filled(pod)
    assert "bytes are free" in node.begin(fault)
    assert is_full(pod)
    assert sorted(entry.name for entry in volume(pod).iterdir()) == ["lost+found", "old"]
    node.end(fault)
    assert not is_full(pod)
    assert (volume(pod) / "old").read_text() == "kept\n"


DISK = "mount -t tmpfs -o size=4m disk /mnt"


@pytest.mark.parametrize(
    ("mount", "claimed", "why"),
    [
        (DISK, 3, f"not have the size of its PVC .{4 * MIB} bytes where {3 * MIB} are claimed"),
        (DISK, 5, "not have the size of its PVC"),
        (f"{DISK}; mkdir /mnt/pvc-1; mount --bind /mnt/pvc-1 /mnt", 4, "only the directory /pvc-1 "),
        (f"{DISK}; mkdir /mnt/theirs; mount --bind /mnt/theirs /srv", 4, "same file system as /srv"),
    ],
    ids=["larger", "smaller", "a directory", "shared"],
)
def test_a_volume_on_a_shared_file_system_is_refused(node: Node, mount: str, claimed: int, why: str) -> None:
    pod = with_volume(node, mount, f"{claimed}Mi")
    with pytest.raises(Skipped, match=why):
        node.arm(filled(pod))
    assert not is_full(pod)


Made = tuple[AgentFault, Callable[[], bool]]  # and whether it is in effect


@pytest.fixture(params=["drop", "freeze", "fill"])
@marks_tests("servers")
def made(request: pytest.FixtureRequest, node: Node, pods: Pods) -> Made:
    if request.param == "drop":
        fault = PodsCutOff(JOB_SETTINGS, "shop", [pods.victim.name], LONG_S, "cut off", bidirectional_rules(1))
        return fault, lambda: is_lost(pods.victim, pods.peer)
    if request.param == "freeze":
        pod = server(node)
        return frozen(pod), lambda: bool({"t", "T"} & {*pod.states()})
    pod = with_volume(node)
    return filled(pod), lambda: is_full(pod)


def test_arming_changes_nothing_and_a_killed_agent_leaves_nothing(node: Node, made: Made) -> None:
    fault, holds = made
    agent = node.arm(fault)
    until(lambda: not holds(), "Nothing may have begun")
    fault.inject(node.as_cluster())
    assert holds()
    agent.signal(signal.SIGKILL)
    until(lambda: not holds(), "The kernel must undo it")
    with pytest.raises(FaultFailed, match="may have ended too early"):
        node.end(fault)


def test_the_timer_ends_the_fault_and_it_cannot_begin_again(node: Node, made: Made) -> None:
    fault, holds = made
    fault.seconds = 0.7
    agent, begun = node.arm(fault), time.monotonic()
    fault.inject(node.as_cluster())
    until(lambda: not holds(), "The timer must end it")
    assert time.monotonic() - begun >= fault.seconds
    assert agent.ask("begin") == {"error": "the fault is over already"}
    node.end(fault)


def test_deleting_the_job_removes_what_the_kernel_would_leave(node: Node, pods: Pods) -> None:
    node.code_replacements = {"_OWNER = 2": "_OWNER = 0"}
    node.begin(fault := PodsCutOff(JOB_SETTINGS, "shop", [pods.victim.name], LONG_S, "cut off", bidirectional_rules(1)))
    node.delete("jobs", fault.remedies()[0].name, "holdfast")
    until(lambda: not is_lost(pods.victim, pods.peer), "The agent must end it as it stops")


def test_an_agent_that_was_told_to_end_begins_nothing(node: Node) -> None:
    """A stop condition may come between arming and injecting."""
    agent = node.arm(fault := frozen(pod := node.pod()))
    assert agent.ask("end") == {"left": []}
    with pytest.raises(FaultFailed, match="over already"):
        fault.inject(node.as_cluster())
    assert pod.states() != ["t"]


def test_an_agent_exits_if_it_never_receives_begin(node: Node) -> None:
    node.code_replacements = {"PATIENCE_S = 120.0": "PATIENCE_S = 0.2"}
    assert node.arm(frozen(node.pod())).process.wait(PATIENCE_S) == 0
