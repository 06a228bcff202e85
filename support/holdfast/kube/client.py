"""The cluster client: plain JSON, a deadline on every call, and a log of every mutation."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, Protocol

from holdfast.base.limits import Limits, api_timeout_s, scale_timeout
from holdfast.kube.clock import precise_timestamp
from holdfast.kube.errors import ApiError, Forbidden, NotFound, NotKubernetes
from holdfast.kube.execution import ExecResult, ExecSession, execute
from holdfast.kube.kinds import Json, kind_of, kind_of_object
lazy from holdfast.kube import forwarding

if TYPE_CHECKING:  # it imports the `kubernetes` package, which is slow, and needed only from `connect` on
    from holdfast.kube.transport import ApiTransport

Objects = list[Json]

_FIELD_MANAGER = "holdfast"
_PATCHES = {
    "merge": "application/merge-patch+json",
    "json": "application/json-patch+json",
    "strategic": "application/strategic-merge-patch+json",
}


class Transport(Protocol):
    """The HTTP layer below the cluster client. Unit tests substitute a recording fake."""

    def send(self, method: str, path: str, query: Mapping[str, Any], body: Any, content: str, within: float) -> bytes:
        """Send an API request and return the response body. Raises ApiError for an error status.

        `content` is the Content-Type, and `within` the timeout in seconds.
        """

    def send_raw(self, method: str, path: str, body: bytes | None, within: float, **headers: str) -> tuple[int, bytes]:
        """Send a request through the API server's proxy, and return the target's status and body.

        Raises ApiError only if the error comes from the API server itself.
        """

    def now(self) -> datetime:
        """Return the current time by the API server's clock."""


class DryRun:
    """A transport that turns every write into a server-side dry run."""

    def __init__(self, real: Transport) -> None:
        self._real = real

    def send(self, method: str, path: str, query: Mapping[str, Any], body: Any, content: str, within: float) -> bytes:
        """Send an API request, with `dryRun=All` unless it is a GET."""
        if method == "DELETE":  # the API server disregards the query of a deletion that has a body
            body = {**body, "dryRun": ["All"]}
        dry = {} if method == "GET" else {"dryRun": "All"}
        return self._real.send(method, path, {**query, **dry}, body, content, within)

    def send_raw(self, method: str, path: str, body: bytes | None, within: float, **headers: str) -> tuple[int, bytes]:
        """Raise TypeError, because a request that is proxied to a pod cannot be a dry run."""
        del body, within, headers
        raise TypeError(f"{method} {path} is proxied to a pod, so it cannot be sent as a dry run")

    def now(self) -> datetime:
        return self._real.now()


