"""An API server in memory that keeps what is written, with controllers, scheduler and kubelets that act at once."""

from __future__ import annotations

import itertools
import json
from collections.abc import Callable, Mapping
from typing import Any

from holdfast.kube.errors import error_for
from holdfast.kube.kinds import kind_of
from holdfast.observer.install import INSTANCE, NAMESPACE
from holdfast.observer.instances import nodes_of
from support.tests.fakes.api_fake import _REVIEWS, FakeApi, Json, matches_label_selector

READY = {"conditions": [{"type": "Ready", "status": "True"}]}
FULL = {"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "no cpu"}]}
_VERBS = {"GET": "get", "POST": "create", "PATCH": "patch", "DELETE": "delete"}
_SERVED = ("pods", "configmaps", "secrets", "serviceaccounts", "events")


def waiting(reason: str, message: str = "", **more: Any) -> Json:
    """The status of a pod whose container does not run."""
    return {"containerStatuses": [{"state": {"waiting": {"reason": reason, "message": message}}, **more}]}


def merged(body: Any, change: Any) -> Any:
    """Return `body` with the JSON merge patch `change` applied."""
    if not isinstance(change, dict):
        return change
    body = body if isinstance(body, dict) else {}
    patched = {key: merged(body.get(key), value) for key, value in change.items()}
    return {key: value for key, value in (body | patched).items() if value is not None}


class Nodes(FakeApi):
    """A fake API server that applies writes and schedules pods on `count` nodes.

    `status_of(image, node)` returns the status of a new pod, or None if the pod is not to be created.
    """

    def __init__(self, count: int = 3) -> None:
        super().__init__()
        self.status_of: Callable[[str, str], Json | None] = lambda image, node: READY
        self.before: Callable[[str, str], object] = lambda method, path: None  # runs before each call
        self.posts: list[tuple[str, Mapping[str, str]]] = []  # to agents: path and headers
        self.probing = 0
        self._numbers = itertools.count()
        for number in range(count):
            self.node(f"n{number:03d}")

    def node(self, name: str, labels: Mapping[str, str] | None = None, **body: Any) -> None:
        """Add a node, which by default is ready and runs Linux."""
        metadata = {"labels": {"kubernetes.io/os": "linux", **(labels or {})}}
        self.put("nodes", name, **{"metadata": metadata, "status": READY, **body})

    def put(self, kind: str, name: str, namespace: str | None = None, **body: Any) -> Json:
        stored = super().put(kind, name, namespace, **body)
        stored["metadata"] |= {"namespace": namespace} if namespace else {}
        return stored

    def all(self, kind: str, namespace: str | None = NAMESPACE) -> dict[str, Json]:
        """Return the objects of a kind in a namespace, by name."""
        return {name: body for (where, name), body in self.objects.items() if where == kind_of(kind).path(namespace)}

    def send_raw(self, method: str, path: str, body: bytes | None, within: float, **headers: str) -> tuple[int, bytes]:
        self.posts.append((path, headers))
        return 200, json.dumps({"now": 1.0, "running": self.probing, "addresses": [], "error": ""}).encode()

    def send(self, method: str, path: str, query: Mapping[str, Any], body: Any, content: str, within: float) -> bytes:
        self.before(method, path)
        if path == _REVIEWS:
            return super().send(method, path, query, body, content, within)
        self.calls.append(f"{method} {path}")
        if path in ("/apis", "/api/v1"):
            resources = [{"name": plural, "namespaced": True, "verbs": ["list", "delete"]} for plural in _SERVED]
            return json.dumps({"groups": [], "resources": resources}).encode()
        segments = path.strip("/").split("/")[2 if path.startswith("/api/") else 3 :]
        if not segments:
            raise error_for(404, "NotFound", path)
        namespace = segments[1] if segments[0] == "namespaces" and segments[2:] else None
        kind, name = [*(segments[2:] if namespace else segments), ""][:2]
        verb = "list" if method == "GET" and not name else _VERBS[method]
        if {(verb, kind), (verb, f"{kind}@{namespace}")} & self.forbidden:
            raise error_for(403, "Forbidden", f"cannot {verb} {kind}")
        if verb == "list":
            return json.dumps({"items": self._list(kind, namespace, str(query.get("labelSelector") or ""))}).encode()
        if verb != "get":
            self.mutating.append(f"{method} {path}")
        response = json.dumps(
            self._handle_object_request(
                verb, kind, name or body["metadata"]["name"], namespace, body, "apply" in content
            )
        )
        if verb != "get" and kind in ("daemonsets", "deployments"):
            self.control()
        return response.encode()

    def _list(self, kind: str, namespace: str | None, labels: str) -> list[Json]:
        of_kind = [body for (list_path, _), body in sorted(self.objects.items()) if list_path.endswith(f"/{kind}")]
        in_namespace = [body for body in of_kind if namespace in (None, body["metadata"].get("namespace"))]
        return [body for body in in_namespace if matches_label_selector(body["metadata"]["labels"], labels)]

    def _handle_object_request(
        self, verb: str, kind: str, name: str, namespace: str | None, body: Any, applied: bool
    ) -> Json:
        stored = self.all(kind, namespace).get(name)
        if verb == "create" and stored:
            raise error_for(409, "AlreadyExists", name)
        if (
            not stored
            and (verb == "create" or applied)
            and (not namespace or namespace in self.all("namespaces", None))
        ):
            stored = self.put(kind, name, namespace, metadata={"creationTimestamp": self.now().isoformat()})
        if not stored:
            raise error_for(404, "NotFound", name)
        if verb == "delete":
            self.drop(kind, name, namespace)
            for key in [key for key in self.objects if kind == "namespaces" and f"/namespaces/{name}/" in key[0]]:
                del self.objects[key]
        elif verb != "get":
            version = stored["metadata"]["resourceVersion"]
            if body.get("metadata", {}).get("resourceVersion", version) != version:
                raise error_for(409, "Conflict", name)
            stored.update(merged(merged(stored, body), {"metadata": {"resourceVersion": str(int(version) + 1)}}))
        return stored

    def control(self) -> None:
        """Create the missing pods of each DaemonSet and Deployment, and delete pods that no workload wants."""
        wanted = {}
        for name, body in (self.all("daemonsets") | self.all("deployments")).items():
            nodes = ["n000"] * body["spec"]["replicas"] if "replicas" in body["spec"] else nodes_of(body)
            wanted |= {(name, node): body for node in nodes}
        for name, pod in self.all("pods").items():
            if pod["owner"] in wanted:
                del wanted[pod["owner"]]
            else:
                self.drop("pods", name, NAMESPACE)
        for (name, node), body in wanted.items():
            spec, labels = body["spec"]["template"]["spec"], body["spec"]["template"]["metadata"]["labels"]
            if (status := self.status_of(spec["containers"][0]["image"], node)) is not None:
                pod_fields = {"metadata": {"labels": labels}, "spec": {**spec, "nodeName": node}, "status": status}
                self.put("pods", f"{name}-{next(self._numbers)}", NAMESPACE, owner=(name, node), **pod_fields)
                body["status"] = {"numberReady": 1} if status is READY else body.get("status", {})

    def agents(self, image: str = "") -> dict[str, str]:
        """The observer's pods by node, of one image or of all."""
        pods = self._list("pods", NAMESPACE, f"holdfast.dev/role=observer,{INSTANCE}")
        chosen = [pod for pod in pods if image in ("", pod["spec"]["containers"][0]["image"])]
        return {pod["spec"]["nodeName"]: pod["metadata"]["name"] for pod in chosen}
