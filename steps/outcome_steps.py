"""Downtime, error rate and data loss, for whatever traffic the scenario has started."""

from __future__ import annotations

from decimal import Decimal

from holdfast.checks import outcomes
from holdfast.language.grammar import then
from holdfast.language.vocabulary import Duration
from holdfast.scenario.world import Context
lazy from holdfast.runner import existing_data


@then("no data is lost")
def no_data_is_lost(context: Context) -> None:
    """Every write that the website or a store has confirmed is read back intact. Something must have been written."""
    outcomes.assert_no_data_lost(context.world)


@then("the existing data is unchanged")
def existing_data_is_unchanged(context: Context) -> None:
    """The profile's `existing_data` is as it was when the scenario began. This must be the last step."""
    existing_data.assert_unchanged_at_end(context)


@then("the downtime is less than {limit:Duration}")
@then("the downtime is at most {limit:Duration}")
def downtime_is_within(context: Context, limit: Duration) -> None:
    """No outage of the scenario's traffic was longer than this, even at the upper bound of the measurement."""
    outcomes.assert_downtime_within(context.world, limit)


@then("the error rate stays below {share:Percent}")
def error_rate_stays_below(context: Context, share: Decimal) -> None:
    """Less than this share of the requests since the fault has failed."""
    outcomes.assert_error_rate_below(context.world, share)
