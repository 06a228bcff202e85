"""The observer's client: installs the agents, runs queries through them, and starts probe runs."""

from __future__ import annotations

import contextlib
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
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, TruncatedResponse
from holdfast.kube.workloads import is_ready
from holdfast.observer import agents, heartbeat, token
from holdfast.observer.agent.bootstrap import CANNOT_LOAD, NEEDS_BUNDLE
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.bundle import BundleRejected, bundle_for, requirements_of
from holdfast.observer.clients.http import HttpRequest
from holdfast.observer.clients.sql import SqlResult
from holdfast.observer.clients.unreadable import unreadable_body
from holdfast.observer.clock import ClockReading, read_clock
from holdfast.observer.install import INSTANCE, NAMESPACE, ROLE, NotInstalled
from holdfast.observer.placement import CONTROL_PLANE, Placement, is_staying
from holdfast.observer.plan import JourneyProbe, ProbePlan
from holdfast.observer.private import FetchedFacts
from holdfast.observer.run import ObserverError, ProbeRun
from holdfast.profiles import Profile
from holdfast.profiles.observer import ObserverSection
from holdfast.profiles.stores import KINDS

__all__ = ["HttpAnswer", "Observer", "ObserverError", "RespError", "ServerUnreachable", "SqlResult"]

_PORT = 8088
_OVERHEAD_S = 10.0  # added to a query's timeout, for the API server, its proxy, and a node busy with a failover
_AGENT_CACHE_S = 1.0  # how long an agent is assumed to stay ready; Kubernetes would not notice a change sooner
_PROXY_S = 3.0  # for the first response through the pod proxy, whose packets a firewall may drop
_BUNDLE_S = 120.0  # per chunk of the bundle; after the last, a possibly overloaded node imports everything
_PARALLEL_UPLOADS = 8
_QUOTED = 800  # characters of an agent's error to show; it may end with the fix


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


@dataclass(frozen=True, slots=True)
class HttpAnswer:
    """An HTTP response, received inside the cluster. Status 0 means that there was none, and `error` says why."""

    status: int
    headers: Mapping[str, str]  # names in lower case
    text: str  # if the body was unreadable, using this raises Unknown
    duration: float  # seconds
    error: str
    failure: str = ""  # a `NetworkFailure`
    timed_out: bool = False  # whether the request's own deadline has passed

    def json(self) -> Any:
        """Return the parsed body, or None if it is not JSON."""
        try:
            return json.loads(str(self.text))
        except ValueError:
            return None


