"""A fault lasts as long as its step says; one that lasts "up to" a time ends when its effect has been judged."""

from dataclasses import replace
from unittest.mock import MagicMock

import pytest

from holdfast.scenario import durations, incident
from holdfast.scenario.injection.injector import Injector
from holdfast.scenario.world import World
from holdfast.stores.common.failover import Failover
from support.tests.controls.customers import INJECTION, POD, attempts, customers


@pytest.fixture
def waited(monkeypatch):
    moments = []
    monkeypatch.setattr(incident, "wait_until", lambda _, moment, __: moments.append(moment))
    return moments


def frozen(up_to, judged=True):
    """A world whose primary is frozen from second 30.5 on for 60 seconds."""
    world = World(MagicMock(), "scenario")
    made = Injector(world, MagicMock(), MagicMock(), {}, MagicMock(), has_injected=True)
    world.things.put(made)

    class Frozen(Failover):
        def await_effect(self, within):
            return judged

    def begin():
        world.incident = Frozen(world, customers(attempts("sales")), POD, None)
        world.incident.traffic.run.mark = lambda _: 50.0
        world.incident.injection = replace(INJECTION, until=90.0)
        made.active_injections.append(world.incident.injection)

    durations.inject_timed_fault(world, begin, up_to=up_to)
    return world, made


@pytest.mark.parametrize(("up_to", "judged", "waits"), [(False, True, [92.5]), (True, False, [92.5]), (True, True, [])])
def test_a_step_that_needs_the_end_waits_for_it_unless_it_may_come_early(waited, up_to, judged, waits):
    world, made = frozen(up_to, judged)
    end = world.incident.end()
    assert (waited, made.active_injections) == (waits, [])
    assert end.earliest == (90.5 if waits else 50.0)


@pytest.mark.parametrize(("up_to", "waits"), [(False, [92.0]), (True, [])])
def test_the_end_of_a_scenario_keeps_a_stated_duration(waited, up_to, waits):
    durations.await_stated_durations(frozen(up_to)[0])
    assert waited == waits


def test_only_a_member_that_had_confirmed_nothing_before_has_taken_over():
    world, _ = frozen(up_to=True)
    assert not world.incident.is_impact_over()
    later = [
        replace(attempt, answered_by="db-2") if attempt.start > 50 else attempt for attempt in attempts("sales", 20)
    ]
    world.incident.traffic = customers(later)
    assert world.incident.takeover_time() == pytest.approx(50.15)
