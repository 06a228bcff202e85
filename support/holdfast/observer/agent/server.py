"""The agent's HTTP API."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Mapping
from urllib.parse import parse_qs, urlsplit

from .endpoint import ApiResponse, AuthenticatedServer, json_response, parse_json_object
from .queries import run_query
from .runs import AgentRuns, now

_SHORT_RESPONSE_BYTES, _CACHED_RESPONSES = 1024, 8  # a proxy may truncate longer responses, so the latest are cached
_CACHED_BYTES = 8 * 1024 * 1024  # not counting the newest response
_ENDING_S, _POLL_S = 1.0, 0.05  # the wait for stopped runs to end; the janitor's request times out after 5 s
_NDJSON = "application/x-ndjson"


class AgentServer(AuthenticatedServer):
    """Serves the agent's API.

    - GET /clock returns the time, and in `unusable` the import errors of store modules.
    - POST /ask runs a query. GET /ask?id=... repeats a recent response without running the query again.
    - POST /runs starts a probe run. POST /runs/{id}/mark, /pace, /brake, /keep-rate and /stop control it.
    - POST /runs/{id}/prolong, /budget and /discard let it last for hours with little test data and disk space.
    - GET /runs/{id}/lines reads its journal.
    - POST /heartbeat keeps a probe run going, as does any request to /runs/{id}. GET /traffic lists the runs' rates.
    - POST /stop ends the probe runs of a holdfast run that has died, and removes their test data.
    """

    def __init__(self, runs: AgentRuns, node: str, token: str, unusable: Mapping[str, str] | None = None) -> None:
        super().__init__(token)
        self._runs, self._node, self._unusable = runs, node, unusable or {}
        self._recent_responses: deque[tuple[str, ApiResponse]] = deque(maxlen=_CACHED_RESPONSES)

    async def handle_request(self, request: str, body: bytes) -> ApiResponse:
        """Handle an authenticated request, such as "GET /clock", and turn exceptions into HTTP errors."""
        try:
            return await self._route(request, body)
        except FileNotFoundError:
            return json_response(404, {"error": f"no such run: {request}"})
        except KeyError as error:
            status = 404 if request.startswith("POST /runs/") else 400
            return json_response(status, {"error": f"unknown run or missing field: {error}"})
        except (ValueError, TypeError) as error:
            return json_response(400, {"error": str(error)})
        except Exception as error:  # a bug, perhaps in a plugin's query, must not look like a store's response
            return json_response(500, {"error": f"{type(error).__name__}: {error}"})

    async def _route(self, request: str, body: bytes) -> ApiResponse:
        """Dispatch a request by its method and path, and return the response."""
        method, target = request.split(" ", 1)
        parts = urlsplit(target)
        segments = parts.path.strip("/").split("/")
        if (method, segments) == ("GET", ["clock"]):
            state = {"node": self._node, "running": self._runs.running, "unusable": self._unusable}
            return json_response(200, {"now": now(), **state})
        if (method, segments) == ("POST", ["ask"]):
            arguments = parse_json_object(body)
            if arguments.get("kind") == "private":
                response = json_response(200, self._runs.fetch_private_facts(arguments))
            else:
                response = json_response(200, await run_query(arguments))
            if len(response[2]) > _SHORT_RESPONSE_BYTES:
                while sum(len(cached[2]) for _, cached in self._recent_responses) > _CACHED_BYTES:
                    self._recent_responses.popleft()
                self._recent_responses.append((parts.query, response))
            return response
        if (method, segments) == ("GET", ["ask"]) and parts.query:
            error = "the query's response was truncated in transit, and is no longer cached"
            return dict(self._recent_responses).get(parts.query) or json_response(404, {"error": error})
        if (method, segments) == ("POST", ["runs"]):
            return json_response(201, {"id": self._runs.start(parse_json_object(body)).name, "now": now()})
        if (method, segments) == ("POST", ["heartbeat"]):
            return json_response(200, {"running": self._runs.record_heartbeat(str(parse_json_object(body)["run"]))})
        if (method, segments) == ("GET", ["traffic"]):
            return json_response(200, {run.name: run.requests_per_s for run in self._runs.active})
        if (method, segments) == ("POST", ["stop"]):
            return await self._stop_and_clean_up(str(parse_json_object(body)["of"]))
        if segments[0] == "runs" and len(segments) == 3:  # /runs/{id}/{action}
            return self._handle_run_action(method, segments[1], segments[2], parts.query, body)
        return json_response(404, {"error": f"unknown endpoint: {request}"})

    async def _stop_and_clean_up(self, test_run: str) -> ApiResponse:
        """Stop the probes of a holdfast run that has died, and remove their test data.

        Respond with 503, so that the janitor retries, if the clean-up failed (the database may be down) or attempts are
        still in flight (a late write could recreate the data).
        """
        stopped, clean_ups = self._runs.stop_runs_of(test_run), self._runs.clean_up_queries_of(test_run)
        deadline = now() + _ENDING_S
        while (writing := clean_ups and self._runs.stop_runs_of(test_run)) and now() < deadline:
            await asyncio.sleep(_POLL_S)
        errors = [(await run_query(query))["error"] for query in clean_ups]
        if writing:
            errors.append("writes were still in flight during the clean-up")
        return json_response(
            503 if any(errors) else 200, {"stopped": stopped, "left": [text for text in errors if text]}
        )

    def _handle_run_action(self, method: str, name: str, action: str, query: str, body: bytes) -> ApiResponse:
        """Handle a request to /runs/{name}/{action}."""
        self._runs.record_heartbeat(name)
        if (method, action) == ("POST", "mark"):
            return json_response(200, {"at": self._runs.get(name).mark(str(parse_json_object(body)["name"]))})
        if (method, action) == ("POST", "pace"):
            arguments = parse_json_object(body)
            self._runs.get(name).set_max_rate(float(arguments["most"]), dense=bool(arguments["dense"]))
            return json_response(200, {"now": now()})
        if (method, action) == ("POST", "brake"):
            self._runs.get(name).brake(armed=bool(parse_json_object(body)["armed"]))
            return json_response(200, {"now": now()})
        if (method, action) == ("POST", "keep-rate"):
            self._runs.get(name).keep_rate()
            return json_response(200, {"now": now()})
        if (method, action) == ("POST", "prolong"):
            return json_response(200, {"until": self._runs.get(name).prolong(parse_json_object(body).get("until"))})
        if (method, action) == ("POST", "budget"):
            arguments = parse_json_object(body)
            self._runs.get(name).limit_writes(arguments["filler"], int(arguments["total"]))
            return json_response(200, {"now": now()})
        if (method, action) == ("POST", "discard"):
            self._runs.get(name).discard_lines(int(parse_json_object(body)["before"]))
            return json_response(200, {"now": now()})
        if (method, action) == ("POST", "stop"):
            self._runs.get(name).stop()
            return json_response(200, {"now": now()})
        if (method, action) == ("GET", "lines"):
            start = int(parse_qs(query).get("from", ["0"])[0])
            return 200, _NDJSON, self._runs.read_journal(name, start)
        return json_response(404, {"error": f"unknown action for a probe run: {action}"})
