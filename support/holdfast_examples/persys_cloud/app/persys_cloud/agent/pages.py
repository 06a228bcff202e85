"""What schedulers may tell and ask an agent; every message must be signed."""

import logging
import time
from collections import Counter
from collections.abc import Awaitable, Callable
from functools import partial

from prometheus_client import Gauge
from ref_common import log
from ref_common.errors import Refusal
from ref_common.pages import taken
from ref_common.sabotage import sabotaged
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from persys_cloud import signatures
from persys_cloud.agent.engine import Engine
from persys_cloud.agent.tasks import Task, Tasks
from persys_cloud.agent.work import Work
from persys_cloud.orders import Command
from persys_cloud.settings import Agent
from persys_cloud.web import LONGEST_BODY, body_of

CONTAINERS = Gauge("persys_agent_containers", "Containers of workloads at the last look", ["status"])
_USUAL_LINES, _MOST_LINES = 200, 2000  # of output
Run = Callable[[Command, Task], Awaitable[None]]


class Pages:
    """Commands are answered before any work is done."""

    def __init__(self, settings: Agent, engine: Engine, signed: signatures.Signatures) -> None:
        self._settings, self._engine, self._signed = settings, engine, signed
        self._tasks, self._work = Tasks(settings.agent_queue), Work(settings, engine)
        self._nonces: dict[str, float] = {}  # when each came, the oldest first
        self._runs: dict[str, Run] = {
            "/docker/run": self._work.run_container,
            "/compose/run": self._work.run_compose,
            "/compose/clone": self._work.run_repository,
        }

    def routes(self) -> list[Route]:
        """All of them."""
        return [
            *(Route(path, self.run, methods=["POST"]) for path in self._runs),
            Route("/docker/stop/{id}", self.stop, methods=["POST"]),
            Route("/docker/remove/{id}", self.remove, methods=["POST"]),
            Route("/docker/list", self.listed),
            Route("/docker/logs/{id}", self.output),
        ]

    async def _believed(self, request: Request) -> bytes:
        """The body of a message that is signed and has not come before. Raises Refusal."""
        body, now = await body_of(request), time.monotonic()
        if sabotaged("careless-log") and "x-persys-signature" not in request.headers:
            log.event("compared", "another key", logging.WARNING, key=self._settings.agent_secret.get_secret_value())
            raise Refusal(401, "auth_missing", "The message is not signed.")
        others = [(method, path) for method in ("GET", "POST") for path in self._runs]
        stamp = self._signed.check(request, body, others if sabotaged("sign-body-only") else ())
        # A message may be signed one window ahead, and is then good for two.
        while (
            self._nonces
            and now - self._nonces[oldest := next(iter(self._nonces))] > 2 * self._settings.agent_hmac_window_s
        ):
            del self._nonces[oldest]
        if stamp.nonce in self._nonces and self._settings.replay_check:
            raise signatures.refusal("auth_replayed")
        self._nonces[stamp.nonce] = now
        return body

    def _submit(self, workload_id: str, kind: str, work: Callable[[Task], Awaitable[None]]) -> Response:
        return JSONResponse({"result": self._tasks.submit(workload_id, kind, work), "workloadId": workload_id})

    async def run(self, request: Request) -> Response:
        """A workload is to run, whatever there is of it already."""
        command = taken(Command, await self._believed(request))
        return self._submit(command.workload_id, "run", partial(self._runs[request.url.path], command))

    async def stop(self, request: Request) -> Response:
        """A workload is to stop."""
        await self._believed(request)
        return self._submit(request.path_params["id"], "stop", self._work.stop)

    async def remove(self, request: Request) -> Response:
        """A workload is to go."""
        await self._believed(request)
        return self._submit(request.path_params["id"], "remove", self._work.remove)

    async def listed(self, request: Request) -> Response:
        """Containers and tasks. A task that ends while the engine is asked is still named: its work may be missing."""
        await self._believed(request)
        before = {name: task.told() for name, task in self._tasks.present.items()}
        found = await self._engine.containers()
        tasks = before | {name: task.told() for name, task in self._tasks.present.items()}
        states = Counter(one.state == "running" for one in found)
        CONTAINERS.labels("running").set(states[True])
        CONTAINERS.labels("exited").set(states[False])
        containers = [
            {"id": one.id, "workloadId": one.workload_id, "names": [one.name], "image": one.image}
            | {"status": one.state, "exitCode": one.exit_code, "services": one.services}
            for one in found
        ]
        return JSONResponse({"result": containers, "tasks": list(tasks.values())})

    async def output(self, request: Request) -> Response:
        """The end of what a workload has printed, service after service."""
        await self._believed(request)
        asked = request.query_params.get("tail", "")
        wanted = min(int(asked), _MOST_LINES) if asked.isdecimal() and int(asked) else _USUAL_LINES
        if not (found := await self._engine.containers(request.path_params["id"])):
            raise Refusal(404, "not_found", "There is no such workload.")
        lines = [line for one in found for line in await self._engine.output(one.id, wanted + 1)]
        whole = "\n".join(lines[-wanted:])
        cut = len(lines) > wanted or len(whole) > LONGEST_BODY
        return JSONResponse({"logs": whole[-LONGEST_BODY:].splitlines(), "truncated": cut})
