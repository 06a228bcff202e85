"""Finds and parses feature files. A malformed file gives a one-line error, and does not affect the others."""

from __future__ import annotations

import contextlib
import io
import re
from collections.abc import Container, Iterable, Iterator
from functools import lru_cache
from itertools import filterfalse
from pathlib import Path
from typing import Any

from behave import model_core
from behave.parser import Parser, ParserError, State

from holdfast.base import own_needs
from holdfast.base.feature_settings import configured_files, configured_language
from holdfast.base.paths import (
    feature_dirs,
    is_trusted_shipped_file,
    is_user_feature,
    shipped_dir,
    system_of,
    workspace_dir,
)
from holdfast.base.text import NotUtf8, decode

_NOT_UTF8 = "it is not UTF-8: save the file as UTF-8"
# A line's first word, with any invisible characters around it: tabs, no-break spaces or zero-width characters.
_KEYWORD = re.compile(r"^(\s*)[\u200b\u2060\ufeff]*([^\s|]+)\s+")

# behave works out the file's relative path again for every step and scenario, which slows down parsing.
model_core.make_relpath_if_possible = lru_cache(maxsize=1024)(model_core.make_relpath_if_possible)


class UnreadableFeature(Exception):
    """A feature file cannot be parsed. The message gives the file, the line and the reason."""

    def __init__(self, file: Path, line: int, why: str) -> None:
        display_path = file.relative_to(workspace_dir()) if file.is_relative_to(workspace_dir()) else file
        super().__init__(f"{display_path}:{line} cannot be read: {why}.")
        self.line = line
        self.why = why


class _Parser(Parser):  # type: ignore[misc]
    """behave's parser, changed to accept any whitespace after a keyword, and to reject input that it would drop."""

    def action(self, line: str) -> None:
        """Parse the next line, and record its line number if it is part of a description."""
        if self.state != State.MULTILINE_TEXT:
            line = _KEYWORD.sub(r"\1\2 ", line, count=1)
            if line.lstrip().startswith("|") and not line.rstrip().endswith("|"):
                raise UnreadableFeature(Path(self.filename), self.line, 'a table row must end with "|"')
        element = self.statement or self.feature
        previous_length = len(element.description) if element else 0
        super().action(line)
        if element and len(element.description) > previous_length:
            element.description_line_numbers = [*getattr(element, "description_line_numbers", ()), self.line]

    def parse(self, text: str, filename: str) -> Any:
        """Parse a feature, and add its tags from own_needs.yaml. An unclosed doc string raises UnreadableFeature."""
        feature = super().parse(text, filename)
        if self.state == State.MULTILINE_TEXT:
            raise UnreadableFeature(
                Path(filename), self.multiline_start, f"{self.multiline_terminator} is never closed"
            )
        if feature:
            feature.absolute_path = str(Path(filename).absolute())  # behave keeps it relative to the working directory
            feature.written_name = feature.name  # a run may append its target to the name
            own_needs.add_needs_tags(feature, Path(filename))
        return feature


def team_tags_as_written() -> set[str]:
    """Return the tags in the team's files below features/. It searches the text, so malformed files count."""
    tags: set[str] = set()
    for file in filter(is_user_feature, _find_feature_files(workspace_dir() / "features")):
        with contextlib.suppress(OSError):
            for line in re.findall(r"^[^\S\n]*@[^#\n]*", read_unicode_text(file, errors="replace"), re.MULTILINE):
                tags.update(re.findall(r"@([^\s@]+)", line))
    return tags


def read_unicode_text(file: Path, errors: str = "strict") -> str:
    """Return a file's text, decoded as UTF-8 unless a byte order mark says otherwise."""
    return decode(file.read_bytes(), errors)


