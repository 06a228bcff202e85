"""The platform for models: what visitors, customers, strangers and operators do, and what they get."""

from __future__ import annotations

from decimal import Decimal

from support.components import served
from support.components.looked_up import Requests
from support.expect import expect
from support.running.grammar import given, then, when
from support.running.vocabulary import Duration
from support.systems.bud_stack import checks, customers, health
from support.systems.bud_stack.accounts import guessing, passwords, secrecy, sessions, signing_up
from support.systems.bud_stack.checks import nothing_wrong
from support.systems.bud_stack.platform import platform_of
from support.systems.bud_stack.questions import asking, usage
from support.systems.bud_stack.work.operating import Deed
from support.world import BehaveContext


@given("a customer has an account")
def customer_has_account(context: BehaveContext) -> None:
    """Somebody has signed up, and is "the customer" from now on."""
    signing_up.sign_up(platform_of(context.world))


@given("the customer keeps asking the model questions")
def customer_keeps_asking(context: BehaveContext) -> None:
    """A few times a second, for as long as somebody follows the work."""
    asking.keep_asking(platform_of(context.world))


@when("a visitor {does:OfVisitor}")
@when("the customer {does:OfCustomer}")
@when("a stranger {does:OfStranger}")
@when("the operator {does:OfOperator}")
def somebody_does_on_platform(context: BehaveContext, does: Deed) -> None:
    """The next sentences speak of what came of it; what the operator orders is "the work"."""
    does(platform_of(context.world))


@then("it is accepted {proviso:Proviso}")
def it_is_accepted(context: BehaveContext, proviso: str) -> None:
    """What was refused is tried as it is allowed: whoever refuses everything keeps no promise."""
    checks.demand_accepted(context.world, proviso)


@then("it is refused everywhere within {limit:Duration} because {reason:Reason}")
def it_is_refused_soon(context: BehaveContext, limit: Duration, reason: str) -> None:
    """What has worked until a moment ago is tried at every instance."""
    checks.demand_refused_soon(context.world, limit, context.world.installation.reason(reason))


@then("everybody gets the same answer")
def everybody_gets_the_same(context: BehaveContext) -> None:
    """Status, code and sentence are equal, so nobody learns which case it was."""
    asked = context.world.things.latest(Requests)
    expect(asked, checks.are_alike(), "The refusal tells whether an account exists, or what else was wrong")


@then("exactly one of them succeeds")
def exactly_one_succeeds(context: BehaveContext) -> None:
    """All others are told why not."""
    expect(context.world.things.get(checks.Race), checks.has_one_winner(), "Not exactly one of them succeeded")


@then("the customer can log in within {limit:Duration}")
def customer_can_log_in(context: BehaveContext, limit: Duration) -> None:
    """The new session opens the profile of an ordinary customer, as it was entered, and a first project."""
    signing_up.demand_log_in(context.world, limit)


@then("only the customer gets a mail")
def only_customer_gets_mail(context: BehaveContext) -> None:
    """One with a code; no other address gets any."""
    found = passwords.wrong_mails(platform_of(context.world), context.world.things.get(passwords.Forgetful))
    expect(found, nothing_wrong("one mail, to the customer"), "The mails did not go to the right people")


@then("access and session end at the agreed times, give or take {slack:Duration}")
def sessions_end_in_time(context: BehaveContext, slack: Duration) -> None:
    """Each works so long before its end and not so long after it; the remembered session goes on."""
    found = sessions.wrong_times(platform_of(context.world), context.world.things.get(sessions.Begun), slack)
    expect(found, nothing_wrong("the times that were agreed and announced"), "A session does not last as promised")


@then("the last attempt is refused, with a time to come back")
def last_attempt_is_refused(context: BehaveContext) -> None:
    """The agreed number has passed before it."""
    expect(context.world.things.get(guessing.Flood), guessing.is_slowed_down(), "Guessing is not slowed down as agreed")


@then("no secret can be read in messages, stored data or later answers")
def no_secret_is_kept(context: BehaveContext) -> None:
    """In no spelling; a harmless word must be found in each of these places."""
    found = secrecy.search(platform_of(context.world), context.world.things.get(secrecy.Used))
    expect(found, secrecy.are_kept(), "A secret can be read")


@then("every good question is answered by the right model")
def questions_are_answered(context: BehaveContext) -> None:
    """Each model has answers of its own; one that runs and was not asked yet is asked now."""
    asked = asking.good_ones(platform_of(context.world))
    expect(asked, asking.are_answered(), "A question was not answered by the model that it was meant for")


@then("the usage shows every question exactly once within {limit:Duration}")
def usage_is_complete(context: BehaveContext, limit: Duration) -> None:
    """With project, model, outcome and length, and the model has counted as many; after a failure, from its end."""
    usage.demand_recorded(context.world, limit)


@then("the totals are the sums of the single records")
def totals_are_right(context: BehaveContext) -> None:
    """Questions, their share of successes, and their lengths."""
    found = usage.wrong_totals(platform_of(context.world))
    expect(found, nothing_wrong("totals that add up"), "A total that the customer sees is wrong")


@then("the one for more users has more instances, and answers at least {share:Percent} more questions")
def more_users_get_more(context: BehaveContext, share: Decimal) -> None:
    """Each gets as many questions as it can take, one after the other."""
    expect(asking.measure(platform_of(context.world)), asking.grows_by(share), "More users do not get more answers")


@then("ended sessions, revoked keys and unknown keys have opened nothing")
def closed_stays_closed(context: BehaveContext) -> None:
    """Each of them was tried every second since the failure began."""
    tried = customers.tried_in_vain(context.world.traffic, context.world.incident.fault)
    expect(tried, customers.opened_nothing(), "Something that has ended was accepted")


@then("whoever was not served was told within {limit:Duration} that the database is away")
def unserved_were_told(context: BehaveContext, limit: Duration) -> None:
    """Or that nobody knows whether it was done; nobody was left without an answer."""
    refused = served.refusals(context.world.incident).attempts
    expect(refused, customers.were_told_why(limit), "Customers were not told clearly why they are not served")


@then("it names the {one:Part} and the {other:Part}, and nothing else")
def health_names_both(context: BehaveContext, one: str, other: str) -> None:
    """Whatever their status pages say."""
    seen = context.world.things.get(health.Health)
    expect(seen, health.names_exactly([one, other]), "The health check does not name what does not work")
