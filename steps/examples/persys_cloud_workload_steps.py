"""Steps for the Persys Cloud example: ordering workloads, their status, and their automatic repair."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from holdfast import Context, Duration, World, given, then, when
from holdfast_examples.persys_cloud.binding import checks
from holdfast_examples.persys_cloud.binding.cloud import cloud_of
from holdfast_examples.persys_cloud.binding.workloads import (
    bystanders,
    details,
    faulty,
    hidden_commands,
    mishaps,
    ordering,
    printed,
    retries,
    sights,
    stories,
)
from holdfast_examples.persys_cloud.binding.workloads.kinds import Kind


@given("{kind:Ordered} is running")
def workload_is_running(context: Context, kind: Kind) -> None:
    """Order a workload and wait until it runs. Later steps call its server "this server"."""
    ordering.have(context.world, [kind(cloud_of(context.world))])


@given("the web server has written a file into its volume", formerly="it has written something into its volume")
def volume_is_written(context: Context) -> None:
    """Make the web server write a file to its volume."""
    details.write_into_volume(context.world)


@given("this server also has a healthy, a stopped and a finished workload")
def server_has_bystanders(context: Context) -> None:
    """Add a healthy, a stopped and a finished workload, which later steps call "the other workloads"."""
    bystanders.gather(context.world)


@given(
    "this server runs a program with a similar name that the platform did not start",
    formerly="somebody else runs a program with a similar name there",
)
def server_has_foreign_program(context: Context) -> None:
    """Start a container directly on the server, bypassing the platform, and watch it with the other workloads."""
    bystanders.start_foreign(context.world)


@when("a customer orders {kind:Ordered}")
def customer_orders(context: Context, kind: Kind) -> None:
    """Order a workload at the gateway with a customer's certificate. Later steps call it "the workload"."""
    ordering.place(context.world, [kind(cloud_of(context.world))])


@when("another customer orders {kind:Ordered}")
def another_customer_orders(context: Context, kind: Kind) -> None:
    """Order another workload at the gateway. Later steps still check "the first order"."""
    ordering.place(context.world, [kind(cloud_of(context.world))], meant=False)


@when("customers order {number:Count} {kinds:Several} {at_once:Timing}")
def customers_order(context: Context, number: int, kinds: Sequence[Kind], at_once: int) -> None:
    """Order this many workloads, cycling through the given kinds."""
    ordering.order_several(context.world, number, kinds, at_once)


@when("a customer {errand:Errand}")
def customer_does(context: Context, errand: Callable[[World], object]) -> None:
    """Perform the customer's action, and keep its result for later steps."""
    context.world.things.put(errand(context.world))


@when("the customer {goal:Wish} the failed workload")
@when("the customer {goal:Wish} the web server", formerly="the customer {goal:Wish} it")
def customer_changes_workload_state(context: Context, goal: str) -> None:
    """Ask the gateway to change the workload's state, for example to stop or remove it."""
    ordering.wish(context.world, cloud_of(context.world).it, goal)


@when("the web server is {what:Mishap} on its server", formerly="it is {what:Mishap} on its server")
def container_is_disrupted(context: Context, what: str) -> None:
    """Stop, kill or delete the container directly in its engine, and keep polling its port from then on."""
    mishaps.happen(context.world, what)


@when("one workload is stopped, one killed and one deleted on its server")
def three_containers_are_disrupted(context: Context) -> None:
    """Read the repair statistics, then stop, kill and delete one container each, directly in the engines."""
    mishaps.happen_in_every_way(context.world)


@when("one customer sends faulty orders for {span:Duration} while another one sends good ones")
def faulty_orders_are_sent(context: Context, span: Duration) -> None:
    """Time valid orders alone, then send twenty invalid orders per second alongside five valid ones."""
    context.world.things.put(faulty.flood(context.world, span))


@then("every workload runs exactly once within {limit:Duration}")
@then("the web server runs exactly once within {limit:Duration}")
def every_workload_runs(context: Context, limit: Duration) -> None:
    """Each workload that should be running responds, is shown as running, and exists only on its assigned server."""
    sights.demand_running(context.world, limit)


@then("every workload runs exactly once within {limit:Duration} after the failure has ended")
def every_workload_runs_again(context: Context, limit: Duration) -> None:
    """Each workload that should be running does so exactly once. Time counts from the end of the fault."""
    checks.count_from_the_end(context.world)
    sights.demand_running(context.world, limit)


@then("the web server is shown as {status:Status} within {limit:Duration}")
@then(
    "the workload is shown as {status:Status} within {limit:Duration}",
    formerly="it is shown as {status:Status} within {limit:Duration}",
)
@then("the first order is shown as {status:Status} within {limit:Duration}")
@then("the web servers are shown as {status:Status} within {limit:Duration}")
@then("the jobs are shown as {status:Status} within {limit:Duration}")
def status_is_shown(context: Context, status: str, limit: Duration) -> None:
    """The API, database and container engine agree on the status. A failure names its exit code, image or branch."""
    sights.demand_status(context.world, status, limit)


