"""Steps about the metrics, logs and request IDs of the example systems.

Every run loads these steps. Each imports from the examples only when it runs, so that other runs import no example.
Uses holdfast's internal modules for the checks of request IDs and resource usage.
"""

from __future__ import annotations

from holdfast import Context, Duration, expect, then
from holdfast.checks.autoscaler import autoscaler
from holdfast.checks.web import logs, request_ids
from holdfast.plugin.checks import HttpResponses


@then("the metrics count every request exactly once")
def everything_is_counted_once(context: Context) -> None:
    """The counters, summed over all pods, have risen by exactly the number of requests served."""
    from holdfast_examples.common.binding import counter_checks

    readings = context.world.things.get(counter_checks.CounterReadings)
    expect(readings, counter_checks.match_the_traffic(), "The metrics do not match the requests that were served")


@then("no counter in the metrics ever goes down")
def no_counter_decreases(context: Context) -> None:
    """No pod's counter decreased from one reading to the next."""
    from holdfast_examples.common.binding import counter_checks

    readings = context.world.things.get(counter_checks.CounterReadings)
    expect(readings, counter_checks.never_decrease(), "A counter in the metrics of a pod has decreased")


@then("the CPU and memory metrics of every pod are at most {age:Duration} old")
def resource_usage_is_reported(context: Context, age: Duration) -> None:
    """Every running pod has recent CPU and memory metrics. A new pod is given a short time to get them."""
    autoscaler.assert_fresh_metrics(context.world, age)


@then("every request can be followed through the logs")
def requests_can_be_followed(context: Context) -> None:
    """The proxy, the application and any background worker involved all log a request under the same ID."""
    from holdfast_examples.common.binding import log_checks

    expected = context.world.things.get(log_checks.ExpectedLogs)
    read_logs = log_checks.logged_requests_poller(context.world.installation, expected)
    reason = "A request cannot be followed through the logs"
    context.world.eventually(read_logs, log_checks.can_be_followed(expected), logs.LOG_DELAY_S, reason)


@then("every log line says what happened, when and where")
def lines_have_agreed_fields(context: Context) -> None:
    """Every log line of the system's own services is machine-readable and has the agreed fields."""
    from holdfast_examples.common.binding import log_checks

    system, expected = context.world.installation, context.world.things.get(log_checks.ExpectedLogs)
    pod_logs = log_checks.read_logs(system, expected.format)
    expect(pod_logs, log_checks.have_the_required_fields(expected), "A log line does not have the required fields")


@then("no customer is named in the logs")
def nobody_is_named(context: Context) -> None:
    """No log line identifies a customer, not even an error message."""
    from holdfast_examples.common.binding import log_checks

    system, expected = context.world.installation, context.world.things.get(log_checks.ExpectedLogs)
    expect(
        log_checks.read_logs(system, expected.format),
        log_checks.contain_no_customer_names(expected),
        "The logs contain a customer's name or ID",
    )


@then("every answer has the ID of its request")
def answers_have_their_numbers(context: Context) -> None:
    """Every response carries the ID of its request, so that a customer can quote it to support."""
    responses = context.world.things.latest(HttpResponses)
    expect(responses, request_ids.echo_request_ids(), "A response does not carry the ID of its request")


@then("every answer has a new request ID")
def answers_have_new_numbers(context: Context) -> None:
    """Every response carries a newly generated request ID, because the client's ID was invalid."""
    responses = context.world.things.latest(HttpResponses)
    expect(responses, request_ids.have_new_request_ids(), "An invalid request ID was not replaced")


@then("no log contains the invalid request ID")
def old_number_is_in_no_log(context: Context) -> None:
    """The logs have the request under its new ID, and never mention the invalid one."""
    request_ids.assert_rejected_ids_not_logged(context.world)


@then("every request is in the log of the {part:Part}")
def requests_are_logged(context: Context, part: str) -> None:
    """This part has logged each request under the ID that its response carried."""
    request_ids.assert_ids_logged(context.world, part)
