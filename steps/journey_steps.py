"""Steps that perform the customer actions which the profile defines for a website."""

from __future__ import annotations

from holdfast.checks.web import customers
from holdfast.language.grammar import given, then, when
from holdfast.language.vocabulary import Duration
from holdfast.scenario.world import Context


@given("again and again {who:Somebody} {action:SiteAction}")
def somebody_keeps_doing(context: Context, who: str, action: str) -> None:
    """Keep repeating a website action from the profile in the background, as this customer. Attempts may overlap."""
    customers.repeat_actions(context.world, who, action, context.table)


@given("{who:Somebody} {action:SiteAction}")
@when("{who:Somebody} {action:SiteAction}")
def somebody_does(context: Context, who: str, action: str) -> None:
    """As this customer, send and check the requests of this action from the profile (per table row, if any)."""
    customers.assert_actions_succeed(context.world, who, action, context.table)


@then("{who:Somebody} {action:SiteAction}")
def somebody_sees(context: Context, who: str, action: str) -> None:
    """As this customer, send and check the requests of this action from the profile (per table row, if any)."""
    customers.assert_actions_succeed(context.world, who, action, context.table)


@then("{who:Somebody} {action:SiteAction} within {limit:Duration}")
def somebody_sees_in_time(context: Context, who: str, action: str, limit: Duration) -> None:
    """Perform the action, and retry its last request until it succeeds or time is up. That request must be a read."""
    customers.assert_actions_succeed(context.world, who, action, context.table, limit)
