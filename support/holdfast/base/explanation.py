"""The record of why a promise is broken or a result is inconclusive, and its rendering as text.

An exception carries an `Explanation` (`base/errors.py`), a result stores it (`report/stored_explanation.py`), and the
console, the report and the exports read its fields. Only this module writes labels:

    The website was not served again in time.                     headline
    Cause:     web-0 is not ready                                 causes
    Seen:      down for 41 s; 12 requests failed                  observations
    Expected:  30 s                                               details
    Fix:       [one-replica] Run at least two replicas.           advice
               kubectl scale deployment web --replicas 2
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from holdfast.base.timeline import TimelineEntry, render_timeline

# The labels of the fields.
KNOWN = "Known"
CAUSE = "Cause"
SEEN = "Seen"
MEANWHILE = "Meanwhile"
TIMELINE = "Timeline"
FIX = "Fix"  # of a remedy, and of a change in the advice
RUN_AGAIN = "Run again"
LOOK_AT = "Look at"
# The labels of details that several modules add or look up.
EXPECTED = "Expected"
LAST_ERROR = "Last error"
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


@dataclass(frozen=True)
class Problem:
    """A complaint whose class says more than its text."""

    text: str

    def __str__(self) -> str:
        return self.text

    @property
    def is_lasting(self) -> bool:
        """Whether it holds until somebody changes the installation, so that `eventually` fails at once."""
        return False


Complaint = str | Problem  # one thing that is wrong; `str()` gives its text


class Final(Problem):
    """A complaint that waiting cannot fix, such as a wrong setting. It makes `eventually` fail immediately."""

    @property
    def is_lasting(self) -> bool:
        return True


class SlowSettings(Problem):
    """A complaint that the settings alone exceed the limit. Unlike a finding, it has no code and no fix."""


@dataclass(frozen=True)
class CitedFinding(Problem):
    """What an explanation and a result keep of a finding. `holdfast.findings` has the full class."""

    code: str  # the stable identifier of its kind, such as "single-replica"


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
        entries = [change.entry(FIX) for change in self.changes]
        if self.prove:
            entries.append(Detail(RUN_AGAIN, self.prove))
        entries.extend(place.entry(LOOK_AT) for place in self.look_at)
        return entries

    def lines(self) -> list[str]:
        """Return the advice as lines of text, which form the end of a failure's message."""
        lines: list[str] = []
        for entry in self.entries():
            lines.extend(str(entry).split("\n"))
        return lines


NO_ADVICE = Advice()


def look_at(place: str) -> Advice:
    """Return the advice to look at one place, such as a log."""
    return Advice(look_at=(Suggestion(place),))


@dataclass(frozen=True)
class RunStop:
    """A stop condition has ended the run while a scenario was under way."""

    summary: str  # which condition tripped and what became of the faults, in whole sentences
    faults_ended: bool = True


