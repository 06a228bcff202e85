"""Records the downtime of each fault."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict, dataclass
from math import inf
from typing import Literal

from holdfast.facts.attach import attach_json
from holdfast.verdicts.downtime import format_downtime

# Attachment names. Stored results are read by them.
JUDGED_ATTACHMENT = "How long customers waited"
OBSERVED_ATTACHMENT = "When nobody was served"

_FEW_SUCCESSES = 0.1  # for each failed request


@dataclass(frozen=True, slots=True)
class PublishedOutage:
    """The downtime after one fault on one endpoint, in seconds. The field names are stored in results."""

    who: str  # the kind of traffic or its endpoint, such as "writes"
    least: float  # the lower bound
    most: float | None  # the upper bound; None if no recovery was observed
    promised: float | None  # the limit; None if no step has checked the duration
    tried: int  # the number of requests after the fault
    risk: str = ""  # describes settings that allow a longer outage than the limit
    after: str = ""  # the event from which it is measured, such as "the cache was back"; empty for the fault
    one_of_several: bool = False  # whether other endpoints were measured too
    another: bool = False  # whether this is an additional outage, apart from the longest
    in_a_row: int = 0  # the number of successes after the last failure
    held: float = 0.0  # the seconds that those successes span
    lost: int = 0  # the number of lost writes that the downtime includes
    failed: int | None = None  # the number of failed requests since the fault; None if it was not recorded
    under_own_load: bool = False  # whether holdfast's own load explains some of the scenario's failures
    successes_between: int = 0  # between the first failure and the last
    intermittent_s: float = 0.0  # the length of a longer outage, with some successes, around the judged gap

    @property
    def is_pause(self) -> bool:
        """Whether no request failed, so that the measurement is only the longest gap between two responses."""
        return self.failed == 0 and not (self.least or self.lost) and self.most is not None

    @property
    def is_stall(self) -> bool:
        """Whether responses were held up for a while, but every request succeeded in the end."""
        return self.failed == 0 and not (self.is_pause or self.lost or self.after) and self.most is not None

    @property
    def is_intermittent(self) -> bool:
        """Whether a fair share of requests succeeded during the outage, and not just a few as it began or ended."""
        return self.successes_between > _FEW_SUCCESSES * (self.failed or 0)

    def attach(self) -> None:
        """Attach this outage to the running step as JSON."""
        attach_json(JUDGED_ATTACHMENT, _as_json(self))


def _as_json(outage: PublishedOutage) -> dict[str, object]:
    """Return the fields, with times in whole microseconds, as the observer has measured them."""
    return {name: round(value, 6) if isinstance(value, float) else value for name, value in asdict(outage).items()}


def attach_observed(outages: Sequence[PublishedOutage]) -> None:
    """Attach outages that were observed, but that no step has reported, to the running scenario."""
    if outages:
        attach_json(OBSERVED_ATTACHMENT, [_as_json(outage) for outage in outages])


def verdict_of_bounds(outage: PublishedOutage) -> Literal["kept", "broken", "not known"] | None:
    """Compare an outage's bounds with its limit. Return None if it has no limit."""
    if outage.promised is None:
        return None
    if outage.promised == 0 and outage.failed is not None:  # no upper bound is ever zero
        return "kept" if outage.is_pause else "broken"
    if outage.least > outage.promised:
        return "broken"
    return "not known" if _is_limit_within_bounds(outage) else "kept"


def _is_limit_within_bounds(outage: PublishedOutage) -> bool:
    """Return whether the limit lies between the outage's lower and upper bound, which makes it inconclusive."""
    upper = inf if outage.most is None else outage.most
    return outage.promised is not None and outage.least <= outage.promised < upper


def format_outage_duration(outage: PublishedOutage) -> str:
    """Format an outage's duration, such as "3.10 to 3.25 s"."""
    return format_downtime(outage.least, outage.most)


def state_during(outage: PublishedOutage) -> str:
    """Return the words that label an outage on a timeline."""
    if outage.is_stall:
        return "Slow"
    return "Failing on and off" if outage.is_intermittent else "Down"


def describe_outage(outage: PublishedOutage, duration_prefix: str = "") -> str:
    """Describe an outage: its duration, and whether requests failed intermittently or not at all.

    For an outage without a limit, this also counts the failed requests. `duration_prefix` is used only if there is
    nothing to report but the duration.
    """
    duration = format_outage_duration(outage)
    if outage.is_pause:
        return f"no request failed, with {duration} between two responses"
    if outage.is_stall:
        return f"no request failed, but responses stalled for {duration}"
    if outage.failed and outage.promised is None:
        noun = "request" if outage.failed == 1 else "requests"
        state = "on and off" if outage.is_intermittent else "down"
        return f"{outage.failed} {noun} failed, {state} for {duration}"
    if outage.is_intermittent:
        return f"requests failed on and off for {duration}"
    return duration_prefix + duration
