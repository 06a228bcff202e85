"""Open-loop load from inside the cluster: vegeta in a Job, which logs each request as a probe attempt.

The Job has a deadline and a TTL, so it goes away with its Secret even if the suite dies. A rate too high for one pod is
split over several, whose requests are judged together.
"""

from __future__ import annotations

import json
import math
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.kube import Json
from holdfast.kube.admission import admitting, denial, not_admitted
from holdfast.kube.autoscalers import KEEP_POD
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError
from holdfast.kube.workloads import not_started
from holdfast.observer.install import NAMESPACE, RESTRICTED, why_refused
from holdfast.observer.own_pods import AFTER_SIDECAR, PROBES, container_status
from holdfast.profiles.observer import Source
from holdfast.verdicts.attempts import Attempt, lateness
from holdfast.verdicts.verdict import Verdict

ROLE = "load"
WHAT = "the load generator"  # in messages
_START_S = 60.0  # seconds that the pod may need until its first request: placing it, starting it
_KEPT_S = 600  # seconds for which a finished Job stays readable before it removes itself
# Seconds by which requests may begin late (99 %). The load is judged by how much of it was answered, not by the times
# of its single requests (the observer's are), so it may be later than half a slot as long as demand comes evenly.
_LATEST_S = 0.25
_ANSWERED = 0.99  # share of the requests that must be answered
_LOGGED = 35_000  # requests of one pod: a node keeps 10 MiB of its log, and a line of it has up to 300 bytes
_TOGETHER = 0.75  # share of its peak in which all pods of a load must have made requests: each begins when it can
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
    """The load generator as installed in the suite's namespace."""

    source: Source  # an image with Python, which puts it together
    machines: Mapping[str, str]  # labels of those on which it runs
    parts: Sequence[str]  # ConfigMaps, in their order


