from decimal import Decimal

from behave import given, then, when

from holdfast.base.errors import Broken
from holdfast.base.expect import expect
from holdfast.checks import failed_requests
from holdfast.scenario.judging.judgement import keeps_the_promise
from holdfast.scenario.world import World
from holdfast_examples.jewelry_shop.binding.customers import SALES
from support.tests.controls.customers import FAULT, attempts
from support.tests.scenario.test_one_figure import crash, lose


@given("customers come by two ways, and are turned away for {seconds:d} seconds")
def customers_come(context, seconds):
    context.incident = crash(attempts(SALES, seconds), proxy=attempts("proxy", 1))
    context.world = World(context.incident.world.suite, "lost")
    context.world.traffic, context.world.incident = context.incident.traffic, context.incident


@when("the database crashes")
def database_crashes(context):
    assert context.incident.fault_started_at == FAULT


@then("they are served again within {limit:d} seconds")
def served_again(context, limit):
    judged = context.incident.judge(limit)
    expect(judged, keeps_the_promise("served"), f"Not served again in time: {judged.verdict.reason}")


@then("at most {percent:d} % are turned away")
def few_are_turned_away(context, percent):
    failed_requests.assert_error_rate(context.world, Decimal(percent))


@then("the website was never away for longer than {seconds:d} seconds")
def never_away(context, seconds):
    failed_requests.assert_no_long_outage(context.world, "website", seconds)


@then("the writes of the first {seconds:d} seconds are there")
def writes_are_there(context, seconds):
    lose(context.incident, FAULT - 5, FAULT - 4.8)
    raise Broken("\n".join(["Writes are missing.", *lose(context.incident, FAULT, FAULT + seconds)]))
