"""Steps for the hello-dd example, an online store: products, orders, reports, health check, metrics and logs."""

from __future__ import annotations

from decimal import Decimal

from holdfast import Context, Duration, ScenarioFaults, expect, given, then, when
from holdfast_examples.common.binding import sales
from holdfast_examples.common.binding.rejections import is_rejected_because
from holdfast_examples.hello_dd.binding import (
    calls,
    health,
    metrics,
    mixed_traffic,
    orders,
    pages,
    reasons,
    reports,
    request_numbers,
)
from holdfast_examples.hello_dd.binding.store import Product, store_of


@given("{pieces:Pieces} of a product are in stock at {price:Money}")
def product_is_in_stock(context: Context, pieces: int, price: Decimal) -> None:
    """Create a product with this stock and price, for this scenario alone."""
    context.world.things.put(store_of(context.world).create_product(pieces, price))


@given("a product is in stock")
def any_product_is_in_stock(context: Context) -> None:
    """Create a product, or use one from the profile, with at least ten pieces that nobody else buys."""
    context.world.things.put(store_of(context.world).in_stock())


@when("the stock changes to {pieces:Pieces} and the price to {price:Money}")
def stock_and_price_change(context: Context, pieces: int, price: Decimal) -> None:
    """Update the product in both the stock service and the price service."""
    things = context.world.things
    things.put(store_of(context.world).update_product(things.get(Product), pieces, price))


@when("a customer opens the page of {known:Opened}")
def customer_opens_page(context: Context, known: bool) -> None:
    """Request a product page once, from any pod of the gateway."""
    context.world.things.put(pages.open_page(context.world, known=known))


@when("{number:Count} customers open the page of {known:Opened} {at_once:Timing}")
def customers_open_page(context: Context, number: int, known: bool, at_once: int) -> None:
    """Request a product page once for each customer, and keep every response."""
    context.world.things.put(pages.open_page(context.world, number, at_once, known=known))


@when("{number:Count} customers open the page of the product at each pod of the {part:Part}")
def customers_open_page_everywhere(context: Context, number: int, part: str) -> None:
    """Request the product page this many times from each pod, one request after another."""
    context.world.things.put(pages.open_on_every_pod(context.world, part, number))


@when("a customer opens the page of the product with {number:Unusable}")
def customer_sends_invalid_request_id(context: Context, number: str) -> None:
    """Request the product page with an invalid request ID, which could not be searched for in the logs."""
    context.world.things.put(pages.open_with_request_id(context.world, number))


@when("a customer checks {number:Count} products at once")
def customer_checks_products(context: Context, number: int) -> None:
    """Query several products, each with a different stock and price, in one request."""
    context.world.things.put(pages.check_products(context.world, number))


@when("a customer checks {number:Count} products and an unknown one at once")
def customer_checks_unknown_product(context: Context, number: int) -> None:
    """Query several products in one request, with an unknown product in the middle of the list."""
    context.world.things.put(pages.check_products(context.world, number, with_unknown=True))


@then("the right stock and price are shown")
def stock_and_price_are_shown(context: Context) -> None:
    """Every page shows the stock and the price that are stored."""
    expect(
        pages.pages_with_stored_rows(context.world),
        pages.show_correct_values(pages.SECTIONS),
        "A page does not show the right stock and price",
    )


@then("the right {part:Shown} is shown, and the other value is marked as missing")
def only_one_part_is_shown(context: Context, part: str) -> None:
    """Every page shows this value (stock or price) correctly, and marks the other as missing."""
    expect(
        pages.pages_with_stored_rows(context.world),
        pages.show_correct_values([part]),
        f"A product page should show the correct {part} and mark the failed service's data as unavailable",
    )


@then("the page was made without the stock service")
def stock_service_was_not_called(context: Context) -> None:
    """The page has no stock although the stock service works, so the gateway's circuit breaker is open."""
    reason = "The gateway still calls the stock service after its failures"
    expect(pages.pages_with_stored_rows(context.world), pages.show_no_stock(), reason)


@when("a customer buys {pieces:Pieces}")
def customer_buys(context: Context, pieces: int) -> None:
    """Place one order for the scenario's product."""
    context.world.things.put(orders.buy(context.world, pieces))


