"""Keeps holdfast's writers from taking the connections that a store's applications need."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from holdfast.base.errors import unsafe_target
from holdfast.base.waiting import Unknown
from holdfast.clients.sql import QuestionFailed
from holdfast.findings.finding import Finding, Rule
from holdfast.observer.agent.connection_errors import exhausted_setting
from holdfast.observer.agent.pace import FEWEST_CONNECTIONS_FOR_EXTRAS
from holdfast.observer.observer import ObserverError, RespError
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.judging.blame import with_changes

FEW_CONNECTIONS = Rule("few-free-connections", "Raise the limit that is named, or shrink the applications' pools.")
_FEWEST_FREE = 3  # one for a writer, one for holdfast's queries, and one for the applications


@dataclass(frozen=True, slots=True)
class ConnectionLimit:
    """One limit of one server. `used` leaves out the connection over which it was read."""

    server: str
    setting: str
    limit: int
    used: int
    reserved: int = 0

    @property
    def free(self) -> int:
        """The number of further connections that an ordinary client can open."""
        return max(0, self.limit - self.reserved - self.used)

    def __str__(self) -> str:
        reserved = f" and {self.reserved} reserved" if self.reserved else ""
        return f"{self.setting} of {self.server} is {self.limit}, with {self.used} in use{reserved}"


ReadLimits = Callable[[], Sequence[ConnectionLimit]]


def connection_findings(read_limits: ReadLimits) -> list[Finding]:
    """Return a finding for each limit that leaves no room for a writer."""
    return _assess(read_limits)[1]


def connections_for_writers(store: str, read_limits: ReadLimits) -> int:
    """Return how many connections the writers may use, or 0 if no limit is known. Raise Refusal if they get none."""
    limits, findings = _assess(read_limits)
    if findings:
        raise unsafe_target(
            f'The store "{store}" has too few free connections for holdfast\'s writers: {"; ".join(findings)}.',
            with_changes("Nothing was written.", findings),
        )
    if not limits:
        return 0
    tightest = min(limits, key=lambda limit: limit.free)
    allowed = (tightest.free - 1) // 2
    if allowed < FEWEST_CONNECTIONS_FOR_EXTRAS:
        attach_caveat(
            f'holdfast\'s writers used at most {allowed} of the connections to the store "{store}", '
            f"so its downtime is measured less precisely: {tightest}."
        )
    return allowed


def connections_for_further_writer(read_limits: ReadLimits) -> int:
    """Return how many connections a writer may use beside those that run already, or 0 if no limit is known."""
    limits, findings = _assess(read_limits)
    if findings:
        return 1
    return min((max(1, limit.free // 4) for limit in limits), default=0)


def _assess(read_limits: ReadLimits) -> tuple[Sequence[ConnectionLimit], list[Finding]]:
    """Read the limits. A server that hides them stops nothing, and other checks report one that is down."""
    try:
        limits = read_limits()
    except (ObserverError, QuestionFailed, RespError, Unknown) as error:
        setting = exhausted_setting(str(error))
        return [], [FEW_CONNECTIONS.found(f"{setting} is reached: {error}")] if setting else []
    findings = []
    for limit in limits:
        if limit.free < _FEWEST_FREE:
            findings.append(FEW_CONNECTIONS.found(f"{limit}, which leaves {limit.free}; holdfast needs {_FEWEST_FREE}"))
    return limits, findings
