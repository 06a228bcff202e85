"""Hooks of the controls: a world that looks like the real one and reaches nothing."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from holdfast.language import vocabulary
from support.tests.controls.table_actions import PROFILE
from support.tests.controls.world import ControlWorld

vocabulary.register()
vocabulary.register(replace(vocabulary.registered_scope(), profiles=[*vocabulary.registered_scope().profiles, PROFILE]))


def before_scenario(context: Any, _: Any) -> None:
    """Give the scenario a new fake world."""
    context.world = context.holdfast_world = ControlWorld()
    context.suite = context.world.suite


def after_scenario(context: Any, _: Any) -> None:
    """Undo the control's patches."""
    context.world.restore()
