"""Lets a formatter run code around every attempt of a scenario.

behave tells formatters when a scenario starts, but not when its hooks and clean-ups have ended. Wrapping the method of
the class, rather than each scenario, also covers retries and the rows that a hook adds to an outline.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

from behave.model import Scenario

RunScenario = Callable[[Any], bool]  # takes the runner, and returns whether the scenario failed
Wrapper = Callable[[Any, RunScenario, Any], bool]  # takes the scenario, the function that runs it, and the runner

_behave_run = Scenario.run
_wrappers: list[Wrapper] = []


@contextmanager
def wrapped_by(wrapper: Wrapper) -> Iterator[None]:
    """Run every scenario through the wrapper until the block ends. A later wrapper encloses the earlier ones."""
    global _behave_run
    if not _wrappers:
        _behave_run, Scenario.run = Scenario.run, _run_wrapped
    _wrappers.append(wrapper)
    try:
        yield
    finally:
        _wrappers.remove(wrapper)
        if not _wrappers:
            Scenario.run = _behave_run


def _run_wrapped(scenario: Any, runner: Any) -> bool:
    """Run a scenario through all registered wrappers, and return whether it failed. This replaces `Scenario.run`."""
    run: RunScenario = partial(_behave_run, scenario)
    for wrapper in _wrappers:
        run = partial(wrapper, scenario, run)
    return run(runner)
