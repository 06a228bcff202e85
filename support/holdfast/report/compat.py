"""Functions of earlier releases that took or returned a failure as text. old_names.txt leads here."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from holdfast.base.explanation import Advice, Explanation, Suggestion
from holdfast.base.plain_text import finding_codes, parse_message, split_advice
from holdfast.report.advice import add_advice, refer_back
from holdfast.report.outcome import describe_error, diagnosis_entries, explain_error
from holdfast.report.stored_explanation import explanation_in


def advised(message: str, advice: Advice) -> str:
    """Return the message with the advice at its end."""
    text, earlier = split_advice(message)
    with_codes = parse_message(str(Explanation("", advice=advice))).advice
    return str(add_advice(Explanation(text, advice=earlier), with_codes))


def same_as(change: str, where: str) -> str:
    """Return a reference to a change that was shown before, or an empty string if it names no finding."""
    codes = finding_codes(change)
    return refer_back(Suggestion(change, codes=codes), where).text if codes else ""


def advice_of(result: Mapping[str, Any]) -> Advice:
    """Return the advice of a stored result or step."""
    return explanation_in(result).advice


def text_of(error: BaseException) -> str:
    """Return an error's message as `describe_error` renders it, with secrets masked."""
    return str(describe_error(error))


def message_of(error: BaseException) -> str:
    """Return the message that the report shows for an error, as `explain_error` renders it."""
    return str(explain_error(error))


def findings(causes: Iterable[str], meanwhile: Iterable[str]) -> list[str]:
    """Return the "Cause" and "Meanwhile" lines that are printed after a failure has been diagnosed."""
    return [str(entry) for entry in diagnosis_entries(causes, meanwhile)]
