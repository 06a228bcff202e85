"""Steps that perform the customer actions which the profile defines for a website."""

from __future__ import annotations

from holdfast.checks.web import customers
from holdfast.runner.grammar import given, then, when
from holdfast.runner.vocabulary import Duration
from holdfast.scenario.world import BehaveContext


@given("again and again {who:Somebody} {action:SiteAction}")
def somebody_keeps_doing(context: BehaveContext, who: str, action: str) -> None:
    """Keep repeating the action in the background as many customers, each starting from this customer's state."""
    customers.repeat_actions(context.world, who, action, context.table)


@given("{who:Somebody} {action:SiteAction}")
@when("{who:Somebody} {action:SiteAction}")
def somebody_does(context: BehaveContext, who: str, action: str) -> None:
    """Perform the action once, or once per table row. Every response must match the action's expectations."""
    customers.assert_actions_succeed(context.world, who, action, context.table)


@then("{who:Somebody} {action:SiteAction}")
def somebody_sees(context: BehaveContext, who: str, action: str) -> None:
    """Perform the action once, or once per table row, and check that each response matches its expectations."""
    customers.assert_actions_succeed(context.world, who, action, context.table)


@then("{who:Somebody} {action:SiteAction} within {limit:Duration}")
def somebody_sees_in_time(context: BehaveContext, who: str, action: str, limit: Duration) -> None:
    """Perform the action, and retry its last request until it succeeds or time is up. Use it for background jobs."""
    customers.assert_actions_succeed(context.world, who, action, context.table, limit)
