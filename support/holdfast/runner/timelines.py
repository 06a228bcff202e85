"""Gives each scenario with a fault its timeline, however the scenario has ended."""

from __future__ import annotations

import traceback
from collections.abc import Sequence
from math import isfinite
from typing import Any

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.facts.attach import attach_text
from holdfast.facts.timeline import AutoscalingTimeline, FaultTimeline, TimelineEvent
from holdfast.report.timeline.storage import attach_timeline
from holdfast.scenario.injection.injector import InjectedFault, find_injector
from holdfast.scenario.world import World
from holdfast.watch.changes.log import ChangeLog
from holdfast.watch.changes.report import with_changes
lazy from holdfast.report.timeline.autoscaling import attach_autoscaling
lazy from holdfast.scenario.judging.timeline import build_timeline

_OUTCOMES = {"passed": "passed", "failed": "failed", "error": "inconclusive"}  # by behave's status


def record_step_end(world: World, step: Any) -> None:
    """Record when a Then step has reached its verdict."""
    if step.step_type == "then" and (outcome := _OUTCOMES.get(step.status.name)):
        world.step_ends.append(TimelineEvent(SYSTEM_CLOCK.now(), "other", outcome, f"{step.name} ({outcome})"))


def publish_timeline(world: World) -> None:
    """Attach the timeline of a scenario that has injected a fault or watched a change, or was meant to."""
    for load_peak in world.things.named(AutoscalingTimeline):
        attach_autoscaling(load_peak)
    injector = find_injector(world)
    logs = world.things.named(ChangeLog)
    if injector is None and not logs and "disruptive" not in (world.tags or ()):
        return
    try:
        if timeline := _timeline_of(world, injector.injected if injector else (), logs):
            attach_timeline(timeline)
    except Exception:  # this calls a plugin's traffic, and must neither change a verdict nor hide a failed clean-up
        attach_text("Why there is no timeline", traceback.format_exc())


def _timeline_of(world: World, faults: Sequence[InjectedFault], logs: Sequence[ChangeLog]) -> FaultTimeline | None:
    """Return a scenario's timeline. Times count from its first fault or command."""
    if not logs:
        return build_timeline(faults, world.all_traffic, world.step_ends)
    fault_starts = [fault.started_at for fault in faults if isfinite(fault.started_at)]
    origin = min([*fault_starts, *(log.origin for log in logs)])
    timeline = build_timeline(faults, world.all_traffic, world.step_ends, origin) or FaultTimeline()
    for log in logs:
        timeline = with_changes(timeline, log, origin)
    return timeline
