"""Connects the step that runs a team's command with its scenario and the console."""

from __future__ import annotations

import sys
from typing import Any

from holdfast.base.errors import Skipped
from holdfast.base.paths import path_in_workspace
from holdfast.base.terminal import write
from holdfast.language.context_state import world_of
from holdfast.report.behave_record import FINISHED_IDS_KEY
from holdfast.runner.console.formatter import ConsoleFormatter
from holdfast.watch.command_step import run_command


def run_in_scenario(context: Any, name: str) -> None:
    """Run the profile's command of this name. Skip the scenario in a Job, whose pod may be replaced at any time."""
    if FINISHED_IDS_KEY in context.config.userdata:
        raise Skipped(f'--in-cluster does not run the command "{name}", which needs your programs and files')
    world, scenario = world_of(context), context.scenario
    assert world is not None
    identity = f"{path_in_workspace(scenario.filename)} {scenario.name} {getattr(scenario, 'history_suffix', '')}"
    run_command(world, name, identity, _show)


def _show(text: str) -> None:
    """Show a command's output at once, although behave captures what a step prints."""
    if ConsoleFormatter.active:
        ConsoleFormatter.active.send("output", text)
    elif sys.__stdout__:
        write(sys.__stdout__, text)
