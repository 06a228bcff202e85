"""Registers the functions that detect and fix findings."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from holdfast.findings.change import Change
from holdfast.findings.finding import Finding, PromiseIds, Rule
from holdfast.findings.fixer import Fixer
from holdfast.findings.workload import WorkloadView
from holdfast.kube import Json


@dataclass(frozen=True, slots=True)
class PromisesAtRisk:
    """The promises of one kind of workload that the general findings put at risk.

    Except for `readiness`, an empty field means that its findings do not apply.
    """

    spare: PromiseIds  # single-replica
    readiness: PromiseIds  # no-readiness-probe
    budget: PromiseIds  # no-disruption-budget, budget-blocks-drain and budget-allows-all
    machines: PromiseIds  # pods-on-one-node
    volume: PromiseIds = ()  # data-not-on-volume


@dataclass(frozen=True, slots=True)
class DetectionTarget:
    """What a detection receives: a workload, and the container in it that serves requests."""

    workload: WorkloadView
    container: Json
    at_risk: PromisesAtRisk


Detection = Callable[[DetectionTarget], Iterator[Finding]]
Fix = Callable[[Fixer], Change]


class RuleScope:
    """The detections and fixes that apply to one group of workloads."""

    def __init__(self) -> None:
        self._detections: list[Detection] = []
        self._fixes: dict[Rule, Fix] = {}

    def detects(self, detection: Detection) -> Detection:
        """Decorator: register a function that inspects a workload and yields findings. `findings()` will call it."""
        self._detections.append(detection)
        return detection

    def fixes(self, *rules: Rule) -> Callable[[Fix], Fix]:
        """Return a decorator that registers a function as the one that builds the fix for findings of these rules."""

        def register(fix: Fix) -> Fix:
            for rule in rules:
                self._fixes[rule] = fix
            return fix

        return register

    def findings(self, target: DetectionTarget) -> Iterator[Finding]:
        """Inspect the target workload with every function registered by `@detects`, in order, and yield
        their findings.
        """
        for detection in self._detections:
            yield from detection(target)

    def fix_of(self, rule: Rule) -> Fix | None:
        """Return the function that builds the fix for findings of this rule, or None if none is registered."""
        return self._fixes.get(rule)
