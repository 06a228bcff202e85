"""Redacts behave's own output: its console formatters, JUnit reporter and hook errors."""

from __future__ import annotations

import io
import sys
from dataclasses import replace
from typing import Any, TextIO

from holdfast.base.errors import Broken, ExplainedError, full_explanation_of
from holdfast.base.explanation import Explanation
from holdfast.base.plain_text import parse_message
from holdfast.report.redaction import readable, redact
from holdfast.report.stored_explanation import redact_explanation


def print_anything() -> None:
    """Makes stdout escape characters that it cannot encode, as stderr does."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")


class RedactingStream:
    """Stands in for sys.stdout or sys.stderr and redacts each text that is written to it."""

    def __init__(self, stream: TextIO) -> None:
        self.stream = stream

    def write(self, text: str) -> int:
        """Writes the text without secrets; returns the length of the text given, as its callers expect."""
        self.stream.write(redact(text))
        return len(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.stream, name)


class WithoutRunnerName:
    """Stands in for sys.stdout between making a runner and running it, when behave prints the runner's class."""

    def __init__(self, stream: TextIO) -> None:
        self.stream, self._dropping = stream, False

    def write(self, text: str) -> int:
        dropped = self._dropping or text.startswith("USING RUNNER")
        self._dropping = dropped and not text.endswith("\n")
        return len(text) if dropped else self.stream.write(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.stream, name)


def redact_statement(statement: Any) -> None:
    """Redacts what behave keeps of a step or scenario for its printers: message, error and captured output."""
    if statement.error_message:
        statement.error_message = readable(redact(statement.error_message))
    if statement.exception is not None:
        redact_error(statement.exception)
    for captured in getattr(statement.captured, "captures", ()):
        captured.stdout, captured.stderr, captured.log = map(redact, (captured.stdout, captured.stderr, captured.log))
    reset = getattr(statement.captured, "_reset_cached", None)
    if reset is not None:
        reset()  # behave keeps the texts once it has joined them


def redact_error(error: BaseException) -> None:
    """Redact an error's arguments and explanation in place. A message built from other attributes is not affected."""
    if isinstance(error, ExplainedError) and error.args == (str(error),):
        error.set_explained_message(_printable(str(error)), _redacted_fields(error))
    else:
        error.args = tuple(_redact_argument(argument) for argument in error.args)


def _redacted_fields(error: ExplainedError) -> Explanation:
    explanation = redact_explanation(full_explanation_of(error), _printable)
    message = error.whole if isinstance(error, Broken) and error.whole else str(error)
    redacted_message = _printable(message)
    if redacted_message in (message, str(explanation)):
        return explanation
    # Reading a plugin's text into fields can reorder its lines, after which a secret of several lines is not found.
    return replace(parse_message(redacted_message), findings=explanation.findings, stop=explanation.stop)


def _redact_argument(argument: object) -> object:
    if isinstance(argument, Explanation):
        return redact_explanation(argument, _printable)
    return _printable(argument) if isinstance(argument, str) else argument


def _printable(text: str) -> str:
    return readable(redact(text))
