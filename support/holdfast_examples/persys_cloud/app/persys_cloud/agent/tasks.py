"""The agent's background tasks. Each workload runs one task at a time, and the latest command wins."""

import asyncio
import logging
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from typing import Any

from prometheus_client import Counter, Gauge
from ref_common import log
from ref_common.errors import ServiceError

TASKS_FINISHED = Counter("persys_agent_tasks_total", "Tasks that have ended", ["kind", "outcome"])
QUEUE_DEPTH = Gauge("persys_agent_task_queue_depth", "Tasks that have not ended")
_CANCELLABLE_STATES = ("queued", "cloning")  # cancelling then leaves nothing half done in the engine


class TaskFailed(Exception):
    """A task has failed. The message is shown to the customer."""

    def __init__(self, reason: str, of_image: bool = False) -> None:
        super().__init__(reason)
        self.of_image = of_image


@dataclass
class Task:
    """An operation on a workload. A failed task is kept until the next command for that workload arrives."""

    workload_id: str
    kind: str  # run, stop or remove
    lock: asyncio.Lock = field(default_factory=asyncio.Lock)  # shared with the workload's previous task
    state: str = "queued"
    reason: str = ""
    of_image: bool = False
    running: asyncio.Task[None] | None = None

    def to_json(self) -> dict[str, Any]:
        """Return the task's state as JSON for the scheduler."""
        return {
            "workloadId": self.workload_id,
            "kind": self.kind,
            "state": self.state,
            "reason": self.reason,
            "ofImage": self.of_image,
        }


TaskFunction = Callable[[Task], Awaitable[None]]


class TaskQueue:
    """The agent's task queue. It is held in memory, so a restart loses it."""

    def __init__(self, capacity: int) -> None:
        self.by_workload: dict[str, Task] = {}
        self._capacity = capacity
        self._unfinished: set[asyncio.Task[None]] = set()
        QUEUE_DEPTH.set_function(lambda: len(self._unfinished))

    def submit(self, workload_id: str, kind: str, work: TaskFunction) -> str:
        """Queue a task and return "queued", or "exists" if the same is in progress.

        Raise `ServiceError` if the queue is full.
        """
        earlier = self.by_workload.get(workload_id)
        if earlier and earlier.kind == kind and earlier.state != "failed":
            return "exists"
        if len(self._unfinished) >= self._capacity:
            raise ServiceError(503, "agent_busy", "This server has too much to do.")
        if earlier and earlier.running and earlier.state in _CANCELLABLE_STATES:
            earlier.running.cancel()
        task = self.by_workload[workload_id] = Task(workload_id, kind, earlier.lock if earlier else asyncio.Lock())
        task.running = asyncio.create_task(self._execute(task, work))
        self._unfinished.add(task.running)
        task.running.add_done_callback(self._unfinished.discard)
        return "queued"

    async def _execute(self, task: Task, work: TaskFunction) -> None:
        """Run a task once the workload's previous task has ended, and record its outcome."""
        log_fields = {"workload_id": task.workload_id, "kind": task.kind}
        try:
            async with task.lock:
                log.event("task_started", f"a workload is to {task.kind}", **log_fields)
                await work(task)
        except (TaskFailed, ServiceError, OSError) as error:
            task.state = "failed"
            task.reason = str(error)
            task.of_image = isinstance(error, TaskFailed) and error.of_image
            TASKS_FINISHED.labels(task.kind, "failed").inc()
            log.event("task_failed", "a task has failed", logging.WARNING, reason=task.reason, **log_fields)
        else:
            TASKS_FINISHED.labels(task.kind, "done").inc()
            log.event("task_finished", "a task is done", **log_fields)
        finally:
            if task.state != "failed" and self.by_workload.get(task.workload_id) is task:
                del self.by_workload[task.workload_id]
