"""The observer's client: installs the agents, runs queries through them, and starts probe runs."""

from __future__ import annotations

import json
import math
import secrets
import time
from collections.abc import Collection, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import cached_property, partial
from typing import Any

from holdfast.base.errors import Unknown, explanation_of
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.clients.http import HttpRequest
from holdfast.clients.sql import SqlAnswer
from holdfast.clients.unreadable import unreadable
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, CutShort
from holdfast.kube.workloads import is_ready
from holdfast.observer import agents, token
from holdfast.observer.agent.bootstrap import CANNOT_LOAD, NEEDS_BUNDLE
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.bundle import BundleRejected, bundle_for, requirements_of
from holdfast.observer.clock import ClockReading, read_clock
from holdfast.observer.install import INSTANCE, NAMESPACE, ROLE, NotInstalled
from holdfast.observer.placement import CONTROL_PLANE
from holdfast.observer.plan import JourneyProbe, ProbePlan
from holdfast.observer.private import FetchedFacts
from holdfast.observer.run import ObserverError, ProbeRun
from holdfast.profiles import Profile
from holdfast.profiles.observer import Source
from holdfast.profiles.stores import KINDS

__all__ = ["HttpAnswer", "Observer", "ObserverError", "RespError", "ServerUnreachable", "SqlAnswer"]

_PORT = 8088
_TRAVEL_S = 10.0  # seconds beside the question's own time: API server, proxy, and a node busy with a failover
_LATELY_S = 1.0  # seconds for which an agent counts as ready: Kubernetes itself knows it no sooner
_PROXY_S = 3.0  # seconds for a first answer through the pod proxy; a firewall drops the packets
_BUNDLE_S = 120.0  # seconds for a piece of the bundle; with the last one a node that may be starved imports it all
_SENT_AT_ONCE = 8  # agents that get the bundle at the same time
_QUOTED = 800  # characters of an agent's refusal, which may end in a remedy


class ServerUnreachable(ObserverError):
    """The observer works, but the server that it has queried did not respond."""

    def __init__(self, host: str, reason: str) -> None:
        super().__init__(f"{host}: {reason}")
        self.reason = reason


class RespError(Exception):
    """A Redis error reply; `code` is its first word."""

    @property
    def code(self) -> str:
        """Such as READONLY or NOREPLICAS."""
        return str(self).split(" ", 1)[0]


@dataclass(frozen=True, slots=True)
class HttpAnswer:
    """An HTTP answer as seen from inside the cluster. Status 0: none came, `error` says why."""

    status: int
    headers: Mapping[str, str]  # names in lower case
    text: str  # using one that could not be read raises Unknown
    duration: float  # seconds
    error: str
    failure: str = ""  # a `NetworkFailure`
    timed_out: bool = False  # whether the request's own deadline has passed

    def json(self) -> Any:
        """The JSON of the answer, None when it holds none."""
        try:
            return json.loads(str(self.text))
        except ValueError:
            return None


