"""Changes the rollout settings, and checks which share of the customers the listings service then serves."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise
from typing import Any, ClassVar

from hamcrest import equal_to

from holdfast import Broken, ComplaintMatcher, Deadline, Unknown, World, attach_table, expect, without_complaints
from holdfast.plugin.checks import Inspection
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.overrides import change, change_of
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.svetu.binding.api import COPIER, LISTINGS, MONOLITH
from holdfast_examples.svetu.binding.market import MIXED, SWITCH, Person, market_of
from holdfast_examples.svetu.binding.visits import Visit, Visits, are_right, are_served_by, come

_PERCENT_SETTING = "MARKETPLACE_ROLLOUT_PERCENT"
NEW_SETTINGS = [change_of(MONOLITH)]
NEW_STAGE = [
    *NEW_SETTINGS,
    change_of(lambda system: [COPIER] if COPIER in system.profile.entries else [], only="the switch changes"),
]
# For each rollout stage that the features name: the feature flag, and the percentage of customers.
STAGES: Mapping[str, tuple[str, str]] = {
    "switched off": ("false", "0"),
    **{f"switched on at {share} %": ("true", f"{share}") for share in (0, 100)},
}
_TOLERANCE = 0.1  # the number of moved customers may differ from the expected number by this fraction
_LOG_TIMEOUT_S = 10.0  # a line usually appears in the pod's log in well under a second
_CONCURRENCY = 8
# As in svetu's test document, one customer repeats a request to check that the routing is sticky.
_REPEAT_CUSTOMER = Person(12345)
_REPEAT_COUNT = 100


def set_stage(world: World, stage: tuple[str, str]) -> None:
    """Set the rollout's (feature flag, percentage) until the scenario ends."""
    switch, share = stage
    market_of(world).set(
        world, {SWITCH: switch, _PERCENT_SETTING: share}, f"feature flag {switch}, rollout at {share} %"
    )


def set_pause(world: World, seconds: float) -> None:
    """Set how long the monolith's circuit breaker stays open. The setting is restored after the scenario."""
    description = f"a circuit breaker timeout of {seconds:g} s"
    market_of(world).set(world, {"MARKETPLACE_CB_TIMEOUT": f"{seconds:g}s"}, description)


@dataclass(frozen=True, slots=True)
class Step:
    """How customers were routed after one change of the rollout settings."""

    switch: str
    share: str  # the percentage as it was typed, which may be invalid
    people: Collection[Person]
    moved: Collection[Person]  # the customers whom the listings service served
    arrived: int  # how many of the requests are in the listings service's log
    refused: bool  # whether the monolith logged the percentage as invalid
    wavering: bool = False  # whether one customer's repeated requests were served by both backends
    shops_moved: bool = False  # whether the monolith failed to serve a shop's listing itself

    @property
    def mistyped(self) -> bool:
        """Whether the percentage is not an integer from 0 to 100. The monolith must then treat it as 0."""
        return not (self.share.isdecimal() and int(self.share) <= 100)

    @property
    def announced(self) -> float:
        """The number of customers that these settings should route to the listings service."""
        if self.switch != "true" or self.mistyped:
            return 0.0
        return len(self.people) * int(self.share) / 100

    def __str__(self) -> str:
        flag = self.switch or "empty"
        percentage = self.share or "empty"
        return (
            f"feature flag {flag}, percentage {percentage}: "
            f"the listings service served {len(self.moved)} of {len(self.people)} customers"
        )


@dataclass(frozen=True, slots=True)
class Steps:
    """The results of a series of rollout changes. The same customers make the requests after each change."""

    steps: Sequence[Step]


def grow(world: World, user_kind: str, user_count: int, table: Any) -> Steps:
    """Apply each rollout change in the table, have the users open a listing, and record which backend served them.

    Only the monolith is reconfigured, because replication does not matter here.
    Raises Broken if a user does not get the requested listing.
    """
    if table is None or set(table.headings) != {"switch", "share"}:
        raise Unknown('this step needs a table with the columns "switch" and "share"')
    system = market_of(world)
    demand_open(system.profile, "side_headers", "market_telemetry", "copier")
    steps: list[Step] = []
    for row in table:
        switch, share = row["switch"], row["share"]
        system.only_at = 0
        description = f"feature flag {switch}, rollout at {share} %"
        change(world, MONOLITH, {SWITCH: switch, _PERCENT_SETTING: share}, description, at_once=True)

        batch = come(world, system.people(user_kind, user_count), "open a listing", _CONCURRENCY)
        expect(batch, are_right(), f"Customers did not get the listing they requested with the rollout at {share} %")
        moved = [visit.who for visit in batch.visits if visit.side == LISTINGS]

        repeated_visits: list[Visit] = []
        for pod_index in range(len(system.monoliths)):
            system.only_at = pod_index
            repeated_visits += come(world, [_REPEAT_CUSTOMER] * _REPEAT_COUNT, "open a listing", _CONCURRENCY).visits
        shop_visits = come(world, system.people(MIXED, 3), "open a listing of a shop")  # one user of each kind
        rejections = [
            line for line in system.events(MONOLITH, "setting_rejected") if line.get("name") == _PERCENT_SETTING
        ]
        steps.append(
            Step(
                switch,
                share,
                [visit.who for visit in batch.visits],
                moved,
                _count_logged_requests(world, batch, len(moved)),
                refused=any(str(line.get("value")) == share for line in rejections),
                wavering=len({visit.side for visit in repeated_visits}) > 1,
                shops_moved=not are_served_by(MONOLITH).matches(shop_visits),
            )
        )
    system.only_at = 0  # old pods may still be behind the Service
    attach_table("Routing after each rollout change", ["change"], [(str(step),) for step in steps])
    return Steps(steps)


