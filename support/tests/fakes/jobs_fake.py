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


class WithJobs(FakeCluster):
    """An agent does what it is told, unless the test has other `words` for it."""

    def __init__(self) -> None:
        self._one_at_a_time = threading.RLock()
        super().__init__()
        self.jobs: dict[str, Json] = {}  # also the deleted ones
        self.log: dict[str, str] = {}  # node -> the last line of a Job that is bound to it; "" for any other Job
        self.words: dict[str, Json | ApiError] = {}  # what an agent is asked -> its answer
        self.admits = True
        self.refusing: dict[str, ApiError] = {}  # pod -> the answer to its eviction
        self.lingering: set[str] = set()  # pods that stay after their eviction was granted
        self.denied: set[str] = set()  # rights, as they are printed

    def plans(self) -> dict[str, Json]:
        """Pod -> what the agents were told of it."""
        return {pod: own for job in self.jobs.values() for pod, own in plan_of(job).get("pods", {}).items()}

    def evicted(self) -> list[str]:
        """One for each request."""
        return [one.removeprefix("evict ") for one in self.mutations if one.startswith("evict ")]

    def put(self, kind: str, body: Json, namespace: str | None = None) -> None:
        with self._one_at_a_time:
            body["metadata"] |= {"namespace": namespace} if namespace else {}
            super().put(kind, body, namespace)

    def list(self, kind: str, namespace: str | None = None, labels: str = "", fields: str = "") -> list[Json]:
        with self._one_at_a_time:
            homes = [namespace] if namespace else dict.fromkeys(where for _, where, _ in [*self.objects])
            return [body for home in homes for body in super(WithJobs, self).list(kind, home, labels)]

    def create(self, kind: str, body: Json, namespace: str | None = None) -> Json:
        if kind == "jobs":
            name = body["metadata"]["name"]
            self.jobs[name] = body
            metadata = {"name": name, "labels": body["spec"]["template"]["metadata"]["labels"]}
            own = {"name": body["spec"]["template"]["spec"]["containers"][0]["name"], "state": {"running": {}}}
            status = {"containerStatuses": [own]}
            refusal = {"metadata": {"name": name}, "message": "Error creating: violates PodSecurity"}
            made = (
                ("pods", {"metadata": metadata, "spec": {}, "status": status}) if self.admits else ("events", refusal)
            )
            self.put(*made, NAMESPACE)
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
        self.put(kind, _merged(node, body))
        return self.get(kind, name)

    def delete(self, kind: str, name: str, namespace: str | None = None, *, grace: int | None = None) -> None:
        with self._one_at_a_time:
            FakeCluster.delete(self, kind, name, namespace, grace=grace)

    def logs(self, namespace: str, pod: str, container: str, tail: int) -> str:
        return self.log.get(self.jobs[pod]["spec"]["template"]["spec"].get("nodeName", ""), "armed")

    def exec(self, namespace: str, pod: str, command: Sequence[str], **_: Any) -> ExecResult:
        if pod not in self.jobs:
            return super().exec(namespace, pod, command)
        self.mutations.append(word := command[-1])
        usual = {"proofs": dict.fromkeys(plan_of(self.jobs[pod])["pods"], "seen"), "left": []}
        if isinstance(answer := self.words.get(word, usual), ApiError):
            raise answer
        return ExecResult(json.dumps(answer), "", 0)

    def evict(self, pod: str, namespace: str, uid: str = "") -> None:
        self.mutations.append(f"evict {pod}")
        if uid not in ("", self.get("pods", pod, namespace)["metadata"]["uid"]):
            raise Conflict(409, "Conflict", pod)
        if error := self.refusing.get(pod):
            raise error
        if pod not in self.lingering:
            self.delete("pods", pod, namespace)

    def allowed(
        self, verb: str, kind: str, namespace: str | None = None, subresource: str = "", name: str = ""
    ) -> bool:
        right = f"{verb} {kind}{'/' * bool(subresource)}{subresource}{f' in {namespace}' * bool(namespace)}"
        return right not in self.denied and not (self.denied and verb == "*")


def plan_of(job: Json) -> Json:
    return dict(json.loads(job["spec"]["template"]["spec"]["containers"][0]["command"][-1]))


def _merged(body: Json, patch: Json) -> Json:
    changed = {key: _merged(body.get(key, {}), new) if isinstance(new, dict) else new for key, new in patch.items()}
    return {key: value for key, value in (body | changed).items() if value is not None}
