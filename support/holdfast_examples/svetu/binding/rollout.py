"""Changes the rollout settings, and checks which share of the customers the listings service then serves."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from itertools import batched, pairwise
from typing import Any, ClassVar

from hamcrest import equal_to

from holdfast import Broken, ComplaintMatcher, Deadline, Unknown, World, attach_table, expect, without_complaints
from holdfast.plugin.checks import Inspection
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.overrides import override_hit
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.svetu.binding.api import COPIER, LISTINGS, MONOLITH
from holdfast_examples.svetu.binding.market import FEATURE_FLAG, MIXED, Person, market_of
from holdfast_examples.svetu.binding.visits import (
    Visit,
    Visits,
    are_served_by,
    have_correct_responses,
    perform_action,
    require_known_backends,
)

_PERCENT_SETTING = "MARKETPLACE_ROLLOUT_PERCENT"
SETTINGS_CHANGE_HITS = [override_hit(MONOLITH)]
STAGE_CHANGE_HITS = [
    *SETTINGS_CHANGE_HITS,
    override_hit(lambda system: [COPIER] if COPIER in system.profile.entries else [], only="the switch changes"),
]
# For each rollout stage that the features name: the feature flag, and the percentage of customers.
STAGES: Mapping[str, tuple[str, str]] = {
    "switched off": ("false", "0"),
    "switched on at 0 %": ("true", "0"),
    "switched on at 100 %": ("true", "100"),
}
# Table cell -> the value that the setting gets.
_FLAG_VALUES = {"on": "true", "off": "false"}
_PERCENTAGE_VALUES = {str(percentage): str(percentage) for percentage in range(101)}
_TOLERANCE = 0.1  # the number of moved customers may differ from the expected number by this fraction
_LOG_TIMEOUT_S = 10.0  # a line usually appears in the pod's log in well under a second
_CONCURRENCY = 8
# Without a header in the responses, only the number of moved customers in each group of this size is known. That
# number must not fall as the rollout grows, and must stay the same across a restart.
_GROUP_SIZE = 50
# As in svetu's test document, one customer repeats a request to check that the routing is sticky.
_REPEAT_CUSTOMER = Person(12345)
_REPEAT_COUNT = 100


def set_stage(world: World, stage: tuple[str, str]) -> None:
    """Set the rollout's (feature flag, percentage) until the scenario ends."""
    switch, share = stage
    market_of(world).override_settings(
        world, {FEATURE_FLAG: switch, _PERCENT_SETTING: share}, f"feature flag {switch}, rollout at {share} %"
    )


def set_breaker_timeout(world: World, seconds: float) -> None:
    """Set how long the monolith's circuit breaker stays open. The setting is restored after the scenario."""
    description = f"a circuit breaker timeout of {seconds:g} s"
    market_of(world).override_settings(world, {"MARKETPLACE_CB_TIMEOUT": f"{seconds:g}s"}, description)


@dataclass(frozen=True, slots=True)
class RolloutResult:
    """How customers were routed after one change of the rollout settings."""

    feature_flag: str
    percentage: str  # the percentage as it was typed, which may be invalid
    people: Collection[Person]
    moved: Collection[Person]  # the customers whom the listings service served
    logged_requests: int  # how many of the requests the listings service has logged or counted
    logged_as_invalid: bool  # whether the monolith logged the percentage as invalid
    served_by_both: bool = False  # whether one customer's repeated requests were served by both backends
    shops_moved: bool = False  # whether the monolith failed to serve a shop's listing itself

    @property
    def has_invalid_percentage(self) -> bool:
        """Whether the percentage is not an integer from 0 to 100. The monolith must then treat it as 0."""
        return not (self.percentage.isdecimal() and int(self.percentage) <= 100)

    @property
    def expected_moved(self) -> float:
        """The number of customers that these settings should route to the listings service."""
        if self.feature_flag != "true" or self.has_invalid_percentage:
            return 0.0
        return len(self.people) * int(self.percentage) / 100

    def __str__(self) -> str:
        flag = self.feature_flag or "empty"
        percentage = self.percentage or "empty"
        return (
            f"feature flag {flag}, percentage {percentage}: "
            f"the listings service served {len(self.moved)} of {len(self.people)} customers"
        )


@dataclass(frozen=True, slots=True)
class RolloutResults:
    """The results of a series of rollout changes. The same customers make the requests after each change."""

    steps: Sequence[RolloutResult]


def read_rollout_changes(table: Any) -> list[tuple[str, str]]:
    """Return the (feature flag, percentage) for each row of a step's table. Raises Unknown for a bad table."""
    headings = set(table.headings) if table is not None else set()
    if headings == {"switch", "share"}:  # the former columns, whose cells are the values themselves
        return [(row["switch"], row["share"]) for row in table]
    if headings != {"feature flag", "percentage"}:
        raise Unknown('this step needs a table with the columns "feature flag" and "percentage"')
    changes = []
    for row in table:
        flag = _setting_value(row["feature flag"], _FLAG_VALUES, "on, off")
        percentage = _setting_value(row["percentage"], _PERCENTAGE_VALUES, "a whole number from 0 to 100")
        changes.append((flag, percentage))
    return changes


