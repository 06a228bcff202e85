"""The platform for models: its people and their sessions, the operator's work, questions and usage."""

from __future__ import annotations

import time
from collections.abc import Callable
from decimal import Decimal

from hamcrest import less_than_or_equal_to

from holdfast import Context, Duration, expect, given, then, when
from holdfast.plugin.checks import HttpResponses
from holdfast_examples.bud_stack.binding import checks, customers, health
from holdfast_examples.bud_stack.binding.accounts import guessing, passwords, secrecy, sessions, signing_up
from holdfast_examples.bud_stack.binding.checks import nothing_wrong
from holdfast_examples.bud_stack.binding.platform import Platform, platform_of
from holdfast_examples.bud_stack.binding.questions import asking, usage
from holdfast_examples.bud_stack.binding.reasons import UNAVAILABLE
from holdfast_examples.bud_stack.binding.records import Sight
from holdfast_examples.bud_stack.binding.work import (
    messages,
    mistakes,
    orders,
    progress,
    suggestions,
    troubles,
    witnesses,
)
from holdfast_examples.bud_stack.binding.work.operating import Deed
from holdfast_examples.common.binding import shared_faults
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.rejections import is_refused_because


@given("a customer has an account")
def customer_has_account(context: Context) -> None:
    """A visitor has signed up, and is "the customer" from now on."""
    signing_up.sign_up(platform_of(context.world))


@given("the customer keeps asking the model questions")
def customer_keeps_asking(context: Context) -> None:
    """A few times a second, while the operator follows the work."""
    asking.keep_asking(platform_of(context.world))


@when("a visitor {does:OfVisitor}")
@when("the customer {does:OfCustomer}")
@when("a stranger {does:OfStranger}")
@when("the operator {does:OfOperator}")
def person_acts(context: Context, does: Deed) -> None:
    """The next sentences speak of what came of it; what the operator orders is "the work"."""
    does(platform_of(context.world))


@then("the same request is accepted {proviso:Proviso}", formerly="it is accepted {proviso:Proviso}")
def it_is_accepted(context: Context, proviso: str) -> None:
    """The refused request in its allowed form, so that a platform that refuses everything fails."""
    checks.demand_accepted(context.world, proviso)


@then("the old key is refused everywhere within {limit:Duration} because {reason:Reason}")
@then("a question to the model is refused everywhere within {limit:Duration} because {reason:Reason}")
@then(
    "the old session is refused everywhere within {limit:Duration} because {reason:Reason}",
    formerly="it is refused everywhere within {limit:Duration} because {reason:Reason}",
)
def it_is_refused_soon(context: Context, limit: Duration, reason: str) -> None:
    """What has worked until a moment ago is tried at every instance."""
    checks.demand_refused_soon(context.world, limit, context.world.installation.reason(reason))


@then("every attempt gets the same answer", formerly="everybody gets the same answer")
def everybody_gets_the_same(context: Context) -> None:
    """Status, code and sentence are equal, so nobody learns which case it was."""
    asked = context.world.things.latest(HttpResponses)
    expect(asked, checks.are_alike(), "The refusal tells whether an account exists, or what else was wrong")


@then("exactly one of these requests succeeds", formerly="exactly one of them succeeds")
def exactly_one_succeeds(context: Context) -> None:
    """All others are told why not."""
    expect(context.world.things.get(checks.Race), checks.has_one_winner(), "Not exactly one of them succeeded")


@then("the customer can log in within {limit:Duration}")
def customer_can_log_in(context: Context, limit: Duration) -> None:
    """The new session opens the profile of an ordinary customer, as it was entered, and a first project."""
    signing_up.demand_log_in(context.world, limit)


@then("only the customer gets a mail")
def only_customer_gets_mail(context: Context) -> None:
    """One with a code; no other address gets any."""
    found = passwords.wrong_mails(platform_of(context.world), context.world.things.get(passwords.Forgetful))
    expect(found, nothing_wrong("one mail, to the customer"), "The mails did not go to the right people")


