"""The rule of ownership: apart from a recorded fault, holdfast deletes or overwrites only what it has created.

A name is no proof of that. This module defines the labels, comments and values that count as proof.
`holdfast docs safety` lists the proof for each kind of object.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.observer.agent.ledger_ids import read_note

COMMENT = "test data of holdfast"  # on a schema or a table
MANAGED = {"app.kubernetes.io/managed-by": "holdfast"}
MANAGED_SELECTOR = "app.kubernetes.io/managed-by=holdfast"
NO_PROOF = "nothing but its name shows that holdfast created it"
_LABEL_PREFIX = "holdfast.dev/"
_FIELD_MANAGER = "holdfast"


class NotOwned(Refusal):
    """Somebody else's object has a name that holdfast needs."""

    def __init__(self, what: str, remedy: str = "Rename it, or delete it if nobody needs it.") -> None:
        problem = f"{what} already exists, and nothing shows that holdfast created it."
        super().__init__(problem, f"It was not changed. {remedy}", ExitCode.UNSAFE_TARGET)


def run_of(ledger: str) -> str:
    """Return the id of the run that a ledger belongs to."""
    return ledger.rpartition("-")[0]


def owns_value(value: str | None, ledger: str) -> bool:
    """Return whether a stored value is test data that holdfast wrote under this ledger id."""
    note = read_note(value or "")
    return note is not None and note.ledger == ledger


def owns_container(ledger: str, first_value: str | None, recorded_runs: Collection[str]) -> bool:
    """Return whether holdfast created a collection or topic that is named after this ledger.

    Its first value is the proof. An empty one (None) needs a record of its run in the cluster,
    as `left_data.recorded_runs()` returns them.
    """
    if first_value is None:
        return run_of(ledger) in recorded_runs
    return owns_value(first_value, ledger)


def has_label(kind: str, metadata: Mapping[str, Any]) -> bool:
    """Return whether a label marks a Kubernetes object as holdfast's. `kind` is the lower-case plural."""
    labels = metadata.get("labels") or {}
    if MANAGED.items() <= labels.items():
        return True
    if kind == "namespaces":  # teams put holdfast.dev/ labels on their own namespaces, to allow faults there
        return False
    return any(key.startswith(_LABEL_PREFIX) for key in labels)


def owns_object(kind: str, metadata: Mapping[str, Any]) -> bool:
    """Return whether holdfast created a Kubernetes object that has one of holdfast's fixed names."""
    if has_label(kind, metadata):
        return True
    # An object may lack the label. The API server has recorded who wrote its fields.
    managers = {entry.get("manager") for entry in metadata.get("managedFields") or []}
    return kind != "namespaces" and managers == {_FIELD_MANAGER}