@then(
    "the status showed every change on the server within {limit:Duration}, and never too early",
    formerly="every status has followed the server within {limit:Duration}, and none went before it",
)
def status_has_been_true(context: Context, limit: Duration) -> None:
    """Every recorded status change followed the container engine's event in time, and never preceded it."""
    stories.demand_true(context.world, limit)


@then(
    "nothing of the removed workload is left within {limit:Duration}",
    formerly="nothing of it is left within {limit:Duration}",
)
def nothing_is_left_of_it(context: Context, limit: Duration) -> None:
    """The removed workload's database record, container and volume are gone in time."""
    sights.demand_gone(context.world, limit)


@then(
    "the workload has exactly the settings that were ordered", formerly="it has exactly the settings that were ordered"
)
def settings_are_as_ordered(context: Context) -> None:
    """The database, the engine and the workload show the ordered variables, ports, volumes and privileges only."""
    details.demand_as_ordered(context.world)


@then("the volume of the web server still holds the file", formerly="its volume still holds what it has written")
def volume_is_kept(context: Context) -> None:
    """The new container finds the file of the old one."""
    details.demand_volume_kept(context.world)


@then("the workload was started exactly once", formerly="it was started exactly once")
def started_once(context: Context) -> None:
    """All responses name the same workload and server, and the engine has started one container, once."""
    ordering.demand_started_once(context.world)


@then("customers can read what their jobs have printed within {limit:Duration}")
def output_can_be_read(context: Context, limit: Duration) -> None:
    """Each job's output is returned in order. Long output is cut with a notice, so that its record stays small."""
    printed.demand_readable(context.world, limit)


@then(
    "the port of the web server has answered again within {limit:Duration}",
    formerly="its port has answered again within {limit:Duration}",
)
def port_answers_again(context: Context, limit: Duration) -> None:
    """The time from the container's failure until its port responds steadily again is within the limit."""
    mishaps.demand_port_back(context.world, limit)


@then("the platform has repaired the web server exactly once", formerly="the platform has repaired it exactly once")
def repaired_once(context: Context) -> None:
    """The database, the log and the engine each show one repair, and the engine's own restart policy is off."""
    mishaps.demand_repaired_once(context.world)


@then(
    "the web server is not repaired a second time after the failure has ended",
    formerly="it is not repaired a second time after the failure has ended",
)
def not_repaired_twice(context: Context) -> None:
    """A former leader that resumes does not act on its stale state."""
    mishaps.demand_no_second_repair(context.world)


@then("the repair statistics have risen by exactly these repairs")
def repairs_are_counted(context: Context) -> None:
    """Each repair counter rose by the right number, no error was counted, and the durations match the engine's."""
    mishaps.demand_counted(context.world)


@then("for {span:Duration} the other workloads are left alone")
def others_are_left_alone(context: Context, span: Duration) -> None:
    """The other workloads keep their containers, respond if running, and get no repair. Foreign ones stay, too."""
    bystanders.demand_left_alone(context.world, span)


@then(
    "the failed workload was tried {attempts:Count} times, with growing pauses",
    formerly="it was tried {attempts:Count} times, with growing pauses",
)
def tried_so_often(context: Context, attempts: int) -> None:
    """Count the start attempts in the container engine, or in the agent's log if there was nothing to start."""
    retries.demand_tried(context.world, attempts)


@then(
    "for {span:Duration} the failed workload is not tried again", formerly="for {span:Duration} it is not tried again"
)
def not_tried_again(context: Context, span: Duration) -> None:
    """The platform makes no further attempt to start the failed workload during this time."""
    retries.demand_left_alone(context.world, span)


@then(
    "the failed workload is tried again within {limit:Duration}", formerly="it is tried again within {limit:Duration}"
)
def tried_again(context: Context, limit: Duration) -> None:
    """The platform tries to start the failed workload again after its customer has requested that."""
    retries.demand_tried_again(context.world, limit)


@then("each refusal names the field with the mistake")
def refusals_name_the_field(context: Context) -> None:
    """Each error names the invalid field, and reveals no file path, address or source code."""
    faulty.demand_fields_named(context.world)


@then("the good orders are all accepted, as quickly as before")
def good_orders_are_undisturbed(context: Context) -> None:
    """The faulty orders of one customer do not slow down another."""
    faulty.demand_undisturbed(context.world)


@then("none of these commands was run on the platform's own servers")
def hidden_commands_are_harmless(context: Context) -> None:
    """Injected commands created no file and made no request, although they work in the customer's own container."""
    hidden_commands.demand_harmless(context.world)


# Former names, which a team's own steps may import.
customer_wishes = customer_changes_workload_state
mishap_happens = container_is_disrupted
every_mishap_happens = three_containers_are_disrupted
