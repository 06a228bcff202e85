from __future__ import annotations

from collections.abc import Iterator

import pytest

from support.tests.faults.node_agent.lab import API_SERVER, NAME_SERVER, Node, simulated_node
from support.tests.faults.node_agent.packets import Pods
from support.tests.marks import marks_tests


@pytest.fixture(scope="package")
@marks_tests("servers")
def whole_node() -> Iterator[Node]:
    """A simulated node that all tests of this package share."""
    with simulated_node() as shared_node:
        yield shared_node


@pytest.fixture
def node(whole_node: Node) -> Iterator[Node]:
    """The shared node, whose agents are removed after each test."""
    yield whole_node
    whole_node.reset()


@pytest.fixture(scope="package")
@marks_tests("servers")
def pods(whole_node: Node) -> Pods:
    """A target pod, two peers, and stand-ins for DNS and the API server, all on the node's bridge."""
    victim = whole_node.pod(number=10, systemd=True)
    return Pods(victim, *(whole_node.pod(number=number) for number in (11, 12, NAME_SERVER, API_SERVER)))
