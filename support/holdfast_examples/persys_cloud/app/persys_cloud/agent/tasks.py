"""Work in the background: one task for a workload at a time, and the latest wish wins."""

import asyncio
import logging
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from typing import Any

from prometheus_client import Counter, Gauge
from ref_common import log
from ref_common.errors import Refusal

DONE = Counter("persys_agent_tasks_total", "Tasks that have ended", ["kind", "outcome"])
DEPTH = Gauge("persys_agent_task_queue_depth", "Tasks that have not ended")
_HARMLESS = ("queued", "cloning")  # states in which a task has done nothing at the engine that is half finished


class Failed(Exception):
    """A task cannot be done; the text is for the customer."""

    def __init__(self, reason: str, of_image: bool = False) -> None:
        super().__init__(reason)
        self.of_image = of_image


@dataclass
class Task:
    """What is being done for a workload. One that has failed is kept until the next wish comes."""

    workload_id: str
    kind: str  # run, stop or remove
    turn: asyncio.Lock = field(default_factory=asyncio.Lock)  # shared with the task before
    state: str = "queued"
    reason: str = ""
    of_image: bool = False
    running: asyncio.Task[None] | None = None

    def told(self) -> dict[str, Any]:
        """For the scheduler."""
        what = {"workloadId": self.workload_id, "kind": self.kind}
        return what | {"state": self.state, "reason": self.reason, "ofImage": self.of_image}


Work = Callable[[Task], Awaitable[None]]


class Tasks:
    """All tasks of this agent; they are lost with it."""

    def __init__(self, most: int) -> None:
        self.present: dict[str, Task] = {}
        self._most, self._open = most, set[asyncio.Task[None]]()
        DEPTH.set_function(lambda: len(self._open))

    def submit(self, workload_id: str, kind: str, work: Work) -> str:
        """Says "queued", or "exists" when the same is being done. Raises Refusal when there is too much to do."""
        earlier = self.present.get(workload_id)
        if earlier and earlier.kind == kind and earlier.state != "failed":
            return "exists"
        if len(self._open) >= self._most:
            raise Refusal(503, "agent_busy", "This server has too much to do.")
        if earlier and earlier.running and earlier.state in _HARMLESS:
            earlier.running.cancel()
        task = self.present[workload_id] = Task(workload_id, kind, earlier.turn if earlier else asyncio.Lock())
        task.running = asyncio.create_task(self._do(task, work))
        self._open.add(task.running)
        task.running.add_done_callback(self._open.discard)
        return "queued"

    async def _do(self, task: Task, work: Work) -> None:
        which = {"workload_id": task.workload_id, "kind": task.kind}
        try:
            async with task.turn:
                log.event("task_started", f"a workload is to {task.kind}", **which)
                await work(task)
        except (Failed, Refusal, OSError) as error:
            task.state, task.reason, task.of_image = "failed", str(error), isinstance(error, Failed) and error.of_image
            DONE.labels(task.kind, "failed").inc()
            log.event("task_failed", "a task has failed", logging.WARNING, reason=task.reason, **which)
        else:
            DONE.labels(task.kind, "done").inc()
            log.event("task_finished", "a task is done", **which)
        finally:
            if task.state != "failed" and self.present.get(task.workload_id) is task:
                del self.present[task.workload_id]
