"""Steps for the Persys Cloud example: schedulers, servers, orders during faults, and load."""

from __future__ import annotations

from decimal import Decimal

from holdfast import Context, Duration, given, then, when
from holdfast_examples.common.binding.inspections import assert_no_differences
from holdfast_examples.persys_cloud.binding.operating import (
    component_health,
    leader_election,
    leaks,
    metric_checks,
    order_consistency,
    order_logs,
    performance,
    placement,
    servers,
    service_discovery,
)


@given("workloads are running on every server")
def every_server_has_workloads(context: Context) -> None:
    """Start workloads on every server. The last server, called "this server", gets one that can run nowhere else."""
    servers.fill_every_server(context.world)


@given("this server runs three more workloads, and is fetching eleven from a slow repository")
def server_is_busy(context: Context) -> None:
    """Give this server three running and eleven pending workloads, none of which fits another server."""
    servers.keep_busy(context.world)


@given("the metrics of all parts have been read")
def metrics_have_been_read(context: Context) -> None:
    """Read the metrics of all components, as a baseline for later steps."""
    metric_checks.record_baseline(context.world)


@when("customers order {rate:Count} workloads of all kinds a minute for {span:Duration}")
def customers_order_steadily(context: Context, rate: int, span: Duration) -> None:
    """Order single containers, Compose files and Git repositories in turn, at a fixed rate."""
    context.world.things.put(performance.order_steadily(context.world, rate, span))


@when("customers make {number:Count} requests to all pages of the gateway")
def customers_ask_every_page(context: Context, number: int) -> None:
    """Spread the requests evenly over the gateway's pages, and send them on a fixed schedule."""
    context.world.things.put(performance.load_all_routes(context.world, number))


@when("{number:Count} workloads are ordered, print something and are removed")
def workloads_come_and_go(context: Context, number: int) -> None:
    """After a warm-up, run and remove workloads 25 at a time, while measuring the platform's resource usage."""
    context.world.things.put(leaks.run_leak_test(context.world, number))


@when("the operator sends test requests to every part of the cloud")
def operator_probes_components(context: Context) -> None:
    """Call the health check of every pod, and send real requests to the gateways, schedulers, database and DNS."""
    context.world.things.put(component_health.probe_components(context.world))


@when("the operator asks the gateway for the list of servers")
def operator_lists_servers(context: Context) -> None:
    """Read the platform's server list, and the real settings and DNS address of each agent."""
    context.world.things.put(servers.read_server_listing(context.world))


@then("every part of the cloud answers without an error")
def components_respond(context: Context) -> None:
    """Every test request got the status 200, and the DNS server named at least one scheduler."""
    assert_no_differences(context.world.things.get(component_health.ComponentResponses))


@then("each server is listed once as active, with its real address, processors, memory and labels")
def servers_are_listed(context: Context) -> None:
    """The list matches each agent's settings and DNS address, has recent heartbeats, and no other active server."""
    assert_no_differences(context.world.things.get(servers.ServerListing))


@then("only {who:Unable} is not ready, and it names what is missing")
def only_one_is_unready(context: Context, who: tuple[str, str]) -> None:
    """Only the pod that lacks a dependency is unready, and it says which. `who` is (component, dependency)."""
    component_health.assert_only_affected_pod_unready(context.world, who)


@then("every part is ready again within {limit:Duration} after the failure has ended")
def every_part_is_ready_again(context: Context, limit: Duration) -> None:
    """Every component has its agreed number of ready pods in time after the fault."""
    component_health.assert_ready_again(context.world, limit)


@then("service discovery names exactly the schedulers that work within {limit:Duration}")
def schedulers_are_listed(context: Context, limit: Duration) -> None:
    """DNS lists each healthy scheduler at an address where it proves its identity, and rejects unknown names."""
    service_discovery.assert_schedulers_listed(context.world, limit)


@then("every gateway uses {source:Source} within {limit:Duration}")
def gateways_use(context: Context, source: str, limit: Duration) -> None:
    """Every gateway finds the schedulers through this discovery source, such as DNS, and accepts an order."""
    service_discovery.assert_discovery_source(context.world, source, limit)


@then("exactly one scheduler leads in each of {count:Count} checks")
def one_scheduler_leads(context: Context, count: int) -> None:
    """At every poll, exactly one scheduler reports that it is the leader, and the database names the same one."""
    leader_election.assert_single_leader(context.world, count)


@then("another scheduler leads within {limit:Duration}")
def another_scheduler_leads(context: Context, limit: Duration) -> None:
    """A different scheduler reports in time that it is the leader, and the database names the same one."""
    leader_election.assert_new_leader(context.world, limit)


@then("the new server is registered with its size and labels within {limit:Duration} after its start")
def new_server_is_registered(context: Context, limit: Duration) -> None:
    """The new server is registered with the size and labels from its settings, and its name resolves to it."""
    servers.assert_new_server_registered(context.world, limit)


@then("the new server runs a workload within {limit:Duration} after its start")
def new_server_works(context: Context, limit: Duration) -> None:
    """One of the workloads that customers keep ordering runs on the new server in time."""
    servers.assert_new_server_used(context.world, limit)


