"""A Job that is started before a fault and ends it, whatever becomes of the run and the janitor."""

from __future__ import annotations

import contextlib
import json
import secrets
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from hamcrest import equal_to

from holdfast.base.errors import Skipped, explanation_of
from holdfast.base.waiting import Deadline, briskly, eventually
from holdfast.faults.intents import RUN, ByJob
from holdfast.faults.node_agent import program
from holdfast.faults.node_agent.program.agent import ARMED, IMPOSSIBLE, LINGER_S, PATIENCE_S
from holdfast.faults.proof import FaultFailed
from holdfast.kube import ApiError, Cluster, Json
from holdfast.kube.admission import admitting, denial, is_unanswered
from holdfast.kube.autoscalers import KEEP_POD
from holdfast.kube.workloads import is_ready
from holdfast.observer.install import NAMESPACE, why_refused
from holdfast.observer.own_pods import PROBES, container_status, outside_mesh
from holdfast.profiles.observer import OWN_IMAGE, Source

_CODE = "/opt/agent"
_JOB = "holdfast.dev/job"
_START_S = 60.0  # the observer has brought the image to every node
_COMMAND_S = 20.0
_SPARE_S = 3600  # for which a Job may try to end its fault, if the API server is away


def placed_on(node: str) -> tuple[Json, Json]:
    """The `pod` and `security` of the node agent."""
    pod = {"hostPID": True, "automountServiceAccountToken": False, "terminationGracePeriodSeconds": 10}
    return pod | {"nodeName": node}, {"privileged": True, "runAsUser": 0, "runAsNonRoot": False}


@dataclass(slots=True)
class ArmedJob:
    """Runs one module of `program`, whose code travels in the pod's annotations: nothing outlives the Job."""

    module: str
    run: str
    source: Source
    name: str = field(init=False)
    _pod: str = field(default="", init=False)

    def __post_init__(self) -> None:
        self.name = f"holdfast-{self.module}-{secrets.token_hex(4)}"

    @property
    def remedy(self) -> ByJob:
        return ByJob(NAMESPACE, self.name)

    def start(self, cluster: Cluster, plan: Mapping[str, Any], pod: Json, security: Json) -> None:
        """Waits until it is armed. Raises Skipped when it is not admitted or says that it cannot work; FaultFailed."""
        with admitting("its Job", NAMESPACE):
            job = cluster.create("jobs", self.body(plan, pod, security), NAMESPACE)

        def look(_: Deadline) -> str:
            pods = cluster.list("pods", NAMESPACE, f"{_JOB}={self.name}")
            if not pods and (words := why_refused(cluster, job)):
                if is_unanswered(words):  # its controller tries again
                    return words
                exempt = ", or have the namespace exempted from that policy" if denial(words) else ""
                remedy = f"see `holdfast rights`{exempt}"
                raise Skipped(f"its pod is not admitted in the namespace {NAMESPACE} ({words}): {remedy}")
            return self._progress(cluster, pods[-1]) if pods else "no pod"

        try:
            reason = f"The Job {NAMESPACE}/{self.name} must be armed"
            eventually(look, equal_to(ARMED), _START_S, reason, retrying=(ApiError,), pause=briskly(0.2))
        except AssertionError as error:
            raise FaultFailed(explanation_of(error)) from error

    def _progress(self, cluster: Cluster, pod: Json) -> str:
        self._pod, status = pod["metadata"]["name"], pod.get("status", {})
        state = container_status(pod, self.module).get("state", {})
        if not state or "waiting" in state:
            return str(state.get("waiting") or status.get("message") or status.get("conditions") or "not started")
        last = cluster.logs(NAMESPACE, self._pod, self.module, tail=1).strip()
        if last.startswith(IMPOSSIBLE):
            raise Skipped(last.removeprefix(IMPOSSIBLE))
        return last

    def body(self, plan: Mapping[str, Any], pod: Json, security: Json) -> Json:
        """`pod`: more of the pod's spec. `security`: the securityContext of its container."""
        files = {f"holdfast.dev/{one.name}": one for one in sorted(Path(program.__file__).parent.glob("[a-z]*.py"))}
        folder = program.__name__.replace(".", "/")
        items = [
            {"path": f"{folder}/{file.name}", "fieldRef": {"fieldPath": f"metadata.annotations['{key}']"}}
            for key, file in files.items()
        ]
        labels = {"app.kubernetes.io/managed-by": "holdfast", "holdfast.dev/role": "fault", RUN: self.run}
        container = {
            "name": self.module,
            "image": self.source.image or OWN_IMAGE,
            "imagePullPolicy": "IfNotPresent",
            "command": [*self._command, json.dumps({**plan, "name": self.name})],
            "workingDir": _CODE,
            "resources": {"requests": {"cpu": "0", "memory": "0"}, "limits": {"memory": "256Mi"}},  # fits a full node
            "securityContext": security | {"readOnlyRootFilesystem": True},
            "volumeMounts": [{"name": "code", "mountPath": _CODE}, {"name": "home", "mountPath": "/run/agent"}],
            **PROBES,
        }
        spec = {
            "restartPolicy": "OnFailure",
            "enableServiceLinks": False,
            "tolerations": [{"operator": "Exists"}],
            "containers": [container],
            "volumes": [{"name": "code", "downwardAPI": {"items": items}}, {"name": "home", "emptyDir": {}}],
        }
        notes = {key: file.read_text(encoding="utf-8") for key, file in files.items()} | KEEP_POD
        return {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {"name": self.name, "namespace": NAMESPACE, "labels": labels},
            "spec": {
                "ttlSecondsAfterFinished": 0,
                "activeDeadlineSeconds": int(PATIENCE_S + plan["seconds"] + LINGER_S) + _SPARE_S,
                "template": {
                    "metadata": outside_mesh({"labels": labels | {_JOB: self.name}, "annotations": notes}),
                    "spec": spec | self.source.opening() | pod,
                },
            },
        }

    @property
    def _command(self) -> list[str]:
        return ["python3", "-S", "-B", "-m", f"{program.__name__}.{self.module}"]

    def ask(self, cluster: Cluster, word: str, within: float = _COMMAND_S) -> Json:
        """Raises FaultFailed or ApiError."""
        came = cluster.exec(NAMESPACE, self._pod, [*self._command, "ask", word], container=self.module, within=within)
        if came.code or not came.stdout.strip():
            raise FaultFailed(f"{self._pod} does not answer: {came.stderr.strip().rpartition(chr(10))[2]}")
        answer: Json = json.loads(came.stdout)
        if "error" in answer:
            raise FaultFailed(f"{self._pod}: {answer['error']}")
        return answer

    def has_kept_running(self, cluster: Cluster) -> bool:
        """Whether the container that was armed still runs, as far as the API server knows."""
        with contextlib.suppress(ApiError):
            for pod in cluster.list("pods", NAMESPACE, f"{_JOB}={self.name}"):
                status = container_status(pod, self.module)
                if (
                    pod["metadata"]["name"] == self._pod
                    and is_ready(pod)
                    and "deletionTimestamp" not in pod["metadata"]
                ):
                    return not status.get("restartCount")
        return False

    def remove(self, cluster: Cluster) -> None:
        """Its program ends the fault when its pod is told to stop. Idempotent."""
        cluster.delete("jobs", self.name, NAMESPACE)
