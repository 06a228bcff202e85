"""Makes a scenario inconclusive if a stop condition has ended it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from behave.model_type import Status

from holdfast.base.explanation import AFTERWARDS
from holdfast.faults.stop import StopMonitor, Stopped
from holdfast.report.outcome import describe_error


@contextmanager
def apply_stop_after_cleanup(scenario: Any, monitor: StopMonitor) -> Iterator[None]:
    """Wrap a scenario's clean-up, and then stop monitoring the stop conditions.

    If one has tripped, the Stopped error replaces the scenario's own result.
    """
    try:
        yield
    except Stopped as stopped_meanwhile:
        if not _replace_step_errors(scenario, monitor.close() or stopped_meanwhile):
            raise
    except Exception as error:
        if (stopped := monitor.close()) and not _replace_step_errors(scenario, stopped):
            raise Stopped(stopped.explanation.followed_by(describe_error(error), AFTERWARDS)) from error
        raise
    else:
        if (stopped := monitor.close()) and not _replace_step_errors(scenario, stopped):
            raise stopped
    finally:
        monitor.close()


def _replace_step_errors(scenario: Any, stopped: Stopped) -> bool:
    """Replace the error of each failed step with `stopped`. Return whether any step had failed."""
    failed_steps = [step for step in scenario.all_steps if step.status.has_failed()]
    for step in failed_steps:
        if not isinstance(step.exception, Stopped):
            print(stopped)  # noqa: T201 (the step was already printed with its original error)
            step.status = Status.error
        step.exception, step.error_message, step.exc_traceback = stopped, str(stopped), None
    scenario.clear_status()
    return bool(failed_steps)