@then("access and session end at the agreed times, give or take {slack:Duration}")
def sessions_end_in_time(context: Context, slack: Duration) -> None:
    """Each works so long before its end and not so long after it; the remembered session goes on."""
    found = sessions.wrong_times(platform_of(context.world), context.world.things.get(sessions.Begun), slack)
    expect(found, nothing_wrong("the times that were agreed and announced"), "A session does not last as promised")


@then("the last attempt is refused, with a time to come back")
def last_attempt_is_refused(context: Context) -> None:
    """The agreed number has passed before it."""
    expect(context.world.things.get(guessing.Flood), guessing.is_slowed_down(), "Guessing is not slowed down as agreed")


@then("no secret can be read in messages, stored data or later answers")
def no_secret_is_kept(context: Context) -> None:
    """In no spelling; a harmless word must be found in each of these places."""
    found = secrecy.search(platform_of(context.world), context.world.things.get(secrecy.Used))
    expect(found, secrecy.are_kept(), "A secret can be read")


@then("every good question is answered by the right model")
def questions_are_answered(context: Context) -> None:
    """Each model has answers of its own; one that runs and was not asked yet is asked now."""
    asked = asking.good_ones(platform_of(context.world))
    expect(asked, asking.are_answered(), "A question was not answered by the model that it was meant for")


@then("the usage shows every question exactly once within {limit:Duration}")
def usage_is_complete(context: Context, limit: Duration) -> None:
    """With project, model, outcome and length, and the model has counted as many; after a failure, from its end."""
    usage.demand_recorded(context.world, limit)


@then("the totals are the sums of the single records")
def totals_are_right(context: Context) -> None:
    """Questions, their share of successes, and their lengths."""
    found = usage.wrong_totals(platform_of(context.world))
    expect(found, nothing_wrong("totals that add up"), "A total that the customer sees is wrong")


@then(
    "the model for more users has more instances, and answers at least {share:Percent} more questions",
    formerly="the one for more users has more instances, and answers at least {share:Percent} more questions",
)
def more_users_get_more(context: Context, share: Decimal) -> None:
    """Each gets as many questions as it can take, one after the other."""
    expect(asking.measure(platform_of(context.world)), asking.grows_by(share), "More users do not get more answers")


@then(
    "ended sessions, revoked keys and unknown keys were never accepted",
    formerly="ended sessions, revoked keys and unknown keys have opened nothing",
)
def closed_stays_closed(context: Context) -> None:
    """Each of them was tried every second since the failure began."""
    tried = customers.tried_in_vain(context.world.traffic, context.world.incident.fault)
    expect(tried, customers.opened_nothing(), "Something that has ended was accepted")


@then(
    "every customer who was not served was told within {limit:Duration} that the database is away",
    formerly="whoever was not served was told within {limit:Duration} that the database is away",
)
def unserved_were_told(context: Context, limit: Duration) -> None:
    """Or that nobody knows whether it was done; nobody was left without an answer."""
    demand_open(context.world.installation.profile, "refusal_codes")
    refused = shared_faults.unconfirmed_writes(context.world)
    expect(refused, customers.were_told_why(limit), "Customers were not told clearly why they are not served")


@then(
    "the health check shows within {limit:Duration} that every part works",
    formerly="it shows within {limit:Duration} that every part works",
)
def health_is_good(context: Context, limit: Duration) -> None:
    """Each has done a piece of its real work."""
    seen = context.world.things.get(health.Health)
    expect(seen, health.finds_all_working(limit), "Not every part of the platform works")


@then(
    "the health check names the {one:Part} and the {other:Part}, and nothing else",
    formerly="it names the {one:Part} and the {other:Part}, and nothing else",
)
def health_names_both(context: Context, one: str, other: str) -> None:
    """Whatever their status pages say."""
    seen = context.world.things.get(health.Health)
    expect(seen, health.names_exactly([one, other]), "The health check does not name what does not work")