def read(file: Path, language: str | None = None) -> Any:
    """Parse a feature file, and return behave's Feature, or None if the file is empty. Raises UnreadableFeature."""
    text = ""
    if language != "en" and file.absolute().is_relative_to(shipped_dir() / "features"):
        language = language if workspace_dir() == shipped_dir() else "en"  # a team's setting is for its own files
    try:
        text = read_unicode_text(file)
        if "\0" in text:  # UTF-16 without a byte order mark
            raise UnreadableFeature(file, 1, _NOT_UTF8)
        with contextlib.redirect_stdout(io.StringIO()):  # behave prints a line of its own about a malformed table
            return _Parser(language).parse(text, str(file))
    except ParserError as error:
        line = error.line or 1
        line_text = "".join(text.splitlines()[line - 1 : line]).strip()
        raise UnreadableFeature(file, line, f'"{line_text}" does not belong there') from error
    except own_needs.NeedsFileError as error:
        raise UnreadableFeature(file, 1, str(error)) from error
    except NotUtf8 as error:
        raise UnreadableFeature(file, error.line, _NOT_UTF8) from error
    except KeyError as error:
        raise UnreadableFeature(file, 1, f"behave does not know its language {error}") from error
    except OSError as error:
        raise UnreadableFeature(file, 1, str(error.strerror)) from error


def read_cached(file: Path, language: str | None = None) -> Any:
    """Parse a feature file with caching. Callers share the result, so they must neither run nor change it."""
    try:
        return _parse_cached(file.absolute(), language or configured_language(), file.read_bytes(), Path.cwd())
    except OSError as error:
        raise UnreadableFeature(file, 1, str(error.strerror)) from error


@lru_cache(maxsize=1024)
def _parse_cached(file: Path, language: str, _content: bytes, _cwd: Path) -> Any:
    """Parse a feature file. The unused arguments are part of the cache key.

    The working directory matters because behave stores locations relative to it.
    """
    return read(file, language)


def features_of(folder: Path | None = None) -> Iterator[tuple[Path, Any]]:
    """Yield the path and cached feature of each valid file below a folder (default: shipped and the team's)."""
    return _readable_features(_find_feature_files(folder))


def features_of_systems(systems: Container[str]) -> Iterator[tuple[Path, Any]]:
    """Yield the shipped and the team's features in the folders of these systems, each with its file."""
    return _readable_features(file for file in _find_feature_files(None) if system_of(str(file)) in systems)


def features_that_may_run() -> Iterator[tuple[Path, Any]]:
    """Yield the shipped features, and the team's in features/ and in behave's `paths` setting, each with its file."""
    return _readable_features(_files_that_may_run())


def team_features() -> Iterator[tuple[Path, Any]]:
    """Yield the team's features in features/ and in behave's `paths` setting, each with its file."""
    return _readable_features(filter(is_user_feature, _files_that_may_run()))


def _files_that_may_run() -> Iterable[Path]:
    files: dict[Path, Path] = {}
    for file in (*_find_feature_files(None), *configured_files()):
        files.setdefault(file.resolve(), file)
    return files.values()


def _readable_features(files: Iterable[Path]) -> Iterator[tuple[Path, Any]]:
    """Yield the path and cached feature of each file, skipping empty and malformed ones."""
    for file in files:
        try:
            feature = read_cached(file)
        except UnreadableFeature:
            continue
        if feature is not None:
            yield file, feature


def find_parse_errors(folder: Path | None = None) -> Iterator[UnreadableFeature]:
    """Yield the parse error of each malformed feature file below a folder."""
    for file in filterfalse(is_trusted_shipped_file, _find_feature_files(folder)):
        try:
            read_cached(file)
        except UnreadableFeature as error:
            yield error


def _find_feature_files(folder: Path | None) -> list[Path]:
    """Return the feature files below a folder, or all shipped and team features if it is None."""
    directories = [folder] if folder else feature_dirs()
    files: list[Path] = []
    for directory in directories:
        files.extend(sorted(directory.rglob("*.feature")))
    return files
