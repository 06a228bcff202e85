"""Checks that a row is visible on every replica."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast import ComplaintMatcher, Installation, without_complaints
from holdfast_examples.common.binding import stores


@dataclass(frozen=True, slots=True)
class ReplicaVisibility:
    """The names of all database replicas, and of those that have a given row."""

    replicas: Sequence[str]
    replicas_with_row: Sequence[str]

    def __str__(self) -> str:
        names = ", ".join(self.replicas_with_row) or "none"
        return f"visible on {len(self.replicas_with_row)} of {len(self.replicas)}: {names}"


def find_row_on_replicas(system: Installation, query: str, *parameters: object) -> ReplicaVisibility:
    """Run the SQL query on every database replica, and return which of them have a matching row."""
    pods = stores.postgres(system).followers()
    with_row = stores.replicas_with_rows(system, pods, query, *parameters)
    return ReplicaVisibility([pod.name for pod in pods], with_row)


def is_visible_on(number: int) -> ComplaintMatcher[ReplicaVisibility]:
    """Match if the database has exactly `number` replicas, and all of them have the row."""

    def complaints(visibility: ReplicaVisibility) -> list[str]:
        return [] if len(visibility.replicas) == len(visibility.replicas_with_row) == number else [str(visibility)]

    return without_complaints(f"visible on {number} replicas", complaints)
