"""A step's words select one typed fault. The strings of earlier releases select the same, and no other string any."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Skipped, Unknown
from holdfast.failover import failures
from holdfast.faults import means
from holdfast.faults.base import Fault
from holdfast.faults.crashes import PodsKilled, ProcessesKilled
from holdfast.faults.nodes import NodeFailure, NodeFault
from holdfast.faults.pods import PodDeleted
from holdfast.runner.vocabulary import phrases_by_type
from holdfast.scenario.injection.hits import Whom
from holdfast.scenario.injection.victim import Victim, incident_action
from holdfast.scenario.platform.workloads import Pod, PodLoss, Workload

POD = Pod("db-0", "uid", "10.0.0.1", "node-1", True, "", {}, 0, False, "")
VICTIMS = {victim.name: victim for victim in failures.victims("database")}
NO_WORLD: Any = None  # any use of it fails the test


class OldPlugin(Workload):
    """Overrides `lost` as a plugin for an earlier release would, and has a loss of its own."""

    received = ""

    def lost(self, pod: Pod, loss: str = "deleted gently") -> Fault:
        self.received = loss
        return super().lost(pod, "deleted gently" if loss == "retired" else loss)


@pytest.fixture
def incident(monkeypatch: pytest.MonkeyPatch) -> MagicMock:
    """Return the incident that every fault of a store begins with. Its `strike` returns the fault."""
    mock = MagicMock(leader=POD, store=OldPlugin(MagicMock(), "database"))
    mock.strike.side_effect = lambda fault, *_: fault
    monkeypatch.setattr(failures, "prepare_failover", lambda *_: mock)
    return mock


@pytest.mark.parametrize(
    ("loss", "old_string", "fault_class"),
    [
        (PodLoss.CRASH, "killed", ProcessesKilled),
        (PodLoss.CRASH, "crashed", ProcessesKilled),
        (PodLoss.KILL, "deleted", PodsKilled),
        (PodLoss.SHUTDOWN, "deleted gently", PodDeleted),
    ],
)
def test_a_loss_and_its_old_string_build_the_declared_fault(loss: PodLoss, old_string: str, fault_class: type) -> None:
    workload = Workload(MagicMock(), "database")
    assert type(workload.lost(POD, loss)) is type(workload.lost(POD, loss=old_string)) is fault_class
    assert workload.lost(POD, loss).kind in loss.means.kinds
    assert PodLoss.for_means(loss.means) is loss


def test_the_default_loss_is_the_gentlest() -> None:
    assert isinstance(Workload(MagicMock(), "database").lost(POD), PodDeleted)


@pytest.mark.parametrize(
    ("words", "loss", "old_string", "fault_class"),
    [
        ("crashes", PodLoss.CRASH, "killed", ProcessesKilled),
        ("is killed without warning", PodLoss.KILL, "deleted", PodsKilled),
    ],
)
def test_the_words_reach_an_override_as_a_member_that_acts_as_the_old_string(
    incident: MagicMock, words: str, loss: PodLoss, old_string: str, fault_class: type
) -> None:
    world = MagicMock()
    VICTIMS["the primary database"].inject_one_off(world, words)
    received = incident.store.received
    assert isinstance(world.incident, fault_class)
    assert received is loss
    assert received in {old_string}
    assert f"{received}" == old_string


@pytest.mark.usefixtures("incident")
@pytest.mark.parametrize(("loss", "fault_class"), [("killed", ProcessesKilled), ("retired", PodDeleted)])
def test_a_plugins_victim_may_pass_any_string_that_its_store_knows(loss: str, fault_class: type) -> None:
    world = MagicMock()
    Victim("the boss", losses={"goes": incident_action(failures.lose_leader, "database", loss)}).inject_one_off(
        world, "goes"
    )
    assert isinstance(world.incident, fault_class)


@pytest.mark.parametrize("loss", [PodLoss.KILL, "deleted"])
def test_a_single_server_without_a_service_is_not_replaced(incident: MagicMock, loss: Any) -> None:
    incident.store.entry = MagicMock(failover=False, way_in="")
    with pytest.raises(Skipped):
        failures.lose_leader(NO_WORLD, "database", loss)


def test_a_teams_step_receives_the_words_as_they_are_written() -> None:
    parameter_types = phrases_by_type()
    assert parameter_types["Loss"]["is killed without warning"] == "is killed without warning"
    assert parameter_types["Trouble"]["is cut off from the DNS"] == "is cut off from the DNS"


@pytest.mark.parametrize(
    ("whom", "expected"), [(Whom.PRIMARY, [POD]), (Whom.REPLICAS, ["db-1"]), ("replicas", ["db-1"])]
)
def test_a_role_selects_the_pods_to_freeze(incident: MagicMock, whom: Any, expected: list[object]) -> None:
    incident.store = MagicMock(followers=lambda: ["db-1"], ready_pods=lambda: [POD, "db-1"])
    failures.freeze(NO_WORLD, "database", whom, 9)
    incident.store.freeze_fault.assert_called_once_with(expected, 9)


@pytest.mark.parametrize(
    ("function", "whom"), [("freeze", "primary"), ("freeze", "all"), ("freeze", Whom.ALL), ("freeze_members", "all")]
)
def test_no_member_is_frozen_that_an_earlier_release_spared(incident: MagicMock, function: str, whom: Any) -> None:
    incident.store = MagicMock()
    with pytest.raises(Unknown):
        getattr(failures, function)(NO_WORLD, "database", whom, 9)
    incident.strike.assert_not_called()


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


@pytest.mark.parametrize(
    ("select", "suggestion"),
    [
        (lambda value: Workload(MagicMock(), "database").lost(POD, value), "PodLoss.SHUTDOWN"),
        (lambda value: PodLoss.for_means(means.Means(value)), "PodLoss.CRASH"),
        (lambda value: failures.freeze(NO_WORLD, "database", value, 9), "Whom.PRIMARY"),
        (lambda value: failures.freeze_members(NO_WORLD, "database", value, 9), "Whom.ONE"),
        (lambda value: failures.freeze_follower(NO_WORLD, "database", value, 9), "ReplicaRole.OTHER"),
    ],
)
def test_an_unknown_string_is_an_error_with_a_remedy(select: Callable[[str], object], suggestion: str) -> None:
    with pytest.raises(Unknown) as raised:
        select("deleted softly")
    explanation = raised.value.explanation
    assert "deleted softly" in explanation.headline
    assert suggestion in explanation.remedies[0]


def test_a_role_that_the_fault_does_not_support_is_an_error() -> None:
    with pytest.raises(Unknown):
        failures.freeze(NO_WORLD, "database", Whom.REPLICA, 9)


@pytest.mark.parametrize("name", VICTIMS)
def test_a_search_for_a_victims_name_finds_its_definition(name: str) -> None:
    assert f'"{name}"' in inspect.getsource(failures)
