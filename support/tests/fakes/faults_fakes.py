"""An in-memory cluster for testing faults. It stores objects, records commands and simulates RBAC."""

from __future__ import annotations

import copy
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from types import SimpleNamespace
from typing import Any, cast

from holdfast.faults.base import NothingToRevert
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, Conflict, NotFound
from holdfast.kube.execution import ExecResult
from holdfast.kube.rbac import Permission
from holdfast.profiles.workload import WorkloadSection
from support.tests.fakes.api_fake import matches_label_selector

Json = dict[str, Any]
# The workloads of the cluster that `shop` returns.
PARTS = {"database": WorkloadSection.model_validate({"statefulset": "db", "replicas": 3})}


@dataclass
class Sweep(NothingToRevert):
    """A fault that targets a whole namespace rather than named pods. Injecting it deletes the pod db-0."""

    namespace: str
    kind: str = "sweep"
    target: str = "every instance"
    seconds: float = 0.0

    def required_permissions(self) -> Sequence[Permission]:
        return []

    def precheck(self, cluster: Cluster) -> str:
        return "there"

    def inject(self, cluster: Cluster) -> None:
        cluster.delete("pods", "db-0", self.namespace)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        return "gone"


class FakeCluster:
    """An in-memory replacement for `Cluster` that records every write in `mutations`."""

    def __init__(self) -> None:
        self.context = "test"
        self.travel_s = 0.0
        self.mutations: list[str] = []
        self.grace_periods: list[int | None] = []  # the grace period of each deletion, in seconds
        self.commands: list[tuple[str, Sequence[str]]] = []
        self.objects: dict[tuple[str, str | None, str], Json] = {}
        self.forbidden: set[tuple[str, str]] = set()
        self.eviction_statuses: dict[str, int] = {}  # pod -> the HTTP status with which its eviction is rejected
        self.synced: set[str] = set()  # objects that are put back right after each patch, as by GitOps
        self.answer: Callable[[str, Sequence[str]], ExecResult] = lambda pod, command: ExecResult("", "", 0)
        self.dry_run_errors: dict[str, ApiError] = {}  # by verb
        self._version = 0

    def as_cluster(self) -> Cluster:
        return cast(Cluster, self)

    def dry(self) -> Any:
        """Return a dry-run client. Its writes change nothing, but raise the errors in `dry_run_errors`."""

        def call(verb: str, *_: object, **__: object) -> None:
            if verb in self.dry_run_errors:
                raise self.dry_run_errors[verb]

        changes = {verb: partial(call, verb) for verb in ("create", "patch", "delete", "evict")}
        return SimpleNamespace(get=self.get, allowed=self.allowed, **changes)

    def version(self) -> str:
        return "v1.36.3"

    def now(self) -> datetime:
        """Return the API server's current time."""
        return datetime.now(UTC)

    def put(self, kind: str, body: Json, namespace: str | None = None) -> None:
        self._version += 1
        body["metadata"] = {"uid": f"uid-{self._version}", "labels": {}} | body["metadata"]
        body["metadata"]["resourceVersion"] = str(self._version)
        body["metadata"].setdefault("creationTimestamp", "2026-01-01T00:00:00Z")
        self.objects[kind, namespace, body["metadata"]["name"]] = body

    def get(self, kind: str, name: str, namespace: str | None = None) -> Json:
        if (kind, namespace, name) not in self.objects:
            raise NotFound(404, "NotFound", name)
        return copy.deepcopy(self.objects[kind, namespace, name])

    def list(self, kind: str, namespace: str | None = None, labels: str = "", fields: str = "") -> list[Json]:
        return [
            copy.deepcopy(body)
            for (object_kind, object_namespace, _), body in self.objects.items()
            if object_kind == kind
            and object_namespace == namespace
            and matches_label_selector(body["metadata"]["labels"], labels)
        ]

    def create(self, kind: str, body: Json, namespace: str | None = None) -> Json:
        self.mutations.append(f"create {kind}")
        if (kind, namespace, body["metadata"]["name"]) in self.objects:
            raise Conflict(409, "AlreadyExists", body["metadata"]["name"])
        self.put(kind, copy.deepcopy(body), namespace)
        return self.get(kind, body["metadata"]["name"], namespace)

    def patch(self, kind: str, name: str, body: Any, namespace: str | None = None, **_: Any) -> Json:
        self.mutations.append(f"patch {kind}")
        current = self.get(kind, name, namespace)
        if isinstance(body, list):  # a JSON patch that replaces one part of the description
            body = {"spec": {body[0]["path"].rpartition("/")[2]: body[0]["value"]}}
        changed = {part: current.get(part, {}) | body.get(part, {}) for part in ("metadata", "spec", "status", "data")}
        self.put(kind, current if name in self.synced else current | changed, namespace)
        return copy.deepcopy(current | changed)

    def delete(self, kind: str, name: str, namespace: str | None = None, *, grace: int | None = None) -> None:
        self.mutations.append(f"delete {kind} {name}")
        self.grace_periods.append(grace)
        self.objects.pop((kind, namespace, name), None)

    def evict(self, pod: str, namespace: str) -> None:
        self.mutations.append(f"evict {pod}")
        if pod in self.eviction_statuses:
            raise ApiError(
                self.eviction_statuses[pod], "TooManyRequests", "the budget needs it", {"DisruptionBudget": "needs 2"}
            )
        self.objects.pop(("pods", namespace, pod), None)

    def exec(self, namespace: str, pod: str, command: Sequence[str], **_: Any) -> ExecResult:
        self.mutations.append(f"exec {pod}")
        self.commands.append((pod, command))
        return self.answer(pod, command)

    def allowed(
        self, verb: str, kind: str, namespace: str | None = None, subresource: str = "", name: str = ""
    ) -> bool:
        return (verb, kind) not in self.forbidden


