"""Queries RabbitMQ's servers through the observer, by AMQP and by read-only calls of the management API."""

from __future__ import annotations

import base64
import json
from collections.abc import Collection, Mapping, Sequence
from functools import cached_property
from typing import Any
from urllib.parse import quote

from holdfast.plugin.store import (
    Access,
    Explanation,
    Pod,
    Unknown,
    Workload,
    access_denied,
    password_of,
    read_unmasked_secret,
    tls_of,
    with_port,
)
from holdfast.stores.rabbitmq.queues import PREFIX, Queue
from holdfast.stores.rabbitmq.section import RabbitMqSection

WITHOUT_STATISTICS = "disable_stats=true"  # statistics are seconds old, and wait for every server
_REQUEST_TIMEOUT_S = 5.0
_MAX_CONCURRENT_REQUESTS = 8
_MAX_ERROR_CHARS = 2000  # enough for any error of the server, but not for a whole page from a proxy
_NOT_AMQP = ("IncompatibleProtocol", "FrameTooLarge", "InvalidFrame")  # how pika reports a TLS alert
_ACCESS_ERRORS = ("ACCESS_REFUSED", "NOT_ALLOWED", "ProbableAccessDenied")
_API_REMEDY = (
    "Enable the plugin rabbitmq_management. If its port requires TLS, set `management_tls: true` in the profile."
)
_AMQP_REMEDY = "Set `tls: true` in the profile only if the AMQP port requires TLS."
_PATH_REMEDY = (
    "Set `management_path` in the profile to the server's `management.path_prefix`, or correct `management_port`."
)
_QUEUES_REMEDY = "Set `queues` in the profile to your quorum or classic queues, and `vhost` to their virtual host."


class RabbitMqRequestFailed(Unknown):
    """A server did not respond, or returned an error."""


