"""Runs each step of a team's scenario with the traffic that its `TrafficPlan` names.

That lets a team combine any Given, When and Then steps, and put the Then steps in any order.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from math import inf
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.base.paths import is_user_feature
from holdfast.checks.workloads.replacement import SampleStart
from holdfast.language.traffic_plan import EVERY_STREAM, JUDGING, PlannedStep, Role, TrafficPlan, mistakes_in, plan_of
from holdfast.runner import existing_data
from holdfast.runner.basic_steps import checks_a_page
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.traffic import streams
from holdfast.scenario.traffic.traffic_guard import start_traffic
from holdfast.scenario.world import World
from holdfast.stores.common.failover import Failover
lazy from holdfast.checks import outcomes, served, shared_incidents
lazy from holdfast.checks.web.opened_page import PagesAreChecked
lazy from holdfast.scenario.judging.outages import publish
lazy from holdfast.stores.common.base_store import begin_writing, find_any_store


def run_step(world: World, scenario: Any, step: Any, run: Callable[[], None]) -> None:
    """Call `run`, which performs the step, once for each stream of traffic that the step is about."""
    plan = world.things.find(TrafficPlan) or _begin(world, scenario)
    planned = next((candidate for candidate in plan.steps if candidate.step is step), None)
    if planned is None or not plan.is_usable:  # None: a step that another one has called
        run()
        return
    if planned is plan.with_role(Role.FAULT)[0]:
        _prepare_traffic(world, plan)
    try:
        for name in _streams_to_judge(world, plan, planned):
            streams.select(world, name)
            _run_with_stream(world, plan, planned, run)
            shared_incidents.share(world)
    finally:
        # A team's own steps expect `world.traffic` to be that of the latest Given.
        if planned.role is not Role.TRAFFIC and (given := plan.before(planned).given_streams):
            streams.select(world, given[-1])


def _begin(world: World, scenario: Any) -> TrafficPlan:
    """Make the scenario's plan. If a fault names a database, "the database" means that one in every step."""
    plan = plan_of(scenario, world.installation.profile)
    if world.find_traffic():  # a team's hook has started it
        plan = replace(plan, steps=[])
    world.things.put(plan)
    if is_user_feature(scenario.filename) and checks_a_page(scenario):
        world.things.put(PagesAreChecked())
    if mistake := next(mistakes_in(plan), ""):
        raise Unknown(mistake)
    for fault in plan.with_role(Role.FAULT):
        if fault.victim and fault.victim.store_name:
            world.installation.store_names_by_noun[fault.store] = fault.victim.store_name
    if plan.is_usable and len(plan.given_streams + plan.added_streams) > 1:
        # Registered early, so that it runs after all traffic has stopped.
        world.clean_ups.add("report the outages of all traffic", partial(_publish_other_streams, world))
    existing_data.snapshot_if_compared(world, scenario)
    return plan


def _publish_other_streams(world: World) -> None:
    for name in streams.others(world, only_running=False):
        with streams.selecting(world, name):
            publish(world.traffic, fault_injected=world.traffic.fault_watch.fault_began)


def _prepare_traffic(world: World, plan: TrafficPlan) -> None:
    """Start the traffic that later steps need, and keep the website's traffic running for every check."""
    if streams.CUSTOMERS in plan.given_streams:
        streams.select(world, streams.CUSTOMERS)
        if plan.adds_page_traffic and not world.find_traffic():
            start_traffic(world, world.installation.customers("looking at pages"))
            world.remarks.append("holdfast kept requesting the website's page, because no Given starts such traffic.")
        if plan.with_role(Role.REQUESTS) or len(plan.with_role(Role.DOWNTIME)) > 1:
            world.traffic.specification = replace(world.traffic.specification, continues_after_verdict=True)
    for noun in plan.added_streams:
        injector(world)  # raises if faults are not allowed, before anything is written
        streams.select(world, noun)
        store = find_any_store(world.installation, noun)
        start_traffic(world, begin_writing(store))
        world.remarks.append(f'holdfast wrote test data to "{store.name}", because a step needs writes to judge.')


def _streams_to_judge(world: World, plan: TrafficPlan, planned: PlannedStep) -> list[str]:
    """Return the step's streams. A check for lost data leaves out customers who only read, unless they are alone."""
    names = plan.streams_of(planned)
    checks_all_data = planned.role is Role.DATA and planned.stream == EVERY_STREAM
    if checks_all_data and streams.CUSTOMERS in names and len(names) > 1:
        streams.select(world, streams.CUSTOMERS)
        if outcomes.only_reads(world.traffic):
            names.remove(streams.CUSTOMERS)
    return names


def _run_with_stream(world: World, plan: TrafficPlan, planned: PlannedStep, run: Callable[[], None]) -> None:
    if planned.role is Role.FAULT:
        _run_fault(world, plan.after(planned), run)
    elif planned.role is Role.ELECTION and plan.follows_a_check(planned):
        _run_election_check(world, planned, run)
    else:
        if planned.role in (Role.REQUESTS, Role.DATA):
            _collect_evidence(world, plan, planned)
        run()
        has_several_faults = len(plan.before(planned).with_role(Role.FAULT)) > 1
        if planned.role is Role.REQUESTS and has_several_faults:
            first_fault_at = min((fault.started_at for fault in injector(world).injected), default=inf)
            outcomes.require_all_failures_counted(world.traffic, first_fault_at)


def _run_fault(world: World, rest: TrafficPlan, run: Callable[[], None]) -> None:
    """Inject the fault, and make it an incident if a later step needs one."""
    earlier = shared_incidents.active_injections(world)
    run()
    injected = [injection for injection in shared_incidents.active_injections(world) if injection not in earlier]
    has_writers = streams.selected(world) != streams.CUSTOMERS or streams.others(world)
    if injected and (has_writers or rest.with_role(Role.DOWNTIME)):
        shared_incidents.record_change(world, injected[0])


def _run_election_check(world: World, planned: PlannedStep, run: Callable[[], None]) -> None:
    """Check for a new primary. If earlier steps have used up the limit, the writes must show that it came in time."""
    incident = world.find_incident(Failover)
    limit = planned.arguments.get("limit", 0.0)
    is_late = incident is not None and limit > 0 and not incident.seconds_left(limit)
    run()
    if incident and is_late:
        outcomes.assert_took_over_within(incident, limit)


def _collect_evidence(world: World, plan: TrafficPlan, planned: PlannedStep) -> None:
    """Keep the traffic running until this step and the later ones have enough data, because this step stops it."""
    if world.traffic.running_probes.stopped:
        return
    stream = streams.selected(world)
    later = [step for step in plan.after(planned).with_role(*JUDGING) if stream in plan.streams_of(step)]
    incident = world.find_incident(Incident)
    if incident and (later or not incident.injection.fault.seconds):
        if incident.is_ongoing and not world.things.find(SampleStart):
            incident.await_end()
        incident.settle(max((step.arguments.get("limit", 0.0) for step in later), default=0.0))
    if planned.role is Role.DATA and any(step.role is Role.REQUESTS for step in later):
        served.collect_statistics(world)
