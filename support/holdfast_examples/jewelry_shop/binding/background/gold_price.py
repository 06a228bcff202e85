"""Checks that the scheduled job keeps the gold price fresh, and runs exactly once in each period."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from holdfast import ComplaintMatcher, Deadline, Unknown, World, throughout, without_complaints
from holdfast.plugin.store import Complaint
from holdfast_examples.common.binding import shared_faults
from holdfast_examples.jewelry_shop.binding.sales.receipts import background_workload_problems
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import TenantShop

_WATCHED_S = 40.0  # long enough for _MIN_PERIODS complete periods
_PERIOD_S = 10.0  # between two price updates
_POLL_S = 1.5  # several polls in each period
_PRICES_SQL = "SELECT period_start::text AS period_start, run_count, price::text AS price FROM gold_prices"
_NOW_SQL = "SELECT now()::text AS now"
_MIN_PERIODS = 3  # with fewer complete periods, the result is inconclusive


@dataclass(frozen=True, slots=True)
class GoldPriceReading:
    """The age of the latest gold price, as the shop's API reports it."""

    age: float  # in seconds; infinite if there is no price
    period: str  # the start of the price's period, as a timestamp
    missing_reason: str  # the message to report if there is no price, and otherwise empty
    causes: Sequence[Complaint] = ()

    def __str__(self) -> str:
        return f"{self.age:.0f} s old"


@dataclass(frozen=True, slots=True)
class PriceWatchStart:
    """The time at which polling of the gold price began, on the database's clock."""

    since: datetime


def fetch_gold_price(system: Shop, store: TenantShop, limit: float) -> GoldPriceReading:
    """Request the gold price as the shop's owner.

    If the price is missing or older than `limit` seconds, add any problems of the scheduler and the workers as causes.
    """
    response = store.owner.gold_price()
    if response.status == 404:  # no price yet
        return GoldPriceReading(float("inf"), "", "the shop has no gold price", background_workload_problems(system))
    if response.status != 200:
        raise Unknown(f"the request for the gold price failed: {response.describe_error()}")
    age = float(response.json_field("age_s"))
    return GoldPriceReading(
        age, str(response.json_field("period_start")), "", background_workload_problems(system) if age > limit else ()
    )


def is_younger_than(limit: float, after: datetime | None = None) -> ComplaintMatcher[GoldPriceReading]:
    """Match a gold price that is at most `limit` seconds old, and newer than `after` if that is given."""

    def complaints(price: GoldPriceReading) -> list[Complaint]:
        if price.missing_reason or price.age > limit:
            return [price.missing_reason or f"the gold price is {price.age:.0f} s old", *price.causes]
        if price.age < 0:
            return [f"the gold price is dated in the future: {price.period}"]
        stale = after is not None and _parse_timestamp(price.period) <= after
        return ["the gold price has not been refreshed since the fault", *price.causes] if stale else []

    return without_complaints(f"a gold price of at most {limit:g} s", complaints)


def assert_price_stays_fresh(world: World, limit: float) -> None:
    """Poll the gold price for 40 seconds, and raise Broken as soon as it is older than `limit` seconds."""
    system, store = shop_of(world), world.things.get(TenantShop)
    world.things.put(PriceWatchStart(_database_time(system)))
    reason = f"The gold price was older than {limit:g} s"
    throughout(
        lambda _: fetch_gold_price(system, store, limit), is_younger_than(limit), _WATCHED_S, reason, every=_POLL_S
    )


def assert_price_refreshed(world: World, limit: float) -> None:
    """Raise Broken unless a new gold price appears within `limit` seconds after the scheduler pod was deleted."""
    deletion, system, store = shared_faults.latest_deletion(world), shop_of(world), world.things.get(TenantShop)
    matcher = is_younger_than(limit, _parse_timestamp(deletion.latest_work))

    def poll(_: Deadline) -> GoldPriceReading:
        return fetch_gold_price(system, store, limit)

    remaining_s = max(0.0, limit - (time.monotonic() - deletion.at))
    reason = f"The gold price was not refreshed within {limit:g} s after the scheduler was lost"
    world.eventually(poll, matcher, remaining_s, reason)