class Observer:
    """The client for the observer's agents in one cluster. It is thread-safe, and never retries."""

    def __init__(self, cluster: Cluster, run: str = "run", profiles: Collection[Profile] = ()) -> None:
        self._cluster, self._run, self._profiles = cluster, run, profiles
        self.avoided: Collection[str] = ()  # nodes that the scenario may drain: they observe only if no other can
        self._agents: agents.Agents | None = None  # after `ensure`
        self._selector = f"{ROLE}=observer"  # the labels of its agents; before `ensure`, any will do
        self._headers: dict[str, dict[str, str]] = {}  # by workload, whose pods share a token
        self._cached_agent: tuple[float, AgentClient] | None = None  # when it was found, and the agent
        self._forwarded = False  # whether the agents are reached by port-forward

    def ensure(self, source: ObserverSection, within: float, *, hasty: bool = False) -> Sequence[str]:
        """Install the observer if needed, and wait up to `within` seconds for its pods to become Ready.

        They run on the nodes of the pods under test, and on up to two others. Return the nodes where none became Ready.
        `source` has the image settings. With `hasty`, give up early if no kubelet starts a pod. Raises `NotInstalled`
        or `ApiError`.
        """
        self._agents = agents.install(self._cluster, source, self._profiles, within, fail_fast=hasty)
        self._selector = f"{INSTANCE}={self._agents.instance.name}"
        pods = self._ready_pods_by_node()
        try:
            unusable = self._choose_transport(pods)
            # Upload the bundle now, because an agent's first query may come while a fault is being measured.
            with ThreadPoolExecutor(_PARALLEL_UPLOADS) as pool:
                list(pool.map(self._fetch_agent_state, [pods[node] for node in self._agents.new_nodes if node in pods]))
        except BundleRejected as error:
            raise NotInstalled(error.explanation.prefixed("holdfast's observer is not running. ")) from error
        if reason := self._find_blocking_import_error(unusable):
            raise NotInstalled(f"holdfast's observer cannot query the profile's stores: {reason}")
        return self._agents.nodes_without_agent

    def adopt(self, pods: str) -> bool:
        """Use the existing agents that match the label selector `pods`, without installing anything.

        Return whether one is ready and has the client libraries for the profiles' stores. Raises `ObserverError`.
        """
        self._selector = pods
        ready = self._ready_pods_by_node()
        return not self._find_blocking_import_error(self._choose_transport(ready)) and bool(ready)

    def _find_blocking_import_error(self, import_errors: Mapping[str, str]) -> str:
        """Return the error message if the observer could not import the code for a data store under test, or else "".

        `import_errors` maps module names to messages. Errors for stores that no profile uses are ignored.
        """
        needed = requirements_of(self._profiles)
        return next((reason for module, reason in import_errors.items() if module.rpartition(".")[0] in needed), "")

    def _choose_transport(self, pods: Mapping[str, Json]) -> Mapping[str, str]:
        """Choose how to reach the observer's pods: by the API server's pod proxy, or by port-forward if that fails.

        On managed clusters, a firewall often blocks the proxy. The test request also reports which modules the observer
        could not import; return those errors by module name. Raises `BundleRejected` if it cannot load its code.
        """
        for node in self._sort_safest_first(pods)[:1]:
            for forwarded in (False, True):
                self._forwarded = forwarded
                if state := self._fetch_agent_state(pods[node]):
                    return dict(state.get("unusable", {}))
        self._forwarded = False
        return {}

    def _fetch_agent_state(self, pod: Json) -> dict[str, Any]:
        """Return the agent's status, after uploading its code if needed; {} if unreachable. Raises `BundleRejected`."""
        try:
            return self._client_for_pod(pod).call("GET", "clock", None, _PROXY_S)
        except BundleRejected:
            raise
        except ObserverError:
            return {}

    def nodes(self) -> list[str]:
        """Return the nodes with a ready agent, starting with those that a fault is least likely to hit."""
        return self._sort_safest_first(self._ready_pods_by_node())

    def agents(self) -> list[AgentClient]:
        """Return a client for each Ready observer pod, starting with those that a fault is least likely to hit.

        Raises `ObserverError` if there are none.
        """
        if not (pods := self._ready_pods_by_node()):
            raise ObserverError("no observer pod is ready on any node")
        return [self._client_for_pod(pods[node]) for node in self._sort_safest_first(pods)]

    def traffic(self) -> dict[str, float]:
        """Return the requests per second of each probe run, on the observers that respond. Raises `ObserverError`."""
        rates: dict[str, float] = {}
        try:
            pods = self._cluster.list("pods", NAMESPACE, labels=self._selector)
        except ApiError as error:
            raise ObserverError(f"the observer's pods cannot be listed: {error}") from error
        for pod in filter(is_ready, pods):
            for forwarded in (False, True):
                self._forwarded = forwarded
                with contextlib.suppress(ApiError):
                    rates |= self._client_for_pod(pod).traffic()
                    break
        return rates

    def existing_pods(self) -> set[str]:
        """Return the names of the observer's pods that are not being deleted. Raises `ApiError`."""
        pods = self._cluster.list("pods", NAMESPACE, labels=self._selector)
        return {pod["metadata"]["name"] for pod in pods if "deletionTimestamp" not in pod["metadata"]}

    def standby_for(self, current: AgentClient, *, is_urgent: bool = False) -> AgentClient | None:
        """Return another agent that responds, on a node that is not being drained. Start one if there is none.

        If it `is_urgent`, a drained node will do. Return None if no node can run one. Raises `ApiError`, or
        `ObserverError`.
        """
        placement = Placement.from_cluster(self._cluster, ())
        staying = {node["metadata"]["name"] for node in placement.nodes if is_staying(node)}
        pods = self._ready_pods_by_node()
        for node in sorted(self._sort_safest_first(pods), key=lambda name: name not in staying):
            is_suitable = pods[node]["metadata"]["name"] != current.pod and (is_urgent or node in staying)
            if is_suitable and self._fetch_agent_state(pods[node]):
                return self._client_for_pod(pods[node])
        if staying & pods.keys() - {current.node}:
            raise ObserverError("no other observer pod responds")  # then a new one would not either
        unsuitable = {current.node, *(placement.eligible_nodes - staying)}
        for node in self._sort_safest_first(placement.choose_spare_nodes((), unsuitable)):
            with contextlib.suppress(ObserverError):
                agent = self._agent(node)
                agent.call("GET", "clock", None, _PROXY_S)  # this uploads its code
                return agent
        return None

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
        """Send one HTTP request from inside the cluster. A network error gives status 0.

        Raises `Unknown` if the response is too large for the observer.
        """
        query = {"kind": "http", "url": url, "method": method, "headers": dict(headers or {}), "json": json}
        return require_http_answer(self._ask(query, within, node))

    def ask_http_often(
        self, base: str, calls: Sequence[HttpRequest], at_once: int, within: float = 5.0
    ) -> list[HttpAnswer]:
        """Send each of the `calls` once to the base URL from inside the cluster, and return the responses in order.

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
        """Make unary gRPC calls from inside the cluster. Request bodies and successful responses are base64 messages.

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
        """Resolve a name inside the cluster. Return its IP addresses, or an empty list if the lookup fails."""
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
        agent.call("POST", "runs", body, _OVERHEAD_S)
        heartbeat.keep_alive(agent, name)
        return ProbeRun(name, agent, _OVERHEAD_S, private=private, plan=body)

    def _ask(self, question: dict[str, Any], within: float, node: str | None) -> dict[str, Any]:
        """Run a query on this node's agent, or on any agent if `node` is None, and return its result."""
        agent = self._agent(node) if node else self._any_agent()
        return agent.call("POST", "ask", {**question, "within": within}, within + _OVERHEAD_S)

    def ask_several(self, questions: Sequence[Mapping[str, Any]], at_once: int, within: float) -> list[dict[str, Any]]:
        """Run raw queries on one agent, `at_once` concurrently, with a timeout of `within` seconds each."""
        batch = {"kind": "several", "questions": questions, "at_once": at_once, "within": within}
        rounds = math.ceil(len(questions) / at_once)
        return list(self._any_agent().call("POST", "ask", batch, within * rounds + _OVERHEAD_S)["answers"])

    def _any_agent(self) -> AgentClient:
        """Return a ready agent. It is cached briefly: queries come in bursts, and a lookup costs as much as a query."""
        if self._cached_agent and self._cached_agent[1].node in self.avoided:  # its node may be gone already
            self._cached_agent = None
        if self._cached_agent is None or SYSTEM_CLOCK.now() > self._cached_agent[0] + _AGENT_CACHE_S:
            self._cached_agent = (SYSTEM_CLOCK.now(), self._agent(None))
        return self._cached_agent[1]

    def _agent(self, node: str | None) -> AgentClient:
        """Return a client for the observer pod on this node, and start that pod first if needed.

        If `node` is None, use the pod that a fault is least likely to hit. Raises `ObserverError` if it is not Ready.
        """
        if node and self._agents and node not in self._agents.nodes:
            try:
                self._agents.extend_to(node)
            except (ApiError, NotInstalled) as error:
                explanation = explanation_of(error).prefixed(f"no observer pod is ready on {node}: ")
                raise ObserverError(explanation) from error
        pods = self._ready_pods_by_node()
        wanted = node or next(iter(self._sort_safest_first(pods)), "")
        if wanted not in pods:
            raise ObserverError(f"no observer pod is ready on {wanted or 'any node'}")
        return self._client_for_pod(pods[wanted])

    def _client_for_pod(self, pod: Json) -> AgentClient:
        """Return an authenticated client for the agent in this pod. Raises `ObserverError`."""
        name = pod["metadata"]["name"]
        workload = pod["metadata"].get("labels", {}).get(INSTANCE, name)
        if workload not in self._headers:
            try:
                self._headers[workload] = token.headers_for(self._cluster, pod)
            except ApiError as error:
                raise ObserverError(f"the observer's token cannot be read: {error}") from error
        node, headers = pod["spec"]["nodeName"], self._headers[workload]
        return AgentClient(
            self._cluster, node, name, forwarded=self._forwarded, headers=headers, profiles=self._profiles
        )

    def _sort_safest_first(self, nodes: Collection[str]) -> list[str]:
        """Sort nodes so that those least likely to be hit by a fault come first.

        The order is: control plane nodes, workers without pods under test, and workers with such pods. Nodes that the
        scenario may drain always come last.
        """
        busy = self._agents.placement.profile_nodes if self._agents else ()
        return sorted(
            nodes, key=lambda node: (node in self.avoided, node not in self._control_plane, node in busy, node)
        )

    @cached_property
    def _control_plane(self) -> set[str]:
        """The names of the control plane nodes.

        They are cached, because a run makes thousands of queries, and the API server may share CPUs with the system
        under test.
        """
        if self._agents:
            return self._agents.placement.control_plane
        return {node["metadata"]["name"] for node in self._cluster.list("nodes", labels=CONTROL_PLANE)}

    def _ready_pods_by_node(self) -> dict[str, Json]:
        """Return the ready observer pods by node, first replacing them if all their nodes have been removed."""
        try:
            pods = self._cluster.list("pods", NAMESPACE, labels=self._selector)
            if self._agents and self._agents.replace_lost(pods):
                pods = self._cluster.list("pods", NAMESPACE, labels=self._selector)
        except ApiError as error:
            raise ObserverError(f"the observer's pods cannot be listed: {error}") from error
        ready = {pod["spec"]["nodeName"]: pod for pod in pods if is_ready(pod)}
        return {node: pod for node, pod in ready.items() if not self._agents or node in self._agents.nodes}


