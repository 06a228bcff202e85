"""The observer on Kubernetes: installs its pods, and reaches them through the API server."""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Collection, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import cached_property, partial
from typing import Any

from holdfast.base.errors import explanation_of
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, TruncatedResponse
from holdfast.kube.workloads import is_ready
from holdfast.observer import agents, token
from holdfast.observer.agent_client import PROXY_S, Agent
from holdfast.observer.bundle import BundleRejected, requirements_of
from holdfast.observer.install import INSTANCE, NAMESPACE, ROLE, NotInstalled
from holdfast.observer.observer import Observer
from holdfast.observer.placement import CONTROL_PLANE, Placement, is_being_removed, is_staying
from holdfast.observer.run import ObserverError
from holdfast.profiles import Profile
from holdfast.profiles.observer import ObserverSection

_PORT = 8088
_PARALLEL_UPLOADS = 8


class ClusterObserver(Observer):
    """The observer whose agents are the pods of a DaemonSet."""

    def __init__(self, cluster: Cluster, run: str = "run", profiles: Collection[Profile] = ()) -> None:
        super().__init__(run)
        self._cluster, self._profiles = cluster, profiles
        self._agents: agents.Agents | None = None  # after `ensure`
        self._selector = f"{ROLE}=observer"  # the labels of its agents; before `ensure`, any will do
        self._headers: dict[str, dict[str, str]] = {}  # by workload, whose pods share a token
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
            return self._client_for_pod(pod).call("GET", "clock", None, PROXY_S)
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

    def standby_for(self, current: Agent, *, is_urgent: bool = False) -> AgentClient | None:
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
                agent.call("GET", "clock", None, PROXY_S)  # this uploads its code
                return agent
        return None

    def is_being_removed(self, node: str) -> bool:
        """Return whether the node is drained or about to be deleted. Raises `ApiError`."""
        return is_being_removed(self._cluster, node)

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


class AgentClient(Agent):
    """The client for one observer pod, through the API server."""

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
        super().__init__(node, profiles)
        self._auth_options = {"headers": headers} if headers else {}
        self._cluster, self._pod, self._forwarded = cluster, pod, forwarded

    @property
    def pod(self) -> str:
        """The name of the agent's pod."""
        return self._pod

    def _token_remedy(self) -> str:
        return f"Restart it: kubectl -n {NAMESPACE} delete pods -l {INSTANCE}={self._pod.rpartition('-')[0]}"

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
