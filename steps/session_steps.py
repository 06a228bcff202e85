"""Steps that check whether the customers of a website stay signed in during a fault."""

from __future__ import annotations

from holdfast.checks.web import sessions
from holdfast.language.grammar import given, then
from holdfast.scenario.world import Context


@given("several customers have signed in")
def several_have_signed_in(context: Context) -> None:
    """Sign in ten customers as the website's journey describes, each with a separate session."""
    sessions.sign_in(context.world)


@then("no customer was signed out")
def nobody_was_signed_out(context: Context) -> None:
    """The sessions from before the fault are still valid. Signing in again does not count."""
    sessions.assert_still_signed_in(context.world)