class RabbitMqServers:
    """A client for the pods of one RabbitMQ cluster."""

    def __init__(self, store: Workload, entry: RabbitMqSection) -> None:
        self._store = store
        self._entry = entry
        self.vhost = quote(entry.vhost, safe="")
        self._api_access = Access(store, entry.management_port, "management_port", _API_REMEDY, [entry.port])
        self._amqp_access = Access(store, entry.port, "port", _AMQP_REMEDY, [entry.management_port])
        self._node_names_by_uid: dict[str, str] = {}
        self._known_queues: set[str] = set()  # the application queues that have existed at any poll

    @cached_property
    def login(self) -> Mapping[str, Any]:
        """The credentials, port, virtual host and TLS settings for an AMQP connection."""
        store, entry = self._store, self._entry
        account = {
            "user": entry.user or read_unmasked_secret(store, entry.user_from),
            "password": password_of(store, entry.password),
        }
        return {**account, "port": entry.port, "vhost": entry.vhost, "tls": tls_of(store, entry.tls)}

    def fetch_nodes(self) -> tuple[dict[str, Pod], dict[str, Any], dict[str, str]]:
        """Query every pod for the cluster's nodes, and return three mappings.

        They are: RabbitMQ node name to pod; pod name to the nodes that it lists; and pod name to error, for the pods
        that did not respond.
        """
        pods = [pod for pod in self._store.pods() if not pod.leaving]
        requests = [(pod, f"nodes?{WITHOUT_STATISTICS}") for pod in pods]
        requests += [
            (pod, f"overview?columns=node&{WITHOUT_STATISTICS}")
            for pod in pods
            if pod.uid not in self._node_names_by_uid
        ]
        views: dict[str, Any] = {}
        errors: dict[str, str] = {}
        for (pod, path), response in zip(requests, self._get_concurrently(requests), strict=True):
            if response is None and pod.ready and not self._api_access.proven:
                observation = f"{pod.name} has no management API at {self._entry.management_path}/api"
                raise access_denied(self._store.name, observation, _PATH_REMEDY, certain=False)
            if response is None or isinstance(response, RabbitMqRequestFailed):
                errors[pod.name] = str(response or f"the management API of {pod.name} has not started")
            elif path.startswith("nodes"):
                views[pod.name] = response
            else:
                self._node_names_by_uid[pod.uid] = response["node"]
        self._api_access.raise_if_blocked(pods, errors)
        pods_by_node = {self._node_names_by_uid[pod.uid]: pod for pod in pods if pod.uid in self._node_names_by_uid}
        return pods_by_node, {name: view for name, view in views.items() if name not in errors}, errors

    def responding_pod(self) -> Pod:
        """Return the pod that is connected to the most nodes. Raise `RabbitMqRequestFailed` if none responds."""
        return best_connected_pod(*self.fetch_nodes())

    def get(self, pod: Pod, *paths: str) -> list[Any]:
        """Fetch these paths from a pod's management API. Return the JSON of each, or None if it does not exist.

        Raise `RabbitMqRequestFailed` if a request fails, and AccessDenied if the user is rejected.
        """
        responses = self._get_concurrently([(pod, path) for path in paths])
        for response in responses:
            if isinstance(response, RabbitMqRequestFailed):
                raise response
        return responses

    def queues(self, pod: Pod, names: Sequence[str], query: str = WITHOUT_STATISTICS) -> list[Queue]:
        """Fetch those of the named queues that exist, or all queues of the virtual host if `names` is empty."""
        if names:
            paths = [f"queues/{self.vhost}/{quote(name, safe='')}?{query}" for name in names]
            bodies = self.get(pod, *paths)
        else:
            bodies = self.get(pod, f"queues/{self.vhost}?{query}")[0] or []
        return [Queue(body) for body in bodies if body]

    def policies(self, pod: Pod) -> list[Sequence[Mapping[str, Any]]]:
        """Fetch two lists: the virtual host's user policies, and its operator policies."""
        return [
            policies or () for policies in self.get(pod, f"policies/{self.vhost}", f"operator-policies/{self.vhost}")
        ]

    def fetch_application_queues(self, pod: Pod, query: str = WITHOUT_STATISTICS) -> tuple[list[Queue], list[str]]:
        """Return the application queues to check, and the names of the profile's queues that have since vanished.

        Raise Unknown if a queue in the profile has never been found, or if there has never been any queue.
        """
        configured = self._entry.queues
        queues = [queue for queue in self.queues(pod, configured, query) if not queue.name.startswith(PREFIX)]
        usable = [
            queue for queue in queues if queue.type in ("classic", "quorum") and (configured or queue.outlives_clients)
        ]
        self._known_queues |= {queue.name for queue in usable}
        never_found = [name for name in configured if name not in self._known_queues]
        if never_found or not self._known_queues:
            vhost = f'the virtual host "{self._entry.vhost}" of {self._store.name}'
            detail = ", ".join(never_found) or "that outlives its clients"
            raise Unknown(Explanation(f"{vhost} has no quorum or classic queue {detail}", remedies=[_QUEUES_REMEDY]))
        existing = {queue.name for queue in usable}
        return usable, [name for name in configured if name not in existing]

    def fetch_other_queues(self, pod: Pod, checked_names: Collection[str]) -> tuple[list[Queue], int]:
        """Return the long-lived queues of all virtual hosts that are not yet checked, and how many more are hidden.

        A queue is hidden if holdfast's user may not list its virtual host.
        """
        columns = "name,vhost,type,durable,exclusive,auto_delete,message_bytes,message_bytes_persistent"
        visible, overview = self.get(
            pod, f"queues?columns={columns}", f"overview?columns=object_totals&{WITHOUT_STATISTICS}"
        )
        unchecked = [
            Queue(body) for body in visible if body["vhost"] != self._entry.vhost or body["name"] not in checked_names
        ]
        long_lived = [queue for queue in unchecked if queue.outlives_clients and not queue.name.startswith(PREFIX)]
        return long_lived, max(0, overview.get("object_totals", {}).get("queues", 0) - len(visible))

    def run_amqp_query(
        self, pod: Pod, query: str, queue: Mapping[str, Any], within: float = 4 * _REQUEST_TIMEOUT_S
    ) -> Mapping[str, Any]:
        """Run one of the AMQP queries in queries.py on a pod, with the settings in `queue`, and return its result.

        Raise `RabbitMqRequestFailed` if it fails, and AccessDenied if the user is rejected.
        """
        request = {**self.login, **queue, "host": pod.ip}
        response = self._store.system.observer.ask_store("rabbitmq", query, request, within=within)
        error = response["error"]
        if "connection limit" not in error and any(marker in error for marker in _ACCESS_ERRORS):
            raise access_denied(self._store.name, f"{pod.name} responded with {error}", self._permissions_remedy())
        if any(marker in error for marker in _NOT_AMQP):
            error = f"the connection was closed: {error}"
        self._amqp_access.raise_if_blocked([pod], {pod.name: error} if error else {}, running=True)
        if error:
            raise RabbitMqRequestFailed(f"AMQP to {pod.name} on port {self._entry.port} has failed: {error}")
        return response

    def _permissions_remedy(self) -> str:
        """Return advice for a rejected login, with the commands that create a dedicated user.

        The commands never name the profile's user: they replace tags and permissions, and applications may share it.
        """
        pattern = r"^holdfast\."
        grant = f"set_permissions -p {self._entry.vhost} holdfast '{pattern}' '{pattern}|^amq\\.default$' '{pattern}'"
        return (
            "Check `user`, `password` and `vhost`. Or create a dedicated user, and put it in the profile: `rabbitmqctl "
            f"add_user holdfast`, `rabbitmqctl set_user_tags holdfast monitoring`, `rabbitmqctl {grant}`."
        )

    def _get_concurrently(self, requests: Sequence[tuple[Pod, str]]) -> list[Any]:
        """Fetch each (pod, path) from the management API. A result is JSON, None if not found, or an exception."""
        entry = self._entry
        credentials = f"{self.login['user']}:{self.login['password']}"
        headers = {"authorization": f"Basic {base64.b64encode(credentials.encode()).decode()}"}
        options = {"kind": "http", "headers": headers, "tls": tls_of(self._store, entry.management_tls)}
        scheme = "https" if entry.management_tls else "http"
        targets = [(with_port(pod.ip, entry.management_port), path) for pod, path in requests if pod.ip]
        urls = [f"{scheme}://{address}{entry.management_path}/api/{path}" for address, path in targets]
        http_requests = [{**options, "url": url} for url in urls]
        responses = iter(
            self._store.system.observer.ask_several(http_requests, _MAX_CONCURRENT_REQUESTS, _REQUEST_TIMEOUT_S)
            if urls
            else ()
        )
        results: list[Any] = []
        for pod, path in requests:
            if pod.ip:
                results.append(self._parse_response(pod, path, next(responses)))
            else:
                results.append(RabbitMqRequestFailed(f"{pod} has no IP address"))
        return results

    def _parse_response(self, pod: Pod, path: str, response: Mapping[str, Any]) -> Any:
        """Return the JSON, None for an unknown path, or an exception object. Raise AccessDenied on 401 or 403."""
        status, text = response.get("status"), response.get("text", "")
        if status in (401, 403):
            observation = f"the management API of {pod.name} returned {status} {text}".strip()
            raise access_denied(
                self._store.name, observation, self._permissions_remedy(), certain=not self._api_access.proven
            )
        if status in (404, 406):  # the latter for a path that this version lacks
            return None
        if status == 400 and path.startswith("queues/quorum/") and path.endswith("/status"):
            return None  # RabbitMQ 3.10 lacks this path too, but rejects it as malformed
        if status == 200 and text.startswith(("{", "[")):
            return json.loads(text)
        error = response["error"] or f"GET /api/{path} returned {status} {text[:_MAX_ERROR_CHARS]}".strip()
        return RabbitMqRequestFailed(f"a request to the management API of {pod.name} failed: {error}")


def best_connected_pod(pods: Mapping[str, Pod], views: Mapping[str, Any], errors: Mapping[str, str]) -> Pod:
    """Return the pod that sees the most running nodes. Raise `RabbitMqRequestFailed` if no pod has responded.

    The arguments are the three results of `RabbitMqServers.fetch_nodes`.
    """
    responding = [pod for pod in pods.values() if pod.name in views]
    if not responding:
        raise RabbitMqRequestFailed("; ".join(errors.values()) or "there is no pod")
    return max(responding, key=lambda pod: sum(node["running"] for node in views[pod.name]))
