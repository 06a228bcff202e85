"""Feature files as they lie there, also half-written ones: what can be read is read, the rest is named in a line."""

from __future__ import annotations

import contextlib
import io
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from behave.parser import ParserError, parse_feature

from support.paths import project_dir


class Unreadable(Exception):
    """A file that holds no feature that behave could run: a sentence with the place and the reason."""

    def __init__(self, file: Path, line: int, why: str) -> None:
        shown = file.relative_to(project_dir()) if file.is_relative_to(project_dir()) else file
        super().__init__(f"{shown}:{line} cannot be read: {why}.")
        self.line = line
        self.why = why


def read(file: Path) -> Any:
    """The feature in a file, None when the file is empty. Raises Unreadable."""
    text = ""
    try:
        text = file.read_bytes().decode()
        with contextlib.redirect_stdout(io.StringIO()):  # behave prints a line of its own about a malformed table
            return parse_feature(text, filename=str(file))
    except ParserError as error:
        line = error.line or 1
        words = "".join(text.splitlines()[line - 1 : line]).strip()
        raise Unreadable(file, line, f'"{words}" does not belong there') from error
    except UnicodeDecodeError as error:
        line = error.object[: error.start].count(b"\n") + 1
        raise Unreadable(file, line, "it is not UTF-8") from error
    except KeyError as error:
        raise Unreadable(file, 1, f"behave does not know its language {error}") from error
    except OSError as error:
        raise Unreadable(file, 1, str(error.strerror)) from error


def features_of(folder: Path | None = None) -> Iterator[tuple[Path, Any]]:
    """The features below a folder (default: the project's) with their files; what cannot be read is left out."""
    for file in _files(folder):
        try:
            feature = read(file)
        except Unreadable:
            continue
        if feature is not None:
            yield file, feature


def unreadable(folder: Path | None = None) -> Iterator[Unreadable]:
    """Those files below a folder that `features_of` leaves out."""
    for file in _files(folder):
        try:
            read(file)
        except Unreadable as why:
            yield why


def _files(folder: Path | None) -> list[Path]:
    return sorted((folder or project_dir() / "features").rglob("*.feature"))