@when("{number:Count} customers buy {pieces:Pieces} each {at_once:Timing}")
def customers_buy(context: Context, number: int, pieces: int, at_once: int) -> None:
    """Place one order per customer, all for the same product."""
    context.world.things.put(orders.buy(context.world, pieces, number, at_once))


@when("a customer buys one piece more than is in stock")
def customer_buys_too_much(context: Context) -> None:
    """Order one piece more of the scenario's product than is in stock."""
    context.world.things.put(orders.buy_too_much(context.world))


@when("{number:Count} customers buy one piece more than is in stock, {at_once:Timing}")
def customers_buy_too_much(context: Context, number: int, at_once: int) -> None:
    """Place one order per customer, each for one piece more than is in stock."""
    context.world.things.put(orders.buy_too_much(context.world, number, at_once))


@then("the sale costs {number:Count} times the price of the product")
def sale_costs_its_pieces(context: Context, number: int) -> None:
    """Every amount on the receipt is correct to the cent."""
    sale = context.world.things.get(orders.Orders)
    expect(sale, sales.costs(number * sale.product.price), "A sale was not confirmed, or its amounts are wrong")


@then("the stock has gone down by {pieces:Pieces}")
def stock_has_gone_down(context: Context, pieces: int) -> None:
    """The stock is this many pieces lower than at the start of the scenario."""
    orders.require_stock_reduced(context.world, pieces)


@then("the stock is as before")
def stock_is_as_before(context: Context) -> None:
    """As many pieces can be ordered as when the scenario began."""
    orders.require_stock_reduced(context.world, 0)


@then("the stock is as before within {limit:Duration} after the failure has ended")
def stock_is_as_before_again(context: Context, limit: Duration) -> None:
    """The stock that was reserved for a failed order is released in time."""
    sales.require_stock_restored(context.world, orders.pieces_left, context.world.things.get(Product).left, limit)


@then("the order is refused, and the customer is told how many pieces are left")
def it_is_refused_with_what_is_left(context: Context) -> None:
    """The order is rejected, and the error states the stock that the product had at the start of the scenario."""
    placed_orders = context.world.things.get(orders.Orders)
    matcher = is_rejected_because(reasons.insufficient_stock(placed_orders.product.left))
    expect(placed_orders, matcher, "An order for more than is in stock was not rejected with the expected error")


@then("the request ID is in the logs of the gateway and of both services")
def number_is_in_the_logs(context: Context) -> None:
    """The request ID appears in the logs of all three services, whatever their log format."""
    request_numbers.require_ids_logged(context.world)


@then("the gateway has logged the request as a warning or an error")
def request_is_logged_as_problem(context: Context) -> None:
    """A line of the gateway's log has the request ID and the level warning or error, whatever the log's format."""
    request_numbers.require_logged_as_problem(context.world)


@then("the gateway and both services have metrics about their requests")
def services_have_metrics(context: Context) -> None:
    """Every pod serves /metrics, and each service has a metric above zero whose name contains "request"."""
    metrics.require_request_metrics(context.world)


@when("a customer sends one order for {pieces:Pieces} twice, {at_once:Timing}")
def customer_sends_order_twice(context: Context, pieces: int, at_once: int) -> None:
    """Send the same order twice, as a retry or a double click would."""
    context.world.things.put(orders.buy_twice(context.world, pieces, at_once))


@then("the customer gets the same receipt twice")
def customer_gets_same_receipt(context: Context) -> None:
    """Both responses are the receipt of the same order."""
    expect(
        context.world.things.get(orders.Orders),
        orders.have_one_receipt(),
        "An order that was sent twice did not get the same receipt both times",
    )


@then("the order is refused because only {pieces:Pieces} are left")
def it_is_refused_because_few_are_left(context: Context, pieces: int) -> None:
    """The order is rejected, and the error states how many pieces are in stock."""
    matcher = is_rejected_because(reasons.insufficient_stock(pieces))
    expect(
        context.world.things.get(orders.Orders),
        matcher,
        "An order for more than is in stock was not rejected with the expected error",
    )


@given("the report worker is busy with a stock report", hits=[reports.WORKER_DELAY_HIT])
def worker_is_busy(context: Context) -> None:
    """Start a stock report, and keep its worker waiting for the response of the stock service."""
    context.world.things.put(reports.start_slow_report(context.world))


