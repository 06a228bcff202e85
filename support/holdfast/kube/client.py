"""The cluster client: plain JSON, a deadline on every call, and a log of every mutation."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, Protocol

from holdfast.base.limits import Limits, api_call_s, patiently
from holdfast.kube import forwarding
from holdfast.kube.clock import refined
from holdfast.kube.errors import ApiError, Forbidden, NotFound
from holdfast.kube.execution import ExecResult, ExecSession, execute
from holdfast.kube.kinds import Json, kind_of, kind_of_object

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
    """What the cluster client needs below it; the unit tests put a recording fake here."""

    def send(self, method: str, path: str, query: Mapping[str, Any], body: Any, content: str, within: float) -> bytes:
        """The body of a good answer; ApiError for any other."""

    def send_raw(self, method: str, path: str, body: bytes | None, within: float, **headers: str) -> tuple[int, bytes]:
        """Status and body, whatever the status; ApiError only when the API server itself refuses."""

    def now(self) -> datetime:
        """The time by the API server's clock."""


class DryRun:
    """A transport that changes nothing."""

    def __init__(self, real: Transport) -> None:
        self._real = real

    def send(self, method: str, path: str, query: Mapping[str, Any], body: Any, content: str, within: float) -> bytes:
        if method == "DELETE":  # the API server disregards the query of a deletion that has a body
            body = {**body, "dryRun": ["All"]}
        dry = {} if method == "GET" else {"dryRun": "All"}
        return self._real.send(method, path, {**query, **dry}, body, content, within)

    def send_raw(self, method: str, path: str, body: bytes | None, within: float, **headers: str) -> tuple[int, bytes]:
        del body, within, headers
        raise TypeError(f"there is no dry run of {method} {path}")

    def now(self) -> datetime:
        return self._real.now()


