"""Steps that send invalid requests, and check that they are rejected and change no stored data.

Every run loads these steps. Each imports from the examples only when it runs, so that other runs import no example.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from holdfast import Context, World, expect, then, when
from holdfast.plugin.checks import Forbidden, HttpResponses


@when("somebody {pretends:Pretence} with {what:Credentials}")
@when("a stranger {pretends:Pretence} with {what:Credentials}")
def caller_uses_invalid_credentials(context: Context, pretends: Callable[[World, str], Forbidden], what: str) -> None:
    """Try to sign in with a wrong name or password, or to read and change data with a forged session."""
    context.world.things.put(pretends(context.world, what))


@when("{somebody_tries:Trial} for each of these mistakes:")
def mistakes_are_tried(context: Context, somebody_tries: Callable[[World, Any], Forbidden]) -> None:
    """Send one request per table row, each of them valid except for that row's mistake."""
    context.world.things.put(somebody_tries(context.world, context.table))


@then("the request is refused because {reason:Reason}")
@then("the last request is refused because {reason:Reason}")
@then("each of these requests is refused because {reason:Reason}")
def it_is_refused(context: Context, reason: str) -> None:
    """The preceding requests were all rejected, for this reason."""
    from holdfast_examples.common.binding import rejections

    rejections.assert_rejected_because(context.world, reason)


@then("the message is clear and has no technical details")
def message_is_clear(context: Context) -> None:
    """The error message is a plain sentence, and includes the request ID that support needs."""
    from holdfast_examples.common.binding import rejections

    expect(
        context.world.things.latest(HttpResponses),
        rejections.have_clear_error_messages(),
        "A customer did not get a clear error message",
    )


@then("nothing stored has changed")
def nothing_stored_has_changed(context: Context) -> None:
    """The rejected requests added, changed and removed no data. This is checked at once and again a little later."""
    from holdfast_examples.common.binding import rejections

    rejections.require_data_unchanged(context.world.things.get(rejections.InvalidRequests))


@then("the database has the {thing:Thing} exactly as confirmed")
def same_thing_is_stored(context: Context, thing: type[Any]) -> None:
    """The database has the record exactly once, with the same values as in the confirmation."""
    from holdfast_examples.common.binding import rows

    comparison = context.world.things.latest(thing).beside_stored(context.world)
    expect(comparison, rows.is_identical(), f"The stored data differs from what was confirmed: {comparison.name}")
