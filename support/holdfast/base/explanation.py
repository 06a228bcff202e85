"""The record of why a promise is broken or a result is inconclusive, and its rendering as text.

An exception carries an `Explanation` (`base/errors.py`), a result stores it (`report/stored_explanation.py`), and the
console, the report and the exports read its fields. Only this module writes labels:

    The website was not served again in time.                     headline
    Cause:     web-0 is not ready                                 causes
    Seen:      down for 41 s; 12 requests failed                  observations
    Promised:  30 s                                               details
    Change:    [one-replica] Run at least two replicas.           advice
               kubectl scale deployment web --replicas 2
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import KW_ONLY, dataclass, field, replace
from typing import Any, Protocol, TypeGuard, runtime_checkable

from holdfast.base.timeline import TimelineEntry, render_timeline

# The labels of the fields.
KNOWN = "Known"
CAUSE = "Cause"
SEEN = "Seen"
MEANWHILE = "Meanwhile"
TIMELINE = "Timeline"
REMEDY = "Remedy"
CHANGE = "Change"
PROVE = "Prove"
LOOK_AT = "Look at"
# The labels of details that several modules add or look up.
PROMISED = "Promised"
LAST_ERROR = "Last error"
WHY = "Why"  # what summaries call a cause
BEFORE = "Before"
ALSO = "Also"
AFTERWARDS = "Afterwards"

INDENT = " " * 11  # the texts after the labels start in one column


def _as_tuple(items: object) -> tuple[Any, ...]:
    """Return the items as a tuple. A string is one item, not a sequence of letters."""
    if items is None or items == "":
        return ()
    if isinstance(items, str) or not isinstance(items, Iterable):
        return (items,)
    return tuple(items)


_set_frozen_field = object.__setattr__  # lets a frozen dataclass normalise its arguments


@runtime_checkable
class CitedFinding(Protocol):
    """The fields of a finding that an explanation needs. `holdfast.findings` has the full class."""

    @property
    def code(self) -> str: ...

    @property
    def text(self) -> str: ...


class SlowSettings(str):
    """A complaint that the settings alone exceed the limit. Unlike a finding, it has no code and no fix."""

    __slots__ = ()


@dataclass(frozen=True)
class Detail:
    """A fact with a label of its own, such as the output of a command."""

    label: str  # without the colon; empty for a line that has no label
    text: str

    def __post_init__(self) -> None:
        _set_frozen_field(self, "text", str(self.text))

    def __str__(self) -> str:
        return labelled(self.label, self.text) if self.label else self.text

    def inline(self) -> str:
        """Return the label and the text without alignment, for prose."""
        return f"{self.label}: {self.text}" if self.label else self.text


@dataclass(frozen=True)
class Suggestion:
    """One piece of advice, optionally with a command or YAML to paste."""

    text: str
    copy: str = ""  # never wrapped or cut
    codes: Sequence[str] = field(default=(), compare=False)  # of the findings that it fixes, which `text` names too

    def __post_init__(self) -> None:
        _set_frozen_field(self, "text", " ".join(self.text.split()))
        _set_frozen_field(self, "codes", _as_tuple(self.codes))

    def entry(self, label: str) -> Detail:
        """Return this suggestion as a labelled entry, with its command or YAML indented below the text."""
        return Detail(label, f"\n{INDENT}".join([self.text, *self.copy.splitlines()]))

    def lines(self, label: str) -> Iterator[str]:
        """Yield the lines that show this suggestion under the given label."""
        yield from str(self.entry(label.rstrip(": "))).split("\n")


@dataclass(frozen=True)
class Advice:
    """What to change on the platform and how to prove the change, or else where to look. False when empty."""

    changes: tuple[Suggestion, ...] = ()
    prove: str = ""  # the command that runs the scenario again
    look_at: tuple[Suggestion, ...] = ()

    def __post_init__(self) -> None:
        for name in ("changes", "look_at"):
            items = _as_tuple(getattr(self, name))
            _set_frozen_field(self, name, tuple(Suggestion(item) if isinstance(item, str) else item for item in items))

    def __bool__(self) -> bool:
        return bool(self.changes or self.prove or self.look_at)

    def __add__(self, later: Advice) -> Advice:
        changes = dict.fromkeys(self.changes + later.changes)
        places = dict.fromkeys(self.look_at + later.look_at)
        return Advice(tuple(changes), later.prove or self.prove, tuple(places))

    def entries(self) -> list[Detail]:
        """Return the advice as labelled entries, which form the end of a failure's message."""
        entries = [change.entry(CHANGE) for change in self.changes]
        if self.prove:
            entries.append(Detail(PROVE, self.prove))
        entries.extend(place.entry(LOOK_AT) for place in self.look_at)
        return entries

    def lines(self) -> list[str]:
        """Return the advice as lines of text, which form the end of a failure's message."""
        lines: list[str] = []
        for entry in self.entries():
            lines.extend(str(entry).split("\n"))
        return lines


