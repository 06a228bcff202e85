"""A step's words select one typed fault, and an unsupported value selects none."""

from __future__ import annotations

import inspect
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Skipped, Unknown
from holdfast.faults.crashes import PodsKilled, ProcessesKilled
from holdfast.faults.nodes import NodeFailure, NodeFault
from holdfast.faults.pods import PodDeleted
from holdfast.language.vocabulary import phrases_by_type
from holdfast.scenario.injection.hits import Whom
from holdfast.scenario.platform.workloads import Pod, PodLoss, Workload
from holdfast.stores.common import failures
from support.tests.fakes.platforms import on_cluster

POD = Pod("db-0", "uid", "10.0.0.1", "node-1", True, "", {}, 0, False, "")
VICTIMS = {victim.name: victim for victim in failures.victims("database")}
NO_WORLD: Any = None  # any use of it fails the test


@pytest.fixture
def incident(monkeypatch: pytest.MonkeyPatch) -> MagicMock:
    """Return the incident that every fault of a store begins with. Its `inject` returns the fault."""
    mock = MagicMock(primary=POD, store=Workload(MagicMock(platform=on_cluster(None)), "database"))
    mock.inject.side_effect = lambda fault, *_: fault
    monkeypatch.setattr(failures, "prepare_failover", lambda *_: mock)
    return mock


@pytest.mark.parametrize(
    ("loss", "fault_class"),
    [(PodLoss.CRASH, ProcessesKilled), (PodLoss.KILL, PodsKilled), (PodLoss.SHUTDOWN, PodDeleted)],
)
def test_a_loss_builds_the_declared_fault(loss: PodLoss, fault_class: type) -> None:
    fault = Workload(MagicMock(platform=on_cluster(None)), "database").lost(POD, loss)
    assert type(fault) is fault_class
    assert fault.kind in loss.means.kinds


def test_the_default_loss_is_the_gentlest() -> None:
    assert isinstance(Workload(MagicMock(platform=on_cluster(None)), "database").lost(POD), PodDeleted)


@pytest.mark.usefixtures("incident")
@pytest.mark.parametrize(
    ("words", "fault_class"),
    [("crashes", ProcessesKilled), ("is killed without warning", PodsKilled), ("is shut down", PodDeleted)],
)
def test_the_words_select_the_fault(words: str, fault_class: type) -> None:
    world = MagicMock()
    VICTIMS["the primary database"].inject_one_off(world, words)
    assert isinstance(world.incident, fault_class)


def test_a_single_server_without_a_service_is_not_replaced(incident: MagicMock) -> None:
    incident.store.entry = MagicMock(failover=False, client_service="")
    with pytest.raises(Skipped):
        failures.lose_primary(NO_WORLD, "database", PodLoss.KILL)


def test_a_teams_step_receives_the_words_as_they_are_written() -> None:
    parameter_types = phrases_by_type()
    assert parameter_types["OneOffFault"]["is killed without warning"] == "is killed without warning"
    assert parameter_types["TimedFault"]["is cut off from the DNS"] == "is cut off from the DNS"


@pytest.mark.parametrize(("whom", "expected"), [(Whom.PRIMARY, [POD]), (Whom.REPLICAS, ["db-1"])])
def test_a_role_selects_the_pods_to_freeze(incident: MagicMock, whom: Any, expected: list[object]) -> None:
    incident.store = MagicMock(followers=lambda: ["db-1"], ready_pods=lambda: [POD, "db-1"])
    failures.freeze(NO_WORLD, "database", whom, 9)
    incident.store.freeze_fault.assert_called_once_with(expected, 9)


@pytest.mark.parametrize(
    ("function", "whom"), [("freeze", Whom.ALL), ("freeze", Whom.REPLICA), ("freeze_members", Whom.PRIMARY)]
)
def test_a_role_that_the_fault_does_not_support_is_an_error(incident: MagicMock, function: str, whom: Whom) -> None:
    incident.store = MagicMock()
    with pytest.raises(Unknown):
        getattr(failures, function)(NO_WORLD, "database", whom, 9)
    incident.inject.assert_not_called()


@pytest.mark.parametrize(
    ("failure", "kind", "method"),
    [
        (NodeFailure.POWER_OFF, "machine-power-off", "power_off"),
        (NodeFailure.CUT_OFF, "machine-cut-off", "cut_off"),
        (NodeFailure.FREEZE, "machine-freeze", "freeze"),
    ],
)
def test_a_node_fails_as_its_fault_says(failure: NodeFailure, kind: str, method: str) -> None:
    provider = MagicMock()
    fault = NodeFault(provider, "node-1", 9, failure)
    fault.inject(MagicMock())
    assert fault.kind == kind
    getattr(provider, method).assert_called_once_with("node-1", back_after=9)


@pytest.mark.parametrize("value", ["killed", "deleted softly"])
def test_a_string_is_an_error_with_a_remedy(value: Any) -> None:
    with pytest.raises(Unknown) as raised:
        Workload(MagicMock(platform=on_cluster(None)), "database").lost(POD, value)
    assert value in raised.value.explanation.headline
    assert "PodLoss.SHUTDOWN" in raised.value.explanation.remedies[0]


@pytest.mark.parametrize("name", VICTIMS)
def test_a_search_for_a_victims_name_finds_its_definition(name: str) -> None:
    assert f'"{name}"' in inspect.getsource(failures)
