"""behave's `lang` and `paths` settings, which say how and where to read a team's features.

Commands such as `holdfast rights` and `holdfast profile check` need them without starting behave.
"""

from __future__ import annotations

import argparse
import configparser
import contextlib
import io
import os
from functools import cache
from pathlib import Path
from typing import Any

from behave.configuration import read_configuration
from behave.exception import ConfigError, InvalidFileLocationError, InvalidFilenameError
from behave.runner_util import FeatureListParser, collect_feature_locations

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import BEHAVE_CONFIG_FILES, workspace_dir
from holdfast.base.text import NotUtf8, decode

_MALFORMED = (ConfigError, configparser.Error, argparse.ArgumentTypeError, KeyError, TypeError, ValueError)

_language_of_run: str | None = None


def _read_feature_list(filename: str) -> list[Any]:
    """Return the locations in a list of features, such as `@rerun.txt`. Raise Refusal if it is not UTF-8."""
    file = filename.removeprefix("@")
    if not os.path.isfile(file):
        raise FileNotFoundError(file)
    try:
        return list(FeatureListParser.parse(decode(Path(file).read_bytes()), os.path.dirname(file) or "."))
    except NotUtf8 as error:
        raise Refusal(f"The list of features {file} cannot be read: {error}.", "", ExitCode.USAGE) from error


FeatureListParser.parse_file = staticmethod(_read_feature_list)  # behave has no setting for the encoding


def use_language(language: str | None) -> None:
    """Set the language that behave has chosen for this run, which may come from `--lang`. None means English."""
    global _language_of_run
    _language_of_run = language or "en"


def configured_language() -> str:
    """Return the language of the team's feature files that have no `# language:` line."""
    return _language_of_run or _read_settings(workspace_dir()).get("lang") or "en"


def configured_files() -> list[Path]:
    """Return the feature files that behave finds through the `paths` setting, which defaults to features/."""
    workspace = workspace_dir()
    files: list[Path] = []
    for path in _read_settings(workspace).get("paths") or [str(workspace / "features")]:
        # "@list.txt" names a list of features. behave has put the workspace's path in front of the "@".
        argument = path.replace(f"{workspace}/@", f"@{workspace}/", 1)
        with contextlib.suppress(OSError, InvalidFileLocationError, InvalidFilenameError):  # a run reports these
            files.extend(Path(location.filename) for location in collect_feature_locations([argument]))
    return files


@cache
def _read_settings(workspace: Path) -> dict[str, Any]:
    """Merge the configuration files in behave's order. A malformed one is skipped: behave reports it in a run."""
    # behave's load_configuration() would need a chdir to the workspace, which is unsafe while other threads run.
    settings: dict[str, Any] = {}
    for folder in (os.path.expanduser("~"), workspace):
        for name in reversed(BEHAVE_CONFIG_FILES):
            with (
                contextlib.suppress(OSError, *_MALFORMED),
                contextlib.redirect_stdout(io.StringIO()),  # behave's warnings must not end up in a printed manifest
            ):
                settings.update(read_configuration(os.path.join(folder, name)))
    return settings
