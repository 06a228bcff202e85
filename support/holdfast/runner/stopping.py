"""A scenario that a stop condition has ended is neither green nor a broken promise."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from behave.model_type import Status

from holdfast.base.explanation import AFTERWARDS
from holdfast.faults.stop import Stopped, StopWatch
from holdfast.report.outcome import describe_error


@contextmanager
def watch_ended_after(scenario: Any, watch: StopWatch) -> Iterator[None]:
    """Around a scenario's clean-up. After a trip, that takes the place of whatever the scenario has found."""
    try:
        yield
    except Stopped as stopped_meanwhile:
        if not _retract(scenario, watch.close() or stopped_meanwhile):
            raise
    except Exception as error:
        if (stopped := watch.close()) and not _retract(scenario, stopped):
            raise Stopped(stopped.explanation.followed_by(describe_error(error), AFTERWARDS)) from error
        raise
    else:
        if (stopped := watch.close()) and not _retract(scenario, stopped):
            raise stopped
    finally:
        watch.close()


def _retract(scenario: Any, stopped: Stopped) -> bool:
    """Makes each red step say that the run was stopped; whether there is one."""
    red = [step for step in scenario.all_steps if step.status.has_failed()]
    for step in red:
        if not isinstance(step.exception, Stopped):
            print(stopped)  # noqa: T201 (the step has been printed with what it had found)
            step.status = Status.error
        step.exception, step.error_message, step.exc_traceback = stopped, str(stopped), None
    scenario.clear_status()
    return bool(red)
