"""The observer's client: runs queries through its agents, and starts probe runs. A platform provides the agents."""

from __future__ import annotations

import math
import secrets
from abc import ABC, abstractmethod
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.observer import heartbeat
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.clients.sql import SqlResult
from holdfast.observer.plan import JourneyProbe, ProbePlan
from holdfast.observer.private import FetchedFacts
from holdfast.observer.run import ObserverError, ProbeRun
from holdfast.profiles.stores import KINDS
lazy from holdfast.observer.agent_client import OVERHEAD_S, Agent, HttpAnswer, http_answer
lazy from holdfast.observer.clients.http import HttpRequest

__all__ = [
    "HttpAnswer",
    "Observer",
    "ObserverError",
    "RespError",
    "ServerUnreachable",
    "SingleObserver",
    "SqlResult",
    "http_answer",
]

_AGENT_CACHE_S = 1.0  # how long an agent is assumed to stay ready; Kubernetes would not notice a change sooner


class ServerUnreachable(ObserverError):
    """The observer works, but the server that it has queried did not respond."""

    def __init__(self, host: str, reason: str) -> None:
        super().__init__(f"{host}: {reason}")
        self.reason = reason


class RespError(Exception):
    """A Redis error reply; `code` is its first word."""

    @property
    def code(self) -> str:
        """The Redis error code, such as READONLY or NOREPLICAS."""
        return str(self).split(" ", 1)[0]


