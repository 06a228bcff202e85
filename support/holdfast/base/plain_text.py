"""Reads a failure's message back into fields. No other module parses one.

Only two kinds of failure arrive as text: the plain strings that plugins and libraries raise, and the results that
earlier releases have stored. The labels and phrases here are therefore those of these releases, and stay as they are
when holdfast's own messages are reworded.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Any

from holdfast.base import explanation as labels
from holdfast.base.explanation import Advice, Detail, Explanation, RunStop, Suggestion
from holdfast.base.shortening import is_cut, shorten_observations, shorten_timeline, split_clauses
from holdfast.base.timeline import TimelineEntry, render_timeline

SEEN, TIMELINE = "Seen:      ", "Timeline:  "
CHANGE, PROVE, LOOK_AT = "Change:    ", "Prove:     ", "Look at:   "
INDENT = " " * len(CHANGE)

_CURRENT_LABELS = {
    "Known": labels.KNOWN,
    "Cause": labels.CAUSE,
    "Seen": labels.SEEN,
    "Meanwhile": labels.MEANWHILE,
    "Timeline": labels.TIMELINE,
    "Remedy": labels.REMEDY,
    "Before": labels.BEFORE,
    "Also": labels.ALSO,
    "Afterwards": labels.AFTERWARDS,
}
_LABELLED_LINE = re.compile(r"(?P<label>[A-Z][a-z]+(?: [a-z]+)?): +(?P<text>.*)")
_ADVICE_BLOCK = re.compile(rf"\n({CHANGE}|{PROVE}|{LOOK_AT})(.*)((?:\n{INDENT}.*)*)")
_FINDING_CODE = re.compile(r"(?:^|(?<=\] ))\[([a-z0-9-]+)\]")
_TIMELINE_SEPARATOR = re.compile(r"(?<!\| …) \| (?=(?:… \| )?\d+\.\d s )")
_TIMELINE_ENTRY = re.compile(r"(?P<gap>… \| )?(?P<at>\d+\.\d) s (?P<text>.*)")
_LEDGER_ENTRY = re.compile(r"\b\d+ phantom(?![\w-])|\w-0\d{5}\b")  # its counts, or the zero-padded id of a write
_AROUND_REMEDY = re.compile(r"^\[[a-z-]+\] | To prove it: `[^`]*`\.$")
_STOPPED = re.compile(r"(?:Inconclusive|Not judged): (The run was stopped, because.*)")


def parse_message(message: str) -> Explanation:
    """Return the fields of a message. No line is lost: one that fits no field becomes a detail."""
    text, advice = split_advice(message)
    headline, *lines = text.split("\n")
    fields: dict[str, Any] = {}
    entries = [_parse_line(line) for line in lines]
    for position, entry in enumerate(entries):
        if entry.label in (labels.ALSO, labels.AFTERWARDS):  # the rest is about other errors
            entries, fields["notes"] = entries[:position], entries[position:]
            break

    known_defects = _take_leading(entries, labels.KNOWN)
    causes = _take_leading(entries, labels.CAUSE)
    meanwhile = [entry.text for entry in entries if entry.label == labels.MEANWHILE]
    entries = [entry for entry in entries if entry.label != labels.MEANWHILE]

    if any(entry.label == labels.SEEN for entry in entries):
        fields["context"] = _take_until(entries, labels.SEEN)
        fields["observations"] = split_clauses(entries.pop(0).text)
    details = _take_until(entries, labels.REMEDY)
    if details and details[-1].label == labels.TIMELINE and (timeline := _parse_timeline(details[-1].text)):
        fields["timeline"] = timeline
        details.pop()
    remedies = _take_leading(entries, labels.REMEDY)
    fields["notes"] = [*entries, *fields.get("notes", ())]
    return Explanation(
        headline,
        known_defects=known_defects,
        causes=causes,
        meanwhile=meanwhile,
        details=details,
        remedies=remedies,
        advice=advice,
        blames_settings=_blames_settings(headline, fields.get("observations", ())),
        stop=_parse_stop(headline),
        **fields,
    )


def split_advice(message: str) -> tuple[str, Advice]:
    """Return the message without its advice, and the advice."""
    changes = []
    places = []
    prove = ""
    for label, text, lines_below in _ADVICE_BLOCK.findall(message):
        to_copy = lines_below.replace(f"\n{INDENT}", "\n").removeprefix("\n")
        if label == CHANGE:
            changes.append(Suggestion(text, to_copy, finding_codes(text)))
        elif label == LOOK_AT:
            places.append(Suggestion(text, to_copy))
        else:
            prove = text
    return _ADVICE_BLOCK.sub("", message), Advice(tuple(changes), prove, tuple(places))


def shorten_message(message: str) -> tuple[str, bool]:
    """Return a plain message with its observations and timeline shortened, and whether anything was cut.

    Every other line stays as it is, and where it is.
    """
    headline, *lines = message.split("\n")
    observed = [line.removeprefix(SEEN) for line in lines if line.startswith(SEEN)]
    short_lines = [headline]
    for line in lines:
        if line.startswith(SEEN):
            if observations := shorten_observations([line.removeprefix(SEEN)], headline):
                short_lines.append(SEEN + "; ".join(observations))
        elif line.startswith(TIMELINE) and (timeline := _parse_timeline(line.removeprefix(TIMELINE))):
            if timeline := shorten_timeline(timeline, observed[:1]):
                short_lines.append(TIMELINE + render_timeline(timeline))
        else:
            short_lines.append(line)
    short = "\n".join(short_lines)
    return short, is_cut(short, message)


def as_explanation(message: str | Explanation) -> Explanation:
    """Return the message as an Explanation, parsing it if a plugin has passed a plain string."""
    return message if isinstance(message, Explanation) else parse_message(message)


def finding_codes(change: str) -> list[str]:
    """Return the finding codes at the start of a suggested change, such as "one-replica" for "[one-replica] ..."."""
    return _FINDING_CODE.findall(change)


def without_ledger_entries(observations: Iterable[str]) -> list[str]:
    """Drop the ledger's counts and ids, which earlier releases listed among their observations."""
    return [observation for observation in observations if not _LEDGER_ENTRY.search(observation)]


