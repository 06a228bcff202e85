"""Records, applies, monitors and reverts a fault's change to the spec of one of the team's objects."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, Literal

from holdfast.kube import ApiError, Json
from holdfast.kube.admission import KYVERNO_API, NotAdmitted, denial_message, not_admitted, skip_if_denied
from holdfast.kube.client import Cluster
lazy from holdfast.faults.intents import ByPatch
lazy from holdfast.faults.janitor_agent.restoring import value_at

FlatFields = dict[tuple[str, ...], Any]  # the values of a nested structure, by path
REVERTING_ACCOUNTS = "this account and the ServiceAccount holdfast/janitor"
_NO_ANSWER = (0, 429, 500, 502, 503, 504)  # statuses with which admission control has decided nothing


@dataclass(slots=True)
class SpecChange:
    """A change to one key of an object's `spec`. A fault creates it in `precheck`, from the object's current state."""

    namespace: str
    kind: str  # as the cluster client calls it, such as deployments
    original_object: Json
    spec_key: str  # the key below `spec` that is changed
    new_value: Any  # its new value, or a strategic merge patch of it
    changed_fields: FlatFields | None = None  # the fields that have changed, as the API server has stored them

    @property
    def name(self) -> str:
        return str(self.original_object["metadata"]["name"])

    @property
    def original(self) -> Any:
        """The value of the changed key before the fault."""
        return self.original_object["spec"][self.spec_key]

    @property
    def remedy(self) -> ByPatch:
        """The instructions with which the janitor restores the original value."""
        metadata = self.original_object["metadata"]
        patch = [{"op": "replace", "path": self._json_pointer, "value": self.original}]
        owners = metadata.get("managedFields", [])
        return ByPatch(self.namespace, self.kind, self.name, metadata["uid"], patch, owners=owners, sets=self.new_value)

    def inject(
        self, cluster: Cluster, patch_type: Literal["merge", "strategic"] = "merge", subresource: str = ""
    ) -> None:
        """Patch the object, and record which fields have changed.

        They are read from the response, because a later read could not tell a no-op from a change that was reverted at
        once.
        """
        body = {"spec": {self.spec_key: self.new_value}}
        response = cluster.patch(self.kind, self.name, body, self.namespace, how=patch_type, subresource=subresource)
        old, new = _flatten(self.original), _flatten(value_at(response, self._json_pointer))
        self.changed_fields = {path: new.get(path) for path in old | new if old.get(path) != new.get(path)}

    def rehearse(
        self, dry: Cluster, patch_type: Literal["merge", "strategic"] = "merge", subresource: str = ""
    ) -> None:
        """Try the change and its revert as dry runs. Raise NotAdmitted if admission control would deny either.

        A policy that is newer than the object may deny the object's original state. Under Kyverno, also raise it
        if that cannot be ruled out.
        """
        description = f"this change of {self.name}, or its revert"
        new_spec = {self.spec_key: self.new_value}
        with skip_if_denied(description, whom=REVERTING_ACCOUNTS):
            response = dry.patch(
                self.kind, self.name, {"spec": new_spec}, self.namespace, how=patch_type, subresource=subresource
            )
            dry.patch(self.kind, self.name, {"spec": {self.spec_key: self.original}}, self.namespace)
        # Kyverno tolerates an existing violation, such as `:latest`, until a change fixes it. Then a revert is denied.
        if not dry.allowed("create", self.kind, self.namespace):
            permission = f"create {self.kind} in {self.namespace}"
            self._skip_under_kyverno(
                dry, f"that takes a dry run, for which this account must be allowed to {permission}"
            )
            return
        original_denial = self._denial_on_create(dry, {})
        if original_denial:
            changed_spec = new_spec if subresource else response["spec"]
            if original_denial != self._denial_on_create(dry, changed_spec):
                raise not_admitted(description, original_denial, whom=REVERTING_ACCOUNTS)

    def _denial_on_create(self, dry: Cluster, spec_overrides: Json) -> str:
        """Return the message with which admission control would deny creating this object, or "" if it would not.

        This works for an existing object, because admission runs before the API server notices the duplicate.
        """
        metadata = {
            key: value
            for key, value in self.original_object["metadata"].items()
            if key in ("name", "labels", "annotations")
        }
        try:
            dry.create(
                self.kind, {"metadata": metadata, "spec": self.original_object["spec"] | spec_overrides}, self.namespace
            )
        except ApiError as error:
            denial = denial_message(error)
            if not denial and error.status in _NO_ANSWER:
                self._skip_under_kyverno(dry, f"the dry run failed ({error})")
            return denial
        return ""

    def _skip_under_kyverno(self, dry: Cluster, why_unproved: str) -> None:
        if dry.serves(KYVERNO_API):
            raise NotAdmitted(
                f"holdfast cannot prove that Kyverno would let it revert a change of {self.name}: {why_unproved}"
            )

    def read(self, cluster: Cluster) -> Json:
        """Fetch the current state of the changed object."""
        return cluster.get(self.kind, self.name, self.namespace)

    def remains_in(self, replica_set: Json, cluster: Cluster) -> bool:
        """Return whether a ReplicaSet still has values from the fault that its Deployment no longer has."""
        in_replica_set = self._fields_with_fault_values(replica_set)
        in_deployment = self._fields_with_fault_values(self.read(cluster))
        return bool(in_replica_set.keys() - in_deployment.keys())

    def _fields_with_fault_values(self, body: Json) -> FlatFields:
        """Return the fields of the object, or of one of its ReplicaSets, that still have the fault's values."""
        current = _flatten(value_at(body, self._json_pointer))
        return {path: value for path, value in (self.changed_fields or {}).items() if current.get(path) == value}

    def is_undone(self, body: Json) -> bool:
        """Return whether any field of the object has lost the value that the fault gave it."""
        return bool(self.changed_fields) and self._fields_with_fault_values(body) != self.changed_fields

    def revert(self, cluster: Cluster) -> None:
        """Restore the original values, keeping what other field managers have changed since. This is idempotent."""
        self.remedy.apply(cluster)

    @property
    def _json_pointer(self) -> str:
        return f"/spec/{self.spec_key}"


def reverted_object_names(changes: Iterable[SpecChange], cluster: Cluster) -> list[str]:
    """Return the names of the objects in which another actor has fully or partly reverted the change."""
    return [change.name for change in changes if change.is_undone(change.read(cluster))]


def _flatten(value: Any, path: tuple[str, ...] = ()) -> FlatFields:
    """Flatten a nested JSON value into a mapping from paths to values.

    Lists of named items, such as containers, are keyed by name. Any other list counts as a single value.
    """
    if isinstance(value, list) and value and all(isinstance(item, dict) and "name" in item for item in value):
        value = {item["name"]: item for item in value}
    if not isinstance(value, dict):
        return {path: value}
    fields: FlatFields = {}
    for key, child in value.items():
        fields.update(_flatten(child, (*path, key)))
    return fields
