"""A Job that is started before a fault, and ends it even if both the run and the janitor die."""

from __future__ import annotations

import contextlib
import json
import secrets
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

lazy from hamcrest import equal_to

from holdfast.base.errors import Skipped, explanation_of
from holdfast.base.waiting import Deadline, adaptive_interval, eventually
from holdfast.faults.node_agent import program
from holdfast.kube import ApiError, Cluster, Json
from holdfast.kube.admission import denial_message, is_webhook_unreachable, skip_if_denied
from holdfast.kube.autoscalers import DO_NOT_EVICT_ANNOTATIONS
from holdfast.kube.workloads import is_ready
from holdfast.observer.install import NAMESPACE, pod_rejection_reason
from holdfast.observer.own_pods import PROBES, container_status, outside_mesh
from holdfast.profiles.observer import ObserverSection
lazy from holdfast.faults.intents import RUN, ByJob
lazy from holdfast.faults.node_agent.program.agent import ARMED, IMPOSSIBLE, LINGER_S, PATIENCE_S
lazy from holdfast.faults.proof import FaultFailed

_CODE_DIRECTORY = "/opt/agent"
_JOB_LABEL = "holdfast.dev/job"
_START_TIMEOUT_S = 60.0  # the Job runs beside an observer, which has already pulled the image
_COMMAND_TIMEOUT_S = 20.0
_REVERT_ALLOWANCE_S = 3600  # how long a Job keeps trying to end its fault while the API server is down


def agent_pod_settings(node: str) -> tuple[Json, Json]:
    """Return the pod spec fields and the container security context for a privileged agent on this node."""
    pod = {"hostPID": True, "automountServiceAccountToken": False, "terminationGracePeriodSeconds": 10}
    placement = {"nodeName": node, "tolerations": [{"operator": "Exists"}]}
    return pod | placement, {"privileged": True, "runAsUser": 0, "runAsNonRoot": False}


