"""The errors that end a step or a command. Each carries an `Explanation`.

`Broken` means that a promise is broken, `Unknown` that the result is inconclusive, and `Refusal` that holdfast will not
go on because of a user's error or an unmet precondition.
"""

from __future__ import annotations

from dataclasses import replace
from enum import IntEnum
from types import DynamicClassAttribute
from typing import Any, cast

from holdfast.base.explanation import Explanation
from holdfast.base.plain_text import parse_message, shorten_message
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
    IN_THE_WAY = 17  # another cluster, another run or a user's workloads occupy what is needed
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
    """An error that takes an `Explanation` or a plain string. Its `args` hold the rendered text."""

    _explanation: Explanation | None = None
    _explained_message = ""

    def __init__(self, *args: object, **keywords: object) -> None:
        super().__init__(*args, **keywords)  # a subclass may have a second base class that takes keywords
        if len(args) == 1 and isinstance(args[0], Explanation):
            self.explanation = args[0]

    # A property that only instances have. A derived dataclass would take a plain one for its own field's default.
    @DynamicClassAttribute
    def explanation(self) -> Explanation:
        """The error's fields, in full. Assigning to it also changes the error's message."""
        if "explanation" in vars(self):
            return cast(Explanation, vars(self)["explanation"])
        return self._fields_of(super().__str__())  # not `str(self)`: a subclass may build that from this property

    @explanation.setter
    def explanation(self, explanation: Any) -> None:
        if isinstance(explanation, Explanation):
            self._explain(explanation)
        else:  # a plugin's subclass from before this property may have an attribute of the same name
            vars(self)["explanation"] = explanation

    def _fields_of(self, message: str) -> Explanation:
        """Return the stored explanation if it still matches the message, and otherwise parse the message."""
        # A plugin may have changed `args`, or overridden `__str__`. Then its text counts.
        if isinstance(self._explanation, Explanation) and message == self._explained_message:
            return self._explanation
        return parse_message(message)

    def _explain(self, explanation: Explanation) -> None:
        """Store the explanation, and use its rendered text as the error's message."""
        self.set_explained_message(str(explanation), explanation)

    def set_explained_message(self, message: str, explanation: Explanation) -> None:
        """Set the error's text, together with the fields that it stands for."""
        self.args = (message,)
        self._explanation = explanation
        self._explained_message = message

    def __reduce__(self) -> tuple[Any, ...]:
        # By default, pickle and copy call the constructor with `args`, which most subclasses do not accept.
        state = self.__getstate__()
        if isinstance(state, tuple):  # a subclass has slots
            attributes, slots = state
            state = {**(attributes or {}), **slots}
        return _restore_error, (type(self), self.args), state


def _restore_error(error_class: type[ExplainedError], args: tuple[object, ...]) -> ExplainedError:
    """Recreate an error for pickle or copy without calling its constructor."""
    error = error_class.__new__(error_class)
    error.args = args
    return error


class Broken(ExplainedError, AssertionError):
    """A promise was observed to be broken: behave and the report say "failed". Its text is shortened."""

    whole = ""  # the full message, if shortening has cut something from it

    def __init__(self, message: str | Explanation, timeline: Timeline | None = None) -> None:
        super().__init__(message)
        self.timeline = timeline or Timeline()
        if not isinstance(message, Explanation):
            short, was_cut = shorten_message(message)
            self.set_explained_message(short, parse_message(message))
            self.whole = message if was_cut else ""

    def _explain(self, explanation: Explanation) -> None:
        """Store the explanation, and use its shortened text as the error's message."""
        full = str(explanation)
        short = str(shorten(explanation))
        self.set_explained_message(short, explanation)
        self.whole = full if is_cut(short, full) else ""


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

    Its headline is the sentence followed by the remedy. For more lines, pass an `Explanation` as the sentence.
    The attributes `sentence` and `remedy` together hold the whole message, because plugins print and rewrap them.
    """

    def __init__(self, sentence: str | Explanation, remedy: str, exit_code: ExitCode) -> None:
        self.remedy = remedy
        self.exit_code = exit_code
        if isinstance(sentence, Explanation):
            self.sentence = sentence.headline
            super().__init__(replace(sentence, headline=f"{sentence.headline} {remedy}".strip()))
            lines_below = "".join(f"\n{entry}" for entry in sentence.entries())
            if remedy:
                self.remedy += lines_below
            else:
                self.sentence += lines_below
        else:
            self.sentence = sentence
            super().__init__(f"{sentence} {remedy}".strip())


def unsafe_target(sentence: str | Explanation, remedy: str) -> Refusal:
    """Return the error to raise when a fault is not safe to inject. `sentence` says why, and `remedy` what to do."""
    return Refusal(sentence, remedy, ExitCode.UNSAFE_TARGET)


class Skipped(ExplainedError):
    """A step has found that its scenario cannot be run here, before it has done harm. The text is the reason."""


def full_explanation_of(error: BaseException) -> Explanation:
    """Return any exception's message as a structured Explanation, without shortening it.

    Use this instead of `error.explanation` for an error from a plugin, whose class may give that name another meaning.
    """
    if isinstance(error, ExplainedError):
        return error._fields_of(str(error))
    if len(error.args) == 1 and isinstance(error.args[0], Explanation):
        return error.args[0]  # as in `assert condition, Explanation(...)`
    return parse_message(str(error))


def explanation_of(error: BaseException) -> Explanation:
    """Return any exception's message as a structured Explanation.

    That of a broken promise is shortened for display.
    """
    explanation = full_explanation_of(error)
    if "\n" in explanation.headline:  # it embeds a multi-line message from a plugin or library
        explanation = replace(parse_message(str(explanation)), findings=explanation.findings, stop=explanation.stop)
    return shorten(explanation) if isinstance(error, Broken) else explanation


def full_messages_of(error: BaseException | None) -> str:
    """Return the full text of each shortened message in this error's chain of causes, or "" if none was shortened."""
    messages = []
    while error is not None:
        if isinstance(error, Broken) and error.whole:
            messages.append(error.whole)
        error = error.__cause__ or error.__context__
    return "\n\n".join(messages)
