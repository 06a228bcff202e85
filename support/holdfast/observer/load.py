"""Open-loop load from inside the cluster: vegeta in a Job, which logs each request as a probe attempt.

The Job has a deadline and a TTL, so it goes away with its Secret even if holdfast dies. A rate too high for one pod is
split over several, whose requests are judged together.
"""

from __future__ import annotations

import json
import math
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from itertools import chain

from holdfast.kube import Json
from holdfast.kube.admission import denial_message, not_admitted, skip_if_denied
from holdfast.kube.autoscalers import DO_NOT_EVICT_ANNOTATIONS
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError
from holdfast.kube.workloads import why_not_started
from holdfast.observer.install import NAMESPACE, RESTRICTED, pod_rejection_reason
from holdfast.observer.own_pods import AFTER_SIDECAR, PROBES, container_status
from holdfast.profiles.observer import ObserverSection
from holdfast.verdicts.attempts import Attempt, measure_lateness
from holdfast.verdicts.verdict import Verdict

ROLE = "load"
LOAD_GENERATOR_TITLE = "the load generator"  # in messages
_START_S = 60.0  # for a pod to be scheduled and started
_JOB_TTL_S = 600
# How late requests may start (99th percentile). The load is judged by its success rate, not by the timing of single
# requests as the observer's probes are, so it may be later than half an interval as long as it arrives evenly.
_MAX_DELAY_S = 0.25
_MIN_SUCCESS_SHARE = 0.99
_MAX_REQUESTS_PER_POD = 35_000  # a node keeps 10 MiB of a pod's log, and a line has up to 300 bytes
_MIN_OVERLAP = 0.75  # share of the peak during which all pods must send; each starts as soon as it can
_PARTS, _PROGRAM = "/opt/load", "/run/load"  # folders of a pod
# The vegeta binary is too large for one ConfigMap: the pod reassembles it and execs it, without any proxy
# that the cluster has put into its variables.
_START = f"""
import os, zlib
parts = sorted((name for name in os.listdir({_PARTS!r}) if name.isdigit()), key=int)
whole = b"".join(open(os.path.join({_PARTS!r}, name), "rb").read() for name in parts)
program = os.open({_PROGRAM!r} + "/vegeta", os.O_WRONLY | os.O_CREAT, 0o700)
with open(program, "wb") as file:
    file.write(zlib.decompress(whole))
os.environ["LOAD_PLAN"] = os.environ["LOAD_PLAN_" + os.environ["JOB_COMPLETION_INDEX"]]
direct = {{name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}}
os.execve({_PROGRAM!r} + "/vegeta", ["vegeta"], direct)
"""


@dataclass(frozen=True, slots=True)
class Generator:
    """The load generator, as installed in the namespace `holdfast`."""

    source: ObserverSection  # an image with Python, which reassembles the binary
    node_selector: Mapping[str, str]
    parts: Sequence[str]  # the ConfigMaps with the binary's chunks, in order


