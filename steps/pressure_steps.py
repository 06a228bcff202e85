"""Steps that judge a website while one of its pods is short of CPU."""

from __future__ import annotations

from holdfast.checks.web import slowdown
from holdfast.language.grammar import then
from holdfast.language.vocabulary import Duration
from holdfast.scenario.world import Context


@then("the customers of the other pods are served at most {limit:Duration} later than usual")
def other_customers_are_not_slowed(context: Context, limit: Duration) -> None:
    """A pod that is starved of CPU delays or fails little more than its own share of the requests."""
    slowdown.assert_others_stay_fast(context.world, limit)