@given("the operator has added {order:Order}")
@given("the operator has deployed {order:Order}")
def operator_has_ordered(context: Context, order: orders.Order) -> None:
    """The work is completed. A model is the customer's, who has a key for it, and runs on the scenario's cluster."""
    system = platform_of(context.world)
    orders.set_up(system, order(system))


@given("the operator has filled in the form for {order:Order}")
def operator_has_filled_in(context: Context, order: orders.Order) -> None:
    """Only the button is still to be pressed."""
    system = platform_of(context.world)
    system.current = order(system)


@given("another customer has another model on another cluster")
def another_customer_has_model(context: Context) -> None:
    """It gives other answers than the first one."""
    orders.add_neighbour(platform_of(context.world))


@given(
    "there are a small, cheap cluster and a large, expensive cluster",
    formerly="there are a small, cheap cluster and a large, dear one",
)
def there_are_two_clusters(context: Context) -> None:
    """Both are available, and empty."""
    suggestions.add_two_clusters(platform_of(context.world))


@given("no service is starting or stopping")
def services_are_at_rest(context: Context) -> None:
    """So a failure can come at the very moment that the scenario names."""
    troubles.await_rest(context.world)


@when("the work has come as far as {reached:Milestone}")
def work_has_come_far(context: Context, reached: Callable[[Sight], bool]) -> None:
    """The operator follows it until then."""
    progress.await_milestone(context.world, reached)


@when("the application gets {deliver:Messages}")
def application_gets_messages(context: Context, deliver: Deed) -> None:
    """They speak of the work, and come the way of all messages."""
    deliver(platform_of(context.world))


@when("the operator asks which clusters are fit for {wish:Wish}")
def operator_asks_for_clusters(context: Context, wish: suggestions.Wish) -> None:
    """As before every choice of a cluster."""
    context.world.things.put(suggestions.ask_for(platform_of(context.world), wish))


@then("the work is completed within {limit:Duration}")
def work_is_completed(context: Context, limit: Duration) -> None:
    """The platform says so; the time counts from the button."""
    progress.demand_completed(context.world, limit)


@then("the operator is told within {limit:Duration} that {cause:Cause}")
def operator_is_told(context: Context, limit: Duration, cause: progress.Cause) -> None:
    """The step shows it so long after it has begun; no later step begins, and the work ends as failed."""
    progress.demand_failed(context.world, limit, cause)


@then(
    "the steps of the work were reported in order, and the progress never went back",
    formerly="its steps were reported in order, and nothing went back",
)
def steps_were_in_order(context: Context) -> None:
    """At every look from start to end; the remaining time never grew."""
    progress.demand_of_each(
        context.world, progress.moves_forward(), "The progress that was shown did not only move forward"
    )


@then("the cluster was not listed before the last step")
@then("the model was not offered to customers before the last step", formerly="it was not offered before its last step")
def it_was_not_offered_early(context: Context) -> None:
    """Until then a cluster was in no list, and the gateway did not know a model."""
    progress.demand_of_each(context.world, progress.was_not_offered_early(), "Something unfinished was offered")


@then("each model runs exactly once, with the settings that were entered")
@then("the cloud model is listed exactly once, with the settings that were entered")
@then("the cluster is listed exactly once, with its real size")
@then("the new cluster or model exists exactly once, with the settings that were entered")
@then(
    "the model runs exactly once, with the settings that were entered",
    formerly="it is really there, once and as it was entered",
)
def it_is_really_there(context: Context) -> None:
    """At the first look: in the platform's lists, in its databases, and in the chosen cluster alone."""
    found = witnesses.untrue(platform_of(context.world))
    expect(found, nothing_wrong("what the platform shows, and was told"), "What the platform shows is not so")


