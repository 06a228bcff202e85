"""If a node's start is interrupted, the timer completes it, and no running node is left without a network."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any, cast

import pytest

from holdfast_lab.embedded import network, nodes
from holdfast_lab.embedded.layout import EmbeddedNode
from holdfast_lab.embedded.podman import Container, Podman
from holdfast_lab.folders import Folders
from holdfast_lab.node_faults import ContainerNodeFaults

NODE = EmbeddedNode(3)
HERE_PID = 1  # a process that lives wherever this runs


class KilledError(Exception):
    """Stands for the end of the process in the middle of a call."""


class Engine:
    """Knows one machine; every way to end a fault can be interrupted."""

    platform = "embedded"

    def __init__(self, *, interrupted: bool) -> None:
        self._interrupted = interrupted

    def names(self) -> list[str]:
        return [NODE.name]

    def running(self) -> list[str]:
        return [NODE.name]

    def start(self, _: list[str]) -> None:
        self._perhaps()

    def unpause(self, _: str) -> None:
        self._perhaps()

    def execute(self, *_: str) -> None:
        self._perhaps()

    def _perhaps(self) -> None:
        if self._interrupted:
            raise KilledError


ENDS: dict[str, Callable[[ContainerNodeFaults], None]] = {
    f"power_on-{NODE.name}-1": lambda faults: faults.power_on(NODE.name),
    f"power_on-{NODE.name}-2": lambda faults: faults.power_on_all(),
    "power_on_all-3": lambda faults: faults.power_on_all(),
    f"reconnect-{NODE.name}-1": lambda faults: faults.reconnect(NODE.name),
    f"unfreeze-{NODE.name}-1": lambda faults: faults.unfreeze(NODE.name),
}


@pytest.mark.parametrize("mark", ENDS)
@pytest.mark.parametrize("interrupted", [True, False])
def test_a_faults_marker_is_removed_only_after_it_is_reverted(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, mark: str, interrupted: bool
) -> None:
    monkeypatch.setenv("HOLDFAST_STATE", str(tmp_path))
    marker = tmp_path / ".embedded-node-faults" / mark
    marker.parent.mkdir()
    marker.touch()
    faults = ContainerNodeFaults(cast(Any, Engine(interrupted=interrupted)))
    if interrupted:
        with pytest.raises(KilledError):
            ENDS[mark](faults)
    else:
        ENDS[mark](faults)
    assert marker.exists() is interrupted


@pytest.fixture
def world(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> dict[str, Any]:
    """What was done to the machine, whether it runs and whether it has its network."""
    seen: dict[str, Any] = {"done": [], "runs": True, "attached": True}
    monkeypatch.setattr(nodes, "RUN_DIR", tmp_path)
    monkeypatch.setattr(nodes, "raise_cpu_priority", lambda: None)
    monkeypatch.setattr(Podman, "__call__", lambda _, *words, **__: seen["done"].append(words[0]))
    found = Container(NODE.name, "running", HERE_PID)
    monkeypatch.setattr(nodes.NodeContainers, "running", lambda _: [NODE] if seen["runs"] else [])
    monkeypatch.setattr(nodes.NodeContainers, "container", lambda *_: found)
    monkeypatch.setattr(network, "is_attached", lambda *_: seen["attached"])
    monkeypatch.setattr(network, "attach", lambda *_: seen["done"].append("attach"))
    return seen


@pytest.mark.parametrize(
    ("runs", "attached", "done"),
    [(True, True, []), (True, False, ["attach"]), (False, False, ["rm", "run", "attach"])],
)
def test_starting_a_node_also_attaches_its_network(
    world: dict[str, Any], tmp_path: Path, runs: bool, attached: bool, done: list[str]
) -> None:
    world |= {"runs": runs, "attached": attached}
    nodes.NodeContainers(Folders(tmp_path, tmp_path), tmp_path, tmp_path / "kube", [NODE]).start([NODE])
    assert world["done"] == done


@pytest.mark.parametrize(
    ("shown", "attached"),
    [
        ('[{"ifname": "eth0", "addr_info": [{"family": "inet", "local": "198.18.0.13"}]}]', True),
        ('[{"ifname": "eth0", "addr_info": [{"family": "inet6", "local": "fe80::1"}]}]', False),
        ("", False),  # no such card
    ],
)
def test_a_node_is_attached_once_it_has_its_address(
    monkeypatch: pytest.MonkeyPatch, shown: str, attached: bool
) -> None:
    monkeypatch.setattr(network, "run", lambda words, **_: CompletedProcess(words, 0, shown, ""))
    assert network.is_attached(NODE, HERE_PID) is attached
