"""Gives each scenario with a fault its timeline, however the scenario has ended."""

from __future__ import annotations

import traceback
from typing import Any

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.report.attach import attach_text
from holdfast.report.timeline.model import TimelineEvent
from holdfast.report.timeline.storage import attach_timeline
from holdfast.scenario.injection.injector import find_injector
from holdfast.scenario.judging.timeline import build_timeline
from holdfast.scenario.world import World

_OUTCOMES = {"passed": "passed", "failed": "failed", "error": "inconclusive"}  # by behave's status


def record_step_end(world: World, step: Any) -> None:
    """Record when a Then step has reached its verdict."""
    if step.step_type == "then" and (outcome := _OUTCOMES.get(step.status.name)):
        world.step_ends.append(TimelineEvent(SYSTEM_CLOCK.now(), "other", outcome, f"{step.name} ({outcome})"))


def publish_timeline(world: World) -> None:
    """Attach the timeline of a scenario that has injected a fault, or was meant to."""
    injector = find_injector(world)
    if injector is None and "disruptive" not in (world.tags or ()):
        return
    try:
        if timeline := build_timeline(injector.injected if injector else (), world.all_traffic, world.step_ends):
            attach_timeline(timeline)
    except Exception:  # this calls a plugin's traffic, and must neither change a verdict nor hide a failed clean-up
        attach_text("Why there is no timeline", traceback.format_exc())
