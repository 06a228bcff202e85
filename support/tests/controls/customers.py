"""Builds real journals, traffic and incidents for the controls from made-up attempts."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from holdfast.faults.base import Injection
from holdfast.scenario.incident import Incident
from holdfast.scenario.platform.installation import ClientTimeouts
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import Traffic
from holdfast.stores.postgres.budgets import takeover
from holdfast.stores.postgres.failover import PostgresFailover
from holdfast.stores.postgres.settings import failover_settings
from holdfast.verdicts.attempts import Attempt, Journal
from holdfast_examples.jewelry_shop.binding.customers import SALES, Customers
from support.tests.checks.test_views import DATABASE, POD
from support.tests.controls.control import fake

FAULT, IN_EFFECT = 30.0, 30.5  # seconds into the run
RATE = 10.0  # attempts a second: 300 before the fault, more than any verdict asks for
REASON = '{"error": "database_unavailable", "reason": "last answer 6 s ago"}'
INJECTION = Injection(fake(kind="frozen", target="db-0", seconds=60.0), "", "", "seen", "before", "after", "ended")
BAR = takeover(20, 2)
_LASTS_S = 120.0
NO_WORLD: Any = None  # the control sets its own
SETTINGS = failover_settings({"ttl": 20, "loop_wait": 2}, ClientTimeouts())


def attempts(probe: str, away: float = 0.0, since: float = FAULT, lasts: float = _LASTS_S, **bad: Any) -> list[Attempt]:
    """Return `lasts` seconds of attempts, which fail for `away` seconds from `since`.

    `bad` sets the failures' fields.
    """
    failed = {"outcome": "fail", "status": 503, "error": REASON, **bad}
    starts = [(seq, seq / RATE) for seq in range(int(lasts * RATE))]
    good = [Attempt(probe, seq, at, at, at + 0.05, "ok", "", 200, "db-1", "5") for seq, at in starts]
    return [replace(attempt, **failed) if since <= attempt.start < since + away else attempt for attempt in good]


def journal(found: Sequence[Attempt]) -> Journal:
    """The journal of a run that came to its end."""
    made = Journal()
    made.rates, made.end_reason = {attempt.probe: RATE for attempt in found}, "over"
    made._attempts = {(attempt.probe, attempt.seq): attempt for attempt in found}
    return made


def ended(found: Sequence[Attempt]) -> Any:
    """Return a stub of a finished observer run with the given attempts."""
    made = journal(found)
    return fake(
        journal=made,
        marks={"before": FAULT, "after": IN_EFFECT, "ended": IN_EFFECT + 62.0},
        attempts=made.attempts,
        read=lambda: made,
        to_suite_time=lambda at: at,
    )


def customers(
    found: Sequence[Attempt], *, store: Any = None, instances: Sequence[str] = (), beside: Sequence[Attempt] = ()
) -> Traffic:
    """Return finished traffic with the attempts `found`. `beside` holds the attempts of a second observer run."""
    traffic = finished(Customers(ended(found), "ledger", SALES, store=store))
    traffic.running_probes.extra_runs = [ended(beside)] if beside else []
    traffic.running_probes.addressed_pods = list(instances)
    return traffic


def finished(traffic: Any) -> Any:
    """Return the traffic, stopped at what its run's journal holds."""
    traffic.running_probes.final_journal = traffic.run.journal
    return traffic


def specified(traffic: Any, **changes: Any) -> Any:
    """Return the traffic, with these changes to its specification."""
    traffic.specification = replace(traffic.specification, **changes)
    return traffic


def happened[Kind: Incident](incident: Kind, instances: Sequence[Pod] = (), injection: Injection = INJECTION) -> Kind:
    """Mark the incident's fault as injected, and return it.

    `instances` are the application's pods before the fault.
    """
    incident.injection, incident.recovery_budget, incident.ready_pods_before = (
        injection,
        BAR,
        {"application": instances},
    )
    return incident


def failover(
    found: Sequence[Attempt], *, instances: Sequence[Pod] = (), beside: Sequence[Attempt] = ()
) -> PostgresFailover:
    """Return a PostgreSQL failover with the given attempts. The control sets its world later."""
    traffic: Any = customers(found, instances=[pod.name for pod in instances], beside=beside)
    return happened(PostgresFailover(NO_WORLD, traffic, POD, DATABASE, SETTINGS), instances)
