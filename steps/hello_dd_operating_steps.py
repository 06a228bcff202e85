"""The online store's reports, its own health check, and a day that figures and logs must tell of."""

from __future__ import annotations

from support.components import incident
from support.expect import expect
from support.running.grammar import given, then, when
from support.running.vocabulary import Duration
from support.systems.hello_dd import busy_day, health, reports
from support.world import BehaveContext


@given("the report worker is busy with a stock report")
def worker_is_busy(context: BehaveContext) -> None:
    """It has begun, and waits for the figures of the stock service."""
    context.world.things.put(reports.keep_busy(context.world))


@when("the manager orders a stock report")
def manager_orders_report(context: BehaveContext) -> None:
    """It is made in the background."""
    context.world.things.put(reports.order(context.world))


@when("the manager orders a stock report after the failure has ended")
def manager_orders_report_after_failure(context: BehaveContext) -> None:
    """As soon as nothing is broken any more."""
    incident.end_failures(context.world)
    context.world.things.put(reports.order(context.world))


@when("the manager orders a stock report with {mistake:MistakenReport}")
def manager_orders_mistaken_report(context: BehaveContext, mistake: tuple[int, str]) -> None:
    """Everything else about it is right."""
    context.world.things.put(reports.order(context.world, *mistake))


@then("the report is finished with the right figures within {limit:Duration}")
def report_is_finished(context: BehaveContext, limit: Duration) -> None:
    """It says of the scenario's product what is stored, has no line twice, and its totals add up."""
    reports.demand_finished(context.world, limit)


@then("the report is marked as failed within {limit:Duration} because of the {service:Part}")
def report_has_failed(context: BehaveContext, limit: Duration, service: str) -> None:
    """Nobody waits for it in vain, and the reason names the service."""
    reports.demand_failed(context.world, limit, service)


@when("somebody {staff:Staff} the right token simulates a failure of the stock service")
def somebody_simulates_failure(context: BehaveContext, staff: bool) -> None:
    """Only staff have the token."""
    context.world.things.put(health.simulate(context.world, staff=staff))


@then("it says that every service works")
def every_service_works(context: BehaveContext) -> None:
    """Each service behind the gateway is named."""
    expect(context.world.things.get(health.HealthCheck), health.names_as_broken([]), "Not every service is healthy")


@then("it says that only the {service:Part} does not work")
def only_one_service_is_broken(context: BehaveContext, service: str) -> None:
    """Whoever is called at night knows where to look."""
    matcher = health.names_as_broken([service])
    expect(context.world.things.get(health.HealthCheck), matcher, f"The health check does not name the {service} alone")


@when("customers look at goods, mistype, and buy what is there and what is not")
def customers_live_a_day(context: BehaveContext) -> None:
    """Each of these as often as the product has pieces; the counters of the gateway are read all the while."""
    counted, logged = busy_day.live(context.world)
    context.world.things.put(counted)
    context.world.things.put(logged)
