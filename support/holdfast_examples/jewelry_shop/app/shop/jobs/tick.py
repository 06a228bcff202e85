"""The heartbeat of workers and the scheduler: their main loops touch a file, whose age the liveness probe checks."""

from pathlib import Path
from typing import Any

from celery import bootsteps
from celery.beat import Scheduler

_HEARTBEAT_FILE = Path("/run/shop/tick")
_SHUTDOWN_FLAG = Path("/run/shop/stopping")
_INTERVAL_S = 5
_INITIAL_DELAY_S = 0.2  # soon, because the startup probe waits for it


def set_shutdown_flag() -> None:
    """Create the flag file that tells this worker's child processes not to start another job step."""
    _SHUTDOWN_FLAG.touch()


def clear_shutdown_flag() -> None:
    """Remove the shutdown flag file, which survives a restart of the container."""
    _SHUTDOWN_FLAG.unlink(missing_ok=True)


def is_shutting_down() -> bool:
    """Return whether this worker is shutting down."""
    return _SHUTDOWN_FLAG.exists()


class WorkerHeartbeat(bootsteps.StartStopStep):
    """Writes the heartbeat from the worker's event loop, so it stops if the loop hangs or the broker is lost."""

    requires = ("celery.worker.components:Timer",)

    def start(self, parent: Any) -> None:
        """Schedule the timers that touch the heartbeat file."""
        parent.timer.call_after(_INITIAL_DELAY_S, _HEARTBEAT_FILE.touch)
        parent.timer.call_repeatedly(_INTERVAL_S, _HEARTBEAT_FILE.touch)


class HeartbeatScheduler(Scheduler):
    """Celery's in-memory scheduler with a heartbeat. It needs no stored state, because missed runs are skipped."""

    def tick(self, *args: Any, **kwargs: Any) -> float:
        """Touch the heartbeat file, and run one iteration of the scheduler. This happens at least once a second."""
        _HEARTBEAT_FILE.touch()
        return super().tick(*args, **kwargs)