class Cluster:
    """One cluster under one context. Thread-safe. Raises ApiError and its narrower kinds, never the package's own."""

    def __init__(self, transport: Transport, context: str, server: str) -> None:
        self.context = context
        self.server = server
        self.mutations: list[str] = []
        self._transport = transport

    @classmethod
    def connect(cls, kubeconfig: Path | Sequence[Path], context: str | None, within: float | None = None) -> Cluster:
        """A client whose server has answered once, `within` seconds at most; `holdfast.clusters.choice` chooses it.

        Raises Refusal when there is no configuration, no such context, or no answer.
        """
        from holdfast.kube.connecting import open_transport

        transport, name = open_transport(kubeconfig, context, within or patiently(Limits().connect))
        return cls(transport, name, transport.server)

    @property
    def travel_s(self) -> float:
        """The seconds that the first call took, which every call gets on top of its timeout."""
        return float(getattr(self._transport, "travel_s", 0.0))

    def unrecorded(self) -> Cluster:
        """The same connection for bookkeeping, which is no part of `mutations`."""
        return Cluster(self._transport, self.context, self.server)

    def dry(self) -> Cluster:
        """The same connection for server-side dry runs: changes pass RBAC and admission, and are not stored."""
        return Cluster(DryRun(self._transport), self.context, self.server)

    def get(self, kind: str, name: str, namespace: str | None = None) -> Json:
        """One object; NotFound when it does not exist."""
        return self._json("GET", kind_of(kind).path(namespace, name))

    def list(self, kind: str, namespace: str | None = None, labels: str = "", fields: str = "") -> Objects:
        """Objects of one namespace, or of all (None), narrowed by label and field selectors."""
        query = {"labelSelector": labels, "fieldSelector": fields}
        return self._json("GET", kind_of(kind).path(namespace), query).get("items") or []

    def create(self, kind: str, body: Json, namespace: str | None = None) -> Json:
        """Raises Conflict if the object exists."""
        name = str(body.get("metadata", {}).get("name", ""))
        self._record("create", kind, name, namespace)
        query = {"fieldManager": _FIELD_MANAGER}
        return self._json("POST", kind_of(kind).path(namespace), query, body)

    def apply(self, body: Json, namespace: str | None = None) -> Json:
        """Server-side apply, forcing conflicts."""
        kind, metadata = kind_of_object(body), body["metadata"]
        home = metadata.get("namespace") or namespace
        self._record("apply", kind.plural, metadata["name"], home)
        query = {"fieldManager": _FIELD_MANAGER, "force": "true"}
        path = kind.path(home, metadata["name"])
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
        """Changes parts of an object; `body` is a list for `json`, an object otherwise."""
        self._record("patch", kind, name, namespace, subresource)
        path = kind_of(kind).path(namespace, name, subresource)
        body = [*body] if how == "json" else body  # the package would send anything else as a strategic patch
        return self._json("PATCH", path, {"fieldManager": _FIELD_MANAGER}, body, _PATCHES[how])

    def delete(self, kind: str, name: str, namespace: str | None = None, *, grace: int | None = None) -> None:
        """Deletes an object, with a grace period of `grace` seconds if given. A missing object is no error."""
        self._record("delete", kind, name, namespace)
        body: Json = {"propagationPolicy": "Background"}
        if grace is not None:
            body["gracePeriodSeconds"] = grace
        try:
            self._json("DELETE", kind_of(kind).path(namespace, name), {}, body)
        except ApiError as error:
            if error.status != 404:  # gone already is what was asked for
                raise

    def evict(self, pod: str, namespace: str, uid: str = "") -> None:
        """Evicts a pod; with a `uid`, not its successor. Raises ApiError with status 429 if that is not allowed now."""
        self._record("evict", "pods", pod, namespace)
        metadata = {"name": pod, "namespace": namespace}
        body: Json = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": metadata}
        body |= {"deleteOptions": {"preconditions": {"uid": uid}}} if uid else {}
        self._json("POST", kind_of("pods").path(namespace, pod, "eviction"), {}, body)

    def token(self, account: str, namespace: str, seconds: int) -> str:
        """A service account token that expires after `seconds` (at least 600)."""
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
        """Runs a command in a container and waits for its end; a bad exit code is an answer, not an error."""
        return execute(self._streams(), namespace, pod, command, container, stdin, within)

    def dialogue(self, namespace: str, pod: str, command: Sequence[str], container: str | None = None) -> ExecSession:
        """Starts a long-running command that answers requests on its stdin."""
        return ExecSession(self._streams(), namespace, pod, command, container)

    def _streams(self) -> ApiTransport:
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
    ) -> str:
        """The container's log, or that of its `previous` run."""
        query = {
            "container": container,
            "previous": "true" if previous else None,
            "sinceSeconds": since_s,
            "tailLines": tail,
        }
        path = kind_of("pods").path(namespace, pod, "log")
        return self._transport.send("GET", path, query, None, "", api_call_s()).decode(errors="replace")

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
        """One HTTP exchange with a pod through the API server; any status of the pod is an answer.

        Raises ApiError when the API server cannot reach the pod, Unreachable when nothing came back in time.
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
        """The same by port-forward, which takes the kubelet's way into the pod."""
        payload = b"" if body is None else json.dumps(body).encode()
        fields = {"host": pod, "content-length": len(payload), **(headers or {})}
        lines = [f"{method} /{path.lstrip('/')} HTTP/1.1", *(f"{name}: {value}" for name, value in fields.items())]
        head = "\r\n".join([*lines, "", ""])
        address = kind_of("pods").path(namespace, pod)
        return forwarding.exchange(self._streams(), address, port, head.encode() + payload, within)

    def serves(self, api: str) -> bool:
        """Whether it has this <group>/<version>. Every account may ask that."""
        try:
            self._json("GET", f"/apis/{api}")
        except (NotFound, Forbidden):
            return False
        return True

    def namespaced_kinds(self) -> Sequence[str]:
        """Every kind of object that is deleted with its namespace, as "<group>/<version>/<plural>"."""
        groups = [one["preferredVersion"]["groupVersion"] for one in self._json("GET", "/apis")["groups"]]
        paths = {"v1": "/api/v1"} | {api: f"/apis/{api}" for api in groups}
        return [
            f"{api}/{one['name']}"
            for api, path in paths.items()
            for one in self._json("GET", path)["resources"]
            if one["namespaced"] and {"list", "delete"} <= {*one["verbs"]}
        ]

    def allowed(
        self, verb: str, kind: str, namespace: str | None = None, subresource: str = "", name: str = ""
    ) -> bool:
        """Whether RBAC allows this, by a SelfSubjectAccessReview."""
        known = kind_of(kind)
        attributes = {"verb": verb, "group": known.group, "resource": known.plural}
        attributes |= {"namespace": namespace or "", "subresource": subresource, "name": name}
        review = {
            "apiVersion": "authorization.k8s.io/v1",
            "kind": "SelfSubjectAccessReview",
            "spec": {"resourceAttributes": attributes},
        }
        answer = self._json("POST", kind_of("selfsubjectaccessreviews").path(None), {}, review)
        return bool(answer.get("status", {}).get("allowed"))

    def version(self) -> str:
        """The version that the API server tells, such as v1.36.3."""
        return str(self._json("GET", "/version")["gitVersion"])

    def now(self) -> datetime:
        """The API server's time, to a second. Use it for the age of objects."""
        return self._transport.now()

    def timestamp(self) -> float:
        """Return the cluster's Unix time. It has fractions of a second if this machine's clock agrees with it."""
        return refined(self.now())

    def _json(
        self,
        method: str,
        path: str,
        query: Json | None = None,
        body: Any = None,
        content: str = "application/json",
    ) -> Json:
        answer: Json = json.loads(self._transport.send(method, path, query or {}, body, content, api_call_s()))
        return answer

    def _record(self, verb: str, kind: str, name: str, namespace: str | None, part: str = "") -> None:
        place = f" in {namespace}" if namespace else ""
        self.mutations.append(f"{verb} {kind}{'/' + part if part else ''} {name}{place}")