def _count_logged_requests(world: World, visits: Visits, expected: int) -> int:
    """Return how many of these requests the listings service has logged. Waits a while for the `expected` count."""

    def count_logged(_: Deadline) -> int:
        return len(telemetry.logged_ids(world.installation, visits, LISTINGS))

    with contextlib.suppress(Broken):
        world.eventually(count_logged, equal_to(expected), _LOG_TIMEOUT_S, "The log must have every request")
        return expected
    return count_logged(Deadline(_LOG_TIMEOUT_S))


def _after_every_change(expectation: str, find_problems: Callable[[Step], list[str]]) -> ComplaintMatcher[Steps]:
    """Match if customers made requests after every rollout change, and `find_problems` reports nothing for any."""

    def complaints(results: Steps) -> list[str]:
        if not results.steps or not all(step.people for step in results.steps):
            return ["no requests were made after a rollout change"]
        problems: list[str] = []
        for step in results.steps:
            problems.extend(f"{problem} ({step})" for problem in find_problems(step))
        return problems

    return without_complaints(expectation, complaints)


def move_nobody() -> ComplaintMatcher[Steps]:
    """Match if the monolith served every customer after each rollout change."""

    def find_problems(step: Step) -> list[str]:
        if not (step.moved or step.arrived):
            return []
        if step.mistyped:
            return ["requests reached the listings service although the rollout percentage is invalid"]
        return ["requests reached the listings service although the rollout does not allow it"]

    return _after_every_change("every customer served by the monolith after each change", find_problems)


def are_refused() -> ComplaintMatcher[Steps]:
    """Match if the monolith logged a warning for each invalid rollout percentage, and for no valid one."""

    def find_problems(step: Step) -> list[str]:
        if step.refused == step.mistyped:
            return []
        if step.mistyped:
            return ["the monolith logged no warning about an invalid rollout percentage"]
        return ["the monolith logged a valid rollout percentage as invalid"]

    return _after_every_change("a warning in the log for the invalid percentages only", find_problems)


def move_the_announced_share() -> ComplaintMatcher[Steps]:
    """Match if the listings service served about the configured share of customers, and exactly so at 0 and 100 %."""

    def find_problems(step: Step) -> list[str]:
        expected, actual = step.announced, len(step.moved)
        tolerance = 0 if expected in (0, len(step.people)) else expected * _TOLERANCE
        if step.shops_moved:
            return ["the listing of a shop was not served by the monolith"]
        if abs(actual - expected) > tolerance:
            comparison = "fewer" if actual < expected else "more"
            return [f"{comparison} customers were routed to the listings service than the expected {expected:.0f}"]
        if step.arrived != actual:
            return [f"the listings service logged {step.arrived} requests instead of {actual}"]
        return []

    return _after_every_change("the configured share of customers served by the listings service", find_problems)


def keep_who_was_moved() -> ComplaintMatcher[Steps]:
    """Match if each customer stayed with one backend across restarts, unless a higher percentage moved them."""

    def complaints(results: Steps) -> list[str]:
        pairs = [(before, after) for before, after in pairwise(results.steps) if before.announced <= after.announced]
        if not any(before.moved for before, _ in pairs):
            raise Unknown(
                "sticky routing cannot be checked: the listings service served no customer before any change "
                "that kept or raised the rollout percentage"
            )
        most_switched = 0
        for before, after in pairs:
            switched = set(before.moved) - set(after.moved)
            if before.share == after.share:
                switched |= set(after.moved) - set(before.moved)
            most_switched = max(most_switched, len(switched))

        problems: list[str] = []
        if most_switched:
            problems.append(f"{most_switched} customers switched backends after a restart")
        problems.extend(
            f"one customer's requests were served by both backends ({step})" for step in results.steps if step.wavering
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
class Settings(Inspection):
    """The configured rollout settings, and the values that each monolith pod reports using."""

    mismatch_headline: ClassVar[str] = "The marketplace is not using the configured rollout settings"
    wanted: Mapping[str, float]
    told: Sequence[Mapping[str, float]]
    unread: float  # the number of settings whose names no program recognises

    def differences(self) -> Sequence[str]:
        """Return a message for each setting that a pod reports with another value, and one for unrecognised
        settings.
        """
        problems: list[str] = []
        if self.unread and not all(reported["the number of invited customers"] for reported in self.told):
            problems.append("the list of invited customers is empty, and a setting's name may be misspelt")
        for reported in self.told:
            problems.extend(differences(self.wanted, reported, list(_SETTING_METRICS)))
        if self.unread:
            problems.append(f"{self.unread:g} settings have names that the monolith does not recognise")
        return problems


def settings(world: World) -> Settings:
    """Read the configured rollout settings, and the values that each monolith pod reports in its metrics."""
    system = market_of(world)
    share = system.rollout.get(_PERCENT_SETTING, "")
    enabled = system.rollout.get(SWITCH) == "true"
    percentage = int(share) if share.isdecimal() else 0
    configured = dict(zip(_SETTING_METRICS, map(float, (enabled, percentage, len(system.own.invited))), strict=True))
    reported: list[Mapping[str, float]] = []
    unrecognised_counts: list[float] = []
    for pod in system.monoliths:
        metrics = system.figures(pod)
        reported.append({setting: metrics.get(metric, 0) for setting, metric in _SETTING_METRICS.items()})
        unrecognised_counts.append(metrics.get("settings_unread", 0))
    return Settings(configured, reported, max(unrecognised_counts, default=0))
