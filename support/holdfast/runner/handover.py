"""Hands a run over to holdfast's runner when behave was started with its default runner.

That happens when a project's behave configuration names no runner, or when behave starts in another folder and does
not find the configuration. The only sign of holdfast is then the import of its hooks in environment.py, and these
hooks rely on the checks that holdfast's runner makes before the first scenario.
"""

from __future__ import annotations

import inspect
import re
from pathlib import Path
from pkgutil import resolve_name
from typing import Any

from behave.runner import Runner

from holdfast.base.paths import shipped_dir, use_workspace_of
from holdfast.runner.workspace import RUNNER_CLASS, imports_hooks


def hand_over_from_default_runner() -> None:
    """Make behave's default runner delegate to ours, if it is loading environment.py right now."""
    default_runner = _runner_loading_hooks()
    if type(default_runner) is not Runner:
        return
    config, project = default_runner.config, Path(default_runner.base_dir)
    if not imports_hooks(project / config.environment_file):
        return
    use_workspace_of(project)
    formats = config.format
    if project.resolve() in [Path(path).resolve() for path in config.paths]:
        _exclude_foreign_features(config, project)

    def run_with_holdfast() -> bool:
        config.format = formats
        runner = resolve_name(RUNNER_CLASS)(config)
        runner.loaded_environment = default_runner.hooks
        return bool(runner.run())

    # After environment.py, the default runner loads steps, features and formatters, and then calls run_model.
    # Leave it nothing to load, since our runner does all of that itself.
    default_runner.load_step_definitions = lambda: None
    default_runner.feature_locations = list
    config.format = []
    default_runner.run_model = run_with_holdfast


def _exclude_foreign_features(config: Any, project: Path) -> None:
    """Keep a search of the whole project out of virtual environments, and out of holdfast's own test data."""
    if project.resolve() == shipped_dir():
        config.paths = [str(project / "features")]
    else:
        patterns = [config.exclude_re.pattern] if config.exclude_re else []
        config.exclude_re = re.compile("|".join([*patterns, "/site-packages/"]))


def _runner_loading_hooks() -> Any:
    """Find the runner on the call stack, or return None. behave gives environment.py no reference to it."""
    frame = inspect.currentframe()
    while frame is not None:
        if frame.f_code is Runner.load_hooks.__code__:
            return frame.f_locals["self"]
        frame = frame.f_back
    return None
