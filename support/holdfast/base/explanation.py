"""The record of why a promise is broken or a result is inconclusive, and its rendering as text."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import KW_ONLY, dataclass
from typing import Protocol

_LABEL_WIDTH = 11  # the texts after the labels start in one column


class CitedFinding(Protocol):
    """The fields of a finding that an explanation needs. `holdfast.findings` has the full class."""

    @property
    def code(self) -> str: ...

    @property
    def text(self) -> str: ...


@dataclass(frozen=True)
class Detail:
    """A fact with a label of its own, such as the output of a command."""

    label: str  # without the colon
    text: str


@dataclass(frozen=True)
class Suggestion:
    """One piece of advice, optionally with a command or YAML to paste."""

    text: str
    copy: str = ""  # never wrapped or cut

    def lines(self, label: str) -> Iterator[str]:
        """Yield the labelled sentence, then the indented lines to paste."""
        yield labelled(label.rstrip(": "), " ".join(self.text.split()))
        for line in self.copy.splitlines():
            yield " " * _LABEL_WIDTH + line


@dataclass(frozen=True)
class Advice:
    """What to change on the platform and how to prove the change, or else where to look. False when empty."""

    changes: tuple[Suggestion, ...] = ()
    prove: str = ""  # the command that runs the scenario again
    look_at: tuple[Suggestion, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.changes or self.prove or self.look_at)

    def lines(self) -> list[str]:
        """Return the last lines of a failure's message."""
        lines: list[str] = []
        for change in self.changes:
            lines.extend(change.lines("Change"))
        if self.prove:
            lines.append(labelled("Prove", self.prove))
        for place in self.look_at:
            lines.extend(place.lines("Look at"))
        return lines


def look_at(place: str) -> Advice:
    """Return the advice to look at one place, such as a log."""
    return Advice(look_at=(Suggestion(place),))


@dataclass(frozen=True)
class Explanation:
    """Why a promise is broken or a result is inconclusive. `str()` renders the fields in the order below."""

    headline: str  # one sentence for a product owner, with its full stop
    _: KW_ONLY
    causes: Sequence[str] = ()
    context: Sequence[Detail] = ()  # what a reader needs to understand the observations, such as the request
    observations: Sequence[str] = ()  # the most important first
    details: Sequence[Detail] = ()
    remedies: Sequence[str] = ()  # what to do when no finding has a fix, such as correcting the profile
    findings: Sequence[CitedFinding] = ()  # not rendered: their fixes become `advice`
    advice: Advice = Advice()

    def __str__(self) -> str:
        lines = [self.headline]
        lines.extend(labelled("Cause", cause) for cause in self.causes)
        lines.extend(labelled(detail.label, detail.text) for detail in self.context)
        if self.observations:
            lines.append(labelled("Seen", "; ".join(self.observations)))
        lines.extend(labelled(detail.label, detail.text) for detail in self.details)
        lines.extend(labelled("Remedy", remedy) for remedy in self.remedies)
        lines.extend(self.advice.lines())
        return "\n".join(lines)


def labelled(label: str, text: str) -> str:
    """Return one line of a failure's message."""
    return f"{label}: ".ljust(_LABEL_WIDTH) + text
