"""Adds attachments to a step at the end of its scenario, when its figures are final."""
# allure-python has no annotations.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, cast

import allure_commons


class EarlierStep:
    """A handle to the currently running step, with which it can be given attachments later.

    It does nothing if the report's formatter is not active.
    """

    def __init__(self) -> None:
        plugins = allure_commons.plugin_manager.get_plugins()
        listener = next((plugin for plugin in plugins if hasattr(plugin, "run_scenario")), None)
        self._listener = cast(Any, listener)
        step_uuid = self._listener and self._listener.current_step_uuid
        self._step: Any = self._listener.logger.get_item(step_uuid) if step_uuid else None

    @contextmanager
    def attaching(self) -> Iterator[None]:
        """Move the attachments that the scenario receives inside the block to this step."""
        if self._step is None:
            yield
            return
        attached = self._listener.logger.get_test(self._listener.current_scenario_uuid).attachments
        count_before = len(attached)
        yield
        self._step.attachments += attached[count_before:]
        del attached[count_before:]
