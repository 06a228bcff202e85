"""The steps of the scenarios that `plan.py` writes. No other run loads them."""

from __future__ import annotations

import os
from contextlib import closing, suppress
from dataclasses import replace
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.base.terminal import activity
from holdfast.checks.existing_data import comparison
from holdfast.commands.watch import plan
from holdfast.commands.watch.coordinator import ADDRESS_VARIABLE, CoordinatedChange
from holdfast.facts.caveats import attach_caveat
from holdfast.facts.redaction import mask_secrets
from holdfast.journeys.client import traffic as client_traffic
from holdfast.language.grammar import given, then, when
from holdfast.profiles.watch import parse_duration
from holdfast.runner.feature_targets import target_of_feature
from holdfast.runner.host_cpu import CpuTicks
from holdfast.scenario.cleanup.left_data import RecordsRemain
from holdfast.scenario.traffic.traffic_guard import guard_of, start_traffic
from holdfast.scenario.world import Context, World
from holdfast.stores.common.base_store import begin_writing, find_any_store
from holdfast.watch import judging
from holdfast.watch.change import TeamChange, measure_change, record_changes
from holdfast.watch.changes.history import history_from
from holdfast.watch.changes.log import ChangeLog


def _connect(world: World) -> CoordinatedChange:
    change = CoordinatedChange(os.environ[ADDRESS_VARIABLE], world.suite.check_lease)

    def leave() -> None:
        with closing(change), suppress(Unknown):  # the watch has ended, so nobody needs to know
            if world.things.find(RecordsRemain):
                change.report_left_records()

    world.register("leave the watch", leave)  # first, so that it follows the removal of the test data
    world.things.put(change)
    mask_secrets(*change.settings.secrets)
    return change


def _join_watch(world: World) -> None:
    change = _connect(world)
    for omission in plan.describe_omissions(world.suite.profile):
        attach_caveat(omission)
    change.await_first_reading()


@given(plan.PAGES.given)
def pages_are_requested(context: Context) -> None:
    """Keep requesting the website's page: less often if its journey runs too."""
    system = context.world.installation
    _join_watch(context.world)
    kind = "looking at pages as usual" if system.profile.site.default_journey else "looking at pages"
    start_traffic(context.world, system.customers(kind))


@given(plan.JOURNEY.given)
def journey_is_repeated(context: Context) -> None:
    """Keep repeating the website's journey, with its writes."""
    _join_watch(context.world)
    start_traffic(context.world, context.world.installation.customers("using the website"))


@given(plan.CLIENT.given)
def client_is_repeated(context: Context) -> None:
    """Keep running the team's own client."""
    world = context.world
    _join_watch(world)
    start_traffic(world, client_traffic.start(world.installation, world.subject))


@given(plan.WRITES.given)
def store_is_written_to(context: Context) -> None:
    """Keep writing test data to the store."""
    world = context.world
    _join_watch(world)
    noun = world.suite.profile.stores[world.subject].noun
    start_traffic(world, begin_writing(find_any_store(world.installation, noun)))


@given("holdfast has read the existing data")
def existing_data_is_read(context: Context) -> None:
    """Read the profile's `existing_data`, before any traffic starts."""
    change = _connect(context.world)
    context.world.things.take(CpuTicks)  # a busy machine explains no changed data
    comparison.take_snapshot(context.world)
    record_changes(context.world)
    change.await_first_reading()


@when("the change is over and the test data is removed")
def change_is_over(context: Context) -> None:
    """Wait until the other scenarios have measured the change, and removed what they wrote."""
    context.world.things.get(CoordinatedChange).await_end_of_clean_ups()


@then("the existing data is unchanged")
def existing_data_has_survived(context: Context) -> None:
    """The profile's `existing_data` is as it was before the change."""
    change = context.world.things.get(CoordinatedChange)
    log = context.world.things.take(ChangeLog)[0]  # the other scenarios report it
    causes = [f"at the same time, the {job.name} ran" for job in history_from(log, {}, {}).jobs]
    comparison.assert_unchanged(context.world, own_records_remain=change.do_records_remain(), causes=causes)


@when("the watched change is made")
def change_is_made(context: Any) -> None:
    """Measure from the start of the command, or of the period, until the cluster has settled and requests succeed."""
    world: World = context.world
    change = world.things.get(CoordinatedChange)
    limits = change.settings.limits[target_of_feature(context.feature).profile]
    # A higher rate would load a live system, and one scenario's burst would show in the latency of the others.
    # A release replaces instances, so its sample has to reach those, and not each connection of a pool.
    world.traffic.specification = replace(world.traffic.specification, max_rate=0.0, pool_size=1)
    with activity("warming up"):
        guard_of(world).warm_up()
        change.await_other_traffic()
    world.suite.stop.check_before_fault(TeamChange(change.title))
    measure_change(world, change, parse_duration(limits.settle_timeout))
    if change.is_interrupted():
        world.traffic.stop_all()
    else:
        judging.end_traffic(world, world.suite.limits.settle + parse_duration(limits.max_downtime or "0s"))
    with activity("waiting for the other traffic to end"):
        change.await_end_of_all_traffic()
    context.scenario.continue_after_failed_step = True


@then("each confirmed write is read back")
def writes_are_read_back(context: Context) -> None:
    """No confirmed write is lost, altered or stored twice."""
    judging.assert_no_lost_writes(context.world)


@then("outages are reported")
@then("outages are limited to {limit}")
def outages_are_limited(context: Context, limit: str = "") -> None:
    """No period of failed or stalled requests was longer than the limit."""
    judging.assert_downtime(context.world, parse_duration(limit) if limit else None)


@then("failures are reported")
@then("failures are limited to {limit}")
def failures_are_limited(context: Context, limit: str = "") -> None:
    """At most this number or share of the requests has failed."""
    judging.assert_failed_requests(context.world, limit)


@then("customers stay signed in")
def sessions_survive(context: Context) -> None:
    """The website has not rejected the journey's session when its pods, or those of a store, changed."""
    judging.assert_sessions_survive(context.world)


@then("p95 latency is limited to {limit}")
def latency_is_limited(context: Context, limit: str) -> None:
    """95 % of the successful requests were answered within the limit."""
    judging.assert_latency(context.world, parse_duration(limit))


@then("the change has settled within {limit}")
def change_has_settled(context: Context, limit: str) -> None:
    """The rollouts and Jobs of the change were seen, and were over when the measurement ended. No Job has failed."""
    del limit  # the When step has applied it
    judging.require_settled(context.world)
    if not context.world.things.get(CoordinatedChange).settings.has_period:
        judging.require_end_seen(context.world)
