"""Whether the customers of a website stay signed in."""

from __future__ import annotations

from holdfast.checks.web import sessions
from holdfast.runner.grammar import given, then
from holdfast.scenario.world import BehaveContext


@given("several customers have signed in")
def several_have_signed_in(context: BehaveContext) -> None:
    """Ten of them, as the website's journey does it, each with a session of their own."""
    sessions.sign_in(context.world)


@then("no customer was signed out")
def nobody_was_signed_out(context: BehaveContext) -> None:
    """After the failure the website still knows those who had signed in. Signing in again does not count."""
    sessions.demand_signed_in(context.world)
