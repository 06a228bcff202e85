"""Waits for the pods of the observer or the janitor, but not for those that cannot come."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace

from holdfast.base.errors import Broken, explanation_of
from holdfast.base.explanation import look_at
from holdfast.base.matchers import without_complaints
from holdfast.base.waiting import Deadline, eventually
from holdfast.kube import Json
from holdfast.kube.admission import denial
from holdfast.kube.errors import Unreachable
from holdfast.kube.workloads import is_ready
from holdfast.observer.install import NAMESPACE, REFUSED_S, NotInstalled, denied, why_refused
from holdfast.observer.instances import DAEMONSETS, Instance, nodes_of

_ANYWHERE = ""  # the place of a Deployment's pod
_PLACED_S = 5.0  # seconds in which a pod is made and scheduled
_TAKEN_S = 20.0  # and in which a busy kubelet takes it up
_SCALE_UP_S = 20.0  # seconds in which a node autoscaler answers a pod without room
_SCALING = {"TriggeredScaleUp", "Nominated"}  # its events: the cluster autoscaler's, Karpenter's
_PULL_S = 90.0  # seconds in which a node tries several times to get an image: one failure may be chance
# The kubelet's and the registries' words for what another try cannot change: name, route, credentials, policy.
_NEVER_PULLED = re.compile(
    r"not ?found|manifest unknown|name unknown|access denied|unauthorized|40[13] |no match for platform|no such host"
    r"|network is unreachable"
    r"|invalid reference|couldn't parse image|pull policy of never|x509|HTTP response to HTTPS",
    re.IGNORECASE,
)
_CANNOT_START = (1, 126, 127, 128)  # exit codes of Python and of a runtime that finds none; not of a lost node
_OTHER_IMAGE = "Name another one in the profile: observer.image."


class NoRoom(NotInstalled):
    """The scheduler has placed none of the pods."""


@dataclass(frozen=True, slots=True)
class AgentRollout:
    """The pods of a workload at one moment, by their nodes."""

    pods: Mapping[str, Json]
    ready: Collection[str]
    hopeless: Mapping[str, NotInstalled]
    awaited: Collection[str]

    def __str__(self) -> str:
        wanted = len(self.ready) + len(self.awaited)
        return f"{len(self.ready)} of {wanted} ready" if self.pods else "no pod was made"


def await_ready(
    instance: Instance, role: str, within: float, nodes: Collection[str] = (_ANYWHERE,), *, hasty: bool = False
) -> AgentRollout:
    """Waits until a pod is Ready on each of these nodes on which one can be.

    Raises NotInstalled if none is; if `hasty`, as soon as it is clear that no node is starting one.
    """

    def observe(deadline: Deadline) -> AgentRollout:
        passed = within - deadline.left()
        rollout = _look(instance, role, nodes, passed)
        if rollout.ready:
            return rollout
        if not rollout.awaited:
            none = NotInstalled(f"The suite's {role} has no node that is Ready.")
            raise next(iter(rollout.hopeless.values()), none)
        pods = rollout.pods.values()
        taken = any(pod["status"].get("startTime") for pod in pods)
        patience = _TAKEN_S if any(pod["spec"].get("nodeName") for pod in pods) else _PLACED_S
        idle = hasty and not taken and passed > patience
        if (idle or (not pods and passed > REFUSED_S)) and (words := why_refused(instance.cluster, _body(instance))):
            if policy := denial(words):
                raise denied(role, policy)
            raise NotInstalled(f"The suite's {role} may not run in the namespace {NAMESPACE}: {words}")
        if idle:
            raise NotInstalled(f"no node starts the suite's {role} (kubectl -n {NAMESPACE} get events)")
        return rollout

    def complaints(rollout: AgentRollout) -> list[str]:
        return [str(rollout)] if rollout.awaited else []

    try:
        complete = without_complaints("ready wherever it can run", complaints)
        return eventually(observe, complete, within, f"The suite's {role} must run", retrying=(Unreachable,))
    except Broken as error:
        if (rollout := _look(instance, role, nodes, within)).ready:  # what needs another node will say so
            return rollout
        # This is holdfast's own workload, so no promise is broken. Nothing is cut, since there may be no report.
        explanation = error.explanation if error.whole else explanation_of(error)
        raise NotInstalled(replace(explanation, advice=look_at(f"kubectl -n {NAMESPACE} get events"))) from error


def _body(instance: Instance) -> Json:
    return instance.cluster.get(instance.kind, instance.name, NAMESPACE)


def _look(instance: Instance, role: str, nodes: Collection[str], passed: float) -> AgentRollout:
    staying = [pod for pod in instance.pods() if "deletionTimestamp" not in pod["metadata"]]
    placed = {_place(instance, pod): pod for pod in sorted(staying, key=is_ready)}
    pods = {node: pod for node, pod in placed.items() if node in nodes}
    ready = {node for node, pod in pods.items() if is_ready(pod)}
    reasons = {node: _hopeless(instance, role, pods[node], passed) for node in sorted(pods.keys() - ready)}
    hopeless = {node: reason for node, reason in reasons.items() if reason}
    awaited = {*nodes} - ready - hopeless.keys()
    if awaited and instance.kind == DAEMONSETS:  # a node that is off, unreachable or removed starts no pod
        awaited &= {node["metadata"]["name"] for node in instance.cluster.list("nodes") if is_ready(node)}
    return AgentRollout(pods, ready, hopeless, awaited)


def _place(instance: Instance, pod: Json) -> str:
    if instance.kind != DAEMONSETS:
        return _ANYWHERE
    return str(pod["spec"].get("nodeName") or next(iter(nodes_of(pod)), ""))


def _hopeless(instance: Instance, role: str, pod: Json, passed: float) -> NotInstalled | None:
    """Why waiting for a pod is of no use."""
    begin = f"The suite's {role} does not run, because"
    for one in pod["status"].get("conditions", []):
        if one.get("reason") == "Unschedulable" and not _gets_a_node(instance, pod, passed):
            remedy = "It needs a Linux node with room for its requests"
            remedy += "." if instance.kind == DAEMONSETS else ", and no taint that your pods do not tolerate by name."
            return NoRoom(f"{begin} it cannot be scheduled ({one.get('message', '').rstrip('.')}). {remedy}")
    for container in pod["status"].get("containerStatuses") or []:
        waiting = (container.get("state") or {}).get("waiting", {})
        reason, message = waiting.get("reason", ""), str(waiting.get("message"))
        if "Image" in reason and (passed > _PULL_S or _NEVER_PULLED.search(message)):
            return NotInstalled(f"{begin} no node can pull its image ({message}). {_OTHER_IMAGE}")
        ended = (container.get("lastState") or {}).get("terminated", {})
        if reason == "CrashLoopBackOff" and container["restartCount"] > 1 and ended.get("exitCode") in _CANNOT_START:
            last = str(ended.get("message") or ended.get("reason")).strip().rpartition("\n")[2]
            return NotInstalled(f"{begin} it cannot start in its image ({last}). {_OTHER_IMAGE}")
    return None


def _gets_a_node(instance: Instance, pod: Json, passed: float) -> bool:
    """A DaemonSet's pod is tied to its node; for another, an autoscaler may bring one."""
    if instance.kind == DAEMONSETS:
        return False
    if passed < _SCALE_UP_S:
        return True
    events = instance.cluster.list("events", NAMESPACE, fields=f"involvedObject.uid={pod['metadata']['uid']}")
    return any(one.get("reason") in _SCALING for one in events)