@dataclass(slots=True)
class ArmedJob:
    """A Job that runs one module of `program`. The code is in the pod's annotations, so nothing outlives the Job."""

    module: str
    run: str
    source: ObserverSection
    name: str = field(init=False)
    _pod: str = field(default="", init=False)

    def __post_init__(self) -> None:
        self.name = f"holdfast-{self.module}-{secrets.token_hex(4)}"

    @property
    def image(self) -> str:
        return self.source.image_or_default

    @property
    def remedy(self) -> ByJob:
        """The revert step that deletes this Job, and so ends its fault."""
        return ByJob(NAMESPACE, self.name)

    def start(self, cluster: Cluster, plan: Mapping[str, Any], pod_overrides: Json, security_context: Json) -> None:
        """Create the Job, and wait until its program logs that it is ready.

        Raise Skipped if admission control denies it or the program cannot work there, and FaultFailed on a timeout.
        """
        with skip_if_denied("its Job", NAMESPACE):
            job = cluster.create("jobs", self.body(plan, pod_overrides, security_context), NAMESPACE)

        def read_progress(_: Deadline) -> str:
            pods = cluster.list("pods", NAMESPACE, f"{_JOB_LABEL}={self.name}")
            if not pods and (rejection := pod_rejection_reason(cluster, job)):
                if is_webhook_unreachable(rejection):  # its controller tries again
                    return rejection
                exempt = ", or have the namespace exempted from that policy" if denial_message(rejection) else ""
                remedy = f"see `holdfast rights`{exempt}"
                raise Skipped(f"its pod is not admitted in the namespace {NAMESPACE} ({rejection}): {remedy}")
            return self._startup_progress(cluster, pods[-1]) if pods else "no pod"

        try:
            reason = f"The Job {NAMESPACE}/{self.name} must start and log that it is armed"
            eventually(
                read_progress,
                equal_to(ARMED),
                _START_TIMEOUT_S,
                reason,
                retrying=(ApiError,),
                pause=adaptive_interval(0.2),
            )
        except AssertionError as error:
            raise FaultFailed(explanation_of(error)) from error

    def _startup_progress(self, cluster: Cluster, pod: Json) -> str:
        """Return the last log line of the Job's pod, or why it has not started, and remember the pod's name.

        Raise Skipped if the program reports that the fault is impossible.
        """
        self._pod = pod["metadata"]["name"]
        status = pod.get("status", {})
        state = container_status(pod, self.module).get("state", {})
        if not state or "waiting" in state:
            return str(state.get("waiting") or status.get("message") or status.get("conditions") or "not started")
        last_line = cluster.logs(NAMESPACE, self._pod, self.module, tail=1).strip()
        if last_line.startswith(IMPOSSIBLE):
            raise Skipped(last_line.removeprefix(IMPOSSIBLE))
        return last_line

    def body(self, plan: Mapping[str, Any], pod_overrides: Json, security_context: Json) -> Json:
        """Return the Job's manifest. `plan` is passed to the program as a JSON argument."""
        files = {f"holdfast.dev/{path.name}": path for path in sorted(Path(program.__file__).parent.glob("[a-z]*.py"))}
        folder = program.__name__.replace(".", "/")
        items = [
            {"path": f"{folder}/{file.name}", "fieldRef": {"fieldPath": f"metadata.annotations['{key}']"}}
            for key, file in files.items()
        ]
        labels = {"app.kubernetes.io/managed-by": "holdfast", "holdfast.dev/role": "fault", RUN: self.run}
        container = {
            "name": self.module,
            "image": self.image,
            "imagePullPolicy": "IfNotPresent",
            "command": [*self._command, json.dumps({**plan, "name": self.name})],
            "workingDir": _CODE_DIRECTORY,
            "resources": {"requests": {"cpu": "0", "memory": "0"}, "limits": {"memory": "256Mi"}},  # fits a full node
            "securityContext": security_context | {"readOnlyRootFilesystem": True},
            "volumeMounts": [
                {"name": "code", "mountPath": _CODE_DIRECTORY},
                {"name": "home", "mountPath": "/run/agent"},
            ],
            **PROBES,
        }
        spec = {
            "restartPolicy": "OnFailure",
            "enableServiceLinks": False,
            "containers": [container],
            "volumes": [{"name": "code", "downwardAPI": {"items": items}}, {"name": "home", "emptyDir": {}}],
        }
        annotations = {key: file.read_text(encoding="utf-8") for key, file in files.items()} | DO_NOT_EVICT_ANNOTATIONS
        return {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {"name": self.name, "namespace": NAMESPACE, "labels": labels},
            "spec": {
                "ttlSecondsAfterFinished": 0,
                "activeDeadlineSeconds": int(PATIENCE_S + plan["seconds"] + LINGER_S) + _REVERT_ALLOWANCE_S,
                "template": {
                    "metadata": outside_mesh({"labels": labels | {_JOB_LABEL: self.name}, "annotations": annotations}),
                    "spec": spec | self.source.image_pull_secrets() | pod_overrides,
                },
            },
        }

    @property
    def _command(self) -> list[str]:
        return ["python3", "-S", "-B", "-m", f"{program.__name__}.{self.module}"]

    def send_request(self, cluster: Cluster, request: str, within: float = _COMMAND_TIMEOUT_S) -> Json:
        """Send "begin", "proof" or "end" to the agent, and return its response. May raise FaultFailed or ApiError."""
        result = cluster.exec(
            NAMESPACE, self._pod, [*self._command, "ask", request], container=self.module, within=within
        )
        if result.code or not result.stdout.strip():
            last_line = result.stderr.strip().rpartition("\n")[2]
            raise FaultFailed(f"{self._pod} does not respond: {last_line}")
        response: Json = json.loads(result.stdout)
        if "error" in response:
            raise FaultFailed(f"{self._pod}: {response['error']}")
        return response

    def has_kept_running(self, cluster: Cluster) -> bool:
        """Return whether the Job's original container is still running, as far as the API server knows."""
        with contextlib.suppress(ApiError):
            for pod in cluster.list("pods", NAMESPACE, f"{_JOB_LABEL}={self.name}"):
                status = container_status(pod, self.module)
                if (
                    pod["metadata"]["name"] == self._pod
                    and is_ready(pod)
                    and "deletionTimestamp" not in pod["metadata"]
                ):
                    return not status.get("restartCount")
        return False

    def remove(self, cluster: Cluster) -> None:
        """Delete the Job, whose program ends the fault on SIGTERM. This is idempotent."""
        cluster.delete("jobs", self.name, NAMESPACE)
