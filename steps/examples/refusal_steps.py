"""What is refused, why, and what is stored afterwards.

Every run loads these steps. Each imports from the examples only when it runs, so that other runs import no example.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from holdfast import Context, World, expect, then, when
from holdfast.plugin.checks import Forbidden, HttpResponses


@when("somebody {pretends:Pretence} with {what:Credentials}")
@when("a stranger {pretends:Pretence} with {what:Credentials}")
def somebody_pretends(context: Context, pretends: Callable[[World, str], Forbidden], what: str) -> None:
    """With a wrong name or password by signing in; with a false sign-in by looking and changing something."""
    context.world.things.put(pretends(context.world, what))


@when("{somebody_tries:Trial} for each of these mistakes:")
def mistakes_are_tried(context: Context, somebody_tries: Callable[[World, Any], Forbidden]) -> None:
    """Each mistake is made in something that would be good without it."""
    context.world.things.put(somebody_tries(context.world, context.table))


@then("it is refused because {reason:Reason}")
@then("the last request is refused because {reason:Reason}")
@then("each of these requests is refused because {reason:Reason}")
def it_is_refused(context: Context, reason: str) -> None:
    """Whatever was tried was refused, and for this reason."""
    from holdfast_examples.common.binding import rejections

    tried, wanted = context.world.things.latest(Forbidden), context.world.installation.reason(reason)
    expect(tried, rejections.is_refused_because(wanted), f"{tried.title()} was not refused as promised")


@then("the message is clear and has no technical details")
def message_is_clear(context: Context) -> None:
    """It is a sentence, and has the number by which support finds the request."""
    from holdfast_examples.common.binding import rejections

    expect(context.world.things.latest(HttpResponses), rejections.is_explained(), "A customer was not told clearly why")


@then("nothing stored has changed")
def nothing_stored_has_changed(context: Context) -> None:
    """Whatever was tried has added, changed and removed nothing, at once and a little later."""
    from holdfast_examples.common.binding import rejections

    rejections.demand_unchanged(context.world.things.get(rejections.InvalidRequests))


@then("the database has the {thing:Thing} exactly as confirmed")
def same_thing_is_stored(context: Context, thing: type[Any]) -> None:
    """What is stored is what was confirmed, value by value, and is there once."""
    from holdfast_examples.common.binding import rows

    compared = context.world.things.latest(thing).beside_stored(context.world)
    expect(compared, rows.is_identical(), f"What is stored is not what was confirmed: {compared.name}")
