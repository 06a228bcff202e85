"""Intents: ConfigMaps that record a fault and how to revert it, written before it is injected.

List them with: kubectl -n holdfast get configmaps -l holdfast.dev/intent -o yaml
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

from holdfast.faults.janitor_agent import removing, restoring
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import Conflict, NotFound
from holdfast.kube.kinds import kind_of
from holdfast.kube.lookups import find
from holdfast.kube.owned import delete_owned
from holdfast.observer.install import NAMESPACE, OLD_JANITOR

INTENT = "holdfast.dev/intent"
RUN = "holdfast.dev/run"
LABELS = INTENT  # with any value


@dataclass(frozen=True, slots=True)
class InContainer:
    """Reverted by a command in a container, unless the pod has been replaced.

    With an empty uid any pod of that name will do: the fault outlives the pod, as a full volume does.
    """

    namespace: str
    pod: str
    uid: str
    container: str
    command: Sequence[str]

    def data(self) -> Json:
        return {"by": "command", **asdict(self)}


@dataclass(frozen=True, slots=True)
class ByPlatform:
    """Reverted by the cluster provider, which has set a timer for that before the fault."""

    end: str  # a method of the platform's node faults: power_on, reconnect, unfreeze
    machine: str

    def data(self) -> Json:
        return {"by": "platform", "end": self.end, "machine": self.machine}


@dataclass(frozen=True, slots=True)
class ByItself:
    """Nothing to revert: the system replaces what was lost."""

    why: str

    def data(self) -> Json:
        return {"by": "itself", "why": self.why}


@dataclass(frozen=True, slots=True)
class ByPatch:
    """Reverted by a JSON patch, unless the object has been replaced; its fields then return to their managers."""

    namespace: str
    kind: str  # as the cluster client calls it, such as deployments
    name: str
    uid: str
    patch: Sequence[Json]  # a JSON patch
    # The object's managedFields before the fault; FaultRunner reads them if the fault has not.
    owners: Sequence[Json] | None = field(default=None, kw_only=True)
    sets: Any = field(default=None, kw_only=True)  # what the fault asks for at the patch's path

    def is_done(self, cluster: Cluster) -> bool:
        """Whether the object is in its original state already. Raises ApiError."""
        body = cluster.get(self.kind, self.name, self.namespace)
        as_before = all(restoring.value_at(body, one["path"]) == one.get("value") for one in self.patch)
        return as_before and bool(body["metadata"]["uid"] == self.uid)

    def is_restored(self, body: Json) -> bool:
        """Whether this object has no value left that `apply` would take back."""
        return not restoring.values_back(body, asdict(self))

    def apply(self, cluster: Cluster, *, values: bool = True) -> None:
        """Without `values`, only hands the fields back. Idempotent. Raises ApiError."""

        def read() -> Json | None:
            return find(cluster, self.kind, self.name, self.namespace) or None

        def write(patch: list[Json]) -> str:
            try:
                cluster.patch(self.kind, self.name, patch, self.namespace, how="json")
            except Conflict as error:
                return error.message
            return ""

        if problem := restoring.restore(asdict(self), read, write, values=values):
            raise Conflict(409, "Conflict", problem)

    def data(self) -> Json:
        return {"by": "patch", **asdict(self), "path": kind_of(self.kind).path(self.namespace, self.name)}


@dataclass(frozen=True, slots=True)
class ByDeletion:
    """Reverted by deleting the pods that the fault has brought, after the remedies before it."""

    namespace: str
    labels: str
    marks: Sequence[str] = field(default=(), kw_only=True)  # values that only the spec of such a pod has
    # A selector in place of `labels`. Earlier releases know no marks, and delete every pod that `labels` selects.
    among: str = field(default="", kw_only=True)

    def pods(self, cluster: Cluster) -> list[Json]:
        selected = cluster.list("pods", self.namespace, self.among or self.labels)
        return [pod for pod in selected if restoring.is_defective(pod, asdict(self))]

    def apply(self, cluster: Cluster) -> None:
        for pod in self.pods(cluster):
            if "deletionTimestamp" not in pod["metadata"]:  # else its name may be its successor's by now
                cluster.delete("pods", pod["metadata"]["name"], self.namespace)

    def data(self) -> Json:
        return {"by": "deletion", **asdict(self)}


@dataclass(frozen=True, slots=True)
class ByJob:
    """Reverted by deleting a Job that was armed before the fault, and that ends it in time by itself, too."""

    namespace: str
    name: str

    def data(self) -> Json:
        return {"by": "job", **asdict(self)}


@dataclass(frozen=True, slots=True)
class ByRemoval:
    """Reverted by deleting the objects of a restored copy, with a Role that the janitor has only for this."""

    namespace: str
    objects: Sequence[tuple[str, str]]  # "<group>/<version>/<plural>" and name
    derived: bool = field(kw_only=True)  # also every pod and claim with the copy's label

    def sweep(self, cluster: Cluster) -> list[str]:
        """Deletes what is left, and returns it. Raises ApiError."""
        return removing.sweep(asdict(self), _Objects(cluster, self.namespace))

    def release(self, cluster: Cluster) -> None:
        """Deletes the janitor's Role. Only after the intent: without the Role the janitor could never close it."""
        delete_owned(cluster, "roles", removing.ROLE, self.namespace)

    def data(self) -> Json:
        # Earlier releases drop an intent whose remedy they do not know. They keep one that waits for a missing pod.
        waiting = InContainer(self.namespace, "copy-for-a-newer-holdfast", "", "none", ["true"])
        return waiting.data() | {"removal": asdict(self)}


