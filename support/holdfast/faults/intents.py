"""Intents: ConfigMaps that record a fault and how to revert it, written before it is injected.

List them with: kubectl -n holdfast get configmaps -l holdfast.dev/intent=true -o yaml
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from typing import Any

from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.kinds import kind_of
from holdfast.observer.install import NAMESPACE

INTENT = "holdfast.dev/intent"
RUN = "holdfast.dev/run"
LABELS = f"{INTENT}=true"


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
    """Reverted by a JSON patch, unless the object has been replaced."""

    namespace: str
    kind: str  # as the cluster client calls it, such as deployments
    name: str
    uid: str
    patch: Sequence[Json]  # a JSON patch

    def is_done(self, cluster: Cluster) -> bool:
        """Whether the object is in its original state already. Raises ApiError."""
        body = cluster.get(self.kind, self.name, self.namespace)
        as_before = all(_at(body, one["path"]) == one["value"] for one in self.patch)
        return as_before and bool(body["metadata"]["uid"] == self.uid)

    def data(self) -> Json:
        return {"by": "patch", **asdict(self), "path": kind_of(self.kind).path(self.namespace, self.name)}


@dataclass(frozen=True, slots=True)
class ByDeletion:
    """Reverted by deleting the pods that the fault has brought, after the remedies before it."""

    namespace: str
    labels: str

    def apply(self, cluster: Cluster) -> None:
        for pod in cluster.list("pods", self.namespace, self.labels):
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


def _at(body: Json, path: str) -> Any:
    """The value at a JSON pointer, or None."""
    found: Any = body
    for key in path.strip("/").split("/"):
        found = (found or {}).get(key)
    return found


Remedy = InContainer | ByPlatform | ByPatch | ByDeletion | ByJob | ByItself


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
    cluster.create("configmaps", intent.body(), NAMESPACE)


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
    if told["by"] == "command":
        return InContainer(told["namespace"], told["pod"], told["uid"], told["container"], told["command"])
    if told["by"] == "platform":
        return ByPlatform(told["end"], told["machine"])
    if told["by"] == "patch":
        return ByPatch(told["namespace"], told["kind"], told["name"], told["uid"], told["patch"])
    if told["by"] == "deletion":
        return ByDeletion(told["namespace"], told["labels"])
    if told["by"] == "job":
        return ByJob(told["namespace"], told["name"])
    return ByItself(told.get("why", ""))
