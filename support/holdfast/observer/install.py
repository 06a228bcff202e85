"""Installs one of holdfast's own workloads, with its code in a ConfigMap, and waits until it is Ready."""

from __future__ import annotations

import base64
import hashlib
import importlib.metadata
import io
import json
import re
import zipfile
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Broken, Deadline, eventually
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import NotFound, Unreachable
from holdfast.kube.workloads import is_ready
from holdfast.profiles.observer import OWN_IMAGE, Source
from holdfast.profiles.stores import KINDS

NAMESPACE = "holdfast"
MANAGED = {"app.kubernetes.io/managed-by": "holdfast"}
USER = "users.holdfast.dev/"  # before a profile's namespace: the annotation on what that profile uses
JANITOR = "holdfast.dev/janitor"  # on a run's Lease: the annotation that names its janitor
OLD_JANITOR = "janitor"  # the only one of earlier releases
# What the strictest namespaces demand of each pod, and of each of its containers (Pod Security Standard "restricted").
RESTRICTED_POD: Json = Source().security()
RESTRICTED: Json = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
_DIGEST = "holdfast.dev/digest"
_ASKED = "holdfast.dev/asked-again"
REFUSED_S = 5.0  # seconds without a pod until it is asked why: its controller makes one within a second
_EARLY = "looking up service account"  # a new namespace has none yet: its controller tries again
_TAKEN_S = 3.0  # seconds in which a pod is made, scheduled and taken up by its kubelet
_PULL_S = 90.0  # seconds in which a node tries several times to get an image: one failure may be chance
# The kubelet's and the registries' words for what another try cannot change: name, route, credentials, policy.
_NEVER_PULLED = re.compile(
    r"not ?found|manifest unknown|name unknown|access denied|unauthorized|40[13] |no match for platform|no such host"
    r"|network is unreachable"
    r"|invalid reference|couldn't parse image|pull policy of never|x509|HTTP response to HTTPS",
    re.IGNORECASE,
)
_DIGEST_LENGTH = 16  # hexadecimal digits; enough to tell two versions of a few files apart


class NotInstalled(Exception):
    """A workload of the suite did not become ready; nothing is known of the system under test."""


@dataclass(frozen=True, slots=True)
class _Rollout:
    """The pods of a workload at one moment."""

    pods: int = 0
    ready: int = 0
    wanted: int = 1  # ready ones
    without: Sequence[str] = field(default_factory=tuple)  # nodes on which none is ready
    no_image: str = ""  # the kubelet's message, if no pod can pull the image
    taken: bool = False  # whether a kubelet has taken up a pod of it, also of an older version

    def __str__(self) -> str:
        return f"{self.ready} of {self.wanted} ready" if self.pods else "no pod was made"


