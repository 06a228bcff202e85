"""A scenario's cleanup stack: actions are registered as resources are created, and run in reverse order."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass

from holdfast.base.errors import ExplainedError, explanation_of

Action = Callable[[], None]


@dataclass(frozen=True, slots=True)
class CleanupResult:
    """The result of one cleanup action. `kept` means that it was skipped because the user wants to keep the data."""

    name: str
    seconds: float
    error: Exception | None = None
    kept: bool = False

    def __str__(self) -> str:
        if self.kept:
            outcome = "kept"
        elif self.error:
            outcome = f"failed: {self.error}"
        else:
            outcome = "done"
        return f"{self.seconds:6.2f} s  {self.name}: {outcome}"


class CleanUpFailed(ExplainedError):
    """One or more cleanup actions failed. The headline names the first, and the notes name the others."""


@dataclass(frozen=True, slots=True)
class _RegisteredAction:
    name: str
    action: Action
    keepable: bool


class CleanUps:
    """The stack of cleanup actions of one scenario."""

    def __init__(self) -> None:
        self._stack: list[_RegisteredAction] = []
        self._early_results: list[CleanupResult] = []
        self.registered = 0  # the number of actions added so far, including those that have run

    def add(self, name: str, action: Action, *, keepable: bool = False) -> None:
        """Register a cleanup action. A `keepable` one is skipped if the user wants to inspect the test data."""
        self._stack.append(_RegisteredAction(name, action, keepable))
        self.registered += 1

    def add_or_replace(self, name: str, action: Action) -> None:
        """Replace any action of this name with a new one, which will run before all that are registered so far."""
        self._stack = [entry for entry in self._stack if entry.name != name]
        self.add(name, action)

    def run(self, *, keep: bool = False) -> list[CleanupResult]:
        """Run all cleanup actions, newest first, even if some fail. With `keep`, skip the keepable ones."""
        results, self._early_results = self._early_results, []
        while self._stack:
            results.append(self._run_newest(keep=keep))
        return results

    def run_early(self, after: str, *, keep: bool = False) -> None:
        """Run the actions that were registered after the one of this name. `run` returns their results with its own."""
        while self._stack and self._stack[-1].name != after:
            self._early_results.append(self._run_newest(keep=keep))

    def _run_newest(self, *, keep: bool) -> CleanupResult:
        entry = self._stack.pop()
        return CleanupResult(entry.name, 0.0, kept=True) if keep and entry.keepable else _run_action(entry)


def raise_cleanup_errors(results: list[CleanupResult]) -> None:
    """Raise the first broken promise among the cleanup results, or CleanUpFailed if there are only other errors."""
    errors = [(entry.name, entry.error) for entry in results if entry.error]
    for _, error in errors:
        if isinstance(error, AssertionError):
            raise error
    if errors:
        explanation, *others = [explanation_of(error).prefixed(f"could not {name}: ") for name, error in errors]
        for other in others:
            explanation = explanation.followed_by(other)
        raise CleanUpFailed(explanation) from errors[0][1]


def _run_action(entry: _RegisteredAction) -> CleanupResult:
    """Run one cleanup action, and return its duration and any exception that it raised."""
    started = time.monotonic()
    try:
        entry.action()
    except Exception as error:  # raised later, after the other actions have run
        return CleanupResult(entry.name, time.monotonic() - started, error)
    return CleanupResult(entry.name, time.monotonic() - started)
