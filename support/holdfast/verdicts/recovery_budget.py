"""Recovery budgets: how long the live settings allow a recovery to take, with the formula and its numbers.

A budget is printed beside the measured bounds. The business limit decides: a time above the budget but inside the limit
is a remark, and settings whose budget exceeds the limit are named as the cause.
"""

from __future__ import annotations

from dataclasses import dataclass

from holdfast.base.inferred import mark_inferred

_DELIVERED = "delivered"  # a fixed allowance, which no setting decides


@dataclass(frozen=True, slots=True)
class Addend:
    """One addend: its name and its seconds."""

    name: str
    seconds: float


@dataclass(frozen=True, slots=True)
class RecoveryBudget:
    """What a recovery may take by the settings that it depends on."""

    title: str
    terms: tuple[Addend, ...]
    formula: str  # how the terms are put together, in words and numbers
    seconds: float

    def __str__(self) -> str:
        return mark_inferred(f"{self.title}: {self.formula} = {self.seconds:g} s", "settings and fixed allowances")

    def cause(self, limit: float) -> str:
        """The sentence that names the settings when they alone exceed a business limit; empty when they do not."""
        if self.seconds <= limit or self.title == _DELIVERED:
            return ""
        largest = max(self.terms, key=lambda term: term.seconds)
        return (
            f"the settings allow {self.seconds:g} s, the promise is {limit:g} s; "
            f"the largest part is {largest.name} {largest.seconds:g} s ({self.formula})"
        )


NOT_DERIVED = RecoveryBudget("", (), "no setting decides it", float("inf"))  # of what no formula is known for

# Allowances that are no settings: measured on the reference system or given by the programs. All in seconds.
KUBELET_S = 15.0  # by which the kubelet's metrics are behind, at most


def growth(
    metrics: float, hpa_sync: float, pod_ready: float, kubelet: float = KUBELET_S, start_delay: float = 0.0
) -> RecoveryBudget:
    """The autoscaler scales up under load."""
    return budget(
        "growth",
        ("kubelet's metrics", kubelet),
        ("metrics-server", metrics),
        ("autoscaler", hpa_sync),
        ("pod Ready", pod_ready),
        *([("start delay", start_delay)] if start_delay else []),
    )


def shrinking(
    window: float, steps: int, metrics: float, hpa_sync: float, kubelet: float = KUBELET_S, period: float = 15.0
) -> RecoveryBudget:
    """The autoscaler scales down after load, one step per period (15 s unless the autoscaler is set otherwise)."""
    return budget(
        "shrinking",
        ("window", window),
        ("kubelet's metrics", kubelet),
        ("metrics-server", metrics),
        ("autoscaler", hpa_sync),
        (f"{steps} steps x {period:g}", steps * period),
    )


def delivered(start_delay: float = 0.0) -> RecoveryBudget:
    """Everything is ready after delivery, or after a cold start."""
    return budget(_DELIVERED, ("all Ready", 180), *([("start delay", start_delay)] if start_delay else []))


def parts_replaced(not_ready_after: float, toleration: float) -> RecoveryBudget:
    """The pods of a lost node are rescheduled."""
    return budget(
        "pods of a lost node replaced",
        ("not-ready detection", not_ready_after),
        ("toleration", toleration),
        ("start elsewhere", 60),
    )


def budget(title: str, *terms: tuple[str, float]) -> RecoveryBudget:
    """Returns the budget that is the sum of these terms, each a name and its seconds."""
    addends = tuple(Addend(name, float(seconds)) for name, seconds in terms)
    formula = " + ".join(f"{term.name} {term.seconds:g}" for term in addends)
    return RecoveryBudget(title, addends, formula, sum(term.seconds for term in addends))
