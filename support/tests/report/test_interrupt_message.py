"""The message of a scenario that a signal has stopped."""

from __future__ import annotations

from holdfast.report import outcome


def test_who_stops_a_run_is_not_told_of_an_interrupt() -> None:
    assert outcome.message_of(KeyboardInterrupt("SIGTERM")) == "Not judged: the run was stopped before this was known."
