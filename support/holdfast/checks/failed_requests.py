"""The promises about failed requests."""

from __future__ import annotations

from collections.abc import Callable
from decimal import Decimal

from holdfast.base.errors import Unknown
from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher
from holdfast.checks import served
from holdfast.checks.served import RequestStatistics
from holdfast.scenario.incident import Incident
from holdfast.scenario.world import World


def assert_no_failures(world: World) -> None:
    """Raise Broken if any request has failed."""

    def reason(statistics: RequestStatistics) -> str:
        return f"{statistics.all_requests.failed:,} of {statistics.all_requests.requests:,} requests failed"

    _record_error_limit(world, 0.0)
    _assert_statistics(world, served.has_error_rate_at_most(0), reason, only_none_failed=world.ending)


def assert_error_rate(world: World, percent: Decimal) -> None:
    """Raise Broken if more than `percent` of the requests have failed."""
    matcher = served.has_error_rate_at_most(float(percent))
    _record_error_limit(world, float(percent))
    _assert_statistics(world, matcher, lambda _: f"More than {percent} % of requests failed")


def assert_no_long_outage(world: World, site: str, seconds: float) -> None:
    """Raise Broken if, at any endpoint, no request has succeeded for longer than `seconds`."""
    matcher = served.has_no_gap_longer_than(seconds)

    def reason(statistics: RequestStatistics) -> str:
        headline = f"The {site} served nobody for longer than {seconds}"
        complaints = matcher.complaints(statistics)
        return f"{headline}: {complaints[0]}" if complaints else headline

    if traffic := world.find_traffic():
        traffic.step_results.gap_limit_s = float(seconds)
    statistics = served.collect_statistics(world)
    longest = max((gap.lower for gap in statistics.unserved.values()), default=0.0)
    incident = world.find_incident(Incident)
    if incident and (excuse := incident.explain_overrun(longest, seconds)):
        raise Unknown(
            f"The {site} served nobody for at least {longest:.1f} s (the limit is {seconds:g} s), but {excuse}"
        )
    _assert_statistics(world, matcher, reason)


def _record_error_limit(world: World, percent: float) -> None:
    if traffic := world.find_traffic():
        traffic.step_results.error_limit_percent = percent


def _assert_statistics(
    world: World,
    matcher: ComplaintMatcher[RequestStatistics],
    reason: Callable[[RequestStatistics], str],
    *,
    only_none_failed: bool = False,
) -> None:
    statistics = served.collect_statistics(world, only_none_failed=only_none_failed)
    expect(statistics, matcher, reason(statistics))
