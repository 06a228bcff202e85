"""Does most of a scenario's clean-up within its last step, for a check that needs the system as it is left."""

from __future__ import annotations

from collections.abc import Callable

from holdfast.base.interrupts import defer_signals
from holdfast.scenario.durations import await_stated_durations
from holdfast.scenario.world import World


def clean_up_early(world: World, after: str, *, failed: bool, abort: Callable[[str], object]) -> None:
    """Run the clean-ups that were registered after the one named `after`. Their errors are raised at the end as usual.

    Ctrl-C does not interrupt them. `abort` is called afterwards instead.
    """
    await_stated_durations(world)
    keep = world.suite.settings.keep
    world.suite.stop.begin_clean_up()
    with defer_signals(abort):
        world.clean_ups.run_early(after, keep=keep == "all" or (keep == "failed" and failed))
