"""A cluster in memory that runs the Jobs of faults, cordons nodes and evicts pods of any namespace."""

from __future__ import annotations

import json
import threading
from collections.abc import Sequence
from typing import Any

from holdfast.kube.errors import ApiError, Conflict
from holdfast.kube.execution import ExecResult
from holdfast.observer.install import NAMESPACE
from support.tests.fakes.faults_fakes import FakeCluster, Json

BUDGET = ApiError(429, "TooManyRequests", "Cannot evict pod", {"DisruptionBudget": "The budget site needs 2 pods"})


class FakeJobCluster(FakeCluster):
    """A fake cluster that runs node agents as Jobs. Their commands succeed unless set in `agent_responses`."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        super().__init__()
        self.jobs: dict[str, Json] = {}  # also the deleted ones
        self.log: dict[str, str] = {}  # node -> the last line of a Job that is bound to it; "" for any other Job
        self.agent_responses: dict[str, Json | ApiError] = {}  # by command, such as "end"
        self.admits = True
        self.eviction_errors: dict[str, ApiError] = {}  # by pod name
        self.lingering: set[str] = set()  # pods that stay after their eviction was granted
        self.denied: set[str] = set()  # RBAC permissions, such as "create jobs in holdfast"

    def plans(self) -> dict[str, Json]:
        """Return the fault plan that the node agents were given for each pod."""
        plans: dict[str, Json] = {}
        for job in self.jobs.values():
            plans.update(plan_of(job).get("pods", {}))
        return plans

    def evicted(self) -> list[str]:
        """Return the pod name of each eviction request, including rejected ones."""
        return [mutation.removeprefix("evict ") for mutation in self.mutations if mutation.startswith("evict ")]

    def put(self, kind: str, body: Json, namespace: str | None = None) -> None:
        with self._lock:
            body["metadata"] |= {"namespace": namespace} if namespace else {}
            super().put(kind, body, namespace)

    def list(self, kind: str, namespace: str | None = None, labels: str = "", fields: str = "") -> list[Json]:
        with self._lock:
            homes = [namespace] if namespace else dict.fromkeys(where for _, where, _ in [*self.objects])
            return [body for home in homes for body in super(FakeJobCluster, self).list(kind, home, labels)]

    def create(self, kind: str, body: Json, namespace: str | None = None) -> Json:
        if kind == "jobs":
            name = body["metadata"]["name"]
            self.jobs[name] = body
            metadata = {"name": name, "labels": body["spec"]["template"]["metadata"]["labels"]}
            container = {"name": body["spec"]["template"]["spec"]["containers"][0]["name"], "state": {"running": {}}}
            status = {"containerStatuses": [container]}
            if self.admits:
                self.put("pods", {"metadata": metadata, "spec": {}, "status": status}, NAMESPACE)
            else:
                event = {"metadata": {"name": name}, "message": "Error creating: violates PodSecurity"}
                self.put("events", event, NAMESPACE)
        return super().create(kind, body, namespace)

    def apply(self, body: Json, namespace: str | None = None) -> None:
        self.mutations.append(f"apply {body['kind']}")

    def patch(self, kind: str, name: str, body: Any, namespace: str | None = None, **_: Any) -> Json:
        if kind != "nodes":
            return super().patch(kind, name, body, namespace)
        node = self.get(kind, name)
        if body["metadata"].get("resourceVersion") not in (None, node["metadata"]["resourceVersion"]):
            raise Conflict(409, "Conflict", name)
        self.mutations.append("patch nodes")
        self.put(kind, _merge_patch(node, body))
        return self.get(kind, name)

    def delete(self, kind: str, name: str, namespace: str | None = None, *, grace: int | None = None) -> None:
        with self._lock:
            FakeCluster.delete(self, kind, name, namespace, grace=grace)

    def logs(self, namespace: str, pod: str, container: str, tail: int) -> str:
        return self.log.get(self.jobs[pod]["spec"]["template"]["spec"].get("nodeName", ""), "armed")

    def exec(self, namespace: str, pod: str, command: Sequence[str], **_: Any) -> ExecResult:
        if pod not in self.jobs:
            return super().exec(namespace, pod, command)
        self.mutations.append(action := command[-1])
        success = {"proofs": dict.fromkeys(plan_of(self.jobs[pod])["pods"], "seen"), "left": []}
        if isinstance(response := self.agent_responses.get(action, success), ApiError):
            raise response
        return ExecResult(json.dumps(response), "", 0)

    def evict(self, pod: str, namespace: str, uid: str = "") -> None:
        self.mutations.append(f"evict {pod}")
        if uid not in ("", self.get("pods", pod, namespace)["metadata"]["uid"]):
            raise Conflict(409, "Conflict", pod)
        if error := self.eviction_errors.get(pod):
            raise error
        if pod not in self.lingering:
            self.delete("pods", pod, namespace)

    def allowed(
        self, verb: str, kind: str, namespace: str | None = None, subresource: str = "", name: str = ""
    ) -> bool:
        permission = f"{verb} {kind}"
        if subresource:
            permission += f"/{subresource}"
        if namespace:
            permission += f" in {namespace}"
        return permission not in self.denied and not (self.denied and verb == "*")


def plan_of(job: Json) -> Json:
    return dict(json.loads(job["spec"]["template"]["spec"]["containers"][0]["command"][-1]))


def _merge_patch(body: Json, patch: Json) -> Json:
    changed = {
        key: _merge_patch(body.get(key, {}), new) if isinstance(new, dict) else new for key, new in patch.items()
    }
    return {key: value for key, value in (body | changed).items() if value is not None}
