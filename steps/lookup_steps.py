"""What is looked up without changing anything, whether it is as agreed, who was answered, and what that took."""

from __future__ import annotations

from holdfast.base.expect import expect
from holdfast.checks.calls import backoff, call_counts, order, traces
from holdfast.checks.inspections import LookUp
from holdfast.failover import health_checks
from holdfast.failover.external import store as outside
from holdfast.report.attach import attach_text
from holdfast.runner.grammar import then, when
from holdfast.runner.vocabulary import Duration
from holdfast.scenario.inspections.results import Inspection, is_as_agreed
from holdfast.scenario.world import BehaveContext


@when("{subject:Subject} is looked up")
@when("{subject:Subjects} are looked up")
def subject_is_looked_up(context: BehaveContext, subject: LookUp) -> None:
    """The system tells how it is now; nothing is changed. The next sentences speak of it."""
    context.world.things.put(subject(context.world))


@then("they are exactly as agreed")
def they_are_as_agreed(context: BehaveContext) -> None:
    """Nothing is missing, nothing is different, and nothing was added."""
    seen = context.world.things.latest(Inspection)
    attach_text("What is there", str(seen))
    expect(seen, is_as_agreed(), seen.mismatch_headline)


@then("every answer comes within {limit:Duration}")
def every_answer_comes(context: BehaveContext, limit: Duration) -> None:
    """Everybody who asked is answered well, and in time."""
    order.demand_answers(context.world, limit)


@then("the {service:Part} was called {times:Times} for each request")
def service_was_called(context: BehaveContext, service: str, times: int) -> None:
    """No call too many: a failed one is repeated as often as promised, and a list takes no more than one product."""
    call_counts.demand_calls(context.world, service, times)


@then("the {service:Part} was not called for any request")
def service_was_left_alone(context: BehaveContext, service: str) -> None:
    """The answers were given without it."""
    call_counts.demand_calls(context.world, service, 0)


@then("only the first {number:Count} requests reach the {service:Part}")
def only_first_requests_arrive(context: BehaveContext, number: int, service: str) -> None:
    """It is called once for each of them, and the others are answered without it."""
    call_counts.demand_first_only(context.world, service, number)


@then("the {service:Part} is given at most {limit:Duration} to answer")
def service_is_given_at_most(context: BehaveContext, service: str, limit: Duration) -> None:
    """Each call tells it for how long its answer is waited for."""
    call_counts.demand_deadline(context.world, service, limit)


@then("the {service:Part} is tried again every {pause:Duration} until it works")
def service_is_tried_again(context: BehaveContext, service: str, pause: Duration) -> None:
    """Nobody calls it in between, and as soon as it works it is used as before."""
    backoff.demand_pauses(context.world, service, pause)


@then("the trace shows within {limit:Duration} how long each service took")
def trace_shows_each_service(context: BehaveContext, limit: Duration) -> None:
    """Each service that worked on a request tells of its part, and the parts hang together."""
    traces.demand_traced(context.world, limit)


@then("there is exactly one leader")
def there_is_one_leader(context: BehaveContext) -> None:
    """All servers and all records name the same one."""
    health_checks.demand_one_leader(context.world, context.world.things.get(health_checks.Leader).store)


@then("its address always leads to a server that takes changes")
def address_leads_to_leader(context: BehaveContext) -> None:
    """For a store outside the cluster: on several new connections, with the account of the profile."""
    outside.demand_primary_at_address(context.world.things.get(health_checks.Leader).store)


@then("all others copy it")
def all_others_copy_it(context: BehaveContext) -> None:
    """Nobody is missing, nobody is behind, and whoever is to choose another leader knows everybody."""
    health_checks.demand_copied(context.world, context.world.things.get(health_checks.Leader).store)


@then("its loss would cost no confirmed data")
def its_loss_costs_no_data(context: BehaveContext) -> None:
    """By the settings: whatever the leader confirms, somebody else has it, too, or it is on a disk."""
    health_checks.demand_safe_settings(context.world, context.world.things.get(health_checks.Leader).store)


@then("all of them are there and up to date")
def servers_are_there(context: BehaveContext) -> None:
    """No server is missing, silent or behind the others."""
    health_checks.demand_all_there(context.world, context.world.things.get(health_checks.Servers).store)


@then("the loss of one of them would cost no confirmed data")
def loss_of_one_costs_no_data(context: BehaveContext) -> None:
    """By the settings: whatever a server confirms is on another one, too, or on its disk where it is alone."""
    health_checks.demand_safe_settings(
        context.world, context.world.things.get(health_checks.Servers).store, "one server"
    )


@then("{copies:Count} copies follow it")
def copies_follow_it(context: BehaveContext, copies: int) -> None:
    """Each of them has what the leader has, so that it can take over."""
    store, within = context.world.things.get(health_checks.Leader).store, context.suite.limits.at_rest
    context.world.eventually(
        store.leadership, health_checks.is_copied_by(copies), within, "A copy is missing or behind"
    )
