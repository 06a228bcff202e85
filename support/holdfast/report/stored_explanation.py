"""An `Explanation` as JSON without secrets, for result files and for the messages of parallel workers.

A result has the fields under `statusDetails.explanation`, beside the rendered `message`. Allure ignores that key.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import asdict, replace
from typing import Any

import attr
from allure_commons.model2 import StatusDetails

from holdfast.base.explanation import (
    NO_EXPLANATION,
    Advice,
    CitedFinding,
    Detail,
    Explanation,
    RunStop,
    Suggestion,
    as_explanation,
    labelled,
)
from holdfast.base.public_text import PUBLIC_TEXT
from holdfast.base.timeline import TimelineEntry
from holdfast.facts.redaction import redact


@attr.s
class ExplainedDetails(StatusDetails):
    """Allure's status details, with the fields of their message as JSON."""

    explanation: dict[str, Any] | None = attr.ib(default=None)

    def __setattr__(self, name: str, value: object) -> None:
        super().__setattr__(name, value)
        if name == "message":  # a team's Allure hook has rewritten it, so the fields are out of date
            self.explanation = None


def status_details(explanation: Explanation, trace: str | None = None) -> ExplainedDetails:
    """Return the status details of a result or step that is about to be written."""
    return ExplainedDetails(message=str(explanation), trace=trace or None, explanation=to_json(explanation))


def explanation_in_details(details: StatusDetails | None) -> Explanation:
    """Return the explanation of a result or step that is still in memory."""
    return explanation_in({"statusDetails": vars(details) if details else {}})


def explanation_in(stored: Mapping[str, Any]) -> Explanation:
    """Return the explanation of a stored result or step."""
    details = stored.get("statusDetails") or {}
    return _read_stored_explanation(details) or as_explanation(str(details.get("message") or ""))


def explanations_by_message(stored: Mapping[str, Any]) -> dict[str, Explanation]:
    """Return the explanations that are stored with a result and its steps."""
    explanations = {}
    for part in (*stored.get("steps", ()), stored):
        details = part.get("statusDetails") or {}
        if explanation := _read_stored_explanation(details):
            explanations[details["message"]] = explanation
    return explanations


def _read_stored_explanation(details: Mapping[str, Any]) -> Explanation | None:
    """Return the explanation in a result's status details, or None if there is none that belongs to its message.

    Other tools also write and edit result files. The message alone is enough for a report.
    """
    try:
        document = details["explanation"]
        if details["message"].startswith(document["headline"]):
            return from_json(document)
    except AttributeError, KeyError, TypeError, ValueError:
        pass
    return None


def to_json(explanation: Explanation) -> dict[str, Any]:
    """Convert an explanation to a JSON object, with secrets masked and empty fields omitted."""
    document: dict[str, Any] = _map_strings(_as_document(redact_explanation(explanation)), redact)
    return document


def from_json(document: Mapping[str, Any]) -> Explanation:
    """Read what `to_json` has written. Keys that a later release has added are ignored."""
    advice = document.get("advice", {})
    stop = document.get("stop")

    def read_details(key: str) -> list[Detail]:
        return [Detail(_as_text(item["label"]), item["text"]) for item in document.get(key, ())]

    def read_suggestions(key: str) -> tuple[Suggestion, ...]:
        return tuple(
            Suggestion(item["text"], _as_text(item["copy"]), [_as_text(code) for code in item["codes"]])
            for item in advice.get(key, ())
        )

    return Explanation(
        document.get("headline", ""),
        causes=document.get("causes", ()),
        context=read_details("context"),
        observations=document.get("observations", ()),
        details=read_details("details"),
        timeline=[
            TimelineEntry(float(item["at"]), _as_text(item["text"]), item["after_gap"])
            for item in document.get("timeline", ())
        ],
        remedies=document.get("remedies", ()),
        notes=read_details("notes"),
        advice=Advice(read_suggestions("changes"), _as_text(advice.get("prove", "")), read_suggestions("look_at")),
        findings=[
            CitedFinding(_as_text(item["text"]), _as_text(item["code"])) for item in document.get("findings", ())
        ],
        blames_settings=document.get("blames_settings", False),
        stop=RunStop(_as_text(stop["summary"]), stop["faults_ended"]) if stop else None,
        known_defects=document.get("known_defects", ()),
        meanwhile=document.get("meanwhile", ()),
    )


def map_texts(explanation: Explanation, change: Callable[[str], str]) -> Explanation:
    """Return a copy with `change` applied to every text. The findings stay the same objects."""
    changed = from_json(_map_strings(_as_document(explanation), change))
    return replace(changed, findings=explanation.findings)


def redact_explanation(explanation: Explanation, redact_text: Callable[[str], str] = redact) -> Explanation:
    """Return a copy that renders without secrets. Its findings are redacted only by `to_json`."""
    if explanation == NO_EXPLANATION:
        return explanation
    for suggestion in (*explanation.advice.changes, *explanation.advice.look_at):
        PUBLIC_TEXT.add_generated(suggestion.copy)
    by_field = map_texts(explanation, redact_text)
    as_a_whole = redact_text(str(explanation))
    if as_a_whole == str(by_field):
        return by_field
    # Only its label gives a secret away, or it spans several observations.
    entries = [_redact_entry(entry, redact_text) for entry in replace(explanation, advice=Advice()).entries()]
    by_entry = Explanation(by_field.headline, details=entries, advice=by_field.advice)
    # Otherwise it spans several entries, as a private key does.
    redacted = by_entry if str(by_entry) == as_a_whole else as_explanation(as_a_whole)
    return replace(redacted, findings=by_field.findings, blames_settings=by_field.blames_settings, stop=by_field.stop)


def _redact_entry(entry: Detail, redact_text: Callable[[str], str]) -> Detail:
    """Mask secrets in an entry as it is rendered, with its label."""
    line = redact_text(str(entry))
    prefix = labelled(entry.label, "")
    return (
        Detail(entry.label, line.removeprefix(prefix)) if entry.label and line.startswith(prefix) else Detail("", line)
    )


def _as_text(value: object) -> str:
    """Return a stored value as text, so that one of another type cannot fail later, in the middle of a report."""
    return "" if value is None else str(value)


def _as_document(explanation: Explanation) -> dict[str, Any]:
    """Convert an explanation to a dict without its empty fields. Secrets are not masked."""
    findings = [CitedFinding(finding.text, finding.code) for finding in explanation.findings]
    document = asdict(replace(explanation, findings=findings))
    return {name: value for name, value in document.items() if getattr(explanation, name)}


def _map_strings(value: Any, change: Callable[[str], str]) -> Any:
    """Return a copy of a JSON-like value with `change` applied to every string except the keys."""
    if isinstance(value, str):
        return change(value)
    if isinstance(value, dict):
        return {key: _map_strings(item, change) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return [_map_strings(item, change) for item in value]
    return value
