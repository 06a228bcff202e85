"""Journeys run on an agent that has started as in its pod: from the bootstrap, with only the bundle."""

from __future__ import annotations

from pathlib import Path

import pytest

from holdfast.checks.web.generic_system import GenericSystem
from holdfast.journeys.customer import Customer
from holdfast.journeys.step_text import add_actions, parse_actions
from holdfast.observer.plan import JourneyProbe, ProbePlan
from holdfast.profiles.observer import ObserverSection
from support.tests.journeys.lab import API, Lab
from support.tests.observer.pod import output_in_pod
from support.tests.observer.test_bundle import observing

pytestmark = pytest.mark.process


def test_a_new_agent_performs_and_repeats_actions(lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    system = GenericSystem(lab.scenario(API).world)
    customer = Customer(system, system.profile.site.actions)
    _, actions = parse_actions(system.profile, "signs in and orders 2 rings")
    script = add_actions(customer.script(repeated=True), actions, [()], customer.name)
    journey = customer.build_payload(script.steps)

    with observing(tmp_path, monkeypatch, ()) as (observer, routes):
        routes.proxy = False  # the fake proxy passes on only JSON, and a journal is NDJSON
        observer.ensure(ObserverSection(), 1)
        result = observer.ask({"kind": "actions", "seq": "999999", **journey}, 60)
        assert (result["step"], result["status"]) == (-1, 201)

        run = observer.start(ProbePlan([JourneyProbe("orders", 5, 60, journey)], 60))
        run.wait_confirmed(1, "orders", 60)
        run.stop()


def test_the_process_of_a_stores_probe_loads_no_journey_code(tmp_path: Path) -> None:
    code = (
        "import sys, holdfast.observer.agent.probe_process; print([name for name in sys.modules if 'journeys' in name])"
    )
    assert output_in_pod(tmp_path, "-c", code) == "[]"