class Observer(ABC):
    """The client for the observer's agents. It is thread-safe, and never retries."""

    def __init__(self, run: str) -> None:
        self._run = run
        self.avoided: Collection[str] = ()  # nodes that the scenario may drain: they observe only if no other can
        self._cached_agent: tuple[float, Agent] | None = None  # when it was found, and the agent

    @abstractmethod
    def agents(self) -> Sequence[Agent]:
        """Return the ready agents, starting with those that a fault is least likely to hit.

        Raises `ObserverError` if there are none.
        """

    def nodes(self) -> list[str]:
        """Return the nodes with a ready agent, in the same order."""
        return [agent.node for agent in self.agents()]

    def existing_pods(self) -> set[str]:
        """Return the `pod` of each agent that still exists."""
        return {agent.pod for agent in self.agents()}

    def standby_for(self, current: Agent, *, is_urgent: bool = False) -> Agent | None:
        """Return another agent that can take over the traffic, or None if there is none."""
        del current, is_urgent
        return None

    def is_being_removed(self, node: str) -> bool:
        """Return whether an agent's node is about to go away."""
        del node
        return False

    def ask_http(
        self,
        url: str,
        *,
        method: str = "GET",
        headers: Mapping[str, str] | None = None,
        json: Any = None,
        within: float = 5.0,
        node: str | None = None,
    ) -> HttpAnswer:
        """Send one HTTP request from the observer. A network error gives status 0.

        Raises `Unknown` if the response is too large for the observer.
        """
        query = {"kind": "http", "url": url, "method": method, "headers": dict(headers or {}), "json": json}
        return require_http_answer(self._ask(query, within, node))

    def ask_http_often(
        self, base: str, calls: Sequence[HttpRequest], at_once: int, within: float = 5.0
    ) -> list[HttpAnswer]:
        """Send each of the `calls` once to the base URL from the observer, and return the responses in order.

        Up to `at_once` run concurrently, each with a timeout of `within` seconds.
        """
        queries = [
            {"kind": "http", "url": base + call.path, "method": call.method, "headers": call.headers, "json": call.body}
            for call in calls
        ]
        return [require_http_answer(result) for result in self.ask_several(queries, at_once, within)]

    def ask_grpc(
        self, base: str, calls: Sequence[HttpRequest], at_once: int = 1, within: float = 5.0
    ) -> list[HttpAnswer]:
        """Make unary gRPC calls from the observer. Request bodies and successful responses are base64 messages.

        Each response has the HTTP equivalent of its gRPC status. An error's JSON has the gRPC code in `error.code`.
        """
        queries = [
            {"kind": "grpc", "url": base + call.path, "headers": call.headers, "message": call.body} for call in calls
        ]
        return [http_answer(result) for result in self.ask_several(queries, at_once, within)]

    def ask_sql(
        self,
        host: str,
        port: int,
        user: str,
        password: str,
        database: str,
        statement: str,
        params: Sequence[Any] = (),
        *,
        tls: Mapping[str, str] | None = None,
        within: float = 5.0,
        node: str | None = None,
    ) -> SqlResult:
        """Run one PostgreSQL statement on a new autocommit connection. Errors and timeouts are returned in `error`."""
        account = {"host": host, "port": port, "user": user, "password": password, "database": database, "tls": tls}
        query = {
            "kind": "sql",
            **account,
            "statement": statement,
            "params": [_to_json_value(value) for value in params],
        }
        result = self._ask(query, within, node)
        return SqlResult(
            result.get("rows", []),
            result.get("columns", []),
            result["error"],
            result.get("sqlstate", ""),
            result["seconds"],
        )

    def ask_redis(
        self,
        host: str,
        port: int,
        password: str,
        commands: Sequence[Sequence[str]],
        *,
        login: Mapping[str, Any] | None = None,
        within: float = 5.0,
        node: str | None = None,
    ) -> list[Any]:
        """Run Redis commands on one new connection, and return their replies. For `login`, see stores/redis/queries.py.

        Raises `RespError` for an error reply, and `ServerUnreachable` if the server does not respond.
        """
        query = {"kind": "redis", "host": host, "port": port, "password": password, **(login or {})}
        result = self._ask({**query, "commands": [list(command) for command in commands]}, within, node)
        if result["error"]:
            raise RespError(result["error"]) if result.get("refused") else ServerUnreachable(host, result["error"])
        for answer in result["answers"]:
            if isinstance(answer, dict):
                raise RespError(answer["refused"])
        return list(result["answers"])

    def refusing(self, places: Collection[tuple[str, int]], within: float = 3.0) -> set[tuple[str, int]]:
        """Return the (host, port) pairs that refuse TCP connections.

        A timeout, as from a NetworkPolicy, does not count.
        """
        addresses = list(places)
        queries = [{"kind": "tcp", "host": host, "port": port} for host, port in addresses]
        answers = self.ask_several(queries, len(addresses), within) if addresses else []
        return {place for place, answer in zip(addresses, answers, strict=True) if answer["refused"]}

    def ask_dns(self, host: str, *, within: float = 3.0, node: str | None = None) -> list[str]:
        """Resolve a name from the observer. Return its IP addresses, or an empty list if the lookup fails."""
        return list(self._ask({"kind": "dns", "host": host}, within, node)["addresses"])

    def ask(self, question: dict[str, Any], within: float) -> dict[str, Any]:
        """Run one raw query, such as `{"kind": "dns", "host": ...}`, on any agent, and return its result."""
        return self._ask(question, within, None)

    def ask_store(
        self, kind: str, query: str, arguments: Mapping[str, Any], *, within: float = 5.0, node: str | None = None
    ) -> dict[str, Any]:
        """Run `QUERIES[query]` from a store's `queries.py` in the observer. `kind` is the store's key in a profile.

        Return that function's result, plus `seconds` and `error` (empty on success). Raises `ObserverError`.
        """
        return self._ask({**arguments, "kind": f"{KINDS.package_of(kind)}.queries:{query}"}, within, node)

    def start(self, plan: ProbePlan, node: str | None = None) -> ProbeRun:
        """Start the plan's probes on this node, by default the one least exposed to faults. Raises `ObserverError`."""
        agent = self._agent(node)
        name = f"{self._run}-{secrets.token_hex(3)}"
        private = (
            FetchedFacts(name, agent.call) if any(isinstance(probe, JourneyProbe) for probe in plan.probes) else None
        )
        body = plan.body(name)
        if private:
            body["key"] = private.key
        agent.call("POST", "runs", body, OVERHEAD_S)
        heartbeat.keep_alive(agent, name)
        return ProbeRun(name, agent, OVERHEAD_S, private=private, plan=body)

    def _ask(self, question: dict[str, Any], within: float, node: str | None) -> dict[str, Any]:
        """Run a query on this node's agent, or on any agent if `node` is None, and return its result."""
        agent = self._agent(node) if node else self._any_agent()
        return agent.call("POST", "ask", {**question, "within": within}, within + OVERHEAD_S)

    def ask_several(self, questions: Sequence[Mapping[str, Any]], at_once: int, within: float) -> list[dict[str, Any]]:
        """Run raw queries on one agent, `at_once` concurrently, with a timeout of `within` seconds each."""
        batch = {"kind": "several", "questions": questions, "at_once": at_once, "within": within}
        rounds = math.ceil(len(questions) / at_once)
        return list(self._any_agent().call("POST", "ask", batch, within * rounds + OVERHEAD_S)["answers"])

    def _any_agent(self) -> Agent:
        """Return a ready agent. It is cached briefly: queries come in bursts, and a lookup costs as much as a query."""
        if self._cached_agent and self._cached_agent[1].node in self.avoided:  # its node may be gone already
            self._cached_agent = None
        if self._cached_agent is None or SYSTEM_CLOCK.now() > self._cached_agent[0] + _AGENT_CACHE_S:
            self._cached_agent = (SYSTEM_CLOCK.now(), self._agent(None))
        return self._cached_agent[1]

    def _agent(self, node: str | None) -> Agent:
        """Return the agent on this node, or for None the safest one. Without a cluster, any agent serves any node."""
        del node
        return self.agents()[0]


class SingleObserver(Observer):
    """An observer with one agent, such as a local process or a container."""

    def __init__(self, agent: Agent, run: str) -> None:
        super().__init__(run)
        self._only_agent = agent

    def agents(self) -> Sequence[Agent]:
        return [self._only_agent]


def _to_json_value(value: Any) -> Any:
    """Return a JSON scalar or a list unchanged, and anything else, such as a UUID, as a string."""
    return value if isinstance(value, (str, int, float, bool, list, type(None))) else str(value)


def require_http_answer(result: Mapping[str, Any]) -> HttpAnswer:
    """Convert the raw result of an observer's HTTP request to an `HttpAnswer`.

    If the response was too large for the observer to receive, raise `Unknown`, which makes the test inconclusive.
    Returning it as a failed request would wrongly blame the server.
    """
    if result.get("failure") == NetworkFailure.UNREADABLE and not result["status"]:
        raise Unknown(result["error"])
    return http_answer(result)
