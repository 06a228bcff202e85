"""Which pods are the instances of a workload: those that it owns, whoever else carries the same labels."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Protocol

from holdfast.kube.client import Cluster
from holdfast.kube.kinds import Json

_FINISHED = ("Succeeded", "Failed")  # an evicted pod has failed
_MISSING_KEY = re.compile(r"couldn't find key (?P<key>\S+) in (?P<kind>Secret|ConfigMap) (?:\S+/)?(?P<name>\S+)")
_SHORT = 200  # characters of a reason told by Kubernetes; its first sentence says it
# A container that has run for so long is a good one to Kubernetes: the next time it is started again at once.
_STEADY = timedelta(minutes=10)


class Workload(Protocol):
    """A Deployment, StatefulSet or DaemonSet, as a part of a profile names it."""

    @property
    def kind(self) -> str:
        """Such as "Deployment"."""

    @property
    def name(self) -> str:
        """Its name."""

    @property
    def selector(self) -> str:
        """The labels of its pods as kubectl takes them; only the API server reads this."""


def instances(cluster: Cluster, namespace: str, workload: Workload) -> list[Json]:
    """The pods that a workload owns and that have not finished; those on their way out are among them."""
    pods = cluster.list("pods", namespace, workload.selector)
    if workload.kind != "Deployment":
        return _owned(pods, workload.kind, [workload.name])
    sets = replica_sets(cluster, namespace, workload)
    return _owned(pods, "ReplicaSet", [body["metadata"]["name"] for body in sets])


def replica_sets(cluster: Cluster, namespace: str, deployment: Workload) -> list[Json]:
    """The ReplicaSets through which a Deployment owns its pods, one for each revision."""
    return _owned(cluster.list("replicasets", namespace, deployment.selector), "Deployment", [deployment.name])


def _owned(bodies: list[Json], kind: str, names: Collection[str]) -> list[Json]:
    return [body for body in bodies if not is_finished(body) and not names_of_owners(body, kind).isdisjoint(names)]


def names_of_owners(body: Json, kind: str) -> set[str]:
    """The objects of one kind that own this one."""
    return {str(owner["name"]) for owner in body["metadata"].get("ownerReferences", []) if owner["kind"] == kind}


def is_finished(pod: Json) -> bool:
    """Whether a pod has ended for good, well or badly."""
    return pod.get("status", {}).get("phase") in _FINISHED


def is_ready(body: Json) -> bool:
    """Whether a pod or a machine is ready and stays: not finished, and not on its way out."""
    conditions = body.get("status", {}).get("conditions", [])
    ready = any(one["type"] == "Ready" and one["status"] == "True" for one in conditions)
    return ready and not is_finished(body) and "deletionTimestamp" not in body["metadata"]


def takes_pods(machine: Json) -> bool:
    """Whether a machine is ready and may be given new pods: one that is cordoned keeps those that it has."""
    return is_ready(machine) and not machine.get("spec", {}).get("unschedulable")


def is_reserved(machine: Json) -> bool:
    """Whether a taint keeps ordinary pods off a machine, as it does off a control plane or a virtual machine."""
    return any(one["effect"] in ("NoSchedule", "NoExecute") for one in machine.get("spec", {}).get("taints", []))


def claims_of(pod: Json) -> dict[str, str]:
    """What a pod keeps for longer than it lives: name of the volume -> name of the claim."""
    volumes = pod["spec"].get("volumes", [])
    return {one["name"]: one["persistentVolumeClaim"]["claimName"] for one in volumes if "persistentVolumeClaim" in one}


def mounts_nothing_lasting(pod: Json, container: str) -> bool:
    """Whether all that a container writes goes with its pod."""
    fleeting = {"emptyDir", "ephemeral", "configMap", "secret", "projected", "downwardAPI"}
    lasting = {one["name"] for one in pod["spec"].get("volumes", []) if fleeting.isdisjoint(one)}
    own = (one for one in pod["spec"]["containers"] if one["name"] == container)
    return not any(mount["name"] in lasting for one in own for mount in one.get("volumeMounts", []))


def not_started(status: Json) -> str:
    """Why a pod with this status has not started; empty when nothing holds it up."""
    for entry in [*status.get("initContainerStatuses", []), *status.get("containerStatuses", [])]:
        waiting = entry.get("state", {}).get("waiting")
        if waiting:
            return _explain(str(waiting.get("reason", "")), str(waiting.get("message", "")))
    for condition in status.get("conditions", []):
        if condition["type"] == "PodScheduled" and condition["status"] != "True":
            return f"cannot be placed: {condition.get('message', '')[:_SHORT]}"
    return ""


@dataclass(frozen=True, slots=True)
class Restarted:
    """A container that runs, and that has ended more than once lately."""

    container: str
    why: str
    ended: datetime  # the last time
    until: datetime  # then it will have run for twice as long as before: it no longer ends again and again


def restarted_again(status: Json) -> Iterator[Restarted]:
    """The containers of a pod with this status that may only seem to run."""
    for entry in [*status.get("initContainerStatuses", []), *status.get("containerStatuses", [])]:
        last, now = entry.get("lastState", {}).get("terminated") or {}, entry.get("state", {}).get("running") or {}
        told = [str(one) for one in (last.get("startedAt"), last.get("finishedAt"), now.get("startedAt")) if one]
        if int(entry.get("restartCount", 0)) < 2 or len(told) < 3:  # the first time may be chance
            continue
        before, ended, since = map(datetime.fromisoformat, told)
        if ended - before < _STEADY:
            why = f"{last.get('reason', 'ended')}, exit code {last.get('exitCode', 'unknown')}"
            yield Restarted(entry["name"], why, ended, since + 2 * (ended - before))


def failed_checks(cluster: Cluster, namespace: str, uid: str, probe: str) -> list[Json]:
    """Events that tell of the failed "liveness" or "readiness" check of a pod, the latest as the last."""
    found = cluster.list("events", namespace, fields=f"involvedObject.uid={uid}")
    told = [one for one in found if probe in str(one.get("message", "")).lower()]
    return sorted(told, key=last_told)


def last_told(event: Json) -> str:
    """When an event last happened, in UTC and so that a later time is a greater text; empty when it does not say."""
    return str(event.get("lastTimestamp") or event.get("eventTime") or "")


def _explain(reason: str, message: str) -> str:
    """Why a container does not start, in the words a person would search for."""
    missing = _MISSING_KEY.search(message)
    if missing:
        return f"cannot start: key {missing['key']} missing in {missing['kind']} {missing['name']}"
    return f"cannot start: {reason} {message[:_SHORT]}".strip()
