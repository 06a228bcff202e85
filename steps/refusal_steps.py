"""What is refused, why, and what is stored afterwards."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from holdfast.base.expect import expect
from holdfast.runner.grammar import then, when
from holdfast.scenario.inspections import refusals
from holdfast.scenario.inspections.comparison import Confirmed, has_no_differences
from holdfast.scenario.inspections.refusals import InvalidRequests
from holdfast.scenario.inspections.results import HttpResponses
from holdfast.scenario.world import BehaveContext, World


@when("somebody {pretends:Pretence} with {what:Credentials}")
@when("a stranger {pretends:Pretence} with {what:Credentials}")
def somebody_pretends(context: BehaveContext, pretends: Callable[[World, str], InvalidRequests], what: str) -> None:
    """With a wrong name or password by signing in; with a false sign-in by looking and changing something."""
    context.world.things.put(pretends(context.world, what))


@when("{somebody_tries:Trial} for each of these mistakes:")
def mistakes_are_tried(context: BehaveContext, somebody_tries: Callable[[World, Any], InvalidRequests]) -> None:
    """Each mistake is made in something that would be good without it."""
    context.world.things.put(somebody_tries(context.world, context.table))


@then("it is refused because {reason:Reason}")
@then("the last request is refused because {reason:Reason}")
@then("each of these requests is refused because {reason:Reason}")
def it_is_refused(context: BehaveContext, reason: str) -> None:
    """Whatever was tried was refused, and for this reason."""
    tried, wanted = context.world.things.latest(refusals.Forbidden), context.world.installation.reason(reason)
    expect(tried, refusals.is_refused_because(wanted), f"{tried.title()} was not refused as promised")


@then("the message is clear and has no technical details")
def message_is_clear(context: BehaveContext) -> None:
    """It is a sentence, and has the number by which support finds the request."""
    expect(context.world.things.latest(HttpResponses), refusals.is_explained(), "A customer was not told clearly why")


@then("nothing stored has changed")
def nothing_stored_has_changed(context: BehaveContext) -> None:
    """Whatever was tried has added, changed and removed nothing, at once and a little later."""
    refusals.demand_unchanged(context.world.things.get(refusals.InvalidRequests))


@then("the database has the {thing:Thing} exactly as confirmed")
def same_thing_is_stored(context: BehaveContext, thing: type[Confirmed]) -> None:
    """What is stored is what was confirmed, value by value, and is there once."""
    compared = context.world.things.latest(thing).beside_stored(context.world)
    expect(compared, has_no_differences(), f"What is stored is not what was confirmed: {compared.what}")
