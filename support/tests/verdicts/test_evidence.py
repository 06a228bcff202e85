"""The sizes of samples, and what they can show."""

from dataclasses import replace

import pytest

from holdfast.base.errors import Unknown
from holdfast.checks.served import RequestStatistics, has_error_rate_at_most
from holdfast.scenario.traffic.spec import TrafficSpec
from holdfast.verdicts.attempts import Journal
from holdfast.verdicts.evidence import excluded_failure_rate, requests_to_reach

PAGES = TrafficSpec(max_rate=300.0, min_requests_during_fault=100)


def fitted(spec, rate, *, at_capacity):
    journal = Journal()
    journal.rates, journal.concurrency_limit = {"page": rate}, int(at_capacity)
    return spec.fitted_to(journal, "page")


@pytest.mark.parametrize("instances", [2, 4, 7, 50])
def test_a_sample_misses_an_instance_at_most_once_in_a_hundred_times(instances):
    def miss_chance(requests):
        return (1 - 1 / instances) ** requests

    needed = requests_to_reach(instances)
    assert miss_chance(needed) <= 0.01 < miss_chance(needed - 1)


@pytest.mark.parametrize(("successes", "percent"), [(30, 9.5), (200, 1.49), (3000, 0.1)])
def test_a_streak_excludes_about_three_failures_in_its_length(successes, percent):
    assert 100 * excluded_failure_rate(successes) == pytest.approx(percent, rel=0.01)


def test_a_website_with_spare_capacity_keeps_its_samples():
    assert fitted(PAGES, 50.0, at_capacity=False) == PAGES


def test_a_slow_website_needs_the_requests_of_a_minute_for_a_release():
    spec = fitted(replace(PAGES, instances=4, pool_size=1), 0.8, at_capacity=True)
    assert (spec.min_successes, spec.min_requests_in_release, spec.min_requests_during_fault) == (25, 48, 2)


def test_a_recovery_of_a_slow_website_reaches_each_connection_of_a_pool():
    assert fitted(PAGES, 0.8, at_capacity=True).min_successes == 66


def test_a_low_ceiling_in_the_profile_does_not_lengthen_a_scenario():
    assert fitted(replace(PAGES, max_rate=5.0), 5.0, at_capacity=False).min_requests_in_release == 300


def test_a_recovery_reaches_every_instance_however_slow_the_traffic_is():
    assert fitted(replace(PAGES, instances=20), 0.8, at_capacity=True).min_successes == 135


def meets_limit(failed, requests, percent):
    return has_error_rate_at_most(percent).matches(RequestStatistics(requests, failed, ["refused"], 0.1, requests))


@pytest.mark.parametrize(
    ("failed", "requests", "percent", "is_kept"),
    [
        (0, 48, 1, True),
        (3, 48, 1, False),
        (1, 48, 0, False),
        (30, 3000, 1, True),
        (31, 3000, 1, False),
        (500, 999, 0.05, False),
    ],
)
def test_an_error_rate_is_judged_if_the_sample_can_show_it(failed, requests, percent, is_kept):
    assert meets_limit(failed, requests, percent) is is_kept


def test_an_undecided_group_of_customers_does_not_hide_one_that_fails():
    def sample(failed):
        return RequestStatistics(48, failed, ["status 500"], 0.1, 48)

    statistics = replace(sample(49), requests=96, groups={"invited": sample(1), "ordinary": sample(48)})
    (complaint,) = has_error_rate_at_most(1).complaints(statistics)
    assert complaint.startswith("ordinary customers: 48 of 48")


@pytest.mark.parametrize("failed", [1, 2])
def test_a_failure_in_a_small_sample_neither_keeps_nor_breaks_a_low_error_rate(failed):
    with pytest.raises(Unknown, match=f"{failed} of 48 requests failed. That is too few"):
        meets_limit(failed, 48, 1)


def test_each_group_of_customers_gets_a_whole_sample():
    spec = replace(PAGES, groups={"page": "/", "page-2": "api"})
    assert fitted(spec, 0.8, at_capacity=True).min_requests_in_release == 132
