"""Figures and logs: what a system tells of its own work.

Every run loads these steps. Each imports from the examples only when it runs, so that other runs import no example.
Uses holdfast's internal modules for the checks of request IDs and resource usage.
"""

from __future__ import annotations

from holdfast import Context, Duration, expect, then
from holdfast.checks.autoscaler import autoscaler
from holdfast.checks.web import logs, request_ids
from holdfast.plugin.checks import HttpResponses


@then("all of this is counted exactly once")
def everything_is_counted_once(context: Context) -> None:
    """The sum over all instances has risen by exactly what was served, not one more or less."""
    from holdfast_examples.common.binding import counter_checks

    counted = context.world.things.get(counter_checks.CounterReadings)
    expect(counted, counter_checks.match_the_traffic(), "The counters do not show what was served")


@then("no count ever goes down")
def no_counter_decreases(context: Context) -> None:
    """However often an instance is read, its counters only rise."""
    from holdfast_examples.common.binding import counter_checks

    counted = context.world.things.get(counter_checks.CounterReadings)
    expect(counted, counter_checks.never_go_back(), "The counters of an instance go up and down")


@then("it is known how busy every instance was in the last {age:Duration}")
def use_is_known(context: Context, age: Duration) -> None:
    """Every running instance has fresh figures of its processor and memory; a new one gets them soon."""
    autoscaler.demand_known_use(context.world, age)


@then("every request can be followed through the logs")
def requests_can_be_followed(context: Context) -> None:
    """Front, application and, where there is work, the background worker tell of the request by the same number."""
    from holdfast_examples.common.binding import log_checks

    day = context.world.things.get(log_checks.ExpectedLogs)
    look, matcher = log_checks.follower_of(context.world.installation, day), log_checks.can_be_followed(day)
    context.world.eventually(look, matcher, logs.WRITTEN_S, "A request cannot be followed through the logs")


@then("every line in the logs says when, where and what")
def lines_have_agreed_fields(context: Context) -> None:
    """Every line of the system's own services can be read by a machine and has the agreed fields."""
    from holdfast_examples.common.binding import log_checks

    system, day = context.world.installation, context.world.things.get(log_checks.ExpectedLogs)
    found = log_checks.read_logs(system, day.format)
    expect(found, log_checks.have_the_agreed_fields(day), "A line in the logs does not say what was agreed")


@then("no customer is named in the logs")
def nobody_is_named(context: Context) -> None:
    """Not even where something went wrong."""
    from holdfast_examples.common.binding import log_checks

    system, day = context.world.installation, context.world.things.get(log_checks.ExpectedLogs)
    expect(log_checks.read_logs(system, day.format), log_checks.name_nobody(day), "The logs name a customer")


@then("every answer has the number of its request")
def answers_have_their_numbers(context: Context) -> None:
    """Whoever calls support can say which request it was."""
    asked = context.world.things.latest(HttpResponses)
    expect(asked, request_ids.keep_their_numbers(), "An answer does not have the number of its request")


@then("every answer has a new number")
def answers_have_new_numbers(context: Context) -> None:
    """The number of its request could not be used."""
    asked = context.world.things.latest(HttpResponses)
    expect(asked, request_ids.get_new_numbers(), "A number that nobody can use was kept")


@then("the old number is in no log")
def old_number_is_in_no_log(context: Context) -> None:
    """The request is there under its new number."""
    request_ids.demand_forgotten(context.world)


@then("every request is in the log of the {part:Part}")
def requests_are_logged(context: Context, part: str) -> None:
    """Under the number that came back with its answer."""
    request_ids.demand_logged(context.world, part)
