"""The Job in which the suite runs, and questions to its pods."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml
from hamcrest import equal_to

from holdfast.base.errors import Broken, ExitCode, Refusal, Unknown, explanation_of
from holdfast.base.waiting import Deadline, eventually
from holdfast.kube import ApiError, Cluster, NotFound
from holdfast.kube.admission import NotAdmitted, admitting, denial
from holdfast.kube.errors import Unreachable
from holdfast.kube.rbac import Permission, lacking
from holdfast.kube.workloads import is_ready, not_started
from holdfast.observer.install import NAMESPACE, REFUSED_S, why_refused
from holdfast.observer.own_pods import PROBES, outside_mesh
from holdfast.profiles.observer import Source

HOME = "/suite"  # the folder in which a pod works, as in job.yaml
WHAT = "the suite's Job"  # in messages
_OUTSIDE = "Without --in-cluster it needs none."
_AGENT = "AGENT"  # the variable that holds its code
_PYTHON = ["python3", "-c", f"import os; exec(os.environ[{_AGENT!r}])"]
_STARTING = (  # the caller's permissions
    *(Permission(verb, "jobs", NAMESPACE) for verb in ("get", "create", "delete")),
    *(Permission(verb, "pods", NAMESPACE, "exec") for verb in ("get", "create")),
    *(Permission(verb, "pods", NAMESPACE) for verb in ("list", "delete")),
    Permission("get", "serviceaccounts", NAMESPACE),
)
_ANSWER_S = 30.0  # seconds for an answer, which has a few megabytes at most
_SLOWEST = 200_000  # bytes a second that a line to the cluster must take


def refuse_without_rights(cluster: Cluster) -> None:
    """Raises Refusal MISSING_RIGHT when the Job cannot be started, or has no account."""
    if missing := lacking(cluster, _STARTING):
        sentence = f"To start the suite in the cluster, this account must {', '.join(map(str, missing))}."
        raise Refusal(sentence, "Use one that may, or leave out --in-cluster.", ExitCode.MISSING_RIGHT)
    try:
        cluster.get("serviceaccounts", "suite", NAMESPACE)
    except NotFound as error:
        remedy = "Make it: holdfast rights | holdfast kubectl apply --server-side -f -"
        raise Refusal("The suite has no account in this cluster.", remedy, ExitCode.MISSING_RIGHT) from error


@dataclass(frozen=True, slots=True)
class Job:
    """One Job. Everything raises ApiError."""

    cluster: Cluster
    name: str

    def body(self, source: Source) -> dict[str, Any]:
        here = Path(__file__).parent
        body: dict[str, Any] = yaml.safe_load((here / "job.yaml").read_text(encoding="utf-8"))
        body["metadata"]["name"], template = self.name, body["spec"]["template"]
        code = {"name": _AGENT, "value": (here / "agent.py").read_text(encoding="utf-8")}
        template["metadata"] = outside_mesh(template["metadata"])
        template["spec"]["containers"][0] |= {"image": source.image, "command": _PYTHON, "env": [code], **PROBES}
        template["spec"] |= source.opening() | {"securityContext": source.security(volumes=True)}
        return body

    @contextlib.contextmanager
    def running(self, source: Source) -> Iterator[None]:
        """It is there while the block runs. Raises Refusal if it is not admitted."""
        try:
            with admitting(WHAT, NAMESPACE):
                self.cluster.create("jobs", self.body(source), NAMESPACE)
        except NotAdmitted as why:
            raise Refusal(f"No run can begin, because {why}.", _OUTSIDE, ExitCode.PLATFORM_FAILED) from why
        try:
            yield
        finally:
            with contextlib.suppress(ApiError):  # then it ends by itself
                self.cluster.delete("jobs", self.name, NAMESPACE)

    def living(self) -> list[str]:
        """Its pods that run, on a node that answers, and that are not asked to go."""
        staying = [pod for pod in self._pods() if "deletionTimestamp" not in pod["metadata"]]
        return [pod["metadata"]["name"] for pod in staying if is_ready(pod)]

    def await_pod(self, lost: Collection[str], within: float) -> str:
        """The name of a pod that runs. Raises Refusal when none does in time, or the Job makes no more."""
        remedy, found = f"Look at `holdfast kubectl -n {NAMESPACE} get events`.", list[str]()

        def held_up(deadline: Deadline) -> str:
            job = self.cluster.get("jobs", self.name, NAMESPACE)
            for ended in (one for one in job.get("status", {}).get("conditions", []) if one["status"] == "True"):
                raise Refusal(f"The suite's Job has ended: {ended.get('message')}.", remedy, ExitCode.PLATFORM_FAILED)
            found[:] = [name for name in self.living() if name not in lost]
            told = [not_started(pod["status"]) for pod in self._pods()]
            # Not after a lost pod: that one may have filled a quota until a moment ago.
            if not (told or lost) and within - deadline.left() > REFUSED_S and (words := self._why_refused(job)):
                sentence = f"The suite's pod may not run in the namespace {NAMESPACE}: {words}"
                exempt = "Have the namespace exempted from that policy, or leave out --in-cluster."
                raise Refusal(sentence, exempt if denial(words) else remedy, ExitCode.PLATFORM_FAILED)
            return "" if found else next(filter(None, told), "no pod was made")

        try:
            eventually(held_up, equal_to(""), within, "The suite's pod does not run", retrying=(Unreachable,))
        except (Broken, Unknown) as error:
            explanation = explanation_of(error)
            sentence = " ".join([explanation.headline, *(entry.inline() for entry in explanation.entries()[:1])])
            raise Refusal(f"{sentence}.", remedy, ExitCode.PLATFORM_FAILED) from error
        return found[0]

    def ask(self, pod: str, function: str, data: bytes = b"", /, **arguments: object) -> Any:
        """What a function of the agent returns in a pod; `data` follows its arguments."""
        sent, within = f"{json.dumps(arguments)}\n".encode() + data, _ANSWER_S + len(data) / _SLOWEST
        done = self.cluster.exec(NAMESPACE, pod, [*_PYTHON, function], container="suite", stdin=sent, within=within)
        try:
            return json.loads(done.stdout)
        except ValueError as error:
            raise ApiError(0, f"{function} ended with {done.code}", done.stderr.strip().rpartition("\n")[2]) from error

    def _why_refused(self, job: dict[str, Any]) -> str:
        with contextlib.suppress(ApiError):  # the caller may lack the permission to read events
            return why_refused(self.cluster, job)
        return ""

    def _pods(self) -> list[dict[str, Any]]:
        return self.cluster.list("pods", NAMESPACE, f"job-name={self.name}")