@dataclass(frozen=True, slots=True)
class PricePeriods:
    """The update periods that should have a gold price, and those that have one, by their start times."""

    due: Sequence[datetime]
    stored: Mapping[datetime, int]  # how often the update ran in each period
    schedulers: int

    @property
    def missing(self) -> list[datetime]:
        """The start times of the periods that have no gold price."""
        return [start for start in self.due if start not in self.stored]

    def __str__(self) -> str:
        return f"{len(self.stored)} stored, {len(self.due)} due, {len(self.missing)} missing"


def read_price_periods(system: Shop, since: datetime, seconds: float = _PERIOD_S) -> PricePeriods:
    """Read the gold price updates since a given time, and list the periods of `seconds` that should have one."""
    rows = [row for row in system.stored_data.query(_PRICES_SQL) if _parse_timestamp(row["period_start"]) >= since]
    stored = {_parse_timestamp(row["period_start"]): int(row["run_count"]) for row in rows}
    due = complete_periods(since, _database_time(system), seconds)
    return PricePeriods(due, stored, len(system.parts.state("scheduler").active_pods))


def complete_periods(since: datetime, until: datetime, seconds: float) -> list[datetime]:
    """Return the start times of all clock-aligned periods of `seconds` that lie entirely between two times."""
    first = -int(-since.timestamp() // seconds) * seconds  # rounded up
    count = int((until.timestamp() - first) // seconds)
    return [datetime.fromtimestamp(first + index * seconds, UTC) for index in range(max(0, count))]


def are_executed_once(seconds: float = _PERIOD_S, missing: int = 0) -> ComplaintMatcher[PricePeriods]:
    """Match if the gold price was updated exactly once in each period, except for up to `missing` skipped periods.

    Raise Unknown if too few periods were observed.
    """

    def complaints(updates: PricePeriods) -> list[str]:
        if len(updates.due) < _MIN_PERIODS:
            raise Unknown(
                f"only {len(updates.due)} periods of the gold price were observed, but {_MIN_PERIODS} are needed"
            )
        repeated = [start for start, count in updates.stored.items() if count != 1]
        unaligned = [start for start in updates.stored if start.timestamp() % seconds]
        problems = []
        if repeated:
            cause = "two schedulers: " if updates.schedulers > 1 else ""
            problems.append(f"{cause}the price update ran twice for the periods at {_format_times(repeated)}")
        if unaligned:
            problems.append(f"prices are not aligned to the start of a period: {_format_times(unaligned)}")
        if len(updates.missing) > missing:
            times = _format_times(updates.missing)
            problems.append(f"{len(updates.missing)} of {len(updates.due)} periods have no price: {times}")
        return problems

    return without_complaints(f"one price in each period of {seconds:g} s, at most {missing} missing", complaints)


def watched_periods(world: World, seconds: float) -> PricePeriods:
    """Read the gold price updates since an earlier step began to poll the price. A period lasts `seconds`."""
    return read_price_periods(shop_of(world), world.things.get(PriceWatchStart).since, seconds)


def periods_since_scheduler_loss(world: World) -> PricePeriods:
    """Read the gold price updates, starting with the last one before the scheduler pod was deleted."""
    return read_price_periods(shop_of(world), _parse_timestamp(shared_faults.latest_deletion(world).latest_work))


def _database_time(system: Shop) -> datetime:
    return _parse_timestamp(system.stored_data.query(_NOW_SQL)[0]["now"])


def _parse_timestamp(text: Any) -> datetime:
    """Parse an ISO timestamp, assuming UTC if it has no time zone."""
    timestamp = datetime.fromisoformat(str(text))
    return timestamp if timestamp.tzinfo else timestamp.replace(tzinfo=UTC)


def _format_times(times: Sequence[datetime]) -> str:
    """Format times as a comma-separated list of HH:MM:SS."""
    return ", ".join(f"{moment:%H:%M:%S}" for moment in times)
