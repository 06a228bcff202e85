"""Intents: ConfigMaps that record a fault and how to revert it, written before it is injected.

List them with: kubectl -n holdfast get configmaps -l holdfast.dev/intent -o yaml
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

from holdfast.kube import Json
from holdfast.kube.admission import skip_if_denied
from holdfast.kube.client import Cluster
from holdfast.kube.errors import Conflict
from holdfast.kube.kinds import kind_of
from holdfast.kube.lookups import find
from holdfast.kube.owned import delete_owned
from holdfast.migrations.fault_records import convert_revert_step
from holdfast.observer.install import NAMESPACE
lazy from holdfast.faults.janitor_agent import removing, restoring

INTENT = "holdfast.dev/intent"
RUN = "holdfast.dev/run"


@dataclass(frozen=True, slots=True)
class InContainer:
    """A revert step that runs a command in a container, unless the pod has been replaced.

    With an empty `uid` it runs in any pod of that name, for faults that outlive the pod, such as a full volume.
    """

    namespace: str
    pod: str
    uid: str
    container: str
    command: Sequence[str]

    def data(self) -> Json:
        """Return this revert step as it is stored in the fault's record."""
        return {"by": "command", **asdict(self)}


@dataclass(frozen=True, slots=True)
class ByPlatform:
    """A revert step that the cluster provider carries out. It has set a timer for that before the fault."""

    end: str  # a method of the platform's node faults: power_on, reconnect, unfreeze
    machine: str

    def data(self) -> Json:
        """Return this revert step as it is stored in the fault's record."""
        return {"by": "platform", "end": self.end, "machine": self.machine}


@dataclass(frozen=True, slots=True)
class ByItself:
    """A placeholder for a fault that needs no revert. `why` gives the reason."""

    why: str

    def data(self) -> Json:
        """Return this revert step as it is stored in the fault's record."""
        return {"by": "itself", "why": self.why}


@dataclass(frozen=True, slots=True)
class ByPatch:
    """A revert step that restores an object's values and field managers, unless the object has been replaced."""

    namespace: str
    kind: str  # as the cluster client calls it, such as deployments
    name: str
    uid: str
    patch: Sequence[Json]  # a JSON patch
    # The object's managedFields before the fault; FaultRunner reads them if the fault has not.
    owners: Sequence[Json] | None = field(default=None, kw_only=True)
    sets: Any = field(default=None, kw_only=True)  # the value that the fault writes at the patch's path

    def is_done(self, cluster: Cluster) -> bool:
        """Fetch the object, and return whether it already has its original values. May raise ApiError."""
        body = cluster.get(self.kind, self.name, self.namespace)
        has_original_values = all(
            restoring.value_at(body, operation["path"]) == operation.get("value") for operation in self.patch
        )
        return has_original_values and bool(body["metadata"]["uid"] == self.uid)

    def is_restored(self, body: Json) -> bool:
        """Return whether the given object has no value left that `apply` would revert."""
        return not restoring.value_restoring_patch(body, asdict(self))

    def apply(self, cluster: Cluster, *, values: bool = True) -> None:
        """Restore the object's values and field managers, or only the managers if `values` is false.

        This is idempotent, and may raise ApiError.
        """

        def read() -> Json | None:
            return find(cluster, self.kind, self.name, self.namespace) or None

        def write(patch: list[Json]) -> str:
            """Send the JSON patch. Return the message of a conflict, or "" on success."""
            try:
                cluster.patch(self.kind, self.name, patch, self.namespace, how="json")
            except Conflict as error:
                return error.message
            return ""

        if problem := restoring.restore(asdict(self), read, write, values=values):
            raise Conflict(409, "Conflict", problem)

    def data(self) -> Json:
        """Return this revert step as it is stored in the fault's record."""
        return {"by": "patch", **asdict(self), "path": kind_of(self.kind).path(self.namespace, self.name)}


@dataclass(frozen=True, slots=True)
class ByDeletion:
    """A revert step that deletes the defective pods of a rollout, after earlier steps have restored the template."""

    namespace: str
    labels: str
    marks: Sequence[str] = field(default=(), kw_only=True)  # values that occur only in the spec of a defective pod
    among: str = field(default="", kw_only=True)  # overrides `labels`, for defective pods that have no label

    def pods(self, cluster: Cluster) -> list[Json]:
        """List the defective pods that the fault has created."""
        selected = cluster.list("pods", self.namespace, self.among or self.labels)
        return [pod for pod in selected if restoring.is_defective(pod, asdict(self))]

    def apply(self, cluster: Cluster) -> None:
        """Delete the defective pods that are not already terminating."""
        for pod in self.pods(cluster):
            if "deletionTimestamp" not in pod["metadata"]:  # otherwise its replacement may have that name by now
                cluster.delete("pods", pod["metadata"]["name"], self.namespace)

    def data(self) -> Json:
        """Return this revert step as it is stored in the fault's record."""
        return {"by": "deletion", **asdict(self)}


@dataclass(frozen=True, slots=True)
class ByJob:
    """A revert step that deletes a Job, which then ends the fault. The Job also does so when the fault expires."""

    namespace: str
    name: str

    def data(self) -> Json:
        """Return this revert step as it is stored in the fault's record."""
        return {"by": "job", **asdict(self)}


