"""The errors that end a step or a command. Each carries an `Explanation`.

`Broken` means that a promise is broken, `Unknown` that the result is inconclusive, and `Refusal` that holdfast will not
go on because of a user's error or an unmet precondition.
"""

from __future__ import annotations

from dataclasses import replace
from enum import IntEnum
from typing import Any

from holdfast.base.explanation import Explanation, as_explanation
from holdfast.base.shortening import is_cut, shorten
from holdfast.base.timeline import Timeline


class ExitCode(IntEnum):
    """Exit codes of `holdfast` and of a refused `behave` run (behave itself uses 0 and 1, argparse 2)."""

    OK = 0
    PROMISE_BROKEN = 1
    USAGE = 2
    NO_PLATFORM = 10  # no kubeconfig, or the API server does not respond
    WRONG_CONTEXT = 11
    MISSING_RIGHT = 12
    UNKNOWN_TAG = 13
    UNKNOWN_SYSTEM = 14
    NOT_ROOT = 15
    NO_DISK_SPACE = 16
    CONFLICT = 17  # another cluster, another run or a user's workloads occupy what is needed
    UNSAFE_TARGET = 18
    NOTHING_RUN = 19
    BUILD_FAILED = 20  # a registry is unavailable or a build step failed
    PLATFORM_FAILED = 21  # the platform did not become ready
    STOPPED = 22  # a stop condition of the profile has tripped, or could not be read
    COMMAND_FAILED = 23  # the team's own command, whatever the verdict
    COMMAND_NOT_RUN = 24  # the team's own command, because measuring could not start
    INTERRUPTED = 130  # 128 + SIGINT, as shells report it
    UNREAD = 141  # 128 + SIGPIPE


class ExplainedError(Exception):
    """An error that carries an `Explanation`, and whose message is rendered from it. A plain string is its headline."""

    def __init__(self, message: str | Explanation = "") -> None:
        super().__init__()
        self.explanation = as_explanation(message)

    @property
    def explanation(self) -> Explanation:
        """The error's fields, in full. Assigning to it also changes the error's message."""
        return self._explanation

    @explanation.setter
    def explanation(self, explanation: Explanation) -> None:
        self._explanation = explanation
        self.args = (str(self.shown_explanation),)

    @property
    def shown_explanation(self) -> Explanation:
        """The fields that the message shows."""
        return self.explanation

    def __reduce__(self) -> tuple[Any, ...]:
        # By default, pickle and copy call the constructor with `args`, which most subclasses do not accept.
        return _restore_error, (type(self), self.args), vars(self)


def _restore_error(error_class: type[ExplainedError], args: tuple[object, ...]) -> ExplainedError:
    """Recreate an error for pickle or copy without calling its constructor."""
    error = error_class.__new__(error_class)
    error.args = args
    return error


class Broken(ExplainedError, AssertionError):
    """A promise was observed to be broken: behave and the report say "failed". Its text is shortened."""

    def __init__(self, message: str | Explanation, timeline: Timeline | None = None) -> None:
        super().__init__(message)
        self.timeline = timeline or Timeline()

    @property
    def shown_explanation(self) -> Explanation:
        return shorten(self.explanation)

    @property
    def full_message(self) -> str:
        """The full message if shortening has cut something from it, and otherwise an empty string."""
        full = str(self.explanation)
        return full if is_cut(str(self), full) else ""


class Relapse(Broken):
    """Requests fail again after a step has seen them recover. That breaks the promise about the downtime."""


class Unknown(ExplainedError):
    """The result is inconclusive: behave says "error" and the report "broken". It never counts as a pass."""


class AccessDenied(Unknown):
    """A server rejected holdfast's credentials. `certain` means that it did so explicitly, so a retry is useless."""

    def __init__(self, message: str | Explanation, *, certain: bool, store: str = "") -> None:
        super().__init__(message)
        self.certain = certain
        self.store = store  # the store's name, if the headline says only that holdfast cannot log in to it


class Refusal(ExplainedError):
    """Stops a command before it does harm. It is never printed as a stack trace.

    Its headline is the problem followed by the remedy. For more lines, pass an `Explanation` as the problem.
    """

    def __init__(self, problem: str | Explanation, remedy: str, exit_code: ExitCode) -> None:
        self.remedy = remedy
        self.exit_code = exit_code
        self.problem = problem.headline if isinstance(problem, Explanation) else problem
        headline = f"{self.problem} {remedy}".strip()
        super().__init__(replace(problem, headline=headline) if isinstance(problem, Explanation) else headline)


def unsafe_target(problem: str | Explanation, remedy: str) -> Refusal:
    """Return the error to raise when a fault is not safe to inject. `problem` says why, and `remedy` what to do."""
    return Refusal(problem, remedy, ExitCode.UNSAFE_TARGET)


class Skipped(ExplainedError):
    """A step has found that its scenario cannot be run here, before it has done harm. The text is the reason."""


def explanation_of(error: BaseException) -> Explanation:
    """Return any exception's message as an Explanation. That of a broken promise is shortened for display."""
    if isinstance(error, ExplainedError):
        return error.shown_explanation.with_one_line_headline()
    if len(error.args) == 1 and isinstance(error.args[0], Explanation):  # as in `assert condition, Explanation(...)`
        return error.args[0].with_one_line_headline()
    return as_explanation(str(error).strip())


def full_messages_of(error: BaseException | None) -> str:
    """Return the full text of each shortened message in this error's chain of causes, or "" if none was shortened."""
    messages = []
    while error is not None:
        if isinstance(error, Broken) and error.full_message:
            messages.append(error.full_message)
        error = error.__cause__ or error.__context__
    return "\n\n".join(messages)