class AgentClient:
    """The client for one observer pod, through the API server. It uploads the code bundle if the pod has none."""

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
        self._auth_options = {"headers": headers} if headers else {}
        self.node = node
        self._cluster, self._pod, self._forwarded = cluster, pod, forwarded

    @property
    def pod(self) -> str:
        """The name of the agent's pod."""
        return self._pod

    def call(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> dict[str, Any]:
        """Send a JSON request to the agent's API, and return the parsed response. Raises `ObserverError`."""
        result: dict[str, Any] = json.loads(self._send(method, path, body, within))
        return result

    def http(self, question: Mapping[str, Any], within: float) -> HttpAnswer:
        """Have this agent send the HTTP request that `question` describes. Raises `ObserverError`."""
        return http_answer(self.call("POST", "ask", {**question, "kind": "http", "within": within}, within + _PROXY_S))

    def lines(self, run: str, start: int, within: float) -> bytes:
        """Return a chunk of the named run's journal, from byte offset `start`. Raises `ObserverError`."""
        return self._send("GET", f"runs/{run}/lines?from={start}", None, within)

    def traffic(self) -> dict[str, float]:
        """Return the requests per second of each of the agent's probe runs. This uploads no code. Raises `ApiError`."""
        status, content = self._exchange("GET", "traffic", None, _PROXY_S)
        return dict(json.loads(content)) if status < 300 else {}

    def clock(self) -> ClockReading:
        """Measure the offset of the agent's clock from the local one. Raises `ObserverError`."""
        return read_clock(lambda: float(self.call("GET", "clock", None, _OVERHEAD_S)["now"]), time.monotonic)

    def _send(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> bytes:
        """Send a request, uploading the code bundle first if needed, and return the body. Raises `ObserverError`."""
        try:
            status, content = self._exchange(method, path, body, within)
            if status == NEEDS_BUNDLE:  # it has executed nothing, so this is no retry
                post = partial(self.call, "POST", "bundle", within=_BUNDLE_S)
                bundle_for(self._profiles).send(json.loads(content), post)
                status, content = self._exchange(method, path, body, within)
        except ApiError as error:
            raise ObserverError(f"the observer on {self.node} cannot be reached: {error}") from error
        if status == 401:  # its pods have read the token when they started
            remedy = f"Restart it: kubectl -n {NAMESPACE} delete pods -l {INSTANCE}={self._pod.rpartition('-')[0]}"
            raise ObserverError(
                f"the observer on {self.node} rejects the token, which has changed since its pod started. {remedy}"
            )
        if status == CANNOT_LOAD:
            reason = json.loads(content)["error"]
            raise BundleRejected(
                f"The agent cannot start in its image ({reason}). Set observer.image to another image."
            )
        if status >= 300:
            raise ObserverError(
                f"the observer on {self.node} returned HTTP {status}: {content.decode(errors='replace')[:_QUOTED]}"
            )
        return content

    def _exchange(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> tuple[int, bytes]:
        """Send a request through the API server, and return (status, body).

        A busy proxy may truncate a query's response. It is then fetched from the agent's cache, because running the
        query again could repeat a write.
        """
        send = partial(self._cluster.forward if self._forwarded else self._cluster.proxy, NAMESPACE, self._pod, _PORT)
        if path != "ask":
            return send(method, path, body, within, **self._auth_options)
        path_with_id = f"ask?id={secrets.token_hex(8)}"
        try:
            return send(method, path_with_id, body, within, **self._auth_options)
        except TruncatedResponse:
            return send("GET", path_with_id, None, within, **self._auth_options)


def _to_json_value(value: Any) -> Any:
    """Return a JSON scalar or a list unchanged, and anything else, such as a UUID, as a string."""
    return value if isinstance(value, (str, int, float, bool, list, type(None))) else str(value)


def http_answer(result: Mapping[str, Any]) -> HttpAnswer:
    """Convert the raw result of an agent's HTTP query to an `HttpAnswer`."""
    failure = result.get("failure", "")
    text = unreadable_body(result["error"]) if failure == NetworkFailure.UNREADABLE else result["text"]
    timed_out = result.get("timed_out", False)
    return HttpAnswer(result["status"], result["headers"], text, result["seconds"], result["error"], failure, timed_out)


def require_http_answer(result: Mapping[str, Any]) -> HttpAnswer:
    """Convert the raw result of an observer's HTTP request to an `HttpAnswer`.

    If the response was too large for the observer to receive, raise `Unknown`, which makes the test inconclusive.
    Returning it as a failed request would wrongly blame the server.
    """
    if result.get("failure") == NetworkFailure.UNREADABLE and not result["status"]:
        raise Unknown(result["error"])
    return http_answer(result)