@dataclass(frozen=True, slots=True)
class ByRemoval:
    """A revert step that deletes the objects of a restored backup. The janitor gets a temporary Role for it."""

    namespace: str
    objects: Sequence[tuple[str, str]]  # "<group>/<version>/<plural>" and name
    derived: bool = field(kw_only=True)  # whether to also delete every pod and PVC with the copy's label

    def sweep(self, cluster: Cluster) -> list[str]:
        """Request the deletion of the copy's remaining objects, and return their names. May raise ApiError."""
        return removing.sweep(asdict(self), _NamespaceClient(cluster, self.namespace))

    def revoke_janitor_role(self, cluster: Cluster) -> None:
        """Delete the janitor's temporary Role.

        Call this only after the fault's record is deleted: without the Role, the janitor could never finish the revert.
        """
        delete_owned(cluster, "roles", removing.ROLE, self.namespace)

    def data(self) -> Json:
        """Return this revert step as it is stored in the fault's record."""
        return {"by": "removal", "removal": asdict(self)}


@dataclass(frozen=True, slots=True)
class _NamespaceClient:
    """Adapts a `Cluster` to the interface that `removing.sweep` needs, for one namespace."""

    cluster: Cluster
    namespace: str

    def get(self, kind: str, name: str) -> Json | None:
        return find(self.cluster, kind, name, self.namespace) or None

    def list(self, kind: str) -> list[Json]:
        return self.cluster.list(kind, self.namespace)

    def delete(self, kind: str, name: str) -> None:
        self.cluster.delete(kind, name, self.namespace, grace=removing.GRACE_S if kind == removing.PODS else None)


@dataclass(frozen=True, slots=True)
class ByDocker:
    """A revert step on Docker Compose. `action` is a key of the table in platforms/compose/faults/reverting.py."""

    action: str
    container: str  # its id, or the name of one of holdfast's helpers
    arguments: Json = field(default_factory=dict)

    def data(self) -> Json:
        """Return this revert step as it is stored in the fault's record."""
        return {"by": "docker", **asdict(self)}


# One step of a fault's revert. Unlike the remedy in an error message, holdfast carries it out itself.
Remedy = InContainer | ByPlatform | ByPatch | ByDeletion | ByJob | ByRemoval | ByDocker | ByItself


@dataclass(frozen=True, slots=True)
class Intent:
    """The record of one active fault, with the steps that revert it."""

    name: str
    run: str
    kind: str
    target: str
    original: str  # a description of the target before the fault
    seconds: float  # the janitor reverts it this long after creation, by the API server's clock
    remedies: Sequence[Remedy]

    def body(self) -> Json:
        """Return the manifest of the ConfigMap that stores this record."""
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


@dataclass(frozen=True, slots=True)
class ClusterRecords:
    """Stores intents as ConfigMaps."""

    cluster: Cluster

    def write(self, intent: Intent) -> None:
        with skip_if_denied("the record of a fault", NAMESPACE):
            write(self.cluster, intent)

    def remove(self, name: str) -> None:
        remove(self.cluster, name)


def intent_name(run: str, number: int, namespace: str = "") -> str:
    """Return the ConfigMap name for a run's nth fault.

    A namespace in the name lets the fault overlap with the run's faults in other namespaces.
    """
    name = f"intent-{run}-{number}"
    return f"{name}.{namespace}" if namespace else name


def is_in_other_namespace(intent: Intent, run: str, namespace: str) -> bool:
    """Return whether the recorded fault belongs to this run and is confined to another namespace."""
    return intent.run == run and intent.name.partition(".")[2] not in ("", namespace)


def write(cluster: Cluster, intent: Intent) -> None:
    """Create the ConfigMap that records a fault. The fault must not be injected if this raises."""
    cluster.create("configmaps", intent.body(), NAMESPACE)


def postpone(cluster: Cluster, intent: Intent, seconds: float) -> None:
    """Delay the janitor's revert of a recorded fault by `seconds`."""
    cluster.patch("configmaps", intent.name, {"data": {"seconds": f"{intent.seconds + seconds:.0f}"}}, NAMESPACE)


def remove(cluster: Cluster, name: str) -> None:
    """Delete the record of a fault whose revert has been verified."""
    cluster.delete("configmaps", name, NAMESPACE)


def read_all(cluster: Cluster) -> list[Intent]:
    """Return the records of all active faults, of any run."""
    return [_parse_intent(body) for body in cluster.list("configmaps", NAMESPACE, labels=INTENT)]


def _parse_intent(config_map: Json) -> Intent:
    """Parse the ConfigMap that records a fault."""
    data, metadata = config_map.get("data", {}), config_map["metadata"]
    return Intent(
        name=metadata["name"],
        run=metadata.get("labels", {}).get(RUN, ""),
        kind=data.get("kind", ""),
        target=data.get("target", ""),
        original=data.get("original", ""),
        seconds=float(data.get("seconds", 0)),
        remedies=[parse_remedy(convert_revert_step(step)) for step in json.loads(data.get("revert", "[]"))],
    )


def parse_remedy(step: Json) -> Remedy:
    """Parse one revert step from the JSON in a fault's record."""
    if step["by"] == "removal":
        removal = step["removal"]
        objects = [(kind, name) for kind, name in removal["objects"]]
        return ByRemoval(removal["namespace"], objects, derived=removal["derived"])
    if step["by"] == "command":
        return InContainer(step["namespace"], step["pod"], step["uid"], step["container"], step["command"])
    if step["by"] == "platform":
        return ByPlatform(step["end"], step["machine"])
    if step["by"] == "patch":
        optional_fields = {key: step[key] for key in ("owners", "sets")}
        return ByPatch(step["namespace"], step["kind"], step["name"], step["uid"], step["patch"], **optional_fields)
    if step["by"] == "deletion":
        return ByDeletion(step["namespace"], step["labels"], marks=tuple(step["marks"]), among=step["among"])
    if step["by"] == "job":
        return ByJob(step["namespace"], step["name"])
    if step["by"] == "docker":
        return ByDocker(step["action"], step["container"], step["arguments"])
    return ByItself(step.get("why", ""))
