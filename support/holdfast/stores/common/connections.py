"""Keeps holdfast's writers from taking the connections that a store's applications need."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.base.errors import Unknown, unsafe_target
from holdfast.base.explanation import Advice, Explanation
from holdfast.facts.caveats import attach_caveat
from holdfast.findings.finding import Finding, Rule
from holdfast.observer.agent.connection_errors import exhausted_setting
from holdfast.observer.agent.pace import FEWEST_CONNECTIONS_FOR_EXTRAS
from holdfast.observer.clients.sql import SqlError
from holdfast.observer.observer import ObserverError, RespError
from holdfast.scenario.judging.blame import suggested_fixes
from holdfast.scenario.platform.store_abilities import ConnectionLimit, ReportsConnectionLimits
from holdfast.scenario.platform.workloads import Workload

FEW_CONNECTIONS = Rule(
    "few-free-connections",
    "Raise the limit that is named, or shrink the applications' pools.",
    summary="fewer than 3 [connections](../measuring.md#connection-limits) are free. "
    "This stops holdfast's writers, even with `allow.data_loss`",
)
_MIN_FREE_CONNECTIONS = 3  # one for a writer, one for holdfast's queries, and one for the applications


def connection_findings(store: Workload) -> list[Finding]:
    """Return a finding for each connection limit that leaves too few free connections for holdfast's writers."""
    _, findings = _read_connection_limits(store)
    return findings


def connections_for_writers(store: Workload) -> int:
    """Return how many connections the writers may use, or 0 if no limit is known. Raise Refusal if they get none."""
    limits, findings = _read_connection_limits(store)
    if findings:
        shortages = "; ".join(finding.text for finding in findings)
        headline = f'The store "{store.name}" has too few free connections for holdfast\'s writers: {shortages}.'
        explanation = Explanation(headline, findings=findings, advice=Advice(suggested_fixes(findings)))
        raise unsafe_target(explanation, "Nothing was written.")
    if not limits:
        return 0
    tightest = min(limits, key=lambda limit: limit.free)
    allowed = (tightest.free - 1) // 2
    if allowed < FEWEST_CONNECTIONS_FOR_EXTRAS:
        attach_caveat(
            f'holdfast\'s writers used at most {allowed} of the connections to the store "{store.name}", '
            f"so its downtime is measured less precisely: {tightest}."
        )
    return allowed


def connections_for_further_writer(store: Workload) -> int:
    """Return the connection limit for one additional writer: a quarter of the free connections, and at least 1.

    Return 0, which means unlimited, if the store reports no limit.
    """
    limits, findings = _read_connection_limits(store)
    if findings:
        return 1
    return min((max(1, limit.free // 4) for limit in limits), default=0)


def _read_connection_limits(store: Workload) -> tuple[Sequence[ConnectionLimit], list[Finding]]:
    """Return the store's connection limits, and a finding for each that is nearly or fully used.

    Limits that cannot be read block nothing. Other checks report a server that is down.
    """
    if not isinstance(store, ReportsConnectionLimits):
        return [], []
    try:
        limits = store.connection_limits()
    except (ObserverError, SqlError, RespError, Unknown) as error:
        setting = exhausted_setting(str(error))
        if not setting:
            return [], []
        return [], [FEW_CONNECTIONS.found(f"{setting} is reached: {error}")]
    findings = []
    for limit in limits:
        if limit.free < _MIN_FREE_CONNECTIONS:
            findings.append(
                FEW_CONNECTIONS.found(
                    f"{limit}, which leaves {limit.free} free; holdfast needs {_MIN_FREE_CONNECTIONS}"
                )
            )
    return limits, findings
