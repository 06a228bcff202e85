"""The cloud: its schedulers and servers, orders during failures, and load."""

from __future__ import annotations

from decimal import Decimal

from holdfast import Context, Duration, given, then, when
from holdfast_examples.persys_cloud.binding.operating import (
    announced,
    counts,
    leading,
    leaks,
    order_book,
    parts_at_work,
    room,
    servers,
    speed,
    trails,
)


@given("workloads are running on every server")
def every_server_has_workloads(context: Context) -> None:
    """The next sentences call the last one "this server"; one of its workloads fits no other."""
    servers.fill_every_server(context.world)


@given(
    "this server runs three more workloads, and is fetching eleven from a slow repository",
    formerly="this server has three more that run, and eleven on their way from a slow repository",
)
def server_is_busy(context: Context) -> None:
    """None of them fits another server."""
    servers.keep_busy(context.world)


@given("the metrics of all parts have been read", formerly="the figures of all parts have been read")
def figures_have_been_read(context: Context) -> None:
    """Everything that is done from now on must show in them."""
    counts.read_before(context.world)


@when("customers order {rate:Count} workloads of all kinds a minute for {span:Duration}")
def customers_order_steadily(context: Context, rate: int, span: Duration) -> None:
    """Single containers, compose files and repositories in turn, each at its planned time."""
    context.world.things.put(speed.order_steadily(context.world, rate, span))


@when("customers make {number:Count} requests to all pages of the gateway")
def customers_ask_every_page(context: Context, number: int) -> None:
    """As many to each, and each at its planned time."""
    context.world.things.put(speed.ask_every_page(context.world, number))


@when("{number:Count} workloads are ordered, print something and are removed")
def workloads_come_and_go(context: Context, number: int) -> None:
    """25 at a time, after a warm-up; what the platform needs is read all the while."""
    context.world.things.put(leaks.go_through(context.world, number))


@then("only {who:Unable} is not ready, and it names what is missing")
def only_one_is_unready(context: Context, who: tuple[str, str]) -> None:
    """By its status page and its pod's readiness, and it stays so; older pods stay ready."""
    parts_at_work.demand_unready(context.world, who)


@then("every part is ready again within {limit:Duration} after the failure has ended")
def every_part_is_ready_again(context: Context, limit: Duration) -> None:
    """In the agreed number."""
    parts_at_work.demand_ready_again(context.world, limit)


@then("service discovery names exactly the schedulers that work within {limit:Duration}")
def schedulers_are_listed(context: Context, limit: Duration) -> None:
    """Each at an address where it proves who it is; an unknown name is answered as unknown."""
    announced.demand_listed(context.world, limit)


@then("every gateway uses {source:Source} within {limit:Duration}")
def gateways_use(context: Context, source: str, limit: Duration) -> None:
    """It says so and takes an order; the DNS server has seen the questions of one that uses it."""
    announced.demand_source(context.world, source, limit)


@then(
    "exactly one scheduler leads in each of {looks:Count} checks",
    formerly="exactly one scheduler leads at each of {looks:Count} looks",
)
def one_scheduler_leads(context: Context, looks: int) -> None:
    """By its own word, and the database names the same one."""
    leading.demand_one(context.world, looks)


@then("another scheduler leads within {limit:Duration}")
def another_scheduler_leads(context: Context, limit: Duration) -> None:
    """By its own word, and the database names the same one."""
    leading.demand_another(context.world, limit)


@then(
    "the new server is registered with its size and labels within {limit:Duration} after its start",
    formerly="it is registered with its size and labels within {limit:Duration} after its start",
)
def new_server_is_registered(context: Context, limit: Duration) -> None:
    """As its own settings have them, and its name leads to it."""
    servers.demand_registered(context.world, limit)


@then(
    "the new server runs a workload within {limit:Duration} after its start",
    formerly="a workload runs on it within {limit:Duration} after its start",
)
def new_server_works(context: Context, limit: Duration) -> None:
    """One of those that customers go on ordering."""
    servers.demand_working(context.world, limit)


@then("this server is shown as inactive within {limit:Duration}")
def server_is_inactive(context: Context, limit: Duration) -> None:
    """And its workloads as unknown."""
    servers.demand_inactive(context.world, limit)


@then(
    "the workloads of this server run on other servers within {limit:Duration}",
    formerly="its workloads run on other servers within {limit:Duration}",
)
def workloads_have_moved(context: Context, limit: Duration) -> None:
    """And answer there; what fits no other server says that it waits."""
    servers.demand_moved(context.world, limit)


