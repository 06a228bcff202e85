"""Recovery budgets: how long the live settings allow a recovery to take, with the formula and its numbers.

The report shows the budget beside the measured downtime, but only the step's limit decides the verdict. A downtime
above the budget and within the limit gets a remark. If the budget itself exceeds the limit, the settings are named as
the cause.
"""

from __future__ import annotations

from dataclasses import dataclass

from holdfast.base.explanation import Complaint, SlowSettings
from holdfast.base.inferred import mark_inferred

_STARTUP_TITLE = "startup of all pods"  # the title of a fixed allowance, for which no setting is to blame


@dataclass(frozen=True, slots=True)
class BudgetTerm:
    """One term of a budget, such as a timeout."""

    name: str
    seconds: float


@dataclass(frozen=True, slots=True)
class RecoveryBudget:
    """How long a recovery may take, according to the settings that it depends on."""

    title: str
    terms: tuple[BudgetTerm, ...]
    formula: str  # how the terms are put together, in words and numbers
    seconds: float

    def __str__(self) -> str:
        return mark_inferred(f"{self.title}: {self.formula} = {self.seconds:g} s", "settings and fixed allowances")

    def describe_excess(self, limit: float) -> Complaint:
        """Return a message if the configured timeouts add up to more than `limit` seconds of recovery time,
        or else "".
        """
        if self.seconds <= limit or self.title == _STARTUP_TITLE:
            return ""
        largest = max(self.terms, key=lambda term: term.seconds)
        return SlowSettings(
            f"the settings allow {self.seconds:g} s for recovery, but the limit is {limit:g} s; "
            f"the largest part is {largest.name} {largest.seconds:g} s ({self.formula})"
        )


# For a recovery without a known formula.
NOT_DERIVED = RecoveryBudget("", (), "not determined by any setting", float("inf"))

KUBELET_S = 15.0  # the most that the kubelet's metrics lag behind; a fixed allowance and not a setting


def scale_up_budget(
    metrics: float, hpa_sync: float, pod_ready: float, kubelet: float = KUBELET_S, start_delay: float = 0.0
) -> RecoveryBudget:
    """Return how long a HorizontalPodAutoscaler may take to scale up: the sum of these delays, all in seconds."""
    terms = [
        ("kubelet's metrics", kubelet),
        ("metrics-server", metrics),
        ("autoscaler", hpa_sync),
        ("pod Ready", pod_ready),
    ]
    if start_delay:
        terms.append(("start delay", start_delay))
    return budget("scale-up", *terms)


def scale_down_budget(
    window: float, steps: int, metrics: float, hpa_sync: float, kubelet: float = KUBELET_S, period: float = 15.0
) -> RecoveryBudget:
    """Return how long a HorizontalPodAutoscaler may take to scale down after the load has ended.

    It is the sum of the stabilization `window`, the delays of metrics-server, the autoscaler and the kubelet, and
    `steps` scaling steps of `period` seconds each.
    """
    return budget(
        "scale-down",
        ("stabilization window", window),
        ("kubelet's metrics", kubelet),
        ("metrics-server", metrics),
        ("autoscaler", hpa_sync),
        (f"{steps} steps x {period:g}", steps * period),
    )


def startup_budget(start_delay: float = 0.0) -> RecoveryBudget:
    """Return the time that all pods may take to become ready after a deployment or a cold start."""
    terms = [("all Ready", 180.0)]
    if start_delay:
        terms.append(("start delay", start_delay))
    return budget(_STARTUP_TITLE, *terms)


def rescheduling_budget(not_ready_after: float, toleration: float) -> RecoveryBudget:
    """Return the time that Kubernetes may take to reschedule the pods of a lost node."""
    return budget(
        "pods of a lost node replaced",
        ("not-ready detection", not_ready_after),
        ("toleration", toleration),
        ("start elsewhere", 60),
    )


def budget(title: str, *terms: tuple[str, float]) -> RecoveryBudget:
    """Build an expected recovery time by adding up named durations, such as ("lease timeout", 30)."""
    addends = tuple(BudgetTerm(name, float(seconds)) for name, seconds in terms)
    formula = " + ".join(f"{term.name} {term.seconds:g}" for term in addends)
    return RecoveryBudget(title, addends, formula, sum(term.seconds for term in addends))