def look_at(place: str) -> Advice:
    """Return the advice to look at one place, such as a log."""
    return Advice(look_at=(Suggestion(place),))


@dataclass(frozen=True)
class RunStop:
    """A stop condition has ended the run while a scenario was under way."""

    summary: str  # which condition tripped and what became of the faults, in whole sentences
    faults_ended: bool = True


@dataclass(frozen=True)
class Explanation:
    """Why a promise is broken or a result is inconclusive. `str()` renders it.

    Each sequence is kept as a tuple, and a single item may be given in its place. A finding among the causes or
    observations leaves its text there, and is added to `findings`.
    """

    headline: str  # one sentence for a product owner, with its full stop
    _: KW_ONLY
    causes: Sequence[str] = ()
    context: Sequence[Detail] = ()  # what a reader needs to understand the observations, such as the request
    observations: Sequence[str] = ()  # the most important first
    details: Sequence[Detail] = ()
    timeline: Sequence[TimelineEntry] = ()
    remedies: Sequence[str] = ()  # what to do when no finding has a fix, such as correcting the profile
    notes: Sequence[Detail] = ()  # what else happened, such as a failed clean-up
    advice: Advice = Advice()
    # These are not rendered.
    findings: Sequence[CitedFinding] = ()  # their fixes become `advice`
    blames_settings: bool = False  # the first observation is `SlowSettings`, so summaries show it before the causes
    stop: RunStop | None = None
    # The runner adds these after the scenario.
    known_defects: Sequence[str] = ()  # declared beforehand; they do not change the status
    meanwhile: Sequence[str] = ()  # what the diagnosis found that may be unrelated

    def __post_init__(self) -> None:
        _set_frozen_field(self, "headline", str(self.headline))
        findings = list(_as_tuple(self.findings))
        for finding in findings:
            if not isinstance(finding, CitedFinding):
                raise TypeError(f"`findings` takes findings, not {type(finding).__name__}: use `causes` for text")
        _set_frozen_field(self, "observations", _as_tuple(self.observations))
        if starts_with_slow_settings(self.observations):
            _set_frozen_field(self, "blames_settings", True)
        for name in ("causes", "observations", "remedies", "known_defects", "meanwhile"):
            items = _as_tuple(getattr(self, name))
            findings.extend(findings_among(items))
            _set_frozen_field(self, name, tuple(complaint_text(item) for item in items))
        # By identity, because findings about different workloads can have the same text.
        _set_frozen_field(self, "findings", tuple({id(finding): finding for finding in findings}.values()))
        for name in ("context", "details", "notes"):
            items = _as_tuple(getattr(self, name))
            _set_frozen_field(
                self, name, tuple(item if isinstance(item, Detail) else Detail("", item) for item in items)
            )
        _set_frozen_field(self, "timeline", _as_tuple(self.timeline))
        if not isinstance(self.advice, Advice):
            raise TypeError(f"`advice` takes an Advice, not {type(self.advice).__name__}: use `remedies` for text")

    def __str__(self) -> str:
        return "\n".join([self.headline, *map(str, self.entries())])

    def entries(self) -> list[Detail]:
        """Return everything that is rendered below the headline, in order."""
        body = self.body()
        return [
            *(Detail(KNOWN, defect) for defect in self.known_defects),
            *(Detail(CAUSE, cause) for cause in self.causes),
            *body[:1],  # what the check itself has observed comes before what may be unrelated
            *(Detail(MEANWHILE, event) for event in self.meanwhile),
            *body[1:],
            *self.advice.entries(),
        ]

    def body(self) -> list[Detail]:
        """Return the entries that are neither diagnosis nor advice."""
        entries = list(self.context)
        if self.observations:
            entries.append(Detail(SEEN, "; ".join(self.observations)))
        entries.extend(self.details)
        if self.timeline:
            entries.append(Detail(TIMELINE, render_timeline(self.timeline)))
        entries.extend(Detail(REMEDY, remedy) for remedy in self.remedies)
        entries.extend(self.notes)
        return entries

    def texts(self, label: str) -> list[str]:
        """Return the texts of all entries with this label, including those quoted from another error."""
        return [entry.text for entry in self.entries() if entry.label == label]

    def with_headline(self, headline: str, label: str = "") -> Explanation:
        """Return a copy with a new headline. The old one becomes its first context, with this label."""
        return replace(self, headline=headline, context=[Detail(label, self.headline), *self.context])

    def prefixed(self, prefix: str) -> Explanation:
        """Return a copy whose headline begins with the prefix."""
        return replace(self, headline=prefix + self.headline)

    def with_note(self, label: str, text: str) -> Explanation:
        """Return a copy with one more note."""
        return replace(self, notes=[*self.notes, Detail(label, text)])

    def followed_by(self, later: Explanation, label: str = "") -> Explanation:
        """Return a copy that quotes another error in its notes, and has the findings and advice of both."""
        return replace(
            self,
            notes=[*self.notes, *replace(later, advice=Advice()).as_details(label)],
            findings=[*self.findings, *later.findings],
            blames_settings=self.blames_settings if self.observations else later.blames_settings,
            advice=self.advice + later.advice,
        )

    def as_details(self, label: str = "") -> list[Detail]:
        """Return this explanation as details to embed in another one. The headline gets the given label."""
        return [Detail(label, self.headline), *self.entries()]


