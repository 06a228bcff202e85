"""One Prometheus and one observer for the tests of this folder."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.observer import Observer
from support.tests.fakes.kubelet_fake import forwarding_api_server, real_agent
from support.tests.marks import marks_tests
from support.tests.scenario.stop_conditions.prometheus import Prometheus, prometheus


@pytest.fixture(scope="package")
@marks_tests("servers")
def metrics(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Prometheus]:
    """A running Prometheus whose metrics the tests can set."""
    with prometheus(tmp_path_factory.mktemp("prometheus")) as server:
        yield server


@pytest.fixture(scope="package")
def observer(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Observer]:
    """A client for a real observer process behind a fake API server."""
    folder = tmp_path_factory.mktemp("observer")
    with real_agent(folder) as port, forwarding_api_server(port, folder) as api:
        yield ClusterObserver(api.cluster)