@dataclass(frozen=True, init=False)
class Explanation:
    """Why a promise is broken or a result is inconclusive. `str()` renders it.

    Each sequence is kept as a tuple, and a single item may be given in its place. A finding among the causes or
    observations leaves its text there, and is added to `findings`.
    """

    headline: str  # one sentence for a product owner, with its full stop
    causes: Sequence[str]
    context: Sequence[Detail]  # what a reader needs to understand the observations, such as the request
    observations: Sequence[str]  # the most important first
    details: Sequence[Detail]
    timeline: Sequence[TimelineEntry]
    remedies: Sequence[str]  # what to do when no finding has a fix, such as correcting the profile
    notes: Sequence[Detail]  # what else happened, such as a failed clean-up
    advice: Advice
    # These are not rendered.
    findings: Sequence[CitedFinding]  # their fixes become `advice`
    blames_settings: bool  # the first observation is `SlowSettings`, so summaries show it before the causes
    stop: RunStop | None
    # The runner adds these after the scenario.
    known_defects: Sequence[str]  # declared beforehand; they do not change the status
    meanwhile: Sequence[str]  # what the diagnosis found that may be unrelated

    def __init__(
        self,
        headline: str,
        *,
        causes: Sequence[Complaint] = (),
        context: Sequence[Detail] = (),
        observations: Sequence[Complaint] = (),
        details: Sequence[Detail] = (),
        timeline: Sequence[TimelineEntry] = (),
        remedies: Sequence[str] = (),
        notes: Sequence[Detail] = (),
        advice: Advice = NO_ADVICE,
        findings: Sequence[CitedFinding] = (),
        blames_settings: bool = False,
        stop: RunStop | None = None,
        known_defects: Sequence[str] = (),
        meanwhile: Sequence[Complaint] = (),
    ) -> None:
        if not isinstance(advice, Advice):
            raise TypeError(f"`advice` takes an Advice, not {type(advice).__name__}: use `remedies` for text")
        cited = list(_as_tuple(findings))
        for finding in cited:
            if not isinstance(finding, CitedFinding):
                raise TypeError(f"`findings` takes findings, not {type(finding).__name__}: use `causes` for text")
        causes, observations, meanwhile = _as_tuple(causes), _as_tuple(observations), _as_tuple(meanwhile)
        cited += findings_among([*causes, *observations, *meanwhile])
        vars(self).update(  # the class is frozen
            headline=str(headline),
            causes=_as_texts(causes),
            context=_as_details(context),
            observations=_as_texts(observations),
            details=_as_details(details),
            timeline=_as_tuple(timeline),
            remedies=_as_texts(remedies),
            notes=_as_details(notes),
            advice=advice,
            findings=tuple({id(finding): finding for finding in cited}.values()),  # equal ones may have different fixes
            blames_settings=blames_settings or starts_with_slow_settings(observations),
            stop=stop,
            known_defects=_as_texts(known_defects),
            meanwhile=_as_texts(meanwhile),
        )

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
        entries.extend(Detail(FIX, remedy) for remedy in self.remedies)
        entries.extend(self.notes)
        return entries

    def texts(self, label: str) -> list[str]:
        """Return the texts of all entries with this label, including those quoted from another error."""
        return [entry.text for entry in self.entries() if entry.label == label]

    def with_headline(self, headline: str, label: str = "") -> Explanation:
        """Return a copy with a new headline. The old one becomes its first context, with this label."""
        return replace(self, headline=headline, context=[Detail(label, self.headline), *self.context])

    def with_one_line_headline(self) -> Explanation:
        """Return a copy whose headline is one line. The further lines, such as a library's message, follow it."""
        headline, *lines = self.headline.split("\n")
        if not lines:
            return self
        below = [*(Detail("", line) for line in lines), *(Detail(CAUSE, cause) for cause in self.causes)]
        return replace(self, headline=headline, causes=(), context=[*below, *self.context])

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


def as_explanation(message: str | Explanation) -> Explanation:
    """Return a plain string as an explanation. Its first line is the headline, and the others stay as they are."""
    if isinstance(message, Explanation):
        return message
    if message == "":  # as for every step that passes
        return NO_EXPLANATION
    headline, *lines = str(message).split("\n")
    return Explanation(headline, details=[Detail("", line) for line in lines])


def _as_texts(items: object) -> tuple[str, ...]:
    return tuple(str(item) for item in _as_tuple(items))


def _as_details(items: object) -> tuple[Detail, ...]:
    return tuple(item if isinstance(item, Detail) else Detail("", item) for item in _as_tuple(items))


def labelled(label: str, text: str) -> str:
    """Return "Label: text", padded so that the texts of all lines start in the same column."""
    return f"{label}: ".ljust(len(INDENT)) + text


def findings_among(complaints: Iterable[object]) -> list[CitedFinding]:
    """Return those of a matcher's complaints that are configuration findings."""
    return [complaint for complaint in complaints if isinstance(complaint, CitedFinding)]


def starts_with_slow_settings(complaints: Sequence[object]) -> bool:
    """Return whether the first complaint says that the configured timeouts alone exceed the promised limit."""
    return bool(complaints) and isinstance(complaints[0], SlowSettings)


def is_lasting(complaint: Complaint) -> bool:
    return isinstance(complaint, Problem) and complaint.is_lasting


NO_EXPLANATION = Explanation("")