def labelled(label: str, text: str) -> str:
    """Return "Label: text", padded so that the texts of all lines start in the same column."""
    return f"{label}: ".ljust(len(INDENT)) + text


def findings_among(complaints: Iterable[object]) -> list[CitedFinding]:
    """Return those of a matcher's complaints that are configuration findings rather than plain strings."""
    return [complaint for complaint in complaints if _is_finding(complaint)]


def starts_with_slow_settings(complaints: Sequence[object]) -> bool:
    """Return whether the first complaint says that the configured timeouts alone exceed the promised limit."""
    return bool(complaints) and isinstance(complaints[0], SlowSettings)


def complaint_text(complaint: object) -> str:
    """Return the plain text of a complaint, which may be a `Finding` or a `Final`."""
    if isinstance(complaint, str):
        return str(getattr(complaint, "text", complaint))
    return complaint.text if _is_finding(complaint) else str(complaint)


def distinct_complaints(complaints: Iterable[str]) -> list[str]:
    """Return the complaints without duplicates, keeping the first object that has each text."""
    by_text: dict[str, str] = {}
    for complaint in complaints:
        by_text.setdefault(complaint_text(complaint), complaint)
    return list(by_text.values())


def _is_finding(complaint: object) -> TypeGuard[CitedFinding]:
    # The protocol alone would also accept a plugin's HTTP response with a `code` and a `text`.
    return hasattr(complaint, "rule") and isinstance(complaint, CitedFinding)
