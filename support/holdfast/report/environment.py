"""What a run depended on, in the file beside its results that the renderer shows as its page "environment"."""

from __future__ import annotations

import re
import sys
from collections.abc import Mapping
from importlib.metadata import version
from pathlib import Path

from holdfast.base.files import write_whole
from holdfast.report.redaction import redact_tree

IMAGES = "Images of "  # before the id of a subject
COMMAND = "Command of a whole run"  # with the cluster and the profiles of this one
LEFT = "Test data of earlier runs"  # as the console has said it at the beginning
_FILE = "environment.properties"
_PACKAGES = ("behave", "allure-behave", "kubernetes", "httpx", "psycopg")  # what every run depends on


def read_environment(results_dir: Path) -> dict[str, str]:
    """By name; empty without the file."""
    pairs = (line.partition(" = ") for line in _lines(results_dir))
    return {_unescaped(name): _unescaped(value) for name, sign, value in pairs if sign}


def write_environment(results_dir: Path, values: Mapping[str, object]) -> None:
    """Adds these values, redacted, beside the versions of the suite.

    May be called several times in a run; a later value of the same name wins.
    """
    known = {_one_line(name): _one_line(value) for name, value in redact_tree(dict(values)).items()}
    suite = {"Python": sys.version.split()[0], **{package: version(package) for package in _PACKAGES}}
    known["Suite"] = ", ".join(f"{name} {number}" for name, number in suite.items())
    lines = []
    for line in _lines(results_dir):  # a team's own lines stay exactly as they are
        name = _unescaped(line.partition(" = ")[0])
        lines.append(_line(name, known.pop(name)) if name in known else f"{line}\n")
    lines += [_line(name, value) for name, value in known.items()]
    write_whole(results_dir / _FILE, "".join(lines))


def _lines(results_dir: Path) -> list[str]:
    file = results_dir / _FILE
    content = file.read_bytes() if file.exists() else b""
    try:
        return content.decode().splitlines()
    except UnicodeDecodeError:  # the traditional encoding of .properties files
        return content.decode("latin-1").splitlines()


def _line(name: str, value: str) -> str:
    # In this format a space, a colon and an equals sign end a name, unless they are escaped.
    return " = ".join([re.sub(r"([\\ :=#!])", r"\\\1", name), value.replace("\\", "\\\\")]) + "\n"


def _unescaped(text: str) -> str:
    return re.sub(r"\\(.)", r"\1", text)


def _one_line(value: object) -> str:
    return " ".join(str(value).split())
