"""Redacts behave's own output: its console formatters, JUnit reporter and hook errors."""

from __future__ import annotations

import io
import sys
from typing import Any, TextIO

from holdfast.base.errors import ExplainedError
from holdfast.base.explanation import Explanation
from holdfast.facts.redaction import redact, replace_control_characters
from holdfast.report.stored_explanation import redact_explanation


def escape_unencodable_output() -> None:
    """Make stdout escape characters that it cannot encode, as stderr does."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")


class RedactingStream:
    """A wrapper for sys.stdout or sys.stderr that masks secrets in everything written to it."""

    def __init__(self, stream: TextIO) -> None:
        self.stream = stream

    def write(self, text: str) -> int:
        """Write the text with secrets masked. Return the length of the original text, as callers expect."""
        self.stream.write(redact(text))
        return len(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.stream, name)


class RunnerNameFilter:
    """A wrapper for sys.stdout that drops the "USING RUNNER" line, which behave prints before it starts a runner."""

    def __init__(self, stream: TextIO) -> None:
        self.stream = stream
        self._dropping = False

    def write(self, text: str) -> int:
        """Write the text, unless it is part of behave's "USING RUNNER" line."""
        dropped = self._dropping or text.startswith("USING RUNNER")
        self._dropping = dropped and not text.endswith("\n")
        return len(text) if dropped else self.stream.write(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.stream, name)


def redact_statement(statement: Any) -> None:
    """Mask secrets, in place, in the error message, exception and captured output of a behave step or scenario."""
    if statement.error_message:
        statement.error_message = replace_control_characters(redact(statement.error_message))
    if statement.exception is not None:
        redact_error(statement.exception)
    for captured in getattr(statement.captured, "captures", ()):
        captured.stdout, captured.stderr, captured.log = map(redact, (captured.stdout, captured.stderr, captured.log))
    reset = getattr(statement.captured, "_reset_cached", None)
    if reset is not None:
        reset()  # behave caches the joined output


def redact_error(error: BaseException) -> None:
    """Redact an error's arguments and explanation in place. A message built from other attributes is not affected."""
    if isinstance(error, ExplainedError):
        error.explanation = redact_explanation(error.explanation, _sanitise)
    else:
        error.args = tuple(_redact_argument(argument) for argument in error.args)


def _redact_argument(argument: object) -> object:
    """Mask secrets in an exception's argument if it is a string or an `Explanation`."""
    if isinstance(argument, Explanation):
        return redact_explanation(argument, _sanitise)
    return _sanitise(argument) if isinstance(argument, str) else argument


def _sanitise(text: str) -> str:
    """Mask secrets and replace control characters."""
    return replace_control_characters(redact(text))