def ready_pod(name: str, *, ready: bool = True, container: str = "postgres", owner: str = "StatefulSet") -> Json:
    """A pod with one running container."""
    return {
        "metadata": {"name": name, "ownerReferences": [{"kind": owner, "name": "db"}]},
        "spec": {"containers": [{"name": container}]},
        "status": {
            "phase": "Running",
            "conditions": [{"type": "Ready", "status": "True" if ready else "False"}],
            "containerStatuses": [
                {"name": container, "state": {"running": {}}, "containerID": "one", "restartCount": 0}
            ],
        },
    }


def waiting_pod(name: str, labels: Json, container: Json, reason: str = "ImagePullBackOff") -> Json:
    """A pod whose container has not started."""
    status = {"containerStatuses": [{"name": container["name"], "state": {"waiting": {"reason": reason}}}]}
    return {"metadata": {"name": name, "labels": labels}, "spec": {"containers": [container]}, "status": status}


def node_object(name: str, *, control_plane: bool = False, ready: bool = True) -> Json:
    """Return a Node object."""
    labels = {"node-role.kubernetes.io/control-plane": ""} if control_plane else {}
    status = {"conditions": [{"type": "Ready", "status": "True" if ready else "False"}]}
    return {"metadata": {"name": name, "labels": labels}, "status": status}


def shop() -> FakeCluster:
    """Return a three-node cluster with three ready database pods in the namespace `shop`, which allows faults."""
    cluster = FakeCluster()
    cluster.put("namespaces", {"metadata": {"name": "kube-system"}})
    cluster.put("namespaces", {"metadata": {"name": "shop", "labels": {"holdfast.dev/faults": "allowed"}}})
    for number in range(3):
        cluster.put("pods", ready_pod(f"db-{number}"), "shop")
    cluster.put("nodes", node_object("one", control_plane=True))
    cluster.put("nodes", node_object("two"))
    cluster.put("nodes", node_object("three"))
    return cluster