@dataclass(frozen=True, slots=True)
class Workload:
    """One workload of the suite: a manifest that holds it last, and the code that is mounted into it."""

    kind: str  # lower-case plural: "daemonsets" or "deployments"
    name: str
    manifest: Path
    code: Path  # a folder of Python files, or one file
    config_map: str
    packages: Sequence[str]  # that the code needs, by their names in the package index; they go with it
    store_file: str = ""  # a file that each kind of store may add to the code

    def ensure(self, cluster: Cluster, source: Source, within: float, *, hasty: bool = False) -> Sequence[str]:
        """Installs or updates the workload if needed, and waits until it is Ready.

        Returns the nodes without a Ready pod. Raises NotInstalled if it runs nowhere; if `hasty`, as soon as it is
        clear that no node is starting it.
        """
        objects = self._objects(source)
        digest = _digest(objects)
        if self._installed(cluster) != digest:
            for body in _marked(objects, digest):
                cluster.apply(body)
        elif not self._look(cluster, digest).pods:
            # The controller backs off after failed creations; a change makes it retry.
            asked = {"metadata": {"annotations": {_ASKED: cluster.now().isoformat()}}}
            cluster.patch(self.kind, self.name, asked, NAMESPACE)

        def observe(deadline: Deadline) -> _Rollout:
            rollout = self._look(cluster, digest)
            passed = within - deadline.left()
            if rollout.no_image and (passed > _PULL_S or _NEVER_PULLED.search(rollout.no_image)):
                sentence = (
                    f"The suite's {self.name} does not run, because no node can pull its image ({rollout.no_image})."
                )
                raise NotInstalled(f"{sentence} Name another one in the profile: observer.image.")
            if hasty and passed > _TAKEN_S and not rollout.taken:
                self._tell_refusal(cluster)
                raise NotInstalled(f"no node starts the suite's {self.name} (kubectl -n {NAMESPACE} describe pods)")
            if not rollout.pods and passed > REFUSED_S:
                self._tell_refusal(cluster)
            return rollout

        try:
            reason = f"The suite's {self.name} must run"
            return eventually(observe, _is_complete(), within, reason, retrying=(Unreachable,)).without
        except Broken as error:
            rollout = self._look(cluster, digest)
            if rollout.ready and self.kind == "daemonsets":  # what needs one on a node without it will say so
                return rollout.without
            # Our own tool is not there: that is no broken promise.
            raise NotInstalled(f"{error}\nLook at: kubectl -n {NAMESPACE} describe pods") from error

    def _objects(self, source: Source) -> list[Json]:
        *before, workload = yaml.safe_load_all(self.manifest.read_text(encoding="utf-8"))
        spec = workload["spec"]["template"]["spec"]
        for container in spec["containers"]:
            container["image"] = source.image or OWN_IMAGE
        spec |= source.opening() | {"securityContext": source.security(volumes=True)}
        files = {file.name: file for file in (sorted(self.code.glob("*.py")) if self.code.is_dir() else [self.code])}
        if self.store_file:
            files |= {f"{module}.py": file for module, file in KINDS.beside(self.store_file).items()}
        config_map = {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": self.config_map, "namespace": NAMESPACE},
            "data": {name: file.read_text(encoding="utf-8") for name, file in files.items()},
            "binaryData": {"packages.zip": base64.b64encode(_packed(self.packages)).decode()},
        }
        return [*before, config_map, workload]

    def _installed(self, cluster: Cluster) -> str:
        try:
            found = cluster.get(self.kind, self.name, NAMESPACE)
        except NotFound:
            return ""
        return _digest_of(found)

    def _look(self, cluster: Cluster, digest: str) -> _Rollout:
        found = cluster.get(self.kind, self.name, NAMESPACE)
        status = found.get("status", {})
        if status.get("observedGeneration") != found["metadata"]["generation"]:
            return _Rollout()
        labels = ",".join(f"{name}={value}" for name, value in found["spec"]["selector"]["matchLabels"].items())
        there = cluster.list("pods", NAMESPACE, labels)
        pods = [pod for pod in there if _digest_of(pod) == digest]
        ready = [pod for pod in pods if is_ready(pod)]
        if self.kind != "daemonsets":
            return _Rollout(len(pods), len(ready), int(found["spec"].get("replicas", 1)), no_image=_no_image(pods))
        machines = {node["metadata"]["name"]: is_ready(node) for node in cluster.list("nodes")}
        at_work = {pod["spec"]["nodeName"] for pod in ready}
        # The pod of a node that is off, unreachable or removed is counted for minutes, and never ready.
        lost = {*machines, *(pod["spec"].get("nodeName", "") for pod in there)} - {"", *filter(machines.get, machines)}
        wanted = int(status.get("desiredNumberScheduled", 0)) - len(lost)
        taken = any(pod.get("status", {}).get("startTime") for pod in there)
        return _Rollout(len(pods), len(at_work), wanted, sorted(machines.keys() - at_work), _no_image(pods), taken)

    def _tell_refusal(self, cluster: Cluster) -> None:
        """Raises NotInstalled with the API server's message if it rejects the pods."""
        if words := why_refused(cluster, cluster.get(self.kind, self.name, NAMESPACE)):
            raise NotInstalled(f"The suite's {self.name} may not run in the namespace {NAMESPACE}: {words}")


def why_refused(cluster: Cluster, owner: Json) -> str:
    """The API server's message if it rejects the pods of a workload or Job; else empty."""
    conditions = owner.get("status", {}).get("conditions", [])
    told = [one for one in conditions if one["type"] == "ReplicaFailure" and one["status"] == "True"]
    # A DaemonSet or a Job has no such condition, only events.
    fields = f"involvedObject.uid={owner['metadata']['uid']},reason=FailedCreate"
    told += sorted(cluster.list("events", NAMESPACE, fields=fields), key=lambda one: str(one.get("lastTimestamp")))
    words = str(told[-1]["message"]).rpartition("Error creating: ")[2] if told else ""
    return "" if _EARLY in words else words


def _packed(packages: Sequence[str]) -> bytes:
    """A reproducible zip archive of installed packages, for zipimport."""
    whole = io.BytesIO()
    with zipfile.ZipFile(whole, "w") as archive:
        for file in sorted(file for name in packages for file in importlib.metadata.files(name) or ()):
            if file.suffix == ".py" and "tests" not in file.parts:
                archive.writestr(zipfile.ZipInfo(str(file)), file.read_binary(), zipfile.ZIP_DEFLATED)
    return whole.getvalue()


def _no_image(pods: Sequence[Json]) -> str:
    """The kubelet's message, if all pods fail to pull their image."""
    states = [one.get("state") or {} for pod in pods for one in pod["status"].get("containerStatuses") or []]
    told = [state["waiting"] for state in states if "Image" in state.get("waiting", {}).get("reason", "")]
    return str(told[0].get("message")) if told and len(told) == len(pods) else ""


def _is_complete() -> ComplaintMatcher[_Rollout]:
    def complaints(rollout: _Rollout) -> list[str]:
        return [] if rollout.ready and rollout.ready >= rollout.wanted else [str(rollout)]

    return without_complaints("ready wherever it can run", complaints)


def _digest_of(body: Json) -> str:
    return str(body["metadata"].get("annotations", {}).get(_DIGEST, ""))


def _digest(objects: Sequence[Json]) -> str:
    whole = json.dumps(objects, sort_keys=True)
    return hashlib.sha256(whole.encode()).hexdigest()[:_DIGEST_LENGTH]


def _marked(objects: Sequence[Json], digest: str) -> Sequence[Json]:
    """Annotates the workload and its pod template with the digest, so that changed code causes a rollout."""
    workload = objects[-1]
    for metadata in (workload["metadata"], workload["spec"]["template"]["metadata"]):
        metadata.setdefault("annotations", {})[_DIGEST] = digest
    return objects
