"""Checks that a row is visible on every replica."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast import ComplaintMatcher, Installation, without_complaints
from holdfast_examples.common.binding import stores


@dataclass(frozen=True, slots=True)
class ReplicaVisibility:
    """On which replicas a stored row is visible."""

    followers: Sequence[str]
    have_it: Sequence[str]

    def __str__(self) -> str:
        return f"visible on {len(self.have_it)} of {len(self.followers)}: {', '.join(self.have_it) or 'none'}"


def copies_of(system: Installation, query: str, *parameters: object) -> ReplicaVisibility:
    pods = stores.postgres(system).followers()
    found = stores.replicas_with_rows(system, pods, query, *parameters)
    return ReplicaVisibility([pod.name for pod in pods], found)


def is_visible_on(number: int) -> ComplaintMatcher[ReplicaVisibility]:
    def complaints(copies: ReplicaVisibility) -> list[str]:
        return [] if len(copies.followers) == len(copies.have_it) == number else [str(copies)]

    return without_complaints(f"visible on {number} replicas", complaints)
