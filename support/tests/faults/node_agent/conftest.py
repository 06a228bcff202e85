from __future__ import annotations

from collections.abc import Iterator

import pytest

from support.tests.faults.node_agent.lab import API_SERVER, NAME_SERVER, Node, a_node
from support.tests.faults.node_agent.packets import Pods
from support.tests.marks import marks_tests


@pytest.fixture(scope="package")
@marks_tests("servers")
def whole_node() -> Iterator[Node]:
    with a_node() as made:
        yield made


@pytest.fixture
def node(whole_node: Node) -> Iterator[Node]:
    """Without the agents of earlier tests."""
    yield whole_node
    whole_node.reset()


@pytest.fixture(scope="package")
@marks_tests("servers")
def pods(whole_node: Node) -> Pods:
    victim = whole_node.pod(number=10, systemd=True)
    return Pods(victim, *(whole_node.pod(number=number) for number in (11, 12, NAME_SERVER, API_SERVER)))