@then("nothing of the failed model is left after {limit:Duration}")
@then("nothing of the new cluster is left after {limit:Duration}")
@then("nothing of the cancelled work is left after {limit:Duration}")
@then("nothing of the model is left after {limit:Duration}", formerly="nothing of it is left after {limit:Duration}")
def nothing_of_it_is_left(context: Context, limit: Duration) -> None:
    """No row, no object in the cluster, no route and no name; from the button on, or from the cancellation."""
    witnesses.demand_nothing_left(context.world, limit)


@then("the work was started exactly once")
def work_was_started_once(context: Context) -> None:
    """The cluster service has one workflow for it, and has carried out each step once."""
    witnesses.demand_started_once(context.world)


@then("application, database, gateway and cluster agree within {limit:Duration} which models run")
def everybody_agrees(context: Context, limit: Duration) -> None:
    """After the last work has ended; a workload that is added by hand must be found."""
    witnesses.demand_agreement(context.world, limit)


@then("exactly the clusters with enough room are suggested within {limit:Duration}, the cheapest first")
def right_clusters_are_suggested(context: Context, limit: Duration) -> None:
    """By the room that the clusters themselves report; where none fits, the operator is told why."""
    seen = context.world.things.get(suggestions.Suggested)
    expect(seen, suggestions.are_right(limit), "The operator was not told rightly where the model fits")


@then("the work goes on within {limit:Duration}, and no finished step is repeated")
def work_goes_on(context: Context, limit: Duration) -> None:
    """By the log of the instance that has taken over; of earlier work, too."""
    troubles.demand_resumed(context.world, limit)


@then(
    "the form is still at the same step, or shows why it has failed",
    formerly="the form is where it was, or has failed with the reason",
)
def form_is_not_lost(context: Context) -> None:
    """It never counts as work under way that nobody does."""
    found = troubles.lost_place(platform_of(context.world))
    expect(found, nothing_wrong("a form that is not started, or a reason"), "The operator has lost the form")


@then("the operator can go on within {limit:Duration} after the failure has ended")
def operator_can_go_on(context: Context, limit: Duration) -> None:
    """The order is accepted then, and its work is completed."""
    troubles.demand_going_on(context.world, limit)


@then("every step is reported within {limit:Duration} after the failure has ended")
def every_step_is_reported(context: Context, limit: Duration) -> None:
    """The application has the beginning and the end of each, and shows the work as completed."""
    messages.demand_all_arrived(context.world, limit)


@then("both messages are set aside within {limit:Duration}", formerly="both are set aside within {limit:Duration}")
def messages_are_set_aside(context: Context, limit: Duration) -> None:
    """The unreadable messages are in the dead-letter topic."""
    messages.demand_set_aside(context.world, limit)


@then("{complaints:Truth} within {limit:Duration}")
def platform_shows(context: Context, complaints: Callable[[Platform], list[str]], limit: Duration) -> None:
    """A failed model has no route any more, and other clusters stay available."""
    troubles.demand_shown(context.world, complaints, limit)


@then("no model can be deployed to the cluster", formerly="no model can be deployed to it")
def no_model_can_be_deployed(context: Context) -> None:
    """An operator who chooses the cluster is told that it is not available."""
    system = platform_of(context.world)
    expect(
        mistakes.choose_anyway(system),
        is_refused_because(system.reason(UNAVAILABLE.text)),
        "A cluster that is not available could be chosen",
    )


@then("the model answers again within {limit:Duration}")
def model_answers_again(context: Context, limit: Duration) -> None:
    """From a new instance; until then every question gets a clear error."""
    troubles.demand_back(context.world, limit)


@then("the whole scenario took at most {limit:Duration}", formerly="all of this took at most {limit:Duration}")
def all_took_at_most(context: Context, limit: Duration) -> None:
    """From the beginning of the scenario."""
    took = time.monotonic() - platform_of(context.world).begun
    expect(took, less_than_or_equal_to(float(limit)), f"The way to the first answer took longer than {limit}")