@dataclass(frozen=True, slots=True)
class LoadPlan:
    """The target, rate and duration of a load."""

    url: str
    rate: int  # requests per second
    seconds: int
    headers: Mapping[str, str] = field(repr=False)  # tokens are in here
    within: int = 5  # the timeout of one request, in seconds
    grows: int = 0  # seconds of linear ramp-up at the start
    holds: Sequence[str] = ()  # texts that each response must contain

    @property
    def requests(self) -> int:
        """The total number of planned requests."""
        return self.rate * self.seconds - self.rate * self.grows // 2

    def for_generator(self, rate: int) -> str:
        """Return the JSON that tells one generator to send this many of the requests per second."""
        target = {"method": "GET", "url": self.url, "header": {name: [value] for name, value in self.headers.items()}}
        settings = {"target": target, "seconds": self.seconds, "within": self.within}
        return json.dumps({**settings, "grows": self.grows, "holds": list(self.holds), "rate": rate})

    def rates_per_pod(self, max_rate_per_pod: int) -> list[int]:
        """Split the rate over as few pods as possible, and return each pod's requests per second."""
        pods = math.ceil(self.rate / max(1, min(max_rate_per_pod, _MAX_REQUESTS_PER_POD // max(1, self.seconds))))
        return [(self.rate + number) // pods for number in range(pods)]


@dataclass(frozen=True, slots=True)
class LoadResult:
    """The requests that a load test has sent. Their times are on the wall clock of the node that sent them."""

    attempts: tuple[Attempt, ...]
    planned: int  # requests that the plan asked for
    pod_overlap: float = 1.0  # share of its peak in which all its pods made requests

    @property
    def success_rate(self) -> float:
        """The success rate, from 0 to 1. Planned requests that were never sent count as failed."""
        return sum(attempt.ok for attempt in self.attempts) / max(1, self.planned, len(self.attempts))

    def judge(self) -> Verdict:
        """Return the load test's verdict: "kept" if at least 99% of the requests succeeded, or else "broken".

        The verdict is "inconclusive" if the load generator itself did not send the requests as planned.
        """
        # Check this first: a generator that falls behind also drops requests at the end.
        late = measure_lateness(self.attempts).p99
        if late > _MAX_DELAY_S:
            reason = f"the load generator sent requests {late * 1000:.0f} ms late (99th percentile)"
            return Verdict("inconclusive", reason)
        if len(self.attempts) < _MIN_SUCCESS_SHARE * self.planned:
            reason = f"only {len(self.attempts)} of {self.planned} planned requests are accounted for"
            return Verdict("inconclusive", reason)
        if self.pod_overlap < _MIN_OVERLAP:
            return Verdict(
                "inconclusive", f"the load generator's pods ran together for only {self.pod_overlap:.0%} of the peak"
            )
        if self.success_rate < _MIN_SUCCESS_SHARE:
            return Verdict("broken", f"only {self.success_rate:.2%} of {self.planned} requests succeeded")
        return Verdict("kept", f"{self.success_rate:.2%} of {self.planned} requests succeeded")


def merge_load_results(results: Sequence[LoadResult]) -> LoadResult:
    """Merge the results of load tests that ran at the same time."""
    attempts = tuple(chain.from_iterable(result.attempts for result in results))
    planned = sum(result.planned for result in results)
    return LoadResult(attempts, planned, min((result.pod_overlap for result in results), default=1))


class LoadRun:
    """A load test that runs as a Job in the cluster."""

    def __init__(self, cluster: Cluster, plan: LoadPlan, generator: Generator, run: str) -> None:
        self._cluster, self.plan, self._generator, self._run = cluster, plan, generator, run
        self.name = f"load-{run}-{secrets.token_hex(3)}"  # 6 digits: loads of one run never share a name
        self._rates = plan.rates_per_pod(generator.source.load_per_pod)

    def start(self) -> None:
        """Create the Job, then the Secret with its plan, which the Job owns. Raises `ApiError` or `NotAdmitted`."""
        with skip_if_denied(LOAD_GENERATOR_TITLE, NAMESPACE):
            job = self._cluster.create("jobs", self.job(), NAMESPACE)
            try:
                self._cluster.create("secrets", self._secret_manifest(job["metadata"]["uid"]), NAMESPACE)
            except ApiError:
                self.remove()
                raise

    def start_delay_reason(self) -> str:
        """Return why a load pod has sent no request yet, or "" once all have. Raises `ApiError` or `NotAdmitted`."""
        if len(self._attempts_by_pod()) == len(self._rates):
            return ""
        reasons = [why_not_started(pod.get("status", {})) for pod in self._pods()]
        if len(reasons) < len(self._rates):
            reasons.append(pod_rejection_reason(self._cluster, self._cluster.get("jobs", self.name, NAMESPACE)))
            if message := denial_message(reasons[-1]):
                raise not_admitted(LOAD_GENERATOR_TITLE, message, NAMESPACE)
        return next(filter(None, reasons), "no request has been made yet")

    def has_finished(self) -> bool:
        """Return whether the load has finished or failed, even if a sidecar keeps its Job running.

        Raises `ApiError`.
        """
        status = self._cluster.get("jobs", self.name, NAMESPACE).get("status", {})
        if any(
            condition["type"] in ("Complete", "Failed", "FailureTarget") for condition in status.get("conditions", [])
        ):
            return True
        ended = [pod for pod in self._pods() if "terminated" in container_status(pod, ROLE).get("state", {})]
        return len(ended) >= len(self._rates)

    def read(self) -> LoadResult:
        """Return the requests that the load pods have logged so far. Raises `ApiError`."""
        by_pod = self._attempts_by_pod()
        starts = [min(attempt.planned for attempt in attempts) for attempts in by_pod]
        peak_s = max(1, self.plan.seconds - self.plan.grows)
        stagger = (max(starts) - min(starts)) / peak_s if starts else 0.0
        return LoadResult(tuple(chain.from_iterable(by_pod)), self.plan.requests, max(0.0, 1 - stagger))

    def remove(self) -> None:
        """Delete the Job and its Secret, if they exist."""
        self._cluster.delete("jobs", self.name, NAMESPACE)
        self._cluster.delete("secrets", self.name, NAMESPACE)

    def _pods(self) -> Sequence[Json]:
        """Return the pods of the load generator's Job."""
        return self._cluster.list("pods", NAMESPACE, labels=f"job-name={self.name}")

    def _attempts_by_pod(self) -> list[Sequence[Attempt]]:
        """Return the logged requests of each pod that has sent any."""
        started = [pod for pod in self._pods() if pod.get("status", {}).get("phase") not in (None, "Pending")]
        logs = (self._cluster.logs(NAMESPACE, pod["metadata"]["name"], ROLE) for pod in started)
        return [attempts for log in logs if (attempts := parse_load_log(log, self.plan).attempts)]

    def _labels(self) -> Json:
        """Return the Kubernetes labels that mark an object as part of this run's load generator."""
        labels = {"holdfast.dev/role": ROLE, "holdfast.dev/run": self._run}
        return {**labels, "app.kubernetes.io/managed-by": "holdfast"}

    def _secret_manifest(self, job_uid: str) -> Json:
        """Return the Secret with each pod's load plan. It is a Secret because the headers may carry a token."""
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": self.name, "uid": job_uid}
        metadata = {"name": self.name, "namespace": NAMESPACE, "labels": self._labels(), "ownerReferences": [owner]}
        data = {f"LOAD_PLAN_{number}": self.plan.for_generator(rate) for number, rate in enumerate(self._rates)}
        return {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": data}

    def job(self) -> Json:
        """Return the Job's manifest. Its pods may get a mesh sidecar, so that they can reach what the observer can."""
        deadline = round(_START_S + self.plan.seconds + self.plan.within)
        container = {
            "name": ROLE,
            "image": self._generator.source.image,
            "command": ["python3", "-c", _START],
            "imagePullPolicy": "IfNotPresent",
            "envFrom": [{"secretRef": {"name": self.name}}],
            "resources": {"requests": {"cpu": "100m", "memory": "32Mi"}, "limits": {"memory": "256Mi"}},
            "securityContext": {"readOnlyRootFilesystem": True, **RESTRICTED},
            "volumeMounts": [{"name": "parts", "mountPath": _PARTS}, {"name": "program", "mountPath": _PROGRAM}],
            **PROBES,
        }
        parts = {"sources": [{"configMap": {"name": name}} for name in self._generator.parts]}
        spread = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway"}
        pod = {
            "topologySpreadConstraints": [{**spread, "labelSelector": {"matchLabels": self._labels()}}],
            "restartPolicy": "Never",
            "nodeSelector": {"kubernetes.io/os": "linux", **self._generator.node_selector},
            "volumes": [{"name": "parts", "projected": parts}, {"name": "program", "emptyDir": {}}],
            **self._generator.source.image_pull_secrets(),
            "automountServiceAccountToken": False,
            "enableServiceLinks": False,
            "terminationGracePeriodSeconds": 2,
            "securityContext": self._generator.source.security_context(),
            "containers": [container],
        }
        return {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {"name": self.name, "namespace": NAMESPACE, "labels": self._labels()},
            "spec": {
                "completionMode": "Indexed",
                "completions": len(self._rates),
                "parallelism": len(self._rates),
                "backoffLimit": 0,
                "activeDeadlineSeconds": deadline,
                "ttlSecondsAfterFinished": _JOB_TTL_S,
                "template": {
                    "metadata": {"labels": self._labels(), "annotations": DO_NOT_EVICT_ANNOTATIONS | AFTER_SIDECAR},
                    "spec": pod,
                },
            },
        }


def parse_load_log(text: str, plan: LoadPlan) -> LoadResult:
    """Parse the load generator's log into a result, skipping truncated and non-JSON lines."""
    json_lines = [line for line in text.splitlines() if line.startswith("{") and line.endswith("}")]
    return LoadResult(tuple(Attempt(ROLE, **json.loads(line)) for line in json_lines), plan.requests)
