"""Reads an OpenAPI document, and follows its references: within it, and to files in its folder."""

from __future__ import annotations

import json
import re
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.parse import unquote

from holdfast.base import yaml_files
from holdfast.base.yaml_files import MEGABYTE, Unreadable
from holdfast.journeys.drafting.draft import Object, Unusable, mapping, refusal, text

_MOST_BYTES = 50 * MEGABYTE
_MOST_HOPS = 50  # of references that only lead to references
_URL = re.compile(r"[a-z][a-z0-9+.-]*://", re.IGNORECASE)
_WANTED = "Give the JSON or YAML of OpenAPI 3 or Swagger 2, which an API often serves at /openapi.json."


class Document:
    """The file that was named. Raises Refusal unless it is OpenAPI 3 or Swagger 2."""

    def __init__(self, name: str) -> None:
        if _URL.match(name):
            raise refusal("a URL", "holdfast downloads nothing", "Save it first: curl -o openapi.json URL.")
        self._file = Path(name).expanduser().absolute()
        self._read: dict[Path, Any] = {}
        try:
            self.top = mapping(self._body(self._file))
        except Unreadable as error:
            raise refusal(name, str(error), _WANTED) from error
        version = str(self.top.get("openapi") or self.top.get("swagger") or self.top.get("swaggerVersion") or "")
        if not version:
            raise refusal(name, "it has neither `openapi` nor `swagger` at its top", _WANTED)
        if not re.match(r"[23](\.|$)", version.strip()):
            raise refusal(name, f"it is of version {version[:20]!r}", "Convert it to OpenAPI 3 or Swagger 2.")

    def at(self, part: Any) -> Object:
        """The mapping that it is or refers to; keys beside a `$ref` win. Raises Unusable."""
        found = mapping(part)
        for _ in range(_MOST_HOPS):
            if not isinstance(reference := found.get("$ref"), str):
                return found
            found = mapping(self._target(reference)) | {key: one for key, one in found.items() if key != "$ref"}
        raise Unusable("its references go round in a circle")

    def _target(self, reference: str) -> Any:
        name, _, pointer = reference.partition("#")
        if _URL.match(name):
            raise Unusable("it refers to a URL; bundle the document into one file")
        try:
            file = (self._file.parent / unquote(name)).resolve() if name else self._file
            if name and not file.is_relative_to(self._file.parent.resolve()):
                raise Unusable(f"it refers to {name}, outside the document's folder; bundle the document into one file")
            found = self._body(file)
        except (Unreadable, ValueError, OSError) as error:
            raise Unusable(f"it refers to {name}, and {error}") from error
        try:
            if pointer[:1] not in ("", "/"):
                raise KeyError(pointer)
            for key in unquote(pointer).split("/")[1:]:
                found = found[int(key) if isinstance(found, list) else key.replace("~1", "/").replace("~0", "~")]
        except (LookupError, ValueError, TypeError) as error:
            raise Unusable(f"it refers to {reference}, which does not exist") from error
        return found

    def _body(self, file: Path) -> Any:
        if file not in self._read:
            home = "" if file == self._file else file.relative_to(self._file.parent.resolve()).as_posix()
            self._read[file] = _rooted(_parsed(file), home, 0)
        return self._read[file]


def _parsed(file: Path) -> Any:
    """JSON has a parser of its own, which takes the largest documents in a moment."""
    data = yaml_files.head_of(file, _MOST_BYTES + 1)
    start = data[:2000].decode(json.detect_encoding(data), errors="replace").lstrip()
    if start.startswith("<"):
        raise Unreadable("it is a web page or XML; a page of Swagger UI links to the document below its title")
    if start.startswith(("//", "/*")):
        raise Unreadable("it begins with a comment, which JSON does not allow: remove it")
    if len(data) > _MOST_BYTES or not start.startswith("{"):
        return _yaml(file)
    try:
        return json.loads(data)
    except json.JSONDecodeError as error:
        with suppress(Unreadable):  # which forgives a trailing comma, and needs no quotes
            if not re.search(rb"(?m)(^|[\s,{\[])/[/*]", data):  # but would take a comment for a part of a key
                return _yaml(file)
        raise Unreadable(f"it is not JSON in line {error.lineno}, column {error.colno}: {error.msg}") from error
    except (ValueError, RecursionError):
        return _yaml(file)  # which names the line


def _yaml(file: Path) -> Any:
    try:
        read = yaml_files.read(file, _MOST_BYTES)
    except yaml_files.TooManyValues as error:
        raise Unreadable(f"{error}; as JSON it may be larger") from error
    if read.second:
        raise Unreadable(f"a second document begins in line {read.second}")
    return read.body


def _rooted(part: Any, home: str, level: int) -> Any:
    """With every reference as seen from the named file, and without halves of surrogate pairs."""
    if level > 2 * yaml_files.MOST_LEVELS:
        raise Unreadable(f"it is nested deeper than the limit of {2 * yaml_files.MOST_LEVELS} levels")
    if isinstance(part, list):
        return [_rooted(one, home, level + 1) for one in part]
    if not isinstance(part, dict):
        return part.encode(errors="replace").decode() if isinstance(part, str) else part
    found = {_rooted(key, home, level): _rooted(one, home, level + 1) for key, one in part.items()}
    if home and (reference := text(found.get("$ref"))) and not _URL.match(reference):
        name, _, pointer = reference.partition("#")
        found["$ref"] = f"{(Path(home).parent / name).as_posix() if name else home}#{pointer}"
    return found
