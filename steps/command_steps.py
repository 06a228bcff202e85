"""The step that runs one of the team's own commands, such as its deployment."""

from __future__ import annotations

from holdfast.language.grammar import when
from holdfast.runner import team_commands
from holdfast.scenario.world import Context
from holdfast.watch.command_step import declare_command


@when('the command "{command}" is run', hits=declare_command)
def command_is_run(context: Context, command: str) -> None:
    """Run one of the profile's `commands`, and wait until what it started has settled. This cannot be undone."""
    team_commands.run_in_scenario(context, command)