@then("this server is shown as inactive within {limit:Duration}")
def server_is_inactive(context: Context, limit: Duration) -> None:
    """The platform shows this server as inactive, and the status of its workloads as unknown."""
    servers.assert_server_inactive(context.world, limit)


@then("the workloads of this server run on other servers within {limit:Duration}")
def workloads_have_moved(context: Context, limit: Duration) -> None:
    """The server's workloads run and respond on other servers. Any that fit nowhere else are shown as waiting."""
    servers.assert_workloads_moved(context.world, limit)


@then("the workload is placed on the only server that fits")
def placed_where_it_fits(context: Context) -> None:
    """The response, the database, the container engines and the scheduler's log all name the one suitable server."""
    placement.assert_on_suitable_server(context.world)


@then("the refusal says for each server what is missing")
def refusal_names_each_server(context: Context) -> None:
    """The error says for each server why it is unsuitable: a missing label, no capacity, or being unavailable."""
    placement.assert_reason_per_server(context.world)


@then("each server has got exactly as many workloads as it has room for")
def servers_are_full(context: Context) -> None:
    """Each server has been assigned exactly as many workloads as its capacity allows."""
    placement.assert_filled_to_capacity(context.world)


@then("no server was overbooked at any moment")
def never_overbooked(context: Context) -> None:
    """After every database change, the CPU and memory assigned to each server were within its capacity."""
    placement.assert_never_overbooked(context.world)


@then("the fullest server has at most {most:Count} workloads more than the emptiest")
def workloads_are_spread(context: Context, most: int) -> None:
    """The servers' workload counts, read from their container engines, differ by at most this number."""
    placement.assert_evenly_spread(context.world, most)


@then("every order that was accepted so far runs within {limit:Duration} after the failure has ended")
def accepted_orders_run(context: Context, limit: Duration) -> None:
    """Each accepted order has one record and one running container in time, while new orders keep arriving."""
    order_consistency.assert_running_after_fault(context.world, limit)


@then("no order is lost, duplicated, or carried out although it was refused")
def orders_match_responses(context: Context) -> None:
    """The database records and the containers match the responses that customers got to their orders."""
    order_consistency.assert_orders_match_responses(context.world)


@then("every order had an answer within {limit:Duration}")
def orders_had_answers(context: Context, limit: Duration) -> None:
    """Every order was either accepted or rejected within the limit."""
    order_consistency.assert_responses_in_time(context.world, limit)


@then("orders during the failure were refused with the reason")
def orders_were_refused(context: Context) -> None:
    """Orders that could not be executed during the fault were rejected with a reason, and never confirmed."""
    order_consistency.assert_rejected_with_reason(context.world)


@then("more than {share:Percent} of the workloads of each kind run within {limit:Duration}")
def most_of_each_kind_run(context: Context, share: Decimal, limit: Duration) -> None:
    """More than this share of each kind of workload runs and responds within the limit after the last order."""
    performance.assert_share_running(context.world, float(share), limit)


@then("more than {least:Count} workloads a minute were started")
def enough_were_started(context: Context, least: int) -> None:
    """The average rate of workload starts since the first order is above this number per minute."""
    performance.assert_throughput(context.world, least)


@then("{share:Percent} of the requests to each page were answered within {limit:Duration}")
def pages_are_quick(context: Context, share: Decimal, limit: Duration) -> None:
    """This share of each page's requests got a response in time, counted from when each was scheduled."""
    performance.assert_route_latency(context.world, float(share), limit)


@then("memory, files, threads, disks and records are back at their earlier level within {limit:Duration}")
def everything_is_free_again(context: Context, limit: Duration) -> None:
    """Resource usage returns to its level after the warm-up. Memory may stay up to 20% higher."""
    leaks.assert_resources_released(context.world, limit)


@then("the last orders took at most {share:Percent} longer than the first")
def last_orders_are_as_quick(context: Context, share: Decimal) -> None:
    """Compare the median durations of the first and last fifty orders, ignoring differences of up to 50 ms."""
    leaks.assert_no_slowdown(context.world, float(share))


@then("the metrics show exactly these requests, workloads and repairs")
def metrics_match_activity(context: Context) -> None:
    """The counters of requests, workloads and container repairs exist, and rose by exactly the scenario's activity."""
    metric_checks.assert_metrics_match_activity(context.world)


@then("the number of metrics does not grow with the number of workloads")
def metric_series_do_not_grow(context: Context) -> None:
    """New workloads have added no new time series to the metrics."""
    metric_checks.assert_no_new_series(context.world)


@then("the logs show the repaired order step by step within {limit:Duration}, and no error")
def logs_show_order_history(context: Context, limit: Duration) -> None:
    """The logs show each stage from scheduling to repair, in sequence, under the order's ID."""
    order_logs.assert_events_logged_in_order(context.world, limit)


@then("every part has metrics, and those of gateway and scheduler count these orders")
def orders_are_counted(context: Context) -> None:
    """Every component exports metrics, and the request counters for the orders' path rose by exactly their number."""
    metric_checks.assert_orders_counted(context.world)


@then("gateway, scheduler and agent have logged the order within {limit:Duration}")
def order_is_logged(context: Context, limit: Duration) -> None:
    """The gateway's log has the request's path, and the logs of scheduler and agent have the workload's id."""
    order_logs.assert_order_logged(context.world, limit)
