"""A finding, the rule that it is an instance of, and how findings are printed."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum

from holdfast.base.matchers import Final


class Stops(Enum):
    """What holdfast leaves undone while a finding holds. The value says so to a reader."""

    NOTHING = ""
    WRITES = "holdfast writes nothing there without `allow.data_loss`"
    PRIMARY = "its primary is not hit without `allow.data_loss`"
    PARTITION = "its primary is not cut off from its replicas without `allow.data_loss`"
    OUTAGE = "its pods are not all deleted without `allow.data_loss`"
    FAULTS = "no fault hits it"


@dataclass(frozen=True, slots=True)
class Rule:
    """One kind of finding. Its code is stable from release to release; the wording is not."""

    code: str
    fix: str  # what to change, in the user's terms
    stops: Stops = Stops.NOTHING

    def found(self, seen: str, promises: str = "", *, passing: bool = False) -> Finding:
        """`seen` names the object and the setting. `promises`: the ids of those at risk, with commas between them.

        `passing`: it may end by itself within seconds, so it is waited for.
        """
        finding = (Finding if passing else _Lasting)(seen)
        finding.rule, finding.promises = self, tuple(filter(None, promises.split(", ")))
        return finding


class Finding(str):
    """What was seen. As text it is a complaint like any other, which is what steps and plugins may take it for."""

    rule: Rule
    promises: Sequence[str]

    @property
    def line(self) -> str:
        """With the promises that it endangers, and its code."""
        at_risk = f" ({', '.join(self.promises)})" if self.promises else ""
        return f"{self}{at_risk} [{self.rule.code}]"


class _Lasting(Finding, Final):
    pass


def as_findings(told: Iterable[str], rule: Rule, promises: str = "") -> list[Finding]:
    """Plain texts, such as a plugin's, become findings of this rule."""
    return [
        one if isinstance(one, Finding) else rule.found(one, promises, passing=not isinstance(one, Final))
        for one in told
    ]


def fixes(findings: Iterable[Finding]) -> list[str]:
    """One for each code, with the command that proves it."""
    at_risk: dict[Rule, list[str]] = {}
    for one in findings:
        at_risk.setdefault(one.rule, []).extend(one.promises[:1])
    return [
        f"[{rule.code}] {rule.fix}" + (f" To prove it: `holdfast test --tags @{ids[0]}`." if ids else "")
        for rule, ids in at_risk.items()
    ]


def listing(by_subject: Mapping[str, Sequence[Finding]], *, data_loss: bool = False) -> Iterator[str]:
    """Every finding with what it stops, then the fixes. `data_loss`: whether the profile allows that."""
    for name, findings in by_subject.items():
        stopped = stopped_by(findings, data_loss=data_loss)
        for stop in stopped:
            yield from (f"  {name}: {one.line}" for one in findings if one.rule.stops is stop)
            yield f"    So {stop.value}."
        yield from (f"  {name}: {one.line}" for one in findings if one.rule.stops not in stopped)
    if told := fixes(one for findings in by_subject.values() for one in findings):
        yield "What to change:"
        yield from (f"  {one}" for one in told)


def stopped_by(findings: Iterable[Finding], *, data_loss: bool = False) -> list[Stops]:
    """What these findings stop under a profile that does or does not allow the loss of data."""
    stops = dict.fromkeys(one.rule.stops for one in findings)
    return [one for one in stops if one is Stops.FAULTS or not (data_loss or one is Stops.NOTHING)]
