"""The cloud: what customers order, what becomes of it, and how it is repaired."""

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
    """A customer has ordered it. The next sentences call the server that runs it "this server"."""
    ordering.have(context.world, [kind(cloud_of(context.world))])


@given("the web server has written a file into its volume", formerly="it has written something into its volume")
def volume_is_written(context: Context) -> None:
    """The web server has a file there."""
    details.write_into_volume(context.world)


@given("this server also has a healthy, a stopped and a finished workload")
def server_has_bystanders(context: Context) -> None:
    """The next sentences call them "the other workloads"."""
    bystanders.gather(context.world)


@given(
    "this server runs a program with a similar name that the platform did not start",
    formerly="somebody else runs a program with a similar name there",
)
def server_has_foreign_program(context: Context) -> None:
    """Not through the platform. It is watched together with the other workloads."""
    bystanders.start_foreign(context.world)


@when("a customer orders {kind:Ordered}")
def customer_orders(context: Context, kind: Kind) -> None:
    """At the gateway, with a customer's certificate. The next sentences call it "the workload"."""
    ordering.place(context.world, [kind(cloud_of(context.world))])


@when("another customer orders {kind:Ordered}")
def another_customer_orders(context: Context, kind: Kind) -> None:
    """The same, but "the first order" stays the one that the next sentences check."""
    ordering.place(context.world, [kind(cloud_of(context.world))], meant=False)


@when("customers order {number:Count} {kinds:Several} {at_once:Timing}")
def customers_order(context: Context, number: int, kinds: Sequence[Kind], at_once: int) -> None:
    """Each kind in turn."""
    ordering.order_several(context.world, number, kinds, at_once)


@when("a customer {errand:Errand}")
def customer_does(context: Context, errand: Callable[[World], object]) -> None:
    """The next sentences speak of what came of it."""
    context.world.things.put(errand(context.world))


@when("the customer {goal:Wish} the failed workload")
@when("the customer {goal:Wish} the web server", formerly="the customer {goal:Wish} it")
def customer_wishes(context: Context, goal: str) -> None:
    """At the gateway."""
    ordering.wish(context.world, cloud_of(context.world).it, goal)


@when("the web server is {what:Mishap} on its server", formerly="it is {what:Mishap} on its server")
def mishap_happens(context: Context, what: str) -> None:
    """At the container engine, past the platform; its port is asked all the time from then on."""
    mishaps.happen(context.world, what)


@when("one workload is stopped, one killed and one deleted on its server")
def every_mishap_happens(context: Context) -> None:
    """At the container engines; the repair statistics are read before."""
    mishaps.happen_in_every_way(context.world)


@when("one customer sends faulty orders for {span:Duration} while another one sends good ones")
def faulty_orders_are_sent(context: Context, span: Duration) -> None:
    """Twenty faulty ones a second beside five good ones, which were timed without them before."""
    context.world.things.put(faulty.flood(context.world, span))


@then("every workload runs exactly once within {limit:Duration}")
@then("the web server runs exactly once within {limit:Duration}")
def every_workload_runs(context: Context, limit: Duration) -> None:
    """Each that is to run (no job, nothing stopped) answers, is shown as running, and is on its own server alone."""
    sights.demand_running(context.world, limit)


@then("every workload runs exactly once within {limit:Duration} after the failure has ended")
def every_workload_runs_again(context: Context, limit: Duration) -> None:
    """The same, and the time counts from then."""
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
    """Answer, record and engine agree; the reason of a failure names the exit code, the image or the branch."""
    sights.demand_status(context.world, status, limit)


@then(
    "the status showed every change on the server within {limit:Duration}, and never too early",
    formerly="every status has followed the server within {limit:Duration}, and none went before it",
)
def status_has_been_true(context: Context, limit: Duration) -> None:
    """Every change of each record, from the order on, beside what the engine has done."""
    stories.demand_true(context.world, limit)


@then(
    "nothing of the removed workload is left within {limit:Duration}",
    formerly="nothing of it is left within {limit:Duration}",
)
def nothing_is_left_of_it(context: Context, limit: Duration) -> None:
    """No record, no container, no volume."""
    sights.demand_gone(context.world, limit)


@then(
    "the workload has exactly the settings that were ordered", formerly="it has exactly the settings that were ordered"
)
def settings_are_as_ordered(context: Context) -> None:
    """In the record, at the engine, and as it tells them itself; and no variable, port, volume or right beside."""
    details.demand_as_ordered(context.world)


@then("the volume of the web server still holds the file", formerly="its volume still holds what it has written")
def volume_is_kept(context: Context) -> None:
    """The new container finds the file of the old one."""
    details.demand_volume_kept(context.world)


@then("the workload was started exactly once", formerly="it was started exactly once")
def started_once(context: Context) -> None:
    """All answers name the same workload and server, and the engine has started one container, once."""
    ordering.demand_started_once(context.world)


@then("customers can read what their jobs have printed within {limit:Duration}")
def output_can_be_read(context: Context, limit: Duration) -> None:
    """Each its own lines in their order; too much is cut and says so, and the record stays small."""
    printed.demand_readable(context.world, limit)


@then(
    "the port of the web server has answered again within {limit:Duration}",
    formerly="its port has answered again within {limit:Duration}",
)
def port_answers_again(context: Context, limit: Duration) -> None:
    """From the loss to the first answer after which none failed."""
    mishaps.demand_port_back(context.world, limit)


@then("the platform has repaired the web server exactly once", formerly="the platform has repaired it exactly once")
def repaired_once(context: Context) -> None:
    """Record, log and engine tell of one repair, and the engine's own restart function is off."""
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
    """Each kind by its number, errors by none, and the stated durations agree with those of the engine."""
    mishaps.demand_counted(context.world)


@then("for {span:Duration} the other workloads are left alone")
def others_are_left_alone(context: Context, span: Duration) -> None:
    """Each stays in its container, answers if it runs, and was never repaired; nor is a foreign container touched."""
    bystanders.demand_left_alone(context.world, span)


@then(
    "the failed workload was tried {attempts:Count} times, with growing pauses",
    formerly="it was tried {attempts:Count} times, with growing pauses",
)
def tried_so_often(context: Context, attempts: int) -> None:
    """Counted at the engine, or in the log of the agent where there was nothing to start."""
    retries.demand_tried(context.world, attempts)


@then(
    "for {span:Duration} the failed workload is not tried again", formerly="for {span:Duration} it is not tried again"
)
def not_tried_again(context: Context, span: Duration) -> None:
    """The platform has given up."""
    retries.demand_left_alone(context.world, span)


@then(
    "the failed workload is tried again within {limit:Duration}", formerly="it is tried again within {limit:Duration}"
)
def tried_again(context: Context, limit: Duration) -> None:
    """Because its customer has asked for it."""
    retries.demand_tried_again(context.world, limit)


@then("each refusal names the field with the mistake")
def refusals_name_the_field(context: Context) -> None:
    """And shows no path, address or program text."""
    faulty.demand_fields_named(context.world)


@then("the good orders are all accepted, as quickly as before")
def good_orders_are_undisturbed(context: Context) -> None:
    """The faulty orders of one customer do not slow down another."""
    faulty.demand_undisturbed(context.world)


@then("none of these commands was run on the platform's own servers")
def hidden_commands_are_harmless(context: Context) -> None:
    """No file was made and no address called; the same text does leave its file in the customer's own container."""
    hidden_commands.demand_harmless(context.world)