@dataclass(frozen=True, slots=True)
class LoadPlan:
    """The target, rate and duration of a load."""

    url: str
    rate: int  # requests per second
    seconds: int
    headers: Mapping[str, str] = field(repr=False)  # tokens are in here
    within: int = 5  # seconds of one request
    grows: int = 0  # seconds at the beginning in which the rate rises evenly from nothing
    holds: Sequence[str] = ()  # texts that each answer must have in it

    @property
    def requests(self) -> int:
        """How many it asks for altogether."""
        return self.rate * self.seconds - self.rate * self.grows // 2

    def shares(self, most: int) -> list[int]:
        """The rates of as few pods as can make it, when one makes `most` requests a second."""
        pods = math.ceil(self.rate / max(1, min(most, _LOGGED // max(1, self.seconds))))
        return [(self.rate + number) // pods for number in range(pods)]


@dataclass(frozen=True, slots=True)
class LoadResult:
    """What became of the load. Times of the attempts are seconds of the wall clock of the node that carried it."""

    attempts: tuple[Attempt, ...]
    planned: int  # requests that the plan asked for
    together: float = 1.0  # share of its peak in which all its pods made requests

    @property
    def answered(self) -> float:
        """Share of the requests that was answered, 0 to 1; a planned one that was never begun was not."""
        return sum(one.ok for one in self.attempts) / max(1, self.planned, len(self.attempts))

    def judge(self) -> Verdict:
        """Whether this was the load that had been planned, and whether it was answered."""
        # First, because a generator that is late at its end leaves out what it has no time for.
        late = lateness(self.attempts).p99
        if late > _LATEST_S:
            return Verdict("invalid", f"the load itself was {late * 1000:.0f} ms late (99 %)")  # milliseconds
        if len(self.attempts) < _ANSWERED * self.planned:
            return Verdict("invalid", f"only {len(self.attempts)} of {self.planned} planned requests are accounted for")
        if self.together < _TOGETHER:
            return Verdict("invalid", f"the pods of the load ran together for only {self.together:.0%} of its peak")
        if self.answered < _ANSWERED:
            return Verdict("broken", f"only {self.answered:.2%} of {self.planned} requests were answered")
        return Verdict("kept", f"{self.answered:.2%} of {self.planned} requests were answered")


def together(results: Sequence[LoadResult]) -> LoadResult:
    """Several loads of the same time as one."""
    attempts = tuple(attempt for one in results for attempt in one.attempts)
    return LoadResult(attempts, sum(one.planned for one in results), min((one.together for one in results), default=1))


class LoadRun:
    """A load under way in the cluster."""

    def __init__(self, cluster: Cluster, plan: LoadPlan, generator: Generator, run: str) -> None:
        self._cluster, self.plan, self._generator, self._run = cluster, plan, generator, run
        self.name = f"load-{run}-{secrets.token_hex(3)}"  # 6 digits: loads of one run never share a name
        self._rates = plan.shares(generator.source.load_per_pod)

    def start(self) -> None:
        """Creates the Job, then the Secret with its plan, which the Job owns. Raises ApiError, NotAdmitted."""
        with admitting(WHAT, NAMESPACE):
            job = self._cluster.create("jobs", self.job(), NAMESPACE)
            try:
                self._cluster.create("secrets", self._secret(job["metadata"]["uid"]), NAMESPACE)
            except ApiError:
                self.remove()
                raise

    def held_up(self) -> str:
        """Why a pod has made no request yet; empty when each has. Raises ApiError, NotAdmitted."""
        if len(self._by_pod()) == len(self._rates):
            return ""
        told = [not_started(pod.get("status", {})) for pod in self._pods()]
        if len(told) < len(self._rates):
            told.append(why_refused(self._cluster, self._cluster.get("jobs", self.name, NAMESPACE)))
            if words := denial(told[-1]):
                raise not_admitted(WHAT, words, NAMESPACE)
        return next(filter(None, told), "no request has been made yet")

    def over(self) -> bool:
        """Whether the load has ended, well or not; a sidecar may keep its Job going. Raises ApiError."""
        status = self._cluster.get("jobs", self.name, NAMESPACE).get("status", {})
        if any(one["type"] in ("Complete", "Failed", "FailureTarget") for one in status.get("conditions", [])):
            return True
        ended = [pod for pod in self._pods() if "terminated" in container_status(pod, ROLE).get("state", {})]
        return len(ended) >= len(self._rates)

    def read(self) -> LoadResult:
        """What has been written so far. Raises ApiError."""
        found = self._by_pod()
        begun = [min(one.planned for one in own) for own in found]
        apart = (max(begun) - min(begun)) / max(1, self.plan.seconds - self.plan.grows) if begun else 0.0
        return LoadResult(tuple(one for own in found for one in own), self.plan.requests, max(0.0, 1 - apart))

    def remove(self) -> None:
        """Deletes the Job and its Secret. Idempotent."""
        self._cluster.delete("jobs", self.name, NAMESPACE)
        self._cluster.delete("secrets", self.name, NAMESPACE)

    def _pods(self) -> Sequence[Json]:
        return self._cluster.list("pods", NAMESPACE, labels=f"job-name={self.name}")

    def _by_pod(self) -> list[Sequence[Attempt]]:
        """The requests of each pod that has made any."""
        started = [pod for pod in self._pods() if pod.get("status", {}).get("phase") not in (None, "Pending")]
        logs = (self._cluster.logs(NAMESPACE, pod["metadata"]["name"], ROLE) for pod in started)
        return [own for log in logs if (own := read_lines(log, self.plan).attempts)]

    def _labels(self) -> Json:
        labels = {"holdfast.dev/role": ROLE, "holdfast.dev/run": self._run}
        return {**labels, "app.kubernetes.io/managed-by": "holdfast"}

    def _secret(self, job: str) -> Json:
        """The plan as the generator reads it: in a Secret, because the headers carry a token."""
        plan = self.plan
        target = {"method": "GET", "url": plan.url, "header": {name: [value] for name, value in plan.headers.items()}}
        told = {"target": target, "seconds": plan.seconds, "within": plan.within}
        told |= {"grows": plan.grows, "holds": list(plan.holds)}
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": self.name, "uid": job}
        metadata = {"name": self.name, "namespace": NAMESPACE, "labels": self._labels(), "ownerReferences": [owner]}
        data = {f"LOAD_PLAN_{number}": json.dumps({**told, "rate": rate}) for number, rate in enumerate(self._rates)}
        return {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": data}

    def job(self) -> Json:
        """Its pods may get a sidecar, as the observer's: they must reach what that reaches."""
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
            "nodeSelector": {"kubernetes.io/os": "linux", **self._generator.machines},
            "volumes": [{"name": "parts", "projected": parts}, {"name": "program", "emptyDir": {}}],
            **self._generator.source.opening(),
            "automountServiceAccountToken": False,
            "enableServiceLinks": False,
            "terminationGracePeriodSeconds": 2,
            "securityContext": self._generator.source.security(),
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
                "ttlSecondsAfterFinished": _KEPT_S,
                "template": {
                    "metadata": {"labels": self._labels(), "annotations": KEEP_POD | AFTER_SIDECAR},
                    "spec": pod,
                },
            },
        }


def read_lines(text: str, plan: LoadPlan) -> LoadResult:
    """The requests behind the generator's lines; a line that is none of ours, or cut short, is passed over."""
    whole = [line for line in text.splitlines() if line.startswith("{") and line.endswith("}")]
    return LoadResult(tuple(Attempt(ROLE, **json.loads(line)) for line in whole), plan.requests)
