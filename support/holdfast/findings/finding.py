"""A finding, and the rule that defines its kind."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field, replace
from enum import Enum
from typing import Any

from holdfast.base.explanation import CitedFinding, Complaint, is_lasting
from holdfast.findings.change import Change

PromiseIds = Sequence[str]  # such as ("WB-102", "WB-103")


class Stops(Enum):
    """What holdfast refuses to do while a finding holds. The value is printed below the finding."""

    NOTHING = ""
    WRITES = "holdfast does not write to it unless `allow.data_loss` names it"
    PRIMARY = "holdfast injects no fault into a writable member unless `allow.data_loss` names the store"
    PARTITION = "holdfast does not isolate a writable member unless `allow.data_loss` names the store"
    OUTAGE = "holdfast does not delete all its pods at once unless `allow.data_loss` names it"
    REPLACEMENT = "holdfast does not delete, evict or replace its pods unless `allow.data_loss` names it"
    RESTART = "holdfast does not restart, delete, evict or replace its pods unless `allow.data_loss` names it"
    FAULTS = "holdfast injects no fault into it"


@dataclass(frozen=True, slots=True)
class Rule:
    """One kind of finding.

    Attributes:
        code: The name in reports. It is stable from release to release; the wording is not.
        fix: What to change, in words that fit every installation.
        stops: What holdfast refuses to do while the finding holds.
        explains: The promises whose failures show this fix. By default, they are the promises at risk.
            A check that observes the finding as the cause of its failure offers the fix in any case.
        summary: The finding's row in `holdfast docs findings`.
        promises: The promises at risk. If they depend on the installation, pass them to `found` instead.
        chart_values: The values that fix the finding, by the id of a chart or an operator in charts.yaml.
        fix_keeps_pods: The fix replaces no pod, so it needs no warning about data that would go with the pods.
        fix_adds_pods: The fix starts another pod, which could split an application's data.
        assumes_default_limits: The finding does not explain a promise for which the profile sets its own limit.
        hidden_by_single_replica: The fix is offered along with a website's second replica, which would expose it.
    """

    code: str
    fix: str
    stops: Stops = Stops.NOTHING
    explains: PromiseIds | None = None
    _: KW_ONLY
    summary: str = field(default="", compare=False)
    promises: PromiseIds = ()
    chart_values: Mapping[str, Mapping[str, Any]] = field(default_factory=dict, compare=False)
    fix_keeps_pods: bool = False
    fix_adds_pods: bool = False
    assumes_default_limits: bool = False
    hidden_by_single_replica: bool = False

    def __post_init__(self) -> None:
        object.__setattr__(self, "promises", _as_tuple(self.promises))
        if self.explains is not None:
            object.__setattr__(self, "explains", _as_tuple(self.explains))

    def found(self, observation: Complaint, promises: PromiseIds | None = None, *, passing: bool = False) -> Finding:
        """Create a finding of this rule with the message `observation`, which should name the object and the setting.

        `promises` overrides the rule's promises at risk. Set `passing` if the finding is transient, so that the safety
        checks wait for it to clear.
        """
        at_risk = self.promises if promises is None else _as_tuple(promises)
        return Finding(str(observation), self.code, self, at_risk, is_transient=passing)


@dataclass(frozen=True)
class Finding(CitedFinding):
    """One occurrence of a rule in an installation. Make it with `Rule.found`."""

    rule: Rule
    promises: PromiseIds
    _: KW_ONLY
    is_transient: bool = False
    about: str = ""  # the name of the workload, if that is not the one which was assessed
    facts: Mapping[str, str] = field(default_factory=dict, compare=False)  # what the detection passes on to the fix
    own_changes: Sequence[Change] = field(default=(), compare=False)

    @property
    def is_lasting(self) -> bool:
        return not self.is_transient

    @property
    def changes(self) -> Sequence[Change]:
        """The steps that fix this finding. If none were set, the only step is the rule's general advice."""
        return self.own_changes or [Change(self.rule.fix, recipe=f"{self.code}-in-words")]

    @property
    def explains(self) -> PromiseIds:
        """The ids of the promises that this finding can explain. If one is broken, the report suggests this fix."""
        return self.promises if self.rule.explains is None else self.rule.explains

    @property
    def line(self) -> str:
        """The finding as one line of output, such as "there is only one replica (WB-102) [single-replica]".

        The promises at risk are in parentheses, and the rule's identifier is in brackets.
        """
        at_risk = f" ({', '.join(self.promises)})" if self.promises else ""
        return f"{self.text}{at_risk} [{self.code}]"

    def of(self, workload: str = "", **facts: str) -> Finding:
        """Return a copy of the finding with details added for the function that builds its fix.

        `workload` is the name of the affected workload. `facts` are any other values that the fix needs.
        """
        return replace(self, about=workload or self.about, facts={**self.facts, **facts})

    def with_text(self, text: str) -> Finding:
        return replace(self, text=text)

    def changed_by(self, changes: Sequence[Change]) -> Finding:
        """Return a copy of the finding that recommends `changes` as the steps to fix it."""
        return replace(self, own_changes=changes)


def as_findings(risks: Iterable[Complaint], rule: Rule, promises: PromiseIds = ()) -> list[Finding]:
    """Convert the risks that a plugin reports to `Finding` objects.

    A string or a `Final` becomes a finding of `rule` that puts `promises` at risk. A `Finding` is kept unchanged.
    """
    findings = []
    for risk in risks:
        if isinstance(risk, Finding):
            findings.append(risk)
        else:
            findings.append(rule.found(str(risk), promises, passing=not is_lasting(risk)))
    return findings


def stopped_by(findings: Iterable[Finding], *, data_loss: bool = False) -> list[Stops]:
    """Return the actions that holdfast refuses because of these findings.

    `data_loss` is whether `allow.data_loss` names their store or workload, which lifts most of these restrictions.
    """
    stopped: list[Stops] = []
    for finding in findings:
        stop = finding.rule.stops
        is_lifted = data_loss and stop is not Stops.FAULTS
        if stop is not Stops.NOTHING and not is_lifted and stop not in stopped:
            stopped.append(stop)
    return stopped


def _as_tuple(promises: PromiseIds) -> tuple[str, ...]:
    """Return promise ids as a tuple. They may be given as one string, such as "DB-102" or "DB-102, DB-103"."""
    if isinstance(promises, str):
        return tuple(promise for promise in promises.split(", ") if promise)
    return tuple(promises)