@then("the workload is placed on the only server that fits", formerly="it is placed on the only server that fits")
def placed_where_it_fits(context: Context) -> None:
    """By the answer, the record, the engines and the scheduler's log."""
    room.demand_fitting(context.world)


@then("the refusal says for each server what is missing")
def refusal_names_each_server(context: Context) -> None:
    """A label, room, or the server itself."""
    room.demand_reasons(context.world)


@then(
    "each server has got exactly as many workloads as it has room for",
    formerly="each server has got exactly as many as it has room for",
)
def servers_are_full(context: Context) -> None:
    """Not one more, and not one less."""
    room.demand_as_many_as_fit(context.world)


@then("no server was overbooked at any moment")
def never_overbooked(context: Context) -> None:
    """The ordered processors and memory, added up at every change of the database."""
    room.demand_never_overbooked(context.world)


@then(
    "the fullest server has at most {most:Count} workloads more than the emptiest",
    formerly="no server has more than {most:Count} workloads more than another",
)
def workloads_are_spread(context: Context, most: int) -> None:
    """Counted at the engines."""
    room.demand_spread(context.world, most)


@then("every order that was accepted so far runs within {limit:Duration} after the failure has ended")
def accepted_orders_run(context: Context, limit: Duration) -> None:
    """Each with one record and one container, while customers go on."""
    order_book.demand_running_after_the_end(context.world, limit)


@then("no order is lost, doubled, or carried out although it was refused")
def orders_are_as_told(context: Context) -> None:
    """What customers were told, beside records and containers."""
    order_book.demand_as_told(context.world)


@then("every order had an answer within {limit:Duration}")
def orders_had_answers(context: Context, limit: Duration) -> None:
    """Accepted or refused: nobody was left waiting."""
    order_book.demand_answered(context.world, limit)


@then(
    "orders during the failure were refused with the reason", formerly="orders were refused with the reason meanwhile"
)
def orders_were_refused(context: Context) -> None:
    """Nobody was told that something is done that could not be."""
    order_book.demand_refused_with_reason(context.world)


@then("more than {share:Percent} of each kind run within {limit:Duration}")
def most_of_each_kind_run(context: Context, share: Decimal, limit: Duration) -> None:
    """Each is counted when it runs and answers; the time counts from the last order."""
    speed.demand_share_running(context.world, float(share), limit)


@then("more than {least:Count} workloads a minute were started")
def enough_were_started(context: Context, least: int) -> None:
    """From the first order until now."""
    speed.demand_throughput(context.world, least)


@then("{share:Percent} of the requests to each page were answered within {limit:Duration}")
def pages_are_quick(context: Context, share: Decimal, limit: Duration) -> None:
    """Each counts from its planned time; the slowest is named with its number."""
    speed.demand_quick(context.world, float(share), limit)


@then(
    "memory, files, threads, disks and records are back at their earlier level within {limit:Duration}",
    formerly="memory, files, threads, disks and records are back at their level within {limit:Duration}",
)
def everything_is_free_again(context: Context, limit: Duration) -> None:
    """That after the warm-up; memory may stay a fifth above it."""
    leaks.demand_free(context.world, limit)


@then("the last orders took at most {share:Percent} longer than the first")
def last_orders_are_as_quick(context: Context, share: Decimal) -> None:
    """Fifty at either end, by their medians; a twentieth of a second does not count."""
    leaks.demand_as_quick(context.world, float(share))


@then(
    "the metrics show exactly these requests, workloads and repairs",
    formerly="the figures show exactly these requests, workloads and repairs",
)
def figures_are_true(context: Context) -> None:
    """Added up over all instances; a figure that is missing is not taken for zero."""
    counts.demand_risen(context.world)


@then(
    "the number of metrics does not grow with the number of workloads",
    formerly="the figures have no series for single workloads",
)
def figures_do_not_grow(context: Context) -> None:
    """Their number does not grow with that of the workloads."""
    counts.demand_no_new_series(context.world)


@then(
    "the logs show the repaired order step by step within {limit:Duration}, and no error",
    formerly="the logs tell its course in the order of time within {limit:Duration}, and no error",
)
def logs_tell_the_course(context: Context, limit: Duration) -> None:
    """From the choice of a server to the repair, under the number of the order."""
    trails.demand_in_order(context.world, limit)
