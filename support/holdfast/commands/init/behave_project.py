"""Finds a team's existing behave project, and says what it still needs to run with holdfast."""

from __future__ import annotations

import configparser
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from behave.configuration import read_configuration
from behave.exception import ConfigError

from holdfast.base.errors import ExitCode, Refusal
from holdfast.runner import workspace


def behave_settings() -> dict[str, dict[str, Any]]:
    """Return the behave settings of each configuration file in the current folder, lowest priority first."""
    settings = {}
    for file in workspace.configuration_files(Path.cwd()):
        try:
            settings[file.name] = read_configuration(file.name)
        except (ConfigError, configparser.Error, ValueError) as error:
            message = f"behave cannot read {file.name}: {error}"
            raise Refusal(message, "Fix it, then run `holdfast init` again.", ExitCode.USAGE) from error
    return settings


def configured_project(settings: dict[str, dict[str, Any]]) -> Path | None:
    """Return the project folder that `paths` points into, unless it is the current folder or its features/."""
    folder = workspace.find_project(_merge_settings(settings).get("paths", []))
    if folder is None or folder == Path.cwd() / "features" or Path.cwd() not in folder.parents:
        return None
    return folder


def advice(settings: dict[str, dict[str, Any]]) -> Iterator[str]:
    """Yield the lines that `holdfast init` prints about the existing configuration."""
    merged, main_file = _merge_settings(settings), list(settings)[-1]
    yield f"kept    {', '.join(settings)}; `holdfast test` works as it is"
    if not merged.get("runner", "").startswith("holdfast."):
        if main_file.endswith(".toml"):
            section, line = "[tool.behave]", f'runner = "{workspace.RUNNER_CLASS}"'
        else:
            section, line = "[behave]", f"runner = {workspace.RUNNER_CLASS}"
        yield f"For plain `behave` to run the shipped features too, add this below {section} in {main_file}:"
        yield f"    {line}"
    project = configured_project(settings)
    if project and not workspace.imports_hooks(project / "environment.py"):
        yield f"To use holdfast's steps, add this at the top of {os.path.relpath(project / 'environment.py')}:"
        yield f"    from {workspace.HOOKS_MODULE} import *"
    if merged.get("paths"):
        yield "Your `paths` setting limits a run to those features. Add a shipped folder, such as features/web, to it."


def _merge_settings(settings: dict[str, dict[str, Any]]) -> dict[str, Any]:
    """Merge the settings of all configuration files. Later files override earlier ones."""
    merged: dict[str, Any] = {}
    for values in settings.values():
        merged.update(values)
    return merged