class Observer:
    """The agents in one cluster. Thread-safe; never retries."""

    def __init__(self, cluster: Cluster, run: str = "run", profiles: Collection[Profile] = ()) -> None:
        self._cluster, self._run, self._profiles = cluster, run, profiles
        self.avoided: Collection[str] = ()  # nodes that the scenario may drain: they observe only if no other can
        self._agents: agents.Agents | None = None  # after `ensure`
        self._chosen = f"{ROLE}=observer"  # the labels of its agents; before `ensure`, any will do
        self._headers: dict[str, dict[str, str]] = {}  # by workload, whose pods share a token
        self._lately: tuple[float, Agent] | None = None  # when it was found, and the agent
        self._forwarded = False  # whether the agents are reached by port-forward

    def ensure(self, source: Source, within: float, *, hasty: bool = False) -> Sequence[str]:
        """Installs the agents if need be, on the nodes of the profiles' pods and two others, and waits for them.

        Returns those of the nodes that have none. Raises NotInstalled, ApiError.
        """
        self._agents = agents.install(self._cluster, source, self._profiles, within, hasty=hasty)
        self._chosen = f"{INSTANCE}={self._agents.instance.name}"
        pods = self._pods()
        try:
            unusable = self._choose_way(pods)
            # Now, not at its first query: that may be asked while a fault is being measured.
            with ThreadPoolExecutor(_SENT_AT_ONCE) as pool:
                list(pool.map(self._greet, [pods[node] for node in self._agents.new if node in pods]))
        except BundleRejected as error:
            raise NotInstalled(error.explanation.prefixed("The suite's observer does not run. ")) from error
        if reason := self._lacking(unusable):
            raise NotInstalled(f"The suite's observer cannot ask the profile's stores: {reason}")
        return self._agents.without

    def adopt(self, pods: str) -> bool:
        """Uses the agents with these labels as they are; whether any is ready and has the clients. ObserverError."""
        self._chosen = pods
        return not self._lacking(self._choose_way(ready := self._pods())) and bool(ready)

    def _lacking(self, unusable: Mapping[str, str]) -> str:
        """Why an agent that cannot import these modules is of no use for the profiles' stores; empty if it is."""
        needed = requirements_of(self._profiles)
        return next((reason for module, reason in unusable.items() if module.rpartition(".")[0] in needed), "")

    def _choose_way(self, pods: Mapping[str, Json]) -> Mapping[str, str]:
        """The API server of a managed cluster often reaches only the kubelets' port, and those of webhooks.

        Returns the modules of stores that the agent cannot import, with the reasons. Raises BundleRejected.
        """
        for node in self._in_order(pods)[:1]:
            for self._forwarded in (False, True):
                if state := self._greet(pods[node]):
                    return dict(state.get("unusable", {}))
        self._forwarded = False
        return {}

    def _greet(self, pod: Json) -> dict[str, Any]:
        """The agent's state, once it has its bundle; empty if it cannot be reached. Raises BundleRejected."""
        try:
            return self._agent_in(pod).call("GET", "clock", None, _PROXY_S)
        except BundleRejected:
            raise
        except ObserverError:
            return {}

    def nodes(self) -> list[str]:
        """Nodes with a ready agent; those that no fault is likely to hit come first."""
        return self._in_order(self._pods())

    def agents(self) -> list[Agent]:
        """The ready agents, in the order of `nodes`. Raises ObserverError when there is none."""
        if not (pods := self._pods()):
            raise ObserverError("no agent of the observer is ready on any node")
        return [self._agent_in(pods[node]) for node in self._in_order(pods)]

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
        """One HTTP request from inside the cluster; a network error is an answer with status 0. Raises Unknown."""
        question = {"kind": "http", "url": url, "method": method, "headers": dict(headers or {}), "json": json}
        return received(self._ask(question, within, node))

    def ask_http_often(
        self, base: str, calls: Sequence[HttpRequest], at_once: int, within: float = 5.0
    ) -> list[HttpAnswer]:
        """Several requests from one agent, in order, `at_once` concurrently, `within` seconds each."""
        questions = [
            {"kind": "http", "url": base + one.path, "method": one.method, "headers": one.headers, "json": one.body}
            for one in calls
        ]
        return [received(one) for one in self.ask_several(questions, at_once, within)]

    def ask_grpc(
        self, base: str, calls: Sequence[HttpRequest], at_once: int = 1, within: float = 5.0
    ) -> list[HttpAnswer]:
        """The same over gRPC. Each body is a message in base64, and so is the text of an answer 200.

        An answer has the HTTP status that stands for its code, and the code itself in `error.code`.
        """
        questions = [
            {"kind": "grpc", "url": base + one.path, "headers": one.headers, "message": one.body} for one in calls
        ]
        return [http_answer(one) for one in self.ask_several(questions, at_once, within)]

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
    ) -> SqlAnswer:
        """One statement on a new connection with autocommit; refusals and silence are answers with `error`."""
        account = {"host": host, "port": port, "user": user, "password": password, "database": database, "tls": tls}
        question = {"kind": "sql", **account, "statement": statement, "params": [_plain(value) for value in params]}
        told = self._ask(question, within, node)
        return SqlAnswer(
            told.get("rows", []), told.get("columns", []), told["error"], told.get("sqlstate", ""), told["seconds"]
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
        """The answers to commands on one new connection, in order. `login`: see stores/redis/queries.py.

        Raises RespError for a refusal, ServerUnreachable when the server cannot be reached or does not answer.
        """
        question = {"kind": "redis", "host": host, "port": port, "password": password, **(login or {})}
        told = self._ask({**question, "commands": [list(words) for words in commands]}, within, node)
        if told["error"]:
            raise RespError(told["error"]) if told.get("refused") else ServerUnreachable(host, told["error"])
        for answer in told["answers"]:
            if isinstance(answer, dict):
                raise RespError(answer["refused"])
        return list(told["answers"])

    def refusing(self, places: Collection[tuple[str, int]], within: float = 3.0) -> set[tuple[str, int]]:
        """The addresses that refuse a TCP connection. A timeout does not count: a NetworkPolicy may cause it."""
        asked = list(places)
        questions = [{"kind": "tcp", "host": host, "port": port} for host, port in asked]
        answers = self.ask_several(questions, len(asked), within) if asked else []
        return {place for place, answer in zip(asked, answers, strict=True) if answer["refused"]}

    def ask_dns(self, host: str, *, within: float = 3.0, node: str | None = None) -> list[str]:
        """The addresses of a name as the cluster resolves it; none when it does not."""
        return list(self._ask({"kind": "dns", "host": host}, within, node)["addresses"])

    def ask(self, question: dict[str, Any], within: float) -> dict[str, Any]:
        """Runs one raw agent query."""
        return self._ask(question, within, None)

    def ask_store(
        self, kind: str, query: str, arguments: Mapping[str, Any], *, within: float = 5.0, node: str | None = None
    ) -> dict[str, Any]:
        """Runs `QUERIES[query]` of the `queries.py` of a kind of store, which is named by its key in a profile.

        The answer is what that function returns, with `seconds` and `error` (empty if none). Raises ObserverError.
        """
        return self._ask({**arguments, "kind": f"{KINDS.package_of(kind)}.queries:{query}"}, within, node)

    def start(self, plan: ProbePlan, node: str | None = None) -> ProbeRun:
        """Begins a run on the agent of a node (None: one that no fault hits, if there is such). ObserverError."""
        agent = self._agent(node)
        name = f"{self._run}-{secrets.token_hex(3)}"  # 6 digits: runs of one suite run never share a name
        private = FetchedFacts(name, agent.call) if any(isinstance(one, JourneyProbe) for one in plan.probes) else None
        agent.call("POST", "runs", {**plan.body(name), **({"key": private.key} if private else {})}, _TRAVEL_S)
        return ProbeRun(name, agent, _TRAVEL_S, private=private)

    def _ask(self, question: dict[str, Any], within: float, node: str | None) -> dict[str, Any]:
        return (self._agent(node) if node else self._any_agent()).call(
            "POST", "ask", {**question, "within": within}, within + _TRAVEL_S
        )

    def ask_several(self, questions: Sequence[Mapping[str, Any]], at_once: int, within: float) -> list[dict[str, Any]]:
        """Runs raw agent queries, `at_once` concurrently, `within` seconds each."""
        question = {"kind": "several", "questions": questions, "at_once": at_once, "within": within}
        rounds = math.ceil(len(questions) / at_once)
        return list(self._any_agent().call("POST", "ask", question, within * rounds + _TRAVEL_S)["answers"])

    def _any_agent(self) -> Agent:
        """Questions come in bursts, and looking for the agent costs as much as asking it."""
        if self._lately is None or SYSTEM_CLOCK.now() > self._lately[0] + _LATELY_S:
            self._lately = (SYSTEM_CLOCK.now(), self._agent(None))
        return self._lately[1]

    def _agent(self, node: str | None) -> Agent:
        if node and self._agents and node not in self._agents.nodes:
            try:
                self._agents.extend_to(node)
            except (ApiError, NotInstalled) as error:
                explanation = explanation_of(error).prefixed(f"no agent of the observer is ready on {node}: ")
                raise ObserverError(explanation) from error
        pods = self._pods()
        wanted = node or next(iter(self._in_order(pods)), "")
        if wanted not in pods:
            raise ObserverError(f"no agent of the observer is ready on {wanted or 'any node'}")
        return self._agent_in(pods[wanted])

    def _agent_in(self, pod: Json) -> Agent:
        name = pod["metadata"]["name"]
        workload = pod["metadata"].get("labels", {}).get(INSTANCE, name)
        if workload not in self._headers:
            try:
                self._headers[workload] = token.headers_for(self._cluster, pod)
            except ApiError as error:
                raise ObserverError(f"the observer's token cannot be read: {error}") from error
        node, headers = pod["spec"]["nodeName"], self._headers[workload]
        return Agent(self._cluster, node, name, forwarded=self._forwarded, headers=headers, profiles=self._profiles)

    def _in_order(self, machines: Collection[str]) -> list[str]:
        """No fault hits the control plane, and faults of nodes aim at those with the profiles' pods."""
        busy = self._agents.placement.busy if self._agents else ()
        return sorted(machines, key=lambda one: (one in self.avoided, one not in self._control_plane, one in busy, one))

    @cached_property
    def _control_plane(self) -> set[str]:
        """Cached: a run makes thousands of queries, and the API server shares CPUs with the system under test."""
        if self._agents:
            return self._agents.placement.control_plane
        return {node["metadata"]["name"] for node in self._cluster.list("nodes", labels=CONTROL_PLANE)}

    def _pods(self) -> dict[str, Json]:
        """The ready agent's pod by node."""
        try:
            pods = self._cluster.list("pods", NAMESPACE, labels=self._chosen)
            if self._agents and self._agents.replace_lost(pods):
                pods = self._cluster.list("pods", NAMESPACE, labels=self._chosen)
        except ApiError as error:
            raise ObserverError(f"the observer's agents cannot be listed: {error}") from error
        ready = {pod["spec"]["nodeName"]: pod for pod in pods if is_ready(pod)}
        return {node: pod for node, pod in ready.items() if not self._agents or node in self._agents.nodes}


class Agent:
    """One agent, reached through the API server. One that has only its bootstrap is sent the profiles' bundle."""

    def __init__(
        self,
        cluster: Cluster,
        node: str,
        pod: str,
        *,
        forwarded: bool = False,
        headers: Mapping[str, str] | None = None,
        profiles: Collection[Profile] = (),
    ) -> None:
        self._profiles = profiles
        self._signed = {"headers": headers} if headers else {}
        self.node = node
        self._cluster, self._pod, self._forwarded = cluster, pod, forwarded

    def call(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> dict[str, Any]:
        """One exchange of JSON. Raises ObserverError."""
        told: dict[str, Any] = json.loads(self._send(method, path, body, within))
        return told

    def http(self, question: Mapping[str, Any], within: float) -> HttpAnswer:
        """One HTTP request from this agent's node. Raises ObserverError."""
        return http_answer(self.call("POST", "ask", {**question, "kind": "http", "within": within}, within + _PROXY_S))

    def lines(self, run: str, start: int, within: float) -> bytes:
        """Lines of a run from a byte on. Raises ObserverError."""
        return self._send("GET", f"runs/{run}/lines?from={start}", None, within)

    def clock(self) -> ClockReading:
        """The agent's clock against the suite's. Raises ObserverError."""
        return read_clock(lambda: float(self.call("GET", "clock", None, _TRAVEL_S)["now"]), time.monotonic)

    def _send(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> bytes:
        try:
            status, answer = self._exchange(method, path, body, within)
            if status == NEEDS_BUNDLE:  # it has executed nothing, so this is no retry
                post = partial(self.call, "POST", "bundle", within=_BUNDLE_S)
                bundle_for(self._profiles).send(json.loads(answer), post)
                status, answer = self._exchange(method, path, body, within)
        except ApiError as error:
            raise ObserverError(f"the observer on {self.node} cannot be reached: {error}") from error
        if status == 401:  # its pods have read the token when they started
            remedy = f"Restart it: kubectl -n {NAMESPACE} delete pods -l {INSTANCE}={self._pod.rpartition('-')[0]}"
            raise ObserverError(
                f"the observer on {self.node} refuses the token, which has changed since it began. {remedy}"
            )
        if status == CANNOT_LOAD:
            reason = json.loads(answer)["error"]
            raise BundleRejected(f"It cannot start in its image ({reason}). Name another one in observer.image.")
        if status >= 300:  # the agent answers 200 and 201 only, when it could do what was asked
            raise ObserverError(
                f"the observer on {self.node} answered {status}: {answer.decode(errors='replace')[:_QUOTED]}"
            )
        return answer

    def _exchange(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> tuple[int, bytes]:
        """A busy API server's proxy may cut off a long answer to a POST. It is fetched then: a query may write."""
        send = partial(self._cluster.forward if self._forwarded else self._cluster.proxy, NAMESPACE, self._pod, _PORT)
        if path != "ask":
            return send(method, path, body, within, **self._signed)
        named = f"ask?id={secrets.token_hex(8)}"
        try:
            return send(method, named, body, within, **self._signed)
        except CutShort:
            return send("GET", named, None, within, **self._signed)


def _plain(value: Any) -> Any:
    return value if isinstance(value, (str, int, float, bool, list, type(None))) else str(value)


def http_answer(told: Mapping[str, Any]) -> HttpAnswer:
    """Convert an agent's response to an HTTP query."""
    failure = told.get("failure", "")  # `uninstall` may ask the agent of an earlier release
    text = unreadable(told["error"]) if failure == NetworkFailure.UNREADABLE else told["text"]
    timed_out = told.get("timed_out", False)
    return HttpAnswer(told["status"], told["headers"], text, told["seconds"], told["error"], failure, timed_out)


def received(told: Mapping[str, Any]) -> HttpAnswer:
    """Convert as `http_answer` does, but raise Unknown if the answer was too large: status 0 would blame the server."""
    if told.get("failure") == NetworkFailure.UNREADABLE and not told["status"]:
        raise Unknown(told["error"])
    return http_answer(told)
