"""Findings that a check has seen to be the cause of what it complains of, and their changes as lines of a message."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from holdfast.findings.finding import Finding, in_order
from holdfast.report.advice import Advice, Item
from holdfast.scenario.world import World


@dataclass(slots=True)
class Blamed:
    """Those of one step. They count only if it turns red."""

    findings: list[Finding] = field(default_factory=list)


def blamed(world: World, causes: Sequence[str]) -> list[str]:
    """The same causes. Those that are findings, each of a workload, are noted for the step that runs."""
    if found := [one for one in causes if isinstance(one, Finding)]:
        world.things.put(Blamed([*(world.things.find(Blamed) or Blamed()).findings, *found]))
    return [*causes]


def about(workload: str, causes: Iterable[str]) -> list[str]:
    """The same causes, as `blamed` needs them: a finding that names no workload is of this one."""
    return [one.of(one.about or workload) if isinstance(one, Finding) else one for one in causes]


def changes_of(findings: Iterable[Finding]) -> tuple[Item, ...]:
    """Each once, in the order in which they are to be made."""
    return tuple(Item(change.text, change.copy) for change, _ in in_order(findings))


def with_changes(text: str, findings: Iterable[Finding]) -> str:
    """A message that ends with what mends these."""
    return "\n".join([text, *Advice(changes_of(findings)).lines()])