class Cluster:
    """A thread-safe Kubernetes API client for one context. Objects are plain dicts, and a `kind` is a plural: "pods".

    Its methods raise ApiError or a subclass, never the exceptions of the `kubernetes` package.
    """

    def __init__(self, transport: Transport, context: str, server: str) -> None:
        self.context = context
        self.server = server
        self.mutations: list[str] = []
        self._transport = transport

    @classmethod
    def connect(cls, kubeconfig: Path | Sequence[Path], context: str | None, within: float | None = None) -> Cluster:
        """Return a client, after checking that the API server responds in `within` seconds.

        Raises Refusal if the kubeconfig or context is missing, or the server does not respond. Commands get the
        arguments from `holdfast.clusters.choice`.
        """
        from holdfast.kube.connecting import open_transport

        transport, name = open_transport(kubeconfig, context, within or scale_timeout(Limits().connect))
        return cls(transport, name, transport.server)

    @property
    def travel_s(self) -> float:
        """The latency of the first API call in seconds, which is added to the timeout of every later call."""
        return float(getattr(self._transport, "travel_s", 0.0))

    def unrecorded(self) -> Cluster:
        """Return a client on the same connection whose writes are not logged in this client's `mutations`."""
        return Cluster(self._transport, self.context, self.server)

    def dry(self) -> Cluster:
        """Return a client whose writes are server-side dry runs: checked by RBAC and admission, but not stored."""
        return Cluster(DryRun(self._transport), self.context, self.server)

    def get(self, kind: str, name: str, namespace: str | None = None) -> Json:
        """Return one object. Raises NotFound if it does not exist."""
        return self._json("GET", kind_of(kind).path(namespace, name))

    def list(self, kind: str, namespace: str | None = None, labels: str = "", fields: str = "") -> Objects:
        """Return the objects in a namespace, or in all if it is None, filtered by label and field selectors."""
        query = {"labelSelector": labels, "fieldSelector": fields}
        return self._json("GET", kind_of(kind).path(namespace), query).get("items") or []

    def create(self, kind: str, body: Json, namespace: str | None = None) -> Json:
        """Create an object and return it. Raises Conflict if it already exists."""
        name = str(body.get("metadata", {}).get("name", ""))
        self._record("create", kind, name, namespace)
        query = {"fieldManager": _FIELD_MANAGER}
        return self._json("POST", kind_of(kind).path(namespace), query, body)

    def apply(self, body: Json, namespace: str | None = None) -> Json:
        """Create or update an object with server-side apply, overriding conflicts, and return it."""
        kind, metadata = kind_of_object(body), body["metadata"]
        target_namespace = metadata.get("namespace") or namespace
        self._record("apply", kind.plural, metadata["name"], target_namespace)
        query = {"fieldManager": _FIELD_MANAGER, "force": "true"}
        path = kind.path(target_namespace, metadata["name"])
        return self._json("PATCH", path, query, body, "application/apply-patch+yaml")

    def patch(
        self,
        kind: str,
        name: str,
        body: Any,
        namespace: str | None = None,
        *,
        how: Literal["merge", "json", "strategic"] = "merge",
        subresource: str = "",
    ) -> Json:
        """Patch an object and return it. `how` is the patch type; for "json", `body` is a list of operations."""
        self._record("patch", kind, name, namespace, subresource)
        path = kind_of(kind).path(namespace, name, subresource)
        body = [*body] if how == "json" else body  # `kubernetes` would send anything but a list as a strategic patch
        return self._json("PATCH", path, {"fieldManager": _FIELD_MANAGER}, body, _PATCHES[how])

    def delete(self, kind: str, name: str, namespace: str | None = None, *, grace: int | None = None) -> None:
        """Delete an object if it exists, with a grace period of `grace` seconds if given."""
        self._record("delete", kind, name, namespace)
        body: Json = {"propagationPolicy": "Background"}
        if grace is not None:
            body["gracePeriodSeconds"] = grace
        try:
            self._json("DELETE", kind_of(kind).path(namespace, name), {}, body)
        except ApiError as error:
            if error.status != 404:
                raise

    def evict(self, pod: str, namespace: str, uid: str = "") -> None:
        """Evict a pod. Pass its `uid` to spare a replacement with the same name.

        Raises ApiError with status 429 if the eviction is not allowed at the moment.
        """
        self._record("evict", "pods", pod, namespace)
        metadata = {"name": pod, "namespace": namespace}
        body: Json = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": metadata}
        if uid:
            body["deleteOptions"] = {"preconditions": {"uid": uid}}
        self._json("POST", kind_of("pods").path(namespace, pod, "eviction"), {}, body)

    def token(self, account: str, namespace: str, seconds: int) -> str:
        """Create a service account token that expires after `seconds` (at least 600)."""
        self._record("create", "serviceaccounts", account, namespace, "token")
        body = {
            "apiVersion": "authentication.k8s.io/v1",
            "kind": "TokenRequest",
            "spec": {"expirationSeconds": seconds},
        }
        path = kind_of("serviceaccounts").path(namespace, account, "token")
        return str(self._json("POST", path, {}, body)["status"]["token"])

    def exec(
        self,
        namespace: str,
        pod: str,
        command: Sequence[str],
        *,
        container: str | None = None,
        stdin: bytes | None = None,
        within: float = 10.0,
    ) -> ExecResult:
        """Run a command in a container, and return its output and exit code. A non-zero exit code raises no error."""
        return execute(self._streams(), namespace, pod, command, container, stdin, within)

    def dialogue(self, namespace: str, pod: str, command: Sequence[str], container: str | None = None) -> ExecSession:
        """Start a long-running command in a container, and return a session for sending requests to its stdin."""
        return ExecSession(self._streams(), namespace, pod, command, container)

    def _streams(self) -> ApiTransport:
        """Return the transport for exec and port-forward. Raises TypeError for a fake or dry-run transport."""
        from holdfast.kube.transport import ApiTransport

        if not isinstance(self._transport, ApiTransport):
            raise TypeError("commands in containers need a connection to a real cluster")
        return self._transport

    def logs(
        self,
        namespace: str,
        pod: str,
        container: str | None = None,
        *,
        previous: bool = False,
        since_s: int | None = None,
        tail: int | None = None,
        timestamps: bool = False,
        limit_bytes: int | None = None,
    ) -> str:
        """Return a container's log, or with `previous` the log from before its last restart."""
        query = {
            "container": container,
            "previous": "true" if previous else None,
            "sinceSeconds": since_s,
            "tailLines": tail,
            "timestamps": "true" if timestamps else None,
            "limitBytes": limit_bytes,
        }
        path = kind_of("pods").path(namespace, pod, "log")
        return self._transport.send("GET", path, query, None, "", api_timeout_s()).decode(errors="replace")

    def proxy(
        self,
        namespace: str,
        pod: str,
        port: int,
        method: str,
        path: str,
        body: Json | None = None,
        within: float = 5.0,
        headers: Mapping[str, str] | None = None,
    ) -> tuple[int, bytes]:
        """Send an HTTP request to a pod through the API server's proxy, and return the pod's status and body.

        Raises ApiError if the API server cannot reach the pod, and Unreachable after `within` seconds.
        """
        address = kind_of("pods").path(namespace, f"{pod}:{port}", f"proxy/{path.lstrip('/')}")
        payload = None if body is None else json.dumps(body).encode()
        return self._transport.send_raw(method, address, payload, within, **(headers or {}))

    def forward(
        self,
        namespace: str,
        pod: str,
        port: int,
        method: str,
        path: str,
        body: Json | None = None,
        within: float = 5.0,
        headers: Mapping[str, str] | None = None,
    ) -> tuple[int, bytes]:
        """Send an HTTP request to a pod through a port-forward via its kubelet, and return the status and body."""
        payload = b"" if body is None else json.dumps(body).encode()
        fields = {"host": pod, "content-length": len(payload), **(headers or {})}
        lines = [f"{method} /{path.lstrip('/')} HTTP/1.1", *(f"{name}: {value}" for name, value in fields.items())]
        head = "\r\n".join([*lines, "", ""])
        address = kind_of("pods").path(namespace, pod)
        return forwarding.exchange(self._streams(), address, port, head.encode() + payload, within)

    def serves(self, api: str) -> bool:
        """Return whether the cluster serves this "<group>/<version>". The check needs no special permission."""
        try:
            self._json("GET", f"/apis/{api}")
        except NotFound, Forbidden:
            return False
        return True

    def namespaced_kinds(self) -> Sequence[str]:
        """Return every resource type that is deleted with its namespace, as "<group>/<version>/<plural>"."""
        apis = [group["preferredVersion"]["groupVersion"] for group in self._json("GET", "/apis")["groups"]]
        paths = {"v1": "/api/v1"} | {api: f"/apis/{api}" for api in apis}
        kinds = []
        for api, path in paths.items():
            for resource in self._json("GET", path)["resources"]:
                if resource["namespaced"] and {"list", "delete"} <= set(resource["verbs"]):
                    kinds.append(f"{api}/{resource['name']}")
        return kinds

    def allowed(
        self, verb: str, kind: str, namespace: str | None = None, subresource: str = "", name: str = ""
    ) -> bool:
        """Return whether the current account may perform this action, using a SelfSubjectAccessReview."""
        resource = kind_of(kind)
        attributes = {"verb": verb, "group": resource.group, "resource": resource.plural}
        attributes |= {"namespace": namespace or "", "subresource": subresource, "name": name}
        review = {
            "apiVersion": "authorization.k8s.io/v1",
            "kind": "SelfSubjectAccessReview",
            "spec": {"resourceAttributes": attributes},
        }
        response = self._json("POST", kind_of("selfsubjectaccessreviews").path(None), {}, review)
        return bool(response.get("status", {}).get("allowed"))

    def version(self) -> str:
        """Return the API server's version, such as v1.36.3."""
        return str(self._json("GET", "/version")["gitVersion"])

    def now(self) -> datetime:
        """Return the API server's time, accurate to a second. Use it to compute the age of objects."""
        return self._transport.now()

    def timestamp(self) -> float:
        """Return the cluster's Unix time. It has fractions of a second if this machine's clock agrees with it."""
        return precise_timestamp(self.now())

    def _json(
        self,
        method: str,
        path: str,
        query: Json | None = None,
        body: Any = None,
        content: str = "application/json",
    ) -> Json:
        """Send an API request with the default timeout, and return the parsed JSON response."""
        data = self._transport.send(method, path, query or {}, body, content, api_timeout_s())
        try:
            response: Json = json.loads(data)
        except ValueError as error:
            raise NotKubernetes(
                200, "not a Kubernetes response", f"the answer to {method} {path} is no JSON"
            ) from error
        return response

    def _record(self, verb: str, kind: str, name: str, namespace: str | None, subresource: str = "") -> None:
        """Log a write in `mutations`, such as "delete pods web-0 in blog"."""
        resource = f"{kind}/{subresource}" if subresource else kind
        scope = f" in {namespace}" if namespace else ""
        self.mutations.append(f"{verb} {resource} {name}{scope}")
