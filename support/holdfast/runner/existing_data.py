"""Connects the step `the existing data is unchanged` with the start and the end of its scenario."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.language import vocabulary
from holdfast.language.own_steps import readings_of
from holdfast.profiles import Profile
from holdfast.scenario.cleanup.left_data import RecordsRemain
from holdfast.scenario.world import World
lazy from holdfast.checks.existing_data import comparison
lazy from holdfast.scenario.cleanup import early

_STEP_FUNCTION = "existing_data_is_unchanged"


def find_mistakes(scenario: Any, profile: Profile) -> Iterator[str]:
    """Yield an error if the scenario has the step, but it could not judge anything there."""
    steps = list(scenario.all_steps)
    for step in filter(_is_comparison, steps):
        if not profile.existing_data:
            example = 'existing_data: {orders: {query: "SELECT id, total FROM orders"}}'
            yield f'{step.location}: "{step.name}" needs to know which data. Add `{example}` to the profile.'
        elif step is not steps[-1]:
            reason = "ends the faults and removes holdfast's test data before it compares. Make it the last step."
            yield f'{step.location}: "{step.name}" {reason}'


def snapshot_if_compared(world: World, scenario: Any) -> None:
    """Read the existing data if a step of the scenario compares it."""
    if mistake := next(find_mistakes(scenario, world.suite.profile), ""):
        raise Unknown(mistake)
    if any(map(_is_comparison, scenario.all_steps)):
        comparison.take_snapshot(world)


def assert_unchanged_at_end(context: Any) -> None:
    """Do the scenario's clean-up early, so that the system has recovered and has no test data. Then compare."""
    world: World = context.world
    if not world.things.find(comparison.DataSnapshot):
        raise Unknown("this step must be in the scenario itself, so that holdfast reads the data when that begins")
    has_failed = any(step.status.has_failed() for step in context.scenario.all_steps)
    early.clean_up_early(world, comparison.DISCARD_SNAPSHOT, failed=has_failed, abort=context.abort)
    comparison.assert_unchanged(world, own_records_remain=world.things.find(RecordsRemain) is not None)


def _is_comparison(step: Any) -> bool:
    if step.step_type != "then":
        return False
    definitions = [reading.definition for reading in readings_of(step)]
    return any(
        definition.func.__name__ == _STEP_FUNCTION and vocabulary.is_shipped(definition.location.filename)
        for definition in definitions
    )