def bare_remedy(remedy: str) -> str:
    """Return a remedy without the finding's code and the proof that earlier releases put around it."""
    return _AROUND_REMEDY.sub("", remedy)


def _blames_settings(headline: str, observations: Iterable[str]) -> bool:
    """Return whether the first observation that a summary shows says that the settings alone exceed the limit."""
    for observation in without_ledger_entries(observations):
        if observation not in headline:
            return observation.startswith("the settings allow ")
    return False


def _parse_line(line: str) -> Detail:
    """Split a line of a failure's message into label and text. A line without a label gets an empty one."""
    if match := _LABELLED_LINE.fullmatch(line):
        if match["label"] in _CURRENT_LABELS:
            return Detail(_CURRENT_LABELS[match["label"]], match["text"])
        detail = Detail(match["label"], match["text"])
        if str(detail) == line:  # otherwise it is prose that happens to have a colon
            return detail
    return Detail("", line)


def _take_leading(entries: list[Detail], label: str) -> list[str]:
    """Remove the entries with this label from the start of the list, and return their texts."""
    texts = []
    while entries and entries[0].label == label:
        texts.append(entries.pop(0).text)
    return texts


def _take_until(entries: list[Detail], label: str) -> list[Detail]:
    """Remove and return the entries before the first with this label."""
    taken = []
    while entries and entries[0].label != label:
        taken.append(entries.pop(0))
    return taken


def _parse_timeline(text: str) -> list[TimelineEntry]:
    """Parse a rendered timeline into its entries. Return an empty list if the text is in another format."""
    timeline = []
    for part in _TIMELINE_SEPARATOR.split(text):
        match = _TIMELINE_ENTRY.fullmatch(part)
        if match is None:
            return []
        timeline.append(TimelineEntry(float(match["at"]), match["text"], after_gap=bool(match["gap"])))
    return timeline


def _parse_stop(headline: str) -> RunStop | None:
    """Return the details if the headline says that a stop condition ended the run, and otherwise None."""
    match = _STOPPED.match(headline)
    if match is None:
        return None
    return RunStop(match[1], faults_ended="A fault could NOT be ended." not in headline)
