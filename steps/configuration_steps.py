"""What a system may use of the machines, and the settings and passwords that it works with."""

from __future__ import annotations

from decimal import Decimal

from holdfast.base.expect import expect
from holdfast.checks.configuration import secrecy, uses
from holdfast.checks.quota import capacity, quota
from holdfast.runner.grammar import then, when
from holdfast.scenario.world import BehaveContext


@when("a program that {demand:Demand} is started")
def program_is_started(context: BehaveContext, demand: str) -> None:
    """Somebody wants to start it beside the system's own parts; it never runs."""
    context.world.things.put(quota.start_newcomer(context.world, demand))


@then("nothing of it remains")
def nothing_of_it_remains(context: BehaveContext) -> None:
    """What was refused does not lie around."""
    seen = context.world.things.get(quota.AdmissionAttempt)
    expect(seen, quota.has_left_nothing(), "Something remains of a program that was refused")


@then("it gets exactly the agreed share")
def program_gets_agreed_share(context: BehaveContext) -> None:
    """Who does not say what it needs gets what was agreed for that case."""
    matcher = quota.has_the_agreed_sizes(context.suite.profile)
    expect(context.world.things.get(quota.AdmissionAttempt), matcher, "A program that says nothing gets another share")


@then("at least {share:Percent} of every resource is left")
def resources_are_left(context: BehaveContext, share: Decimal) -> None:
    """Memory, processors and everything else that is limited are enough, with something to spare."""
    need = context.world.things.get(capacity.ResourceNeed)
    expect(need, capacity.leaves(share), "The system cannot grow to its largest size")


@then("no password and no other secret can be read in the {place:Readable}")
def no_secret_can_be_read(context: BehaveContext, place: str) -> None:
    """Neither those that the system works with nor those that people have just used."""
    secrecy.demand_secrecy(context.world, place)


@then("every instance uses {what:Used}")
def every_instance_uses(context: BehaveContext, what: str) -> None:
    """No running instance has an older one, and none has a password that is written elsewhere."""
    uses.demand_use(context.world, what)
