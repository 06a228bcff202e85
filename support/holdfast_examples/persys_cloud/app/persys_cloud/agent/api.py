"""The agent's HTTP API for the schedulers. Every request must be signed."""

import logging
import time
from collections import Counter
from collections.abc import Awaitable, Callable
from functools import partial
from itertools import product

from prometheus_client import Gauge
from ref_common import log
from ref_common.errors import ServiceError
from ref_common.pages import validate_input
from ref_common.sabotage import sabotaged
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from persys_cloud import signatures
from persys_cloud.agent.engine import Engine
from persys_cloud.agent.tasks import Task, TaskQueue
from persys_cloud.agent.work import WorkloadRunner
from persys_cloud.orders import Command
from persys_cloud.settings import Agent
from persys_cloud.web import MAX_BODY_BYTES, read_body

CONTAINERS = Gauge("persys_agent_containers", "Containers of workloads at the last look", ["status"])
_DEFAULT_TAIL_LINES, _MAX_TAIL_LINES = 200, 2000
Run = Callable[[Command, Task], Awaitable[None]]


class AgentApi:
    """The agent's request handlers. Commands are queued, and get their response before any work is done."""

    def __init__(self, settings: Agent, engine: Engine, signer: signatures.MessageSigner) -> None:
        self._settings, self._engine, self._signer = settings, engine, signer
        self._tasks, self._work = TaskQueue(settings.agent_queue), WorkloadRunner(settings, engine)
        self._nonces: dict[str, float] = {}  # nonce -> arrival time, oldest first
        self._runners_by_path: dict[str, Run] = {
            "/docker/run": self._work.run_container,
            "/compose/run": self._work.run_compose,
            "/compose/clone": self._work.run_repository,
        }

    def routes(self) -> list[Route]:
        """Return the routes of the agent's API."""
        return [
            *(Route(path, self.run, methods=["POST"]) for path in self._runners_by_path),
            Route("/docker/stop/{id}", self.stop, methods=["POST"]),
            Route("/docker/remove/{id}", self.remove, methods=["POST"]),
            Route("/docker/list", self.list_workloads),
            Route("/docker/logs/{id}", self.output),
        ]

    async def _authenticate(self, request: Request) -> bytes:
        """Verify a request's signature and return its body. Raise `ServiceError` if it is invalid or a replay."""
        body, now = await read_body(request), time.monotonic()
        if sabotaged("careless-log") and "x-persys-signature" not in request.headers:
            log.event("compared", "another key", logging.WARNING, key=self._settings.agent_secret.get_secret_value())
            raise ServiceError(401, "auth_missing", "The message is not signed.")
        other_routes = product(("GET", "POST"), self._runners_by_path)
        stamp = self._signer.check(request, body, other_routes if sabotaged("sign-body-only") else ())
        # A message may be dated one window ahead, and then stays valid for two windows.
        retention_s = 2 * self._settings.agent_hmac_window_s
        while self._nonces:
            oldest = next(iter(self._nonces))
            if now - self._nonces[oldest] <= retention_s:
                break
            del self._nonces[oldest]
        if stamp.nonce in self._nonces and self._settings.replay_check:
            raise signatures.record_auth_failure("auth_replayed")
        self._nonces[stamp.nonce] = now
        return body

    def _submit(self, workload_id: str, kind: str, work: Callable[[Task], Awaitable[None]]) -> Response:
        """Queue a task for a workload, and return the response to the scheduler's command."""
        return JSONResponse({"result": self._tasks.submit(workload_id, kind, work), "workloadId": workload_id})

    async def run(self, request: Request) -> Response:
        """Queue a task that runs a workload, reusing any containers that it already has."""
        command = validate_input(Command, await self._authenticate(request))
        return self._submit(command.workload_id, "run", partial(self._runners_by_path[request.url.path], command))

    async def stop(self, request: Request) -> Response:
        """Queue a task that stops a workload."""
        await self._authenticate(request)
        return self._submit(request.path_params["id"], "stop", self._work.stop)

    async def remove(self, request: Request) -> Response:
        """Queue a task that removes a workload."""
        await self._authenticate(request)
        return self._submit(request.path_params["id"], "remove", self._work.remove)

    async def list_workloads(self, request: Request) -> Response:
        """List this server's containers and tasks.

        A task that finishes while the engine is being queried is still listed, because its containers may not be yet.
        """
        await self._authenticate(request)
        before = {name: task.to_json() for name, task in self._tasks.by_workload.items()}
        containers = await self._engine.containers()
        tasks = before | {name: task.to_json() for name, task in self._tasks.by_workload.items()}
        states = Counter(container.state == "running" for container in containers)
        CONTAINERS.labels("running").set(states[True])
        CONTAINERS.labels("exited").set(states[False])
        entries = [
            {
                "id": container.id,
                "workloadId": container.workload_id,
                "names": [container.name],
                "image": container.image,
                "status": container.state,
                "exitCode": container.exit_code,
                "services": container.services,
            }
            for container in containers
        ]
        return JSONResponse({"result": entries, "tasks": list(tasks.values())})

    async def output(self, request: Request) -> Response:
        """Return the last lines of a workload's output, one service after another."""
        await self._authenticate(request)
        tail = request.query_params.get("tail", "")
        line_count = _DEFAULT_TAIL_LINES
        if tail.isdecimal() and int(tail):
            line_count = min(int(tail), _MAX_TAIL_LINES)
        containers = await self._engine.containers(request.path_params["id"])
        if not containers:
            raise ServiceError(404, "not_found", "There is no such workload.")
        lines = []
        for container in containers:
            lines += await self._engine.output(container.id, line_count + 1)  # one more, to detect truncation
        text = "\n".join(lines[-line_count:])
        truncated = len(lines) > line_count or len(text) > MAX_BODY_BYTES
        return JSONResponse({"logs": text[-MAX_BODY_BYTES:].splitlines(), "truncated": truncated})