def _setting_value(cell: str, valid_values: Mapping[str, str], advice: str) -> str:
    """Return the value that a table cell stands for. `advice` describes the valid cells, for the error message."""
    if cell in valid_values:
        return valid_values[cell]
    if cell == "left empty":
        return ""
    if mistyped := re.fullmatch(r'mistyped as "(.*)"', cell):
        return mistyped[1]
    raise Unknown(f'the table has the unknown value "{cell}". Write one of: {advice}, left empty, mistyped as "{cell}"')


def apply_rollout_changes(world: World, user_kind: str, user_count: int, table: Any) -> RolloutResults:
    """Apply each rollout change in the table, have the users open a listing, and record which backend served them.

    Only the monolith is reconfigured, because replication does not matter here.
    Raises Broken if a user does not get the requested listing.
    """
    changes = read_rollout_changes(table)
    system = market_of(world)
    steps: list[RolloutResult] = []
    for switch, share in changes:
        system.pinned_pod_index = 0
        description = f"feature flag {switch}, rollout at {share} %"
        system.settings |= {FEATURE_FLAG: switch, _PERCENT_SETTING: share}
        system.change_environment(world, MONOLITH, system.settings, description)

        batch = _open_listings(world, system.people(user_kind, user_count))
        expect(
            batch,
            have_correct_responses(),
            f"Customers did not get the listing they requested with the rollout at {share} %",
        )
        moved = [visit.person for visit in batch.visits if visit.served_by == LISTINGS]

        repeated_visits: list[Visit] = []
        for pod_index in range(len(system.monolith_pods)):
            system.pinned_pod_index = pod_index
            repeated_visits += perform_action(
                world, [_REPEAT_CUSTOMER] * _REPEAT_COUNT, "open a listing", _CONCURRENCY
            ).visits
        require_known_backends(system, [*batch.visits, *repeated_visits])
        shops_moved = False
        if system.own.copier:  # the real monolith keeps the listings of shops in other tables
            shop_visits = perform_action(world, system.people(MIXED, 3), "open a listing of a shop")
            shops_moved = not are_served_by(MONOLITH).matches(shop_visits)
        lines = system.log_events(MONOLITH, "setting_rejected") if system.own.market_telemetry else []
        rejections = [line for line in lines if line.get("name") == _PERCENT_SETTING]
        steps.append(
            RolloutResult(
                switch,
                share,
                [visit.person for visit in batch.visits],
                moved,
                _count_logged_requests(world, batch, len(moved)),
                logged_as_invalid=any(str(line.get("value")) == share for line in rejections),
                served_by_both=len({visit.served_by for visit in repeated_visits}) > 1,
                shops_moved=shops_moved,
            )
        )
    system.pinned_pod_index = 0  # old pods may still be behind the Service
    attach_table("Routing after each rollout change", ["change"], [(str(step),) for step in steps])
    return RolloutResults(steps)


def _open_listings(world: World, people: Sequence[Person]) -> Visits:
    """Open a listing as each user. If the service's counter is the evidence, do so in groups."""
    group_size = max(1, len(people)) if market_of(world).own.side_headers else _GROUP_SIZE
    visits: list[Visit] = []
    for group in batched(people, group_size, strict=False):
        visits += perform_action(world, group, "open a listing", _CONCURRENCY).visits
    return Visits("The request to open a listing", [visit.response for visit in visits], visits)


def _count_logged_requests(world: World, visits: Visits, expected: int) -> int:
    """Return how many of these requests the listings service has logged. Waits a while for the `expected` count.

    If its log has no request ids, return how many are otherwise known to have reached it.
    """
    if not market_of(world).own.market_telemetry:
        return sum(visit.counted_as_received or visit.served_by == LISTINGS for visit in visits.visits)

    def count_logged(_: Deadline) -> int:
        return len(telemetry.logged_ids(world.installation, visits, LISTINGS))

    with contextlib.suppress(Broken):
        world.eventually(count_logged, equal_to(expected), _LOG_TIMEOUT_S, "The log must have every request")
        return expected
    return count_logged(Deadline(_LOG_TIMEOUT_S))


def _after_every_change(
    expectation: str, find_problems: Callable[[RolloutResult], list[str]]
) -> ComplaintMatcher[RolloutResults]:
    """Match if customers made requests after every rollout change, and `find_problems` reports nothing for any."""

    def complaints(results: RolloutResults) -> list[str]:
        if not results.steps or not all(step.people for step in results.steps):
            return ["no requests were made after a rollout change"]
        problems: list[str] = []
        for step in results.steps:
            problems.extend(f"{problem} ({step})" for problem in find_problems(step))
        return problems

    return without_complaints(expectation, complaints)


def route_nobody_to_service() -> ComplaintMatcher[RolloutResults]:
    """Match if the monolith served every customer after each rollout change."""

    def find_problems(step: RolloutResult) -> list[str]:
        if not (step.moved or step.logged_requests):
            return []
        if step.has_invalid_percentage:
            return ["requests reached the listings service although the rollout percentage is invalid"]
        return ["requests reached the listings service although the rollout does not allow it"]

    return _after_every_change("every customer served by the monolith after each change", find_problems)


