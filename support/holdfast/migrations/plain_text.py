"""Reads the failure messages that earlier releases stored without fields. No other module parses a message.

The labels and phrases here are those of these releases, and stay as they are when today's messages are reworded.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Any

from holdfast.base import explanation as labels
from holdfast.base.explanation import Advice, Detail, Explanation, RunStop, Suggestion
from holdfast.base.shortening import split_clauses
from holdfast.base.timeline import TimelineEntry

CHANGE, PROVE, LOOK_AT = "Change:    ", "Prove:     ", "Look at:   "
INDENT = " " * len(CHANGE)

_CURRENT_LABELS = {
    "Known": labels.KNOWN,
    "Cause": labels.CAUSE,
    "Seen": labels.SEEN,
    "Meanwhile": labels.MEANWHILE,
    "Timeline": labels.TIMELINE,
    "Remedy": labels.FIX,
    "Promised": labels.EXPECTED,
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
_AROUND_REMEDY = re.compile(r"^\[[a-z-]+\] | To prove it: `[^`]*`\.$")  # the finding's code, and the proof
_STOPPED = re.compile(r"(?:Inconclusive|Not judged): (The run was stopped, because.*)")


def parse_message(message: str) -> Explanation:
    """Return the fields of a message. No line is lost: one that fits no field becomes a detail."""
    text, advice = _split_advice(message)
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

    ledger_entries = []
    if any(entry.label == labels.SEEN for entry in entries):
        fields["context"] = _take_until(entries, labels.SEEN)
        for clause in split_clauses(entries.pop(0).text):
            if _LEDGER_ENTRY.search(clause):  # summaries show observations, and these would crowd out the others
                ledger_entries.append(clause)
            else:
                fields.setdefault("observations", []).append(clause)
    details = _take_until(entries, labels.FIX)
    if details and details[-1].label == labels.TIMELINE and (timeline := _parse_timeline(details[-1].text)):
        fields["timeline"] = timeline
        details.pop()
    if ledger_entries:
        details.append(Detail("Ledger", "; ".join(ledger_entries)))
    remedies = [_AROUND_REMEDY.sub("", remedy) for remedy in _take_leading(entries, labels.FIX)]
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


def _split_advice(message: str) -> tuple[str, Advice]:
    """Return the message without its advice, and the advice."""
    changes = []
    places = []
    prove = ""
    for label, text, lines_below in _ADVICE_BLOCK.findall(message):
        to_copy = lines_below.replace(f"\n{INDENT}", "\n").removeprefix("\n")
        if label == CHANGE:
            changes.append(Suggestion(text, to_copy, _FINDING_CODE.findall(text)))
        elif label == LOOK_AT:
            places.append(Suggestion(text, to_copy))
        else:
            prove = text
    return _ADVICE_BLOCK.sub("", message), Advice(tuple(changes), prove, tuple(places))


def _blames_settings(headline: str, observations: Iterable[str]) -> bool:
    """Return whether the first observation that a summary shows says that the settings alone exceed the limit."""
    for observation in observations:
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
