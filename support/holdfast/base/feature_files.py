"""Feature files as they lie there, also half-written ones: what can be read is read, the rest is named in a line."""

from __future__ import annotations

import codecs
import contextlib
import io
import re
from collections.abc import Iterable, Iterator
from functools import cache, lru_cache
from pathlib import Path
from typing import Any

from behave.parser import Parser, ParserError, State

from holdfast.base import own_needs
from holdfast.base.feature_settings import configured_files, configured_language
from holdfast.base.paths import feature_dirs, is_own, shipped_dir, workspace_dir
from holdfast.base.releases import table
from holdfast.base.topics import ALL, TOPICS

_MARKS = (
    ((codecs.BOM_UTF32_LE, codecs.BOM_UTF32_BE), "utf-32"),
    ((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE), "utf-16"),
)
# The first word of a line between what cannot be seen: a tab, a no-break space, a character without width.
_KEYWORD = re.compile(r"^(\s*)[\u200b\u2060\ufeff]*([^\s|]+)\s+")


class Unreadable(Exception):
    """A file that holds no feature that behave could run: a sentence with the place and the reason."""

    def __init__(self, file: Path, line: int, why: str) -> None:
        shown = file.relative_to(workspace_dir()) if file.is_relative_to(workspace_dir()) else file
        super().__init__(f"{shown}:{line} cannot be read: {why}.")
        self.line = line
        self.why = why


class Described(str):
    """A line of a description that knows its number."""

    line: int


class _Parser(Parser):  # type: ignore[misc]
    """behave's own, which also takes any space behind a keyword, and refuses what it would silently cut off."""

    def action(self, line: str) -> None:
        """Reads the next line."""
        if self.state != State.MULTILINE_TEXT:
            line = _KEYWORD.sub(r"\1\2 ", line, count=1)
            if line.lstrip().startswith("|") and not line.rstrip().endswith("|"):
                raise Unreadable(Path(self.filename), self.line, 'a row of a table ends with "|"')
        holder = self.statement or self.feature
        before = len(holder.description) if holder else 0
        super().action(line)
        if holder and len(holder.description) > before:
            holder.description[-1] = described = Described(holder.description[-1])
            described.line = self.line

    def parse_tags(self, line: str) -> list[Any]:
        """The tags of a line; those of an earlier release get today's names, and topics make way for a team's own."""
        tags = super().parse_tags(line)
        shipped = TOPICS.keys() & tags and not is_own(self.filename)
        names = {**table("tags"), **{topic: ALL + topic for topic in (teams_topics() if shipped else ())}}
        return [type(tag)(names.get(tag, tag), tag.line) for tag in tags]

    def parse(self, text: str, filename: str) -> Any:
        feature = super().parse(text, filename)
        if self.state == State.MULTILINE_TEXT:
            raise Unreadable(Path(filename), self.multiline_start, f"{self.multiline_terminator} is never closed")
        if feature:
            own_needs.add_to(feature, Path(filename))
        return feature


def teams_topics() -> frozenset[str]:
    """Those of the topics that are tags of the workspace's own features."""
    return _topics_below(workspace_dir() / "features")


@cache
def _topics_below(folder: Path) -> frozenset[str]:
    """By the text, so that a file with a mistake counts, too."""
    found: set[str] = set()
    for file in filter(is_own, _files(folder)):
        with contextlib.suppress(OSError):
            for line in re.findall(r"^\s*@[^#\n]*", text_of(file, errors="replace"), re.MULTILINE):
                found.update(re.findall(r"@([^\s@]+)", line))
    return frozenset(found & TOPICS.keys())


def text_of(file: Path, errors: str = "strict") -> str:
    """The text of a file in UTF-8, or in what its byte order mark says."""
    data = file.read_bytes()
    return data.decode(next((name for marks, name in _MARKS if data.startswith(marks)), "utf-8-sig"), errors)


def read(file: Path, language: str | None = None) -> Any:
    """The feature in a file, None when the file is empty. Raises Unreadable."""
    text = ""
    if language != "en" and file.absolute().is_relative_to(shipped_dir() / "features"):
        language = language if workspace_dir() == shipped_dir() else "en"  # a team's setting is for its own files
    try:
        text = text_of(file)
        if "\0" in text:  # UTF-16 without its mark
            raise Unreadable(file, 1, "it is not UTF-8")
        with contextlib.redirect_stdout(io.StringIO()):  # behave prints a line of its own about a malformed table
            return _Parser(language).parse(text, str(file))
    except ParserError as error:
        line = error.line or 1
        words = "".join(text.splitlines()[line - 1 : line]).strip()
        raise Unreadable(file, line, f'"{words}" does not belong there') from error
    except own_needs.Misfit as error:
        raise Unreadable(file, 1, str(error)) from error
    except UnicodeDecodeError as error:
        line = error.object[: error.start].count(b"\n") + 1
        raise Unreadable(file, line, "it is not UTF-8") from error
    except KeyError as error:
        raise Unreadable(file, 1, f"behave does not know its language {error}") from error
    except OSError as error:
        raise Unreadable(file, 1, str(error.strerror)) from error


def shared(file: Path, language: str | None = None) -> Any:
    """Like `read`, but parsed once for all callers, who must neither run nor change the feature."""
    try:
        return _parsed(file.absolute(), language or configured_language(), file.read_bytes(), Path.cwd())
    except OSError as error:
        raise Unreadable(file, 1, str(error.strerror)) from error


@lru_cache(maxsize=1024)
def _parsed(file: Path, language: str, _content: bytes, _cwd: Path) -> Any:
    """behave keeps locations relative to the working directory, so that is a part of the key."""
    return read(file, language)


def features_of(folder: Path | None = None) -> Iterator[tuple[Path, Any]]:
    """The `shared` features below a folder (default: shipped and own) with their files, except unreadable ones."""
    return _readable_features(_files(folder))


def features_that_may_run() -> Iterator[tuple[Path, Any]]:
    """Yield the shipped features, and the team's in features/ and in behave's `paths` setting, each with its file."""
    files: dict[Path, Path] = {}
    for file in (*_files(None), *configured_files()):
        files.setdefault(file.resolve(), file)
    return _readable_features(files.values())


def _readable_features(files: Iterable[Path]) -> Iterator[tuple[Path, Any]]:
    for file in files:
        try:
            feature = shared(file)
        except Unreadable:
            continue
        if feature is not None:
            yield file, feature


def unreadable(folder: Path | None = None) -> Iterator[Unreadable]:
    """Those files below a folder that `features_of` leaves out."""
    for file in _files(folder):
        try:
            shared(file)
        except Unreadable as why:
            yield why


def _files(folder: Path | None) -> list[Path]:
    homes = [folder] if folder else feature_dirs()
    return [file for home in homes for file in sorted(home.rglob("*.feature"))]
