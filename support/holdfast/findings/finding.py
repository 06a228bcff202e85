"""A finding, the rule that it is an instance of, and how findings are printed."""

from __future__ import annotations

import copy
from collections.abc import Collection, Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum
from types import MappingProxyType

from holdfast.base.matchers import Final
from holdfast.findings.change import Change as Change
from holdfast.findings.commands import holdfast_test
from holdfast.findings.tried import printable
from holdfast.findings.values import as_one


class Stops(Enum):
    """What holdfast leaves undone while a finding holds. The value says so to a reader."""

    NOTHING = ""
    WRITES = "holdfast writes nothing there without `allow.data_loss`"
    PRIMARY = "no member that takes writes is hit without `allow.data_loss`"
    PARTITION = "no member that takes writes is cut off from the others without `allow.data_loss`"
    OUTAGE = "its pods are not all deleted without `allow.data_loss`"
    REPLACEMENT = "none of its pods is deleted, evicted or replaced without `allow.data_loss`"
    RESTART = "none of its pods is restarted, deleted, evicted or replaced without `allow.data_loss`"
    FAULTS = "no fault hits it"


@dataclass(frozen=True, slots=True)
class Rule:
    """One kind of finding. Its code is stable from release to release; the wording is not."""

    code: str
    fix: str  # what to change, in the user's terms
    stops: Stops = Stops.NOTHING
    # The promises whose red result it explains, if not those that it puts at risk. A check may blame it for others.
    explains: str | None = None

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
    about: str = ""  # the name of the workload, if not that of its subject
    facts: Mapping[str, str] = MappingProxyType({})  # what its change needs to know
    _changes: Sequence[Change] = ()

    @property
    def code(self) -> str:
        """The code of the finding's rule."""
        return self.rule.code

    @property
    def text(self) -> str:
        """What was observed, as a plain string."""
        return str(self)

    def of(self, workload: str = "", **facts: str) -> Finding:
        """The same with these details."""
        finding = copy.copy(self)
        finding.about, finding.facts = workload or self.about, {**self.facts, **facts}
        return finding

    def changed_by(self, changes: Sequence[Change]) -> Finding:
        """The same with what mends it in this installation, in that order."""
        finding = copy.copy(self)
        finding._changes = changes
        return finding

    @property
    def changes(self) -> Sequence[Change]:
        """Its rule's fix, where nothing more is known."""
        return self._changes or [Change(self.rule.fix, recipe=f"{self.rule.code}-in-words")]

    @property
    def explains(self) -> Sequence[str]:
        """The promises whose red result it explains."""
        return self.promises if self.rule.explains is None else self.rule.explains.split(", ")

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


def in_order(findings: Iterable[Finding]) -> list[tuple[Change, list[Finding]]]:
    """Each change once, behind the codes of the findings that it mends, in an order that is safe to follow.

    A block of YAML stands where its last piece would: what any piece needs first is done by then.
    """
    groups: dict[str | Change, list[tuple[Change, Finding]]] = {}
    for one in findings:
        for change in printable(one.changes):
            key = change.into or change
            groups[key] = [*(groups.pop(key, []) if change.into else groups.get(key, [])), (change, one)]
    steps: dict[Change, list[Finding]] = {}
    for group in groups.values():
        changes = [*dict.fromkeys(change for change, _ in group)]
        for change, one in group:
            for first in change.before:
                steps.setdefault(first, []).append(one)
        steps.setdefault(_block(changes), []).extend(one for _, one in group)
        for change, one in group:
            for last in change.after:
                steps[last] = [*steps.pop(last, []), one]
    return [(Change(f"{_codes(own)} {step.text}", step.copy), own) for step, own in steps.items()]


def _block(changes: Sequence[Change]) -> Change:
    into = changes[0].into
    if not changes[1:]:
        return Change(changes[0].text, changes[0].copy)
    texts = dict.fromkeys(one.text.removesuffix(into).strip() for one in changes)
    return Change(" ".join([*texts, into]), as_one(one.copy for one in changes))


def _codes(findings: Collection[Finding]) -> str:
    return " ".join(dict.fromkeys(f"[{one.rule.code}]" for one in findings))


def fixes(findings: Iterable[Finding], running: Container[str] | None = None) -> list[str]:
    """Each change once, and after a finding's last one its proof; what can be copied follows on lines of its own.

    `running`: the promises that have a scenario which is not skipped here; no other is named.
    """
    steps, told = in_order(findings), []
    last = {id(one): change for change, own in steps for one in own}
    for change, own in steps:
        ids = dict.fromkeys(promise for one in own if last[id(one)] is change for promise in _proof(one, running))
        tags = " or ".join(f"@{one}" for one in ids)
        proof = [f"To prove it: `{holdfast_test('--tags', tags)}`."] if ids else []
        lines = [change.text, *(f"    {line}" for line in change.copy.splitlines()), *proof]
        told.append(("\n" if change.copy else " ").join(lines))
    return told


def _proof(one: Finding, running: Container[str] | None) -> list[str]:
    own = [promise for promise in one.explains if promise[:2] in {its[:2] for its in one.promises}]
    return [promise for promise in (*own, *one.promises) if running is None or promise in running][:1]


def listing(
    by_subject: Mapping[str, Sequence[Finding]], *, data_loss: bool = False, running: Container[str] = ()
) -> Iterator[str]:
    """Every finding with what it stops, then the fixes. `data_loss`: whether the profile allows that."""
    for name, findings in by_subject.items():
        stopped = stopped_by(findings, data_loss=data_loss)
        for stop in stopped:
            yield from (f"  {name}: {one.line}" for one in findings if one.rule.stops is stop)
            yield f"    So {stop.value}."
        yield from (f"  {name}: {one.line}" for one in findings if one.rule.stops not in stopped)
    if told := fixes((one for findings in by_subject.values() for one in findings), running):
        yield "What to change:"
        yield from (f"  {line}" for one in told for line in one.splitlines())


def stopped_by(findings: Iterable[Finding], *, data_loss: bool = False) -> list[Stops]:
    """What these findings stop under a profile that does or does not allow the loss of data."""
    stops = dict.fromkeys(one.rule.stops for one in findings)
    return [one for one in stops if one is Stops.FAULTS or not (data_loss or one is Stops.NOTHING)]
