"""Reads and writes `environment.properties`: the versions and settings that Allure shows as a run's environment."""

from __future__ import annotations

import re
import sys
from collections.abc import Mapping
from importlib.metadata import version
from pathlib import Path

from holdfast.base.files import write_atomically
from holdfast.facts.redaction import redact_tree

# Property names. Stored results are read by them.
IMAGES_PROPERTY_PREFIX = "Images of "  # followed by the id of a target
FULL_RUN_COMMAND_PROPERTY = "Command of a whole run"  # runs all scenarios with this run's cluster and profiles
LEFTOVER_DATA_PROPERTY = "Test data of earlier runs"  # the notice that the console printed at the start
_FILE = "environment.properties"
_PACKAGES = ("behave", "allure-behave", "kubernetes", "httpx", "psycopg")  # what every run depends on


def read_environment(results_dir: Path) -> dict[str, str]:
    """Return the properties in a run's `environment.properties`, or an empty dict if there is no such file."""
    pairs = (line.partition(" = ") for line in _read_lines(results_dir))
    return {
        _remove_backslash_escapes(name): _remove_backslash_escapes(value)
        for name, separator, value in pairs
        if separator
    }


def write_environment(results_dir: Path, values: Mapping[str, object]) -> None:
    """Add these values to a run's `environment.properties`, with the versions of Python and the main dependencies.

    Secrets are masked. This may be called several times in a run: a later value replaces an earlier one of the same
    name.
    """
    pending = {
        _collapse_whitespace(name): _collapse_whitespace(value) for name, value in redact_tree(dict(values)).items()
    }
    versions = {"Python": sys.version.split()[0], **{package: version(package) for package in _PACKAGES}}
    pending["Suite"] = ", ".join(f"{name} {number}" for name, number in versions.items())
    lines = []
    for line in _read_lines(results_dir):  # a team's own lines are kept
        name = _remove_backslash_escapes(line.partition(" = ")[0])
        lines.append(_format_property(name, pending.pop(name)) if name in pending else f"{line}\n")
    lines += [_format_property(name, value) for name, value in pending.items()]
    write_atomically(results_dir / _FILE, "".join(lines))


def _read_lines(results_dir: Path) -> list[str]:
    """Return the lines of `environment.properties`, or an empty list if there is no such file."""
    file = results_dir / _FILE
    return file.read_text("utf-8", errors="replace").splitlines() if file.exists() else []


def _format_property(name: str, value: str) -> str:
    """Return an escaped `name = value` line for a .properties file."""
    # In this format a space, a colon and an equals sign end a name, unless they are escaped.
    return " = ".join([re.sub(r"([\\ :=#!])", r"\\\1", name), value.replace("\\", "\\\\")]) + "\n"


def _remove_backslash_escapes(text: str) -> str:
    return re.sub(r"\\(.)", r"\1", text)


def _collapse_whitespace(value: object) -> str:
    return " ".join(str(value).split())
