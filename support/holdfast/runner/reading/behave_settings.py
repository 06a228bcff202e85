"""Checks behave's configuration files for what behave would crash on, or would silently ignore."""

from __future__ import annotations

import codecs
import configparser
import contextlib
import difflib
import io
import tomllib
from argparse import ArgumentTypeError
from pathlib import Path

from behave.configuration import config_filenames, configfile_options_iter, read_configuration
from behave.exception import ConfigError

from holdfast.base.errors import ExitCode, Refusal

# If behave ignores one of these, it runs scenarios that the team has excluded.
_SELECTING_KEYS = ("tags", "default_tags", "name", "paths", "include_re", "exclude_re", "dry_run")
_TYPO_SIMILARITY = 0.8


def require_valid() -> None:
    """Raise Refusal if a file that behave reads from the current folder is malformed, or misspells a selection."""
    for name in config_filenames():
        file = Path(name)
        try:
            if file.read_bytes().startswith(codecs.BOM_UTF8):
                problem = f"behave cannot read {file}, because it starts with a byte order mark."
                raise Refusal(problem, "Save it as UTF-8 without one.", ExitCode.USAGE)
            with contextlib.redirect_stdout(io.StringIO()):  # behave prints its warnings when it reads the file itself
                read_configuration(name)
        except (OSError, ValueError, TypeError, KeyError, ArgumentTypeError, ConfigError, configparser.Error) as error:
            raise Refusal(f"behave cannot read {file}: {error}", "Fix that file.", ExitCode.USAGE) from error
        _reject_misspelt_selection(file)


def _reject_misspelt_selection(file: Path) -> None:
    known_keys = {option.dest for option in configfile_options_iter(None)}
    for section, keys in _keys_by_section(file).items():
        if section.strip().lower() != "behave":
            continue
        for key in keys:
            meant = difflib.get_close_matches(key.lower(), _SELECTING_KEYS, n=1, cutoff=_TYPO_SIMILARITY)
            if meant and section != "behave":
                problem = f'behave ignores the section "{section}" in {file}, so `{key}` would not limit the run.'
                raise Refusal(problem, 'Write "behave".', ExitCode.USAGE)
            if meant and key not in known_keys:
                problem = f"behave ignores `{key}` in {file}, so it would not limit the run."
                raise Refusal(problem, f"Write `{meant[0]}`.", ExitCode.USAGE)


def _keys_by_section(file: Path) -> dict[str, list[str]]:
    """Return the keys in each section of an INI file, or in each table below [tool] of a TOML file, as written."""
    if file.suffix == ".toml":
        tools = tomllib.loads(file.read_text(encoding="utf-8")).get("tool", {})
        return {name: list(table) for name, table in tools.items() if isinstance(table, dict)}
    parser = configparser.ConfigParser()
    parser.optionxform = str  # type: ignore[assignment,method-assign]
    parser.read(file)
    return {section: parser.options(section) for section in parser.sections()}