@dataclass(frozen=True, slots=True)
class _Objects:
    cluster: Cluster
    namespace: str

    def get(self, kind: str, name: str) -> Json | None:
        return find(self.cluster, kind, name, self.namespace) or None

    def list(self, kind: str) -> list[Json]:
        return self.cluster.list(kind, self.namespace)

    def delete(self, kind: str, name: str) -> None:
        self.cluster.delete(kind, name, self.namespace, grace=removing.GRACE_S if kind == removing.PODS else None)


Remedy = InContainer | ByPlatform | ByPatch | ByDeletion | ByJob | ByRemoval | ByItself


@dataclass(frozen=True, slots=True)
class Intent:
    """The record of one open fault."""

    name: str
    run: str
    kind: str
    target: str
    original: str  # what it was like before, in words
    seconds: float  # the janitor reverts it this long after creation, by the API server's clock
    remedies: Sequence[Remedy]

    def body(self) -> Json:
        return {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": self.name, "namespace": NAMESPACE, "labels": {INTENT: "true", RUN: self.run}},
            "data": {
                "kind": self.kind,
                "target": self.target,
                "original": self.original,
                "seconds": f"{self.seconds:g}",  # from the creation time on
                "revert": json.dumps([remedy.data() for remedy in self.remedies], indent=1),
            },
        }


def name_of(run: str, number: int, namespace: str = "") -> str:
    """The name of an intent. With a namespace, its fault may overlap with those of the run in other namespaces."""
    return ".".join(filter(None, (f"intent-{run}-{number}", namespace)))


def is_elsewhere(intent: Intent, run: str, namespace: str) -> bool:
    """Whether it is one of this run that its name confines to another namespace."""
    return intent.run == run and intent.name.partition(".")[2] not in ("", namespace)


def write(cluster: Cluster, intent: Intent) -> None:
    """Creates the ConfigMap; the fault must not be injected if this raises."""
    body = intent.body()
    with contextlib.suppress(NotFound):
        # An earlier release's janitor takes every intent with the value "true", and would revert it a second time.
        cluster.get("deployments", OLD_JANITOR, NAMESPACE)
        body["metadata"]["labels"][INTENT] = "own-janitor"
    cluster.create("configmaps", body, NAMESPACE)


def postpone(cluster: Cluster, intent: Intent, seconds: float) -> None:
    """Extends the intent's expiry by `seconds`."""
    cluster.patch("configmaps", intent.name, {"data": {"seconds": f"{intent.seconds + seconds:.0f}"}}, NAMESPACE)


def remove(cluster: Cluster, name: str) -> None:
    """Deletes the intent of a fault whose revert was verified."""
    cluster.delete("configmaps", name, NAMESPACE)


def read_all(cluster: Cluster) -> list[Intent]:
    """All open faults, of any run."""
    return [_from(body) for body in cluster.list("configmaps", NAMESPACE, labels=LABELS)]


def _from(body: Json) -> Intent:
    data, metadata = body.get("data", {}), body["metadata"]
    return Intent(
        name=metadata["name"],
        run=metadata.get("labels", {}).get(RUN, ""),
        kind=data.get("kind", ""),
        target=data.get("target", ""),
        original=data.get("original", ""),
        seconds=float(data.get("seconds", 0)),
        remedies=[_remedy(told) for told in json.loads(data.get("revert", "[]"))],
    )


def _remedy(told: Json) -> Remedy:
    if removal := told.get("removal"):
        objects = [(kind, name) for kind, name in removal["objects"]]
        return ByRemoval(removal["namespace"], objects, derived=removal["derived"])
    if told["by"] == "command":
        return InContainer(told["namespace"], told["pod"], told["uid"], told["container"], told["command"])
    if told["by"] == "platform":
        return ByPlatform(told["end"], told["machine"])
    if told["by"] == "patch":
        more = {key: told.get(key) for key in ("owners", "sets")}
        return ByPatch(told["namespace"], told["kind"], told["name"], told["uid"], told["patch"], **more)
    if told["by"] == "deletion":
        marks, among = tuple(told.get("marks", ())), told.get("among", "")
        return ByDeletion(told["namespace"], told["labels"], marks=marks, among=among)
    if told["by"] == "job":
        return ByJob(told["namespace"], told["name"])
    return ByItself(told.get("why", ""))
