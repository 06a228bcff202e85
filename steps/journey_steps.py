"""What customers do on a website, in the words that the profile has for its actions."""

from __future__ import annotations

from holdfast.checks.web import customers
from holdfast.runner.grammar import given, then, when
from holdfast.runner.vocabulary import Duration
from holdfast.scenario.world import BehaveContext


@given("again and again {who:Somebody} {action:SiteAction}")
def somebody_keeps_doing(context: BehaveContext, who: str, action: str) -> None:
    """Many do the same all the time, whatever happens to the system, each from where this one has got to."""
    customers.repeat(context.world, who, action, context.table)


@given("{who:Somebody} {action:SiteAction}")
@when("{who:Somebody} {action:SiteAction}")
def somebody_does(context: BehaveContext, who: str, action: str) -> None:
    """Once, or once for each row of a table; every answer must be as the action expects."""
    customers.demand_done(context.world, who, action, context.table)


@then("{who:Somebody} {action:SiteAction}")
def somebody_sees(context: BehaveContext, who: str, action: str) -> None:
    """The answer is as the action expects, for each row of a table."""
    customers.demand_done(context.world, who, action, context.table)


@then("{who:Somebody} {action:SiteAction} within {limit:Duration}")
def somebody_sees_in_time(context: BehaveContext, who: str, action: str, limit: Duration) -> None:
    """The same, but the last request is repeated until then: for work that is done in the background."""
    customers.demand_done(context.world, who, action, context.table, limit)
