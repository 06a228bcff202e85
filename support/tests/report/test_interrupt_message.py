"""The message of a scenario that a signal has stopped."""

from __future__ import annotations

from holdfast.report import compat


def test_an_interrupt_is_reported_as_a_stopped_run() -> None:
    assert (
        compat.message_of(KeyboardInterrupt("SIGTERM"))
        == "Inconclusive: the run was stopped before this check had finished."
    )
