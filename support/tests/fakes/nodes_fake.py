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
from support.tests.fakes.api_fake import _REVIEWS, FakeApi, Json, selected

READY = {"conditions": [{"type": "Ready", "status": "True"}]}
FULL = {"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "no cpu"}]}
_VERBS = {"GET": "get", "POST": "create", "PATCH": "patch", "DELETE": "delete"}
_SERVED = ("pods", "configmaps", "secrets", "serviceaccounts", "events")


def waiting(reason: str, message: str = "", **more: Any) -> Json:
    """The status of a pod whose container does not run."""
    return {"containerStatuses": [{"state": {"waiting": {"reason": reason, "message": message}}, **more}]}


def merged(body: Any, change: Any) -> Any:
    """As a JSON merge patch."""
    if not isinstance(change, dict):
        return change
    body = body if isinstance(body, dict) else {}
    return {
        key: one
        for key, one in (body | {k: merged(body.get(k), v) for k, v in change.items()}).items()
        if one is not None
    }


class Nodes(FakeApi):
    """`status_of` says how a pod with an image fares on a node; None: none is made."""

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
        """A ready Linux node, unless told otherwise."""
        metadata = {"labels": {"kubernetes.io/os": "linux", **(labels or {})}}
        self.put("nodes", name, **{"metadata": metadata, "status": READY, **body})

    def put(self, kind: str, name: str, namespace: str | None = None, **body: Any) -> Json:
        found = super().put(kind, name, namespace, **body)
        found["metadata"] |= {"namespace": namespace} if namespace else {}
        return found

    def all(self, kind: str, namespace: str | None = NAMESPACE) -> dict[str, Json]:
        """By name."""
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
            resources = [{"name": one, "namespaced": True, "verbs": ["list", "delete"]} for one in _SERVED]
            return json.dumps({"groups": [], "resources": resources}).encode()
        words = path.strip("/").split("/")[2 if path.startswith("/api/") else 3 :]
        if not words:
            raise error_for(404, "NotFound", path)
        namespace = words[1] if words[0] == "namespaces" and words[2:] else None
        kind, name = [*(words[2:] if namespace else words), ""][:2]
        verb = "list" if method == "GET" and not name else _VERBS[method]
        if {(verb, kind), (verb, f"{kind}@{namespace}")} & self.forbidden:
            raise error_for(403, "Forbidden", f"cannot {verb} {kind}")
        if verb == "list":
            return json.dumps({"items": self._list(kind, namespace, str(query.get("labelSelector") or ""))}).encode()
        if verb != "get":
            self.mutating.append(f"{method} {path}")
        answer = json.dumps(
            self._one(verb, kind, name or body["metadata"]["name"], namespace, body, "apply" in content)
        )
        if verb != "get" and kind in ("daemonsets", "deployments"):
            self.control()
        return answer.encode()

    def _list(self, kind: str, namespace: str | None, labels: str) -> list[Json]:
        found = [body for (where, _), body in sorted(self.objects.items()) if where.endswith(f"/{kind}")]
        there = [body for body in found if namespace in (None, body["metadata"].get("namespace"))]
        return [body for body in there if selected(body["metadata"]["labels"], labels)]

    def _one(self, verb: str, kind: str, name: str, namespace: str | None, body: Any, applied: bool) -> Json:
        found = self.all(kind, namespace).get(name)
        if verb == "create" and found:
            raise error_for(409, "AlreadyExists", name)
        if not found and (verb == "create" or applied) and (not namespace or namespace in self.all("namespaces", None)):
            found = self.put(kind, name, namespace, metadata={"creationTimestamp": self.now().isoformat()})
        if not found:
            raise error_for(404, "NotFound", name)
        if verb == "delete":
            self.drop(kind, name, namespace)
            for key in [key for key in self.objects if kind == "namespaces" and f"/namespaces/{name}/" in key[0]]:
                del self.objects[key]
        elif verb != "get":
            version = found["metadata"]["resourceVersion"]
            if body.get("metadata", {}).get("resourceVersion", version) != version:
                raise error_for(409, "Conflict", name)
            found.update(merged(merged(found, body), {"metadata": {"resourceVersion": str(int(version) + 1)}}))
        return found

    def control(self) -> None:
        """Gives each workload its pods, and takes away those of none."""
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
                own = {"metadata": {"labels": labels}, "spec": {**spec, "nodeName": node}, "status": status}
                self.put("pods", f"{name}-{next(self._numbers)}", NAMESPACE, owner=(name, node), **own)
                body["status"] = {"numberReady": 1} if status is READY else body.get("status", {})

    def agents(self, image: str = "") -> dict[str, str]:
        """The observer's pods by node, of one image or of all."""
        pods = self._list("pods", NAMESPACE, f"holdfast.dev/role=observer,{INSTANCE}")
        chosen = [pod for pod in pods if image in ("", pod["spec"]["containers"][0]["image"])]
        return {pod["spec"]["nodeName"]: pod["metadata"]["name"] for pod in chosen}