@when("the manager orders a stock report")
def manager_orders_report(context: Context) -> None:
    """Request a stock report, which a worker produces in the background."""
    context.world.things.put(reports.request_report(context.world))


@when("the manager orders a stock report after the failure has ended")
def manager_orders_report_after_failure(context: Context) -> None:
    """Wait until all faults have ended, then request a stock report."""
    ScenarioFaults(context.world).wait_for_end()
    context.world.things.put(reports.request_report(context.world))


@when("the manager orders a stock report with {mistake:MistakenReport}")
def manager_orders_mistaken_report(context: Context, mistake: tuple[int, str]) -> None:
    """Request a stock report with this one invalid parameter."""
    context.world.things.put(reports.request_report(context.world, *mistake))


@then("the report is finished with the right numbers within {limit:Duration}")
def report_is_finished(context: Context, limit: Duration) -> None:
    """The report matches the stored data of the scenario's product, has no duplicate lines, and adds up."""
    reports.require_completed(context.world, limit)


@then("the report is marked as failed within {limit:Duration} because of the {service:Part}")
def report_has_failed(context: Context, limit: Duration, service: str) -> None:
    """The report gets the status "failed" in time, with a reason that names this service."""
    reports.require_failed(context.world, limit, service)


@then("the report is marked as failed within {limit:Duration}, with an error")
def report_has_failed_with_error(context: Context, limit: Duration) -> None:
    """The report gets the status "failed" in time, with an error in any format."""
    reports.require_failed(context.world, limit)


@when(
    "{number:Count} health checks at each pod of the gateway simulate a failure of the stock service",
    hits=[health.SIMULATION_HIT],
)
def health_checks_simulate_failures(context: Context, number: int) -> None:
    """Send this many health checks with a simulated failure to each pod at once, with the profile's token if any."""
    health.simulate_at_every_pod(context.world, number)


@when("the gateway gets the answers of the {service:Part} {late:Duration} late for {span:Duration}", hits=calls.hits)
def gateway_gets_answers_late(context: Context, service: str, late: Duration, span: Duration) -> None:
    """Hold the service's answers back in each pod of the gateway, as a slow network would. Traffic continues."""
    calls.delay_answers(context.world, service, late, span)


@when(
    "the gateway gets the answers of the {service:Part} {late:Duration} late for up to {span:Duration}", hits=calls.hits
)
def gateway_gets_answers_late_until_judged(context: Context, service: str, late: Duration, span: Duration) -> None:
    """Hold the service's answers back. This ends after that time, or once a later step has checked its effect."""
    calls.delay_answers(context.world, service, late, span, up_to=True)


@when("each pod of the gateway has one call to the {service:Part} cut off", hits=calls.hits)
def gateway_has_one_call_cut_off(context: Context, service: str) -> None:
    """Reset the connection of the next call to the service, before the service gets it. Traffic continues."""
    calls.cut_one_call(context.world, service)


@when("a caller {staff:Staff} the right token simulates a failure of the stock service")
def caller_simulates_failure(context: Context, staff: bool) -> None:
    """Call the endpoint that simulates a failure, with or without the token that only staff have."""
    context.world.things.put(health.simulate(context.world, staff=staff))


@when("an operator opens the health check of the store")
def operator_opens_health_check(context: Context) -> None:
    """Request the gateway's report on the services behind it, without a token."""
    context.world.things.put(health.request_health(context.world))


@then("the health check says that every service works")
def every_service_works(context: Context) -> None:
    """The health check lists every service behind the gateway as healthy."""
    expect(context.world.things.get(health.HealthCheck), health.reports_unhealthy([]), "Not every service is healthy")


@then("the health check says that only the {service:Part} does not work")
def only_one_service_is_broken(context: Context, service: str) -> None:
    """The health check lists this service, and no other, as unhealthy."""
    matcher = health.reports_unhealthy([service])
    expect(
        context.world.things.get(health.HealthCheck),
        matcher,
        f"The health check does not report the {service} as the only failing service",
    )


@when("customers open pages and place orders, some valid and some invalid")
def customers_send_mixed_requests(context: Context) -> None:
    """Send valid and invalid page requests and orders until the product sells out, reading the gateway's metrics."""
    counter_readings, expected_logs = mixed_traffic.send_mixed_requests(context.world)
    context.world.things.put(counter_readings)
    context.world.things.put(expected_logs)
