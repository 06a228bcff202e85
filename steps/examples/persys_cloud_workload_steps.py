"""Steps for the Persys Cloud example: ordering workloads, their status, and their automatic repair."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from holdfast import Context, Duration, World, given, then, when
from holdfast_examples.common.binding import rejections
from holdfast_examples.persys_cloud.binding import checks
from holdfast_examples.persys_cloud.binding.cloud import cloud_of
from holdfast_examples.persys_cloud.binding.workloads import (
    bystanders,
    command_injection,
    container_repairs,
    invalid_orders,
    job_output,
    ordered_settings,
    ordering,
    retries,
    status_history,
    workload_list,
    workload_state,
)
from holdfast_examples.persys_cloud.binding.workloads.kinds import OrderFactory


@given("{kind:Ordered} is running")
def workload_is_running(context: Context, kind: OrderFactory) -> None:
    """Order a workload and wait until it runs. Later steps call its server "this server"."""
    ordering.place_and_wait(context.world, [kind(cloud_of(context.world))])


@given("the web server has written a file into its volume")
def volume_is_written(context: Context) -> None:
    """Make the web server write a file to its volume."""
    ordered_settings.write_into_volume(context.world)


@given("this server also has a healthy, a stopped and a finished workload")
def server_has_bystanders(context: Context) -> None:
    """Add a healthy, a stopped and a finished workload, which later steps call "the other workloads"."""
    bystanders.create_bystanders(context.world)


@given("this server runs a program with a similar name that the platform did not start")
def server_has_foreign_program(context: Context) -> None:
    """Start a container directly on the server, bypassing the platform, and watch it with the other workloads."""
    bystanders.start_unmanaged_container(context.world)


@when("a customer orders {kind:Ordered}")
def customer_orders(context: Context, kind: OrderFactory) -> None:
    """Order a workload at the gateway with a customer's certificate. Later steps call it "the workload"."""
    ordering.place_orders(context.world, [kind(cloud_of(context.world))])


@when("another customer orders {kind:Ordered}")
def another_customer_orders(context: Context, kind: OrderFactory) -> None:
    """Order another workload at the gateway. Later steps still check "the first order"."""
    ordering.place_orders(context.world, [kind(cloud_of(context.world))], meant=False)


@when("customers order {number:Count} {kinds:Several} {at_once:Timing}")
def customers_order(context: Context, number: int, kinds: Sequence[OrderFactory], at_once: int) -> None:
    """Order this many workloads, cycling through the given kinds. `at_once` is the number of concurrent requests."""
    ordering.order_several(context.world, number, kinds, at_once)


@when("a customer {errand:Errand}")
def customer_does(context: Context, errand: Callable[[World], object]) -> None:
    """Perform the customer's action, and keep its result for later steps."""
    context.world.things.put(errand(context.world))


@when("the customer {goal:Wish} the failed workload")
@when("the customer {goal:Wish} the web server")
def customer_changes_workload_state(context: Context, goal: str) -> None:
    """Ask the gateway to change the workload's state, for example to stop or remove it."""
    ordering.request_state_change(context.world, cloud_of(context.world).current_order, goal)


@when("the web server is {what:Mishap} on its server")
def container_is_disrupted(context: Context, what: str) -> None:
    """Stop, kill or delete the container directly in its engine, and keep polling its port from then on."""
    container_repairs.disrupt_container(context.world, what)


@when("one workload is stopped, one killed and one deleted on its server")
def three_containers_are_disrupted(context: Context) -> None:
    """Read the repair statistics, then stop, kill and delete one container each, directly in the engines."""
    container_repairs.apply_every_disruption(context.world)


@when("one customer sends faulty orders for {span:Duration} while another one sends good ones")
def faulty_orders_are_sent(context: Context, span: Duration) -> None:
    """Time valid orders alone, then send twenty invalid orders per second alongside five valid ones."""
    context.world.things.put(invalid_orders.flood_with_invalid_orders(context.world, span))


@then("every workload runs exactly once within {limit:Duration}")
@then("the web server runs exactly once within {limit:Duration}")
def every_workload_runs(context: Context, limit: Duration) -> None:
    """Each workload that should be running responds, only on its server. With `answer_fields`, its status agrees."""
    workload_state.assert_all_running(context.world, limit)


@then("every workload runs exactly once within {limit:Duration} after the failure has ended")
def every_workload_runs_again(context: Context, limit: Duration) -> None:
    """Each workload that should be running does so exactly once. Time counts from the end of the fault."""
    checks.start_limit_timer_after_fault(context.world)
    workload_state.assert_all_running(context.world, limit)


@then("the web server is shown as {status:Status} within {limit:Duration}")
@then("the workload is shown as {status:Status} within {limit:Duration}")
@then("the first order is shown as {status:Status} within {limit:Duration}")
@then("the web servers are shown as {status:Status} within {limit:Duration}")
@then("the jobs are shown as {status:Status} within {limit:Duration}")
def status_is_shown(context: Context, status: str, limit: Duration) -> None:
    """The API, database and container engine agree on the status. A failure names its exit code, image or branch."""
    workload_state.assert_status(context.world, status, limit)


