"""The platform for models: the work that operators order, and what becomes of clusters and deployed models."""

from __future__ import annotations

from collections.abc import Callable

from hamcrest import less_than_or_equal_to

from support.components.refusals import is_refused_because
from support.expect import expect
from support.running.grammar import given, then, when
from support.running.vocabulary import Duration
from support.systems.bud_stack.checks import nothing_wrong
from support.systems.bud_stack.platform import BudStack, platform_of
from support.systems.bud_stack.reasons import UNAVAILABLE
from support.systems.bud_stack.work import messages, mistakes, orders, progress, suggestions, troubles, witnesses
from support.systems.bud_stack.work.forms import Sight
from support.systems.bud_stack.work.operating import Deed
from support.waiting import SYSTEM_CLOCK
from support.world import BehaveContext


@given("the operator has added {order:Order}")
@given("the operator has deployed {order:Order}")
def operator_has_ordered(context: BehaveContext, order: orders.Order) -> None:
    """The work is completed. A model is the customer's, who has a key for it, and runs on the scenario's cluster."""
    system = platform_of(context.world)
    orders.set_up(system, order(system))


@given("the operator has filled in the form for {order:Order}")
def operator_has_filled_in(context: BehaveContext, order: orders.Order) -> None:
    """Only the button is still to be pressed."""
    system = platform_of(context.world)
    system.current = order(system)


@given("another customer has another model on another cluster")
def another_customer_has_model(context: BehaveContext) -> None:
    """It gives other answers than the first one."""
    orders.add_neighbour(platform_of(context.world))


@given("there are a small, cheap cluster and a large, dear one")
def there_are_two_clusters(context: BehaveContext) -> None:
    """Both are available, and empty."""
    suggestions.add_two_clusters(platform_of(context.world))


@given("every service is at rest")
def services_are_at_rest(context: BehaveContext) -> None:
    """So a failure can come at the very moment that the scenario names."""
    troubles.await_rest(context.world)


@when("the work has come as far as {reached:Milestone}")
def work_has_come_far(context: BehaveContext, reached: Callable[[Sight], bool]) -> None:
    """The operator follows it until then."""
    progress.await_milestone(context.world, reached)


@when("the application gets {deliver:Messages}")
def application_gets_messages(context: BehaveContext, deliver: Deed) -> None:
    """They speak of the work, and come the way of all messages."""
    deliver(platform_of(context.world))


@when("the operator asks which clusters are fit for {wish:Wish}")
def operator_asks_for_clusters(context: BehaveContext, wish: suggestions.Wish) -> None:
    """As before every choice of a cluster."""
    context.world.things.put(suggestions.ask_for(platform_of(context.world), wish))


@then("the work is completed within {limit:Duration}")
def work_is_completed(context: BehaveContext, limit: Duration) -> None:
    """The platform says so; the time counts from the button."""
    progress.demand_completed(context.world, limit)


@then("the operator is told within {limit:Duration} that {cause:Cause}")
def operator_is_told(context: BehaveContext, limit: Duration, cause: progress.Cause) -> None:
    """The step shows it so long after it has begun; no later step begins, and the work ends as failed."""
    progress.demand_failed(context.world, limit, cause)


@then("its steps were reported in order, and nothing went back")
def steps_were_in_order(context: BehaveContext) -> None:
    """At every look from start to end; the remaining time never grew."""
    progress.demand_of_each(
        context.world, progress.moves_forward(), "The progress that was shown did not only move forward"
    )


@then("it was not offered before its last step")
def it_was_not_offered_early(context: BehaveContext) -> None:
    """Until then a cluster was in no list, and the gateway did not know a model."""
    progress.demand_of_each(context.world, progress.was_not_offered_early(), "Something unfinished was offered")


@then("it is really there, once and as it was entered")
def it_is_really_there(context: BehaveContext) -> None:
    """At the first look: in the platform's lists, in its databases, and in the chosen cluster alone."""
    found = witnesses.untrue(platform_of(context.world))
    expect(found, nothing_wrong("what the platform shows, and was told"), "What the platform shows is not so")


@then("nothing of it is left after {limit:Duration}")
def nothing_of_it_is_left(context: BehaveContext, limit: Duration) -> None:
    """No row, no object in the cluster, no route and no name; from the button on, or from the cancellation."""
    witnesses.demand_nothing_left(context.world, limit)


@then("the work was started exactly once")
def work_was_started_once(context: BehaveContext) -> None:
    """The cluster service has one workflow for it, and has carried out each step once."""
    witnesses.demand_started_once(context.world)


@then("application, database, gateway and cluster agree within {limit:Duration} which models run")
def everybody_agrees(context: BehaveContext, limit: Duration) -> None:
    """After the last work has ended; a workload that is added by hand must be found."""
    witnesses.demand_agreement(context.world, limit)


@then("exactly the clusters with enough room are suggested within {limit:Duration}, the cheapest first")
def right_clusters_are_suggested(context: BehaveContext, limit: Duration) -> None:
    """By the room that the clusters themselves report; where none fits, the operator is told why."""
    seen = context.world.things.get(suggestions.Suggested)
    expect(seen, suggestions.are_right(limit), "The operator was not told rightly where the model fits")


@then("the work goes on within {limit:Duration}, and no finished step is repeated")
def work_goes_on(context: BehaveContext, limit: Duration) -> None:
    """By the log of the instance that has taken over; of earlier work, too."""
    troubles.demand_resumed(context.world, limit)


@then("the form is where it was, or has failed with the reason")
def form_is_not_lost(context: BehaveContext) -> None:
    """It never counts as work under way that nobody does."""
    found = troubles.lost_place(platform_of(context.world))
    expect(found, nothing_wrong("a form that is not started, or a reason"), "The operator has lost the form")


@then("the operator can go on within {limit:Duration} after the failure has ended")
def operator_can_go_on(context: BehaveContext, limit: Duration) -> None:
    """The order is accepted then, and its work is completed."""
    troubles.demand_going_on(context.world, limit)


@then("every step is reported within {limit:Duration} after the failure has ended")
def every_step_is_reported(context: BehaveContext, limit: Duration) -> None:
    """The application has the beginning and the end of each, and shows the work as completed."""
    messages.demand_all_arrived(context.world, limit)


@then("both are set aside within {limit:Duration}")
def messages_are_set_aside(context: BehaveContext, limit: Duration) -> None:
    """The unreadable messages are where somebody can look at them."""
    messages.demand_set_aside(context.world, limit)


@then("{complaints:Truth} within {limit:Duration}")
def platform_shows(context: BehaveContext, complaints: Callable[[BudStack], list[str]], limit: Duration) -> None:
    """A failed model has no route any more, and other clusters stay available."""
    troubles.demand_shown(context.world, complaints, limit)


@then("no model can be deployed to it")
def no_model_can_be_deployed(context: BehaveContext) -> None:
    """Whoever chooses the cluster is told that it is not available."""
    tried = mistakes.choose_anyway(platform_of(context.world))
    expect(tried, is_refused_because(UNAVAILABLE), "A cluster that is not available could be chosen")


@then("the model answers again within {limit:Duration}")
def model_answers_again(context: BehaveContext, limit: Duration) -> None:
    """From a new instance; until then every question gets a clear error."""
    troubles.demand_back(context.world, limit)


@then("all of this took at most {limit:Duration}")
def all_took_at_most(context: BehaveContext, limit: Duration) -> None:
    """From the beginning of the scenario."""
    took = SYSTEM_CLOCK.now() - platform_of(context.world).begun
    expect(took, less_than_or_equal_to(float(limit)), f"The way to the first answer took longer than {limit}")
