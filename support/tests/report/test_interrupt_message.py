"""The message of a scenario that a signal has stopped."""

from __future__ import annotations

from holdfast.report.outcome import explain_error


def test_an_interrupt_is_reported_as_a_stopped_run() -> None:
    assert (
        str(explain_error(KeyboardInterrupt("SIGTERM")))
        == "Inconclusive: the run was stopped before this check had finished."
    )
