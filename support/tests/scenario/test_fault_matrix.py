"""Every target can crash, be killed, be restarted and hang. Each fault hits the pods that its words name."""

from __future__ import annotations

from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any
from unittest import mock

import pytest

from holdfast.base.errors import Refusal, Skipped
from holdfast.checks import victims
from holdfast.commands.profile_check.fault_plan.listing import scope_of
from holdfast.faults.base import Fault, blast_radius_of
from holdfast.faults.crashes import PodsKilled
from holdfast.findings import rules
from holdfast.findings.finding import Stops
from holdfast.language import step_faults, vocabulary
from holdfast.language.own_steps import registry
from holdfast.scenario.guards import safety
from holdfast.scenario.guards.pod_data import on_kubernetes
from holdfast.scenario.incident import Incident
from holdfast.scenario.platform.workloads import PodLoss, Workload, simultaneous_loss
from holdfast.scenario.world import World
from holdfast.stores.common import failures
from holdfast.stores.common.failover import Failover
from support.tests.discovery import arrangements as made
from support.tests.discovery.test_check import databases
from support.tests.runner.test_hits import PROFILE, world_of

PODS = {
    "a pod of the website": {"site-0"},
    "every pod of the website": {"site-0", "site-1"},
    "every pod of the mailer": {"mailer-0", "mailer-1"},
    "the primary database": {"orders-db-1"},
    'the primary database "orders"': {"orders-db-1"},
    "a replica of the database": {"orders-db-2"},  # the synchronous one
    "every replica of the database": {"orders-db-0", "orders-db-2"},
    "one database": {"orders-db-0"},
    "every database": {"orders-db-0", "orders-db-1", "orders-db-2"},
}
KINDS = {
    "crashes": {"processes-killed"},
    "is killed without warning": {"pods-killed"},
    "is restarted": {"pod-deleted", "pods-deleted"},
    "hangs for 30 seconds": {"processes-frozen"},
}


class InterceptedError(Exception):
    """Ends a step at the moment at which it would inject its fault."""


def intercept(_: object, fault: Fault, *__: Any, **___: Any) -> None:
    raise InterceptedError(fault)


@pytest.fixture(scope="module", autouse=True)
def _steps() -> Iterator[None]:
    with vocabulary.temporary_scope(scope_of(PROFILE)):
        yield


@pytest.fixture
def world() -> World:
    api = databases()
    for name in ("site", "mailer"):
        made.add_workload(api, "Deployment", name, {}, 2)
    for name in ("sessions", "watchers"):
        made.add_workload(api, "StatefulSet", name, {}, 3)
    return world_of(api, PROFILE, "")


@pytest.mark.parametrize("fault_text", KINDS)
@pytest.mark.parametrize("target", PODS)
def test_a_fault_hits_what_its_step_says_and_declares(
    world: World, monkeypatch: pytest.MonkeyPatch, target: str, fault_text: str
) -> None:
    database = world.installation.database
    first, primary, last = sorted(database.ready_pods(), key=lambda pod: pod.name)
    incident = Failover(world, mock.Mock(), primary, None)
    injector = mock.Mock(inject=lambda fault, *_, **__: intercept(None, fault))
    monkeypatch.setattr(database, "followers", lambda: [first, last])
    monkeypatch.setattr(failures, "synchronous_replicas", lambda _: [last.name])
    monkeypatch.setattr(failures, "prepare_failover", lambda *_: incident)
    monkeypatch.setattr(failures, "prepare_store_incident", lambda *_: incident)
    monkeypatch.setattr(Failover, "budget", mock.Mock())
    monkeypatch.setattr(Incident, "inject", intercept)
    for module in (failures.__name__, victims.__name__, Incident.__module__):
        monkeypatch.setattr(f"{module}.injector", lambda _: injector)
    for module in (victims.__name__, "holdfast.checks.workloads.replacement"):
        monkeypatch.setattr(f"{module}.data_at_risk", lambda *_: [])

    step = SimpleNamespace(step_type="when", name=f"{target} {fault_text}")
    match = registry.find_match(step)
    with pytest.raises(InterceptedError) as intercepted:
        match.func(SimpleNamespace(world=world), **{argument.name: argument.value for argument in match.arguments})
    (fault,) = intercepted.value.args
    assert fault.kind in KINDS[fault_text]
    assert {name for _, name in blast_radius_of(fault).pods} == PODS[target]
    declared = step_faults.declared_faults_of(step, world)
    assert declared.hits
    declared.require_covers(fault, world.installation)


def test_a_replicated_store_as_a_whole_is_ambiguous() -> None:
    (victim,) = [victim for victim in failures.victims("database") if victim.name == "the database"]
    reason = victim.why_not_in(PROFILE, "crashes")
    assert '"the primary database crashes"' in reason
    assert '"every database crashes"' in reason


@pytest.mark.parametrize("name", ["sessions", "watchers"])
def test_servers_and_sentinels_are_not_all_replaced_without_each_other(world: World, name: str) -> None:
    fault = PodsKilled(made.NS, [f"{name}-{number}" for number in range(3)])
    with pytest.raises(Skipped, match="may not find each other"):
        safety.require_safe_fault(world, fault, [], "no fault was injected")


def test_all_members_do_not_crash_if_an_outage_would_lose_data(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    cache = world.the(Workload, "sessions")
    finding = rules.NO_VOLUME.found("the data is only in memory")
    monkeypatch.setattr(safety, "blocking_findings", lambda _, __, stop: [finding] if stop is Stops.OUTAGE else [])
    monkeypatch.setattr(on_kubernetes, "restart_erases_store", lambda *_: False)
    fault = simultaneous_loss({cache: cache.ready_pods()}, PodLoss.CRASH)
    with pytest.raises(Refusal, match="only in memory"):
        safety.require_safe_fault(world, fault, [], "no fault was injected")
