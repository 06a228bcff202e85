"""Figures and logs: what a system tells of its own work."""

from __future__ import annotations

from holdfast.base.expect import expect
from holdfast.checks.autoscaler import autoscaler
from holdfast.checks.web import logs, metrics, request_ids
from holdfast.runner.grammar import then
from holdfast.runner.vocabulary import Duration
from holdfast.scenario.inspections.results import HttpResponses
from holdfast.scenario.world import BehaveContext


@then("all of this is counted exactly once")
def everything_is_counted_once(context: BehaveContext) -> None:
    """The sum over all instances has risen by exactly what was served, not one more or less."""
    counted = context.world.things.get(metrics.CounterReadings)
    expect(counted, metrics.match_the_traffic(), "The counters do not show what was served")


@then("no count ever goes down")
def no_counter_decreases(context: BehaveContext) -> None:
    """However often an instance is read, its counters only rise."""
    counted = context.world.things.get(metrics.CounterReadings)
    expect(counted, metrics.never_go_back(), "The counters of an instance go up and down")


@then("it is known how busy every instance was in the last {age:Duration}")
def use_is_known(context: BehaveContext, age: Duration) -> None:
    """Every running instance has fresh figures of its processor and memory; a new one gets them soon."""
    autoscaler.demand_known_use(context.world, age)


@then("every request can be followed through the logs")
def requests_can_be_followed(context: BehaveContext) -> None:
    """Front, application and, where there is work, the background worker tell of the request by the same number."""
    day = context.world.things.get(logs.ExpectedLogs)
    look, matcher = logs.follower_of(context.world.installation, day), logs.can_be_followed(day)
    context.world.eventually(look, matcher, logs.WRITTEN_S, "A request cannot be followed through the logs")


@then("every line in the logs says when, where and what")
def lines_have_agreed_fields(context: BehaveContext) -> None:
    """Every line of the system's own services can be read by a machine and has the agreed fields."""
    system, day = context.world.installation, context.world.things.get(logs.ExpectedLogs)
    found = logs.read_logs(system, day.format)
    expect(found, logs.have_the_agreed_fields(day), "A line in the logs does not say what was agreed")


@then("no customer is named in the logs")
def nobody_is_named(context: BehaveContext) -> None:
    """Not even where something went wrong."""
    system, day = context.world.installation, context.world.things.get(logs.ExpectedLogs)
    expect(logs.read_logs(system, day.format), logs.name_nobody(day), "The logs name a customer")


@then("every answer has the number of its request")
def answers_have_their_numbers(context: BehaveContext) -> None:
    """Whoever calls support can say which request it was."""
    asked = context.world.things.latest(HttpResponses)
    expect(asked, request_ids.keep_their_numbers(), "An answer does not have the number of its request")


@then("every answer has a new number")
def answers_have_new_numbers(context: BehaveContext) -> None:
    """The number of its request could not be used."""
    asked = context.world.things.latest(HttpResponses)
    expect(asked, request_ids.get_new_numbers(), "A number that nobody can use was kept")


@then("the old number is in no log")
def old_number_is_in_no_log(context: BehaveContext) -> None:
    """The request is there under its new number."""
    request_ids.demand_forgotten(context.world)


@then("every request is in the log of the {part:Part}")
def requests_are_logged(context: BehaveContext, part: str) -> None:
    """Under the number that came back with its answer."""
    request_ids.demand_logged(context.world, part)