def log_invalid_percentages() -> ComplaintMatcher[RolloutResults]:
    """Match if the monolith logged a warning for each invalid rollout percentage, and for no valid one."""

    def find_problems(step: RolloutResult) -> list[str]:
        if step.logged_as_invalid == step.has_invalid_percentage:
            return []
        if step.has_invalid_percentage:
            return ["the monolith logged no warning about an invalid rollout percentage"]
        return ["the monolith logged a valid rollout percentage as invalid"]

    return _after_every_change("a warning in the log for the invalid percentages only", find_problems)


def assert_invalid_percentages_logged(world: World) -> None:
    """Raise Broken unless the monolith logged each invalid percentage of the latest rollout changes."""
    require_capabilities(world.installation.profile, "market_telemetry")
    expect(world.things.get(RolloutResults), log_invalid_percentages(), "An invalid rollout percentage was not logged")


def route_configured_share() -> ComplaintMatcher[RolloutResults]:
    """Match if the listings service served about the configured share of customers, and exactly so at 0 and 100 %."""

    def find_problems(step: RolloutResult) -> list[str]:
        expected, actual = step.expected_moved, len(step.moved)
        tolerance = 0 if expected in (0, len(step.people)) else expected * _TOLERANCE
        if step.shops_moved:
            return ["the listing of a shop was not served by the monolith"]
        if abs(actual - expected) > tolerance:
            comparison = "fewer" if actual < expected else "more"
            return [f"{comparison} customers were routed to the listings service than the expected {expected:.0f}"]
        if step.logged_requests != actual:
            return [f"the listings service received {step.logged_requests} requests instead of {actual}"]
        return []

    return _after_every_change("the configured share of customers served by the listings service", find_problems)


def have_sticky_routing() -> ComplaintMatcher[RolloutResults]:
    """Match if each customer stayed with one backend across restarts, unless a higher percentage moved them."""

    def complaints(results: RolloutResults) -> list[str]:
        pairs = [
            (before, after)
            for before, after in pairwise(results.steps)
            if before.expected_moved <= after.expected_moved
        ]
        if not any(before.moved for before, _ in pairs):
            raise Unknown(
                "sticky routing cannot be checked: the listings service served no customer before any change "
                "that kept or raised the rollout percentage"
            )
        most_switched = 0
        for before, after in pairs:
            switched = set(before.moved) - set(after.moved)
            if before.percentage == after.percentage:
                switched |= set(after.moved) - set(before.moved)
            most_switched = max(most_switched, len(switched))

        problems: list[str] = []
        if most_switched:
            problems.append(f"{most_switched} customers switched backends after a restart")
        problems.extend(
            f"one customer's requests were served by both backends ({step})"
            for step in results.steps
            if step.served_by_both
        )
        return problems

    return without_complaints("customers stay with the listings service once they are routed to it", complaints)


# For each rollout setting, the metric in which the monolith reports the value that it uses.
_SETTING_METRICS = {
    "the feature flag": "marketplace_feature_flag_enabled",
    "the rollout percentage": "marketplace_rollout_percent",
    "the number of invited customers": "marketplace_canary_users",
}


@dataclass(frozen=True, slots=True)
class RolloutSettings(Inspection):
    """The configured rollout settings, and the values that each monolith pod reports using."""

    mismatch_headline: ClassVar[str] = "The marketplace is not using the configured rollout settings"
    configured: Mapping[str, float]
    reported_by_pods: Sequence[Mapping[str, float]]
    unrecognised_count: float  # the number of settings whose names no program recognises

    def differences(self) -> Sequence[str]:
        """Return a message for each setting that a pod reports with another value, and one for unrecognised
        settings.
        """
        problems: list[str] = []
        if self.unrecognised_count and not all(
            reported["the number of invited customers"] for reported in self.reported_by_pods
        ):
            problems.append("the list of invited customers is empty, and a setting's name may be misspelt")
        for reported in self.reported_by_pods:
            problems.extend(differences(self.configured, reported, list(_SETTING_METRICS)))
        if self.unrecognised_count:
            problems.append(f"{self.unrecognised_count:g} settings have names that the monolith does not recognise")
        return problems


def inspect_rollout_settings(world: World) -> RolloutSettings:
    """Read the configured rollout settings, and the values that each monolith pod reports in its metrics."""
    system = market_of(world)
    share = system.rollout.get(_PERCENT_SETTING, "")
    enabled = system.rollout.get(FEATURE_FLAG) == "true"
    percentage = int(share) if share.isdecimal() else 0
    configured = dict(zip(_SETTING_METRICS, map(float, (enabled, percentage, len(system.own.invited))), strict=True))
    reported: list[Mapping[str, float]] = []
    unrecognised_counts: list[float] = []
    for pod in system.monolith_pods:
        metrics = system.monolith_metrics(pod)
        reported.append({setting: metrics.get(metric, 0) for setting, metric in _SETTING_METRICS.items()})
        unrecognised_counts.append(metrics.get("settings_unread", 0))
    return RolloutSettings(configured, reported, max(unrecognised_counts, default=0))