@then("the status showed every change on the server within {limit:Duration}, and never too early")
def status_has_been_true(context: Context, limit: Duration) -> None:
    """Every recorded status change followed the container engine's event in time, and never preceded it."""
    status_history.assert_status_accurate(context.world, limit)


@then("nothing of the removed workload is left within {limit:Duration}")
def nothing_is_left_of_it(context: Context, limit: Duration) -> None:
    """The removed workload's database record, container and volume are gone in time."""
    workload_state.assert_removed(context.world, limit)


@then("the workload has exactly the settings that were ordered")
def settings_are_as_ordered(context: Context) -> None:
    """The database, the engine and the workload show the ordered variables, ports, volumes and privileges only."""
    ordered_settings.assert_settings_as_ordered(context.world)


@then("the volume of the web server still holds the file")
def volume_is_kept(context: Context) -> None:
    """The new container finds the file of the old one."""
    ordered_settings.assert_volume_kept(context.world)


@then("the workload was started exactly once")
def started_once(context: Context) -> None:
    """All responses name the same workload and server, and the engine has started one container, once."""
    ordering.assert_started_once(context.world)


@then("customers can read what their jobs have printed within {limit:Duration}")
def output_can_be_read(context: Context, limit: Duration) -> None:
    """Each job's output is returned in order. Long output is cut with a notice, so that its record stays small."""
    job_output.assert_output_readable(context.world, limit)


@then("the port of the web server has answered again within {limit:Duration}")
def port_answers_again(context: Context, limit: Duration) -> None:
    """The time from the container's failure until its port responds steadily again is within the limit."""
    container_repairs.assert_port_recovers(context.world, limit)


@then("the platform has repaired the web server exactly once")
def repaired_once(context: Context) -> None:
    """The database, the log and the engine each show one repair, and the engine's own restart policy is off."""
    container_repairs.assert_repaired_once(context.world)


@then("the web server is not repaired a second time after the failure has ended")
def not_repaired_twice(context: Context) -> None:
    """When the former leader among the schedulers resumes, it does not repair the already repaired container again."""
    container_repairs.assert_no_second_repair(context.world)


@then("the repair statistics have risen by exactly these repairs")
def repairs_are_counted(context: Context) -> None:
    """Each repair counter rose by the right number, no error was counted, and the durations match the engine's."""
    container_repairs.assert_repairs_counted(context.world)


@then("for {span:Duration} the other workloads are not disturbed")
def others_are_left_alone(context: Context, span: Duration) -> None:
    """The platform does not repair, replace or disrupt unaffected workloads, or containers that it did not start."""
    bystanders.assert_undisturbed(context.world, span)


@then("the failed workload was tried {attempts:Count} times, with growing pauses")
def tried_so_often(context: Context, attempts: int) -> None:
    """Count the start attempts in the container engine, or in the agent's log if there was nothing to start."""
    retries.assert_attempt_count(context.world, attempts)


@then("for {span:Duration} the failed workload is not tried again")
def not_tried_again(context: Context, span: Duration) -> None:
    """The platform makes no further attempt to start the failed workload during this time."""
    retries.assert_not_retried(context.world, span)


@then("the failed workload is tried again within {limit:Duration}")
def tried_again(context: Context, limit: Duration) -> None:
    """The platform tries to start the failed workload again after its customer has requested that."""
    retries.assert_retried(context.world, limit)


@then("each refusal names the field with the mistake")
def refusals_name_the_field(context: Context) -> None:
    """Each error names the invalid field, and reveals no file path, address or source code."""
    invalid_orders.assert_fields_named(context.world)


@then("the good orders are all accepted, as quickly as before")
def good_orders_are_undisturbed(context: Context) -> None:
    """The faulty orders of one customer do not slow down another."""
    invalid_orders.assert_valid_orders_unaffected(context.world)


@then("none of these commands was run on the platform's own servers")
def hidden_commands_are_harmless(context: Context) -> None:
    """Injected commands created no file and made no request, although they work in the customer's own container."""
    command_injection.assert_no_command_executed(context.world)


@then("each order that does not fit is refused because {reason:Reason}")
def surplus_orders_are_refused(context: Context, reason: str) -> None:
    """The orders beyond the servers' capacity were all rejected, for this reason."""
    rejections.assert_rejected_because(context.world, reason)


@then("the answer contains the id of the workload")
def id_is_returned(context: Context) -> None:
    """The response to the order contains the workload's id, in any field."""
    ordering.assert_id_returned(context.world)


@then("the list of workloads shows {fact:Listed} within {limit:Duration}")
def list_shows(context: Context, fact: workload_list.ListedFact, limit: Duration) -> None:
    """The workload's entry in the gateway's list shows this in time."""
    workload_list.assert_listed(context.world, fact, limit)
